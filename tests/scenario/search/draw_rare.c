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
	s->disk[A] = (enum disk)ONE_OF(AOF, SNAPSHOT);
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

/* The master's host shuts down first, and all hosts boot at about the same time. */
static void
only_the_master_persists_and_all_reboot(struct schedule *s)
{
	int skew_ms = spread(7000, 13000), off_ms = spread(3000, 8000);

	persist_alike(s, EMPTY);
	s->disk[A] = (enum disk)ONE_OF(AOF, SNAPSHOT);
	s->workload = INSERTS;
	s->load_ms = 3000;
	s->down_after_ms = 30000;
	s->max_loss_ms = 0;
	s->handover_on_stop = s->auto_failover; /* without it, the host counts as dead */
	add(s, 0, REBOOT, BIT(A), skew_ms + off_ms - 1000, skew_ms + off_ms);
	add(s, skew_ms, REBOOT, replicas(s), off_ms, off_ms);
}

/* B may replace the master. Redis is then restarted everywhere, and B is back first. */
static void
one_host_persists_nothing(struct schedule *s)
{
	bool powerless = percent(50);

	persist_alike(s, powerless ? AOF : ONE_OF(AOF, SNAPSHOT));
	s->disk[B] = EMPTY;
	for (int h = 0; h < s->hosts; h++)
		s->priority[h] = h == B ? 50 : h >= C && powerless ? 0 : 100;
	s->workload = INSERTS;
	s->load_ms = ONE_OF(300, 3000, 12000);
	s->down_after_ms = 30000;
	s->max_loss_ms = 0;
	add(s, 0, powerless ? POWER_LOSS : REDIS_RESTART, BIT(A), powerless ? 4000 : 1000,
	    powerless ? 8000 : 2500);
	add(s, 25000 + 2 * s->load_ms, REDIS_RESTART, BIT(s->hosts) - 1, 100, 1000);
}

/* A setting was changed on the master alone, whose disk has all writes when it restarts. */
static void
master_restarts_beside_worse_replicas(struct schedule *s)
{
	enum unlikeness how = (enum unlikeness)ONE_OF(SMALL_MEMORY, EVICTS, REJECTS, LACKS_USER);
	int spared = percent(20) ? B + below(s->hosts - 1) : A;

	persist_alike(s, ONE_OF(AOF, SNAPSHOT));
	s->workload = (enum workload)ONE_OF(INSERTS, UPDATES);
	s->cache_ttl_ms = 0;
	s->unlike_from_start = true;
	for (int h = 0; h < s->hosts; h++)
		s->unlike[h] = h == A || h == spared ? ALIKE : how;
	add(s, 0, s->disk[A] == AOF && percent(50) ? REDIS_CRASH : REDIS_RESTART, BIT(A), 400,
	    2500);
}

/* The snapshot has no offset, or an id that no replica knows, so it cannot simply be compared. */
static void
master_hangs_before_a_quick_restart(struct schedule *s)
{
	persist_alike(s, percent(70) ? SNAPSHOT : EMPTY);
	s->no_offset = percent(50);
	s->moves = s->moves_since_snapshot = 2;
	s->load_ms = 20;
	s->max_loss_ms = 0;
	add(s, 0, REDIS_CRASH, BIT(A), 20, 300)->hangs_ms = spread(1000, 4000);
}

/* The new svipd does not know the run id that the Sentinels still report. */
static void
container_restarts_with_host_names(struct schedule *s)
{
	int kind = ONE_OF(JOINT_CRASH, POWER_LOSS);

	persist_alike(s, SNAPSHOT);
	s->names = true;
	s->load_ms = ONE_OF(20, 300);
	add(s, 0, kind, BIT(A), 100, 1500);
}

/* The master's host is back before svipd would replace it, but its Redis does not serve yet. */
static void
master_is_reset_and_boots_slowly(struct schedule *s)
{
	persist_alike(s, percent(75) ? SNAPSHOT : AOF);
	s->moves = s->moves_since_snapshot = below(3);
	if (s->auto_failover && percent(60))
		s->after_ms = ONE_OF(20000, 120000);
	draw_boot(&s->boot[A]);
	s->boot[A].unsynced_ms = below(1001);
	add(s, 0, POWER_LOSS, BIT(A), 100, 1500);
}

