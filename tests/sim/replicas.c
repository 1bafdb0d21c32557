/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What each Sentinel knows of the replicas, by PINGs and by an INFO that may be ten seconds old,
 * and which one it chooses (sentinelSelectSlave()). That must not look at a Redis itself.
 */
#include <string.h>

#include "data.h"

enum { PONG_VALID_US = 5 * SECOND, INFO_US = 10 * SECOND, RECONFIGURE_US = 8 * SECOND };

static struct list {
	int life, master; /* of the Sentinel; the list is made anew when they change */
	bool made;
	struct known {
		bool connected;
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

static void
refresh(struct sim *s, int i, int x)
{
	const struct sentinel *t = &s->sentinel[i];
	const struct redis *r = &s->data->redis[x];
	struct known *k = &lists[i].replica[x];
	bool often = t->failing_over || t->down || k->unlinked != 0;

	if (!both_ways(s, i, x))
		return;
	if (!s->redis_up[x] || !r->up) {
		k->connected = false;
		return;
	}
	if (s->now >= k->pings) {
		k->connected = true;
		k->pong = s->now;
		k->pings = s->now + draw_us(s, SECOND, 1100 * MS);
	}
	if (!k->connected || s->now - k->info <= (often ? SECOND : INFO_US))
		return;
	k->info = s->now;
	if (r->master) /* reports none of the following */
		return;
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
			l->replica[x] =
			    (struct known){ .info = s->now - 2 * INFO_US, .priority = 100 };
	}
	for (int x = 0; x < s->n_nodes; x++) {
		if (x != t->master)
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
		.down = !k->connected || s->now - k->pong > s->down_after,
		.linked = k->unlinked <= 10 * s->down_after,
		.age_ms = (s->now - k->info) / MS,
		.pong_ms = (s->now - k->pong) / MS,
		.offset = k->offset };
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

int
replicas_choose(struct sim *s, int i)
{
	const struct known *k = lists[i].replica;
	int best = -1, first = draw(s, s->n_nodes); /* by run ids, in the end */
	uint32_t set;

	replicas_tick(s, i);
	set = replicas_selectable(s, i);
	for (int n = 0; n < s->n_nodes; n++) {
		int x = (first + n) % s->n_nodes;

		if ((set >> x & 1) != 0 &&
		    (best == -1 || k[x].priority < k[best].priority ||
		        (k[x].priority == k[best].priority && k[x].offset > k[best].offset)))
			best = x;
	}
	return best;
}
