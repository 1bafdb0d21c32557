/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What each Sentinel knows of the replicas, by PINGs and by an INFO that may be ten seconds old,
 * which one it chooses (sentinelSelectSlave()), and which one it demotes. The choice must not look
 * at a Redis itself.
 */
#include <string.h>

#include "data.h"

enum { PONG_VALID_US = 5 * SECOND, INFO_US = 10 * SECOND, RECONFIGURE_US = 8 * SECOND };

static struct list {
	int life, master; /* of the Sentinel; the list is made anew when they change */
	bool made;
	struct known {
		uint64_t connection; /* the run id at its other end; 0: there is none */
		uint64_t run_id;     /* as of the INFO */
		bool master;         /* role-reported, ... */
		sim_us role_since;   /* ... and since when */
		bool down;
		sim_us down_at; /* when it was last found down */
		sim_us pings, pong, info;
		sim_us unlinked; /* for so long, as of the INFO */
		int priority;
		uint64_t offset;
	} replica[HOSTS_MAX];
} lists[HOSTS_MAX];

void
replicas_start(void)
{
	memset(lists, 0, sizeof(lists));
}

uint64_t
replicas_connection(int i, int x)
{
	return lists[i].replica[x].connection;
}

/* sentinelRefreshInstanceInfo(): it does not matter who has promoted the replica, or when. A role
 * that has changed twice between two INFOs counts as unchanged. */
static void
reports_master(struct sim *s, int i, int x)
{
	const struct sentinel *t = &s->sentinel[i];
	const struct known *k = &lists[i].replica[x], *master = &lists[i].replica[t->master];

	if (x == t->master || s->now < t->tilt_until)
		return;
	if (x == pending_target(s, i)) {
		pending_reports_master(s, i);
	} else if (master->master && !t->down && s->now - master->info < 2 * INFO_US &&
	           s->now - k->down_at > RECONFIGURE_US &&
	           s->now - k->role_since > RECONFIGURE_US && redis_ready(s, x)) {
		say(s, "sentinel %d converts redis %d to a replica", i, x);
		redis_follow(s, x, t->master);
	}
}

static void
refresh(struct sim *s, int i, int x)
{
	const struct sentinel *t = &s->sentinel[i];
	const struct redis *r = &s->data->redis[x];
	struct known *k = &lists[i].replica[x];
	bool often = x != t->master && (t->failing_over || t->down || k->unlinked != 0);
	bool down = s->now - k->pong > s->down_after;

	if (down && !k->down)
		k->down_at = s->now;
	k->down = down;
	if (!both_ways(s, i, x))
		return;
	if (!s->redis_up[x] || !r->up || k->connection != r->run_id)
		k->connection = 0;
	if (s->now >= k->pings) {
		k->pings = s->now + draw_us(s, SECOND, 1100 * MS);
		if (s->redis_up[x] && r->up) {
			k->connection = r->run_id;
			k->pong = s->now;
		}
	}
	if (k->connection == 0 || s->now - k->info <= (often ? SECOND : INFO_US))
		return;
	k->info = s->now;
	k->run_id = r->run_id;
	if (k->master != r->master)
		k->role_since = s->now;
	k->master = r->master;
	if (r->master) { /* it reports neither a priority nor an offset */
		k->unlinked = 0;
		reports_master(s, i, x);
		return;
	}
	k->unlinked = r->link == LINK_UP ? 0 : r->linked == SIM_NEVER ? -1 : s->now - r->linked;
	k->priority = r->priority;
	k->offset = redis_rated_offset(s, x);
}

/* The leader of a failover does that at once, the others after a while. */
static void
reconfigure(struct sim *s, int i, int x)
{
	const struct sentinel *t = &s->sentinel[i];
	const struct redis *r = &s->data->redis[x];

	if (s->redis_master[x] || (r->follows == t->get && !r->master) || x == t->get ||
	    !redis_ready(s, x) || !both_ways(s, i, x) ||
	    (!t->promoted && s->now - t->changed < RECONFIGURE_US))
		return;
	for (int j = 0; j < s->n_sentinels; j++) {
		if (s->sentinel[j].epoch > t->epoch && both_ways(s, i, j))
			return;
	}
	redis_follow(s, x, t->get);
}

void
replicas_tick(struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];
	struct list *l = &lists[i];

	if (!t->up)
		return;
	if (!l->made || l->life != t->life || l->master != t->master) {
		*l = (struct list){ .life = t->life, .master = t->master, .made = true };
		for (int x = 0; x < s->n_nodes; x++)
			l->replica[x] = (struct known){ .info = s->now - 2 * INFO_US,
				.pong = s->now,
				.down_at = -INFO_US,
				.master = x == t->master,
				.priority = 100 };
	}
	for (int x = 0; x < s->n_nodes; x++) {
		refresh(s, i, x);
		reconfigure(s, i, x);
	}
}

struct replication_candidate
replicas_listed(const struct sim *s, int i, int x)
{
	const struct known *k = &lists[i].replica[x];

	return (struct replication_candidate){ .host = { .name = "10.0.0.1",
		                                   .port = (uint16_t)(6379 + x) },
		.priority = k->priority,
		.down = k->connection == 0 || s->now - k->pong > s->down_after,
		.master = k->master,
		.linked = k->unlinked <= 10 * s->down_after,
		.age_ms = (s->now - k->info) / MS,
		.pong_ms = (s->now - k->pong) / MS,
		.offset = k->offset,
		.run_id = k->run_id,
		.run_order = k->run_id };
}

uint32_t
replicas_selectable(const struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];
	sim_us down = t->down && t->unanswered != SIM_NEVER ? s->now - t->unanswered : 0;
	uint32_t set = 0;

	for (int x = 0; x < s->n_nodes && lists[i].master == t->master; x++) {
		const struct known *k = &lists[i].replica[x];

		if (x != t->master && !replicas_listed(s, i, x).down && k->priority != 0 &&
		    s->now - k->pong <= PONG_VALID_US &&
		    s->now - k->info <= (t->down ? PONG_VALID_US : 3 * INFO_US) &&
		    k->unlinked <= 10 * s->down_after + (down > 0 ? down - s->down_after : 0))
			set |= 1u << x;
	}
	return set;
}

/* compareSlavesForPromotion() */
static bool
precedes(const struct known *a, const struct known *b)
{
	if (a->priority != b->priority)
		return a->priority < b->priority;
	return a->offset != b->offset ? a->offset > b->offset : a->run_id < b->run_id;
}

int
replicas_choose(struct sim *s, int i)
{
	const struct known *k = lists[i].replica;
	int best = -1;
	uint32_t set;

	replicas_tick(s, i);
	set = replicas_selectable(s, i);
	for (int x = 0; x < s->n_nodes; x++) {
		if ((set >> x & 1) != 0 && (best == -1 || precedes(&k[x], &k[best])))
			best = x;
	}
	return best;
}
