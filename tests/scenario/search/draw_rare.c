/* SPDX-License-Identifier: BSD-2-Clause */
/* Situations that need too many coincidences to be drawn by chance. Each fixes only what it needs,
 * and leaves the rest of the servers and settings as they were drawn. */
#include "draw.h"

/* Each situation has one of so many consecutive seeds. */
enum { CYCLE = 100 };

/* Adds an event so long after the previous one begins, with a duration in the range. */
static struct scheduled_event *
add(struct schedule *s, int after_ms, int kind, unsigned hosts, int low_ms, int high_ms)
{
	struct scheduled_event *e = &s->event[s->n_events++];

	*e = (struct scheduled_event){ .kind = (enum event_kind)kind,
		.hosts = hosts,
		.at = after_ms + (e > s->event ? e[-1].at : 0),
		.lasts_ms = spread(low_ms, high_ms) };
	return e;
}

static unsigned
replicas(const struct schedule *s)
{
	return BIT(s->hosts) - 1 - BIT(A);
}

static void
client_writes_to_an_emptied_master(struct schedule *s)
{
	persist_alike(s, percent(70) ? EMPTY : SNAPSHOT);
	s->workload = (enum workload)ONE_OF(SESSIONS, SESSIONS, APPENDS);
	s->cache_ttl_ms = s->min_replicas = s->max_loss_ms = 0;
	s->bypass = true;
	add(s, 0, REDIS_CRASH, BIT(A), 20, 300);
}

static void
replicas_lag_behind_deletions(struct schedule *s)
{
	persist_alike(s, AOF);
	s->workload = DELETES;
	s->load_ms = 20;
	add(s, 0, LAGGING, replicas(s), 8000, 16000);
	add(s, 2000 + below(3000), REDIS_CRASH, BIT(A), 20, 300);
}

static void
stale_replicas_keep_expired_keys(struct schedule *s)
{
	persist_alike(s, percent(70) ? SNAPSHOT : AOF);
	s->workload = INSERTS;
	s->cache_ttl_ms = spread(500, 10000);
	s->backlog_ttl_s = 3;
	s->min_replicas = 0;
	add(s, 0, LOCKED_OUT, replicas(s), 90000, 110000);
	add(s, 10000 + below(10000), REBOOT, BIT(A), 2000, 10000);
}

static void
master_is_restored_during_a_pause(struct schedule *s)
{
	persist_alike(s, SNAPSHOT);
	add(s, 0, FAILOVER_PAUSE, BIT(B), 30000, 60000);
	add(s, spread(1000, 10000), POWER_LOSS, BIT(A), 2000, 10000);
}

/* B is behind, and the master dies while C loads its data from the socket. */
static void
handover_is_forced_with_an_emptied_replica(struct schedule *s)
{
	const struct scheduled_event *broken;

	s->diskless = true;
	s->load_ms = 3000;
	s->backlog_bytes = 16384;
	s->min_replicas = 0;
	add(s, 0, LOCKED_OUT, BIT(B), 30000, 40000);
	broken = add(s, spread(500, 4000), LOCKED_OUT, BIT(C), 5000, 8000);
	add(s, broken->lasts_ms + 6000 + below(2000), REDIS_CRASH, BIT(A), 20000, 40000);
	add(s, spread(1000, 8000), FORCED_HANDOVER, BIT(B), 50, 50);
}

/* Only B's Sentinel has waited long enough to see the master down. */
static void
handover_is_forced_after_a_stale_host_returns(struct schedule *s)
{
	s->down_after_ms = 30000;
	add(s, 0, POWER_LOSS, BIT(C), 40000, 44000);
	add(s, 5000 + below(5000), POWER_LOSS, BIT(A), 70000, 80000);
	add(s, 40000 + below(10000), FORCED_HANDOVER, BIT(B), 50, 50);
}

/* Redis is restarted everywhere, and the replicas follow while the master is still loading. */
static void
only_the_master_persists(struct schedule *s)
{
	persist_alike(s, EMPTY);
	s->disk[A] = AOF;
	s->load_ms = 3000;
	s->max_loss_ms = 0;
	add(s, 0, REDIS_RESTART, BIT(A), 100, 300);
	add(s, spread(300, 2500), REDIS_RESTART, replicas(s), 100, 300);
}

/* The master has forgotten the users of svipd and the replicas. svipd's is created again first. */
static void
logins_fail_after_a_quick_restart(struct schedule *s)
{
	s->load_ms = 20;
	s->min_replicas = 0;
	add(s, 0, REDIS_CRASH, BIT(A), 20, 200);
	add(s, 10, LOGIN_REFUSED, BIT(A), 12000, 30000);
	add(s, 0, LOCKED_OUT, replicas(s), 35000, 45000);
}

bool
draw_rare(struct schedule *s)
{
	/* Only the first one has a single fault. */
	static void (*const situations[])(struct schedule *) = {
		client_writes_to_an_emptied_master,
		replicas_lag_behind_deletions,
		stale_replicas_keep_expired_keys,
		master_is_restored_during_a_pause,
		handover_is_forced_with_an_emptied_replica,
		handover_is_forced_after_a_stale_host_returns,
		only_the_master_persists,
		logins_fail_after_a_quick_restart,
	};
	size_t i = (size_t)s->seed % CYCLE;

	if (i >= (s->one_fault ? 1 : sizeof(situations) / sizeof(situations[0])))
		return false;
	situations[i](s);
	return true;
}