/* svipd's request pauses the replicas, but they still copy a small snapshot at once. */
static void
stale_master_returns_during_the_request(struct schedule *s)
{
	persist_alike(s, SNAPSHOT);
	s->syncs_by_disk = true;
	s->load_ms = 20;
	add(s, 0, REDIS_CRASH, BIT(A), 280, 500);
}

/* The operator wants to wait for a restart, and only one Sentinel's timeout passes. */
static void
one_sentinel_has_a_short_timeout(struct schedule *s)
{
	master_restarts_beside_worse_replicas(s);
	s->event[0].lasts_ms = spread(8000, 14000);
	s->load_ms = MIN(s->load_ms, 3000);
	s->expedite_ms = s->auto_failover ? 20000 : 0;
	s->down_after_ms = 30000;
	s->odd_sentinel = below(s->hosts);
	s->odd_down_after_ms = ONE_OF(3000, 5000);
}

/* The master is silent for a little less than Sentinel's timeout, and then loads for long. */
static void
final_save_ends_before_the_timeout(struct schedule *s)
{
	persist_alike(s, SNAPSHOT);
	s->down_after_ms = 5000;
	s->boot[A].load_ms = spread(8000, 30000);
	s->shutdown.final_save_ms = spread(2000, 5000);
	add(s, 0, REDIS_RESTART, BIT(A), 20, 300);
}

/* Only the final save has the last writes. Half of the masters behave like Redis 6.2. */
static void
final_save_leaves_the_replicas_behind(struct schedule *s)
{
	persist_alike(s, SNAPSHOT);
	s->forgets_offset = percent(50);
	s->shutdown.skips_replicas = true;
	s->shutdown.final_save_ms = spread(200, 5000);
	add(s, 0, LAGGING, replicas(s), 3000, 12000);
	add(s, 2000 + below(900), REDIS_RESTART, BIT(A), 20, 300);
}

/* The holder has the VIP by consent when its Redis is restarted with all its data. */
static void
master_restarts_without_most_sentinels(struct schedule *s)
{
	persist_alike(s, ONE_OF(AOF, SNAPSHOT));
	s->load_ms = MIN(s->load_ms, 3000);
	add(s, 0, SENTINEL_CRASH, replicas(s), 50000, 80000);
	add(s, spread(3000, 10000), REDIS_RESTART, BIT(A), 100, 2000);
}

/* Its Redis comes back empty or stale instead, and the Sentinels return a little later. */
static void
master_loses_data_without_sentinels(struct schedule *s)
{
	persist_alike(s, ONE_OF(EMPTY, SNAPSHOT));
	s->load_ms = MIN(s->load_ms, 3000);
	add(s, 0, SENTINEL_CRASH, percent(70) ? replicas(s) | BIT(A) : replicas(s), 12000, 28000);
	add(s, spread(3000, 6000), REDIS_CRASH, BIT(A), 100, 2000);
}

bool
draw_rare(struct schedule *s)
{
	static const struct {
		void (*draw)(struct schedule *);
		bool one_fault;
	} situations[] = {
		{ client_writes_to_an_emptied_master, true },
		{ replicas_lag_behind_deletions, false },
		{ stale_replicas_keep_expired_keys, false },
		{ master_is_restored_during_a_pause, false },
		{ handover_is_forced_with_an_emptied_replica, false },
		{ handover_is_forced_after_a_stale_host_returns, false },
		{ only_the_master_persists, false },
		{ logins_fail_after_a_quick_restart, false },
		{ only_the_master_persists_and_all_reboot, false },
		{ one_host_persists_nothing, false },
		{ master_restarts_beside_worse_replicas, true },
		{ master_restarts_beside_worse_replicas, true },
		{ master_restarts_beside_worse_replicas, true },
		{ master_hangs_before_a_quick_restart, true },
		{ container_restarts_with_host_names, true },
		{ master_is_reset_and_boots_slowly, true },
		{ master_is_reset_and_boots_slowly, true },
		{ master_is_reset_and_boots_slowly, true },
		{ stale_master_returns_during_the_request, true },
		{ one_sentinel_has_a_short_timeout, true },
		{ final_save_ends_before_the_timeout, true },
		{ final_save_leaves_the_replicas_behind, false },
		{ master_restarts_without_most_sentinels, false },
		{ master_loses_data_without_sentinels, false },
	};
	size_t i = (size_t)s->seed % CYCLE;

	if (i >= sizeof(situations) / sizeof(situations[0]) ||
	    (s->one_fault && !situations[i].one_fault))
		return false;
	situations[i].draw(s);
	return true;
}
