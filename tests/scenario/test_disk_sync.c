/* SPDX-License-Identifier: BSD-2-Clause */
/* With repl-diskless-sync no, a replica copies a small, stale master within milliseconds. */
#include "scenario.h"

#define COPIED "redis.[BC] has replaced its data with that of redis.A"

static void
sync_by_disk(void)
{
	for (int h = A; h <= C; h++)
		world->redis[h].syncs_by_disk = true;
}

/* Sets the replicas' timers, so that both try their master in so many milliseconds. */
static void
retry_in(int ms)
{
	for (int h = B; h <= C; h++) {
		world->redis[h].link_next = world_ms() + ms;
		world->redis[h].cron_phase_ms = (int)((world_ms() + ms) % 1000);
	}
}

/* The request has paused the replicas, so they do not answer the check. */
SWEEP_BY(paused_replicas_do_not_copy_a_master_that_returns_during_the_request, 60, 220, 80)
{
	start(.before = sync_by_disk);
	crash_redis(A);
	expect(400, FAILOVER);
	start_redis(A, SNAPSHOT, 0);
	retry_in(at);
	run(3000);
	never(COPIED);
	CHECK(lost_writes() == 0 && healthy() && holder() != A);
}

/* This is the race in LIMITS.md. At 1, Redis' default delay gives svipd the time that it needs. */
SWEEP_BY(only_a_delay_keeps_replicas_from_a_master_that_starts_before_its_svipd, 0, 1, 1)
{
	start(.before = at == 0 ? sync_by_disk : NULL);
	power_off(A);
	run(500);
	world->host[A].on = true;
	start_redis(A, SNAPSHOT, 0);
	start_sentinel(A);
	run(200);
	start_svipd(A);
	run(8000);
	CHECK(healthy());
	CHECK(at == 0 ? count(COPIED) == 2 && lost_writes() > 0 : lost_writes() == 0);
}

/* ---- the report, if the promoted replica has copied the master after all ---- */

#define ALARM "svipd.? warning: *the master moved to*lost"

/* Without the permission, svipd always loses the race. */
static void
promote_a_copy_of(enum disk disk)
{
	refuse(A, REDIS_PORT, BY_SVIPD, "CLIENT KILL TYPE slave", NOPERM);
	crash_redis(A);
	expect(400, FAILOVER);
	start_redis(A, disk, 0);
	retry_in(0);
	expect(200, COPIED);
	expect(1000, "redis.[BC] becomes a master");
	run(12000);
}

/* The master returns with a snapshot of its last stream, with one of an earlier one, or empty. */
SWEEP_BY(the_promotion_of_a_stale_copy_is_reported_as_a_loss, 0, 2, 1)
{
	start(.before = sync_by_disk);
	if (at == 1)
		world->redis[A].snapshot.id = fake_replication_new_id();
	promote_a_copy_of(at == 2 ? EMPTY : SNAPSHOT);
	CHECK(lost_writes() > 0 && count(ALARM) > 0);
	for (int h = A; h <= C; h++)
		SAYS(svipctl(h, "history"),
		    at == 0 ? "\"loss\":\"lost\"" : "\"loss\":\"unrelated\"");
}

STORY(the_promotion_of_a_complete_copy_is_not_reported_as_a_loss)
{
	start(.before = sync_by_disk);
	for (int h = A; h <= C; h++)
		persist(h, AOF);
	run(12000);
	promote_a_copy_of(AOF);
	CHECK(lost_writes() == 0);
	never(ALARM);
}

/*
 * The operator has restored the snapshot, and no client has written since. At 1 and 2, one replica
 * or the other is still copying it.
 */
SWEEP_BY(a_restore_is_not_booked_on_the_next_failover, 0, 2, 1)
{
	start(.before = sync_by_disk);
	if (at > 0)
		world->redis[at == 1 ? B : C].transfer_ms = 8000;
	svipctl(A, "auto-failover pause");
	world->client[0].workload = IDLES;
	run(1000);
	crash_redis(A);
	run(500);
	start_redis(A, SNAPSHOT, 0);
	run(3000);
	svipctl(A, "auto-failover resume");
	run(2000);
	crash_redis(A);
	run(at == 0 ? 12000 : 20000);
	CHECK(count(COPIED) == (at == 0 ? 2 : 1) && healthy());
	never(ALARM);
}
