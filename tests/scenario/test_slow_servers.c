/* SPDX-License-Identifier: BSD-2-Clause */
/* Failovers among servers that are loading, busy, or waiting for a disk. Each must end with a
 * working cluster that has all the data. */
#include "scenario.h"

static void
require_a_replica(void)
{
	for (int h = 0; h < world->n_hosts; h++)
		world->redis[h].min_replicas = 1;
}

static void
stall_storage(int ms)
{
	for (int h = A; h <= C; h++)
		stall_disk(h, ms);
}

/* ---- replicas that Sentinel leaves with the old master ---- */

SWEEP_BY(a_replica_that_loads_during_a_failover_follows_afterwards, 0, 1, 1)
{
	start(.before = require_a_replica);
	restart_redis(C, 15000);
	run(2000);
	mark();
	(at == 0 ? power_off : shut_down)(A);
	run(40000 - elapsed());
	CHECK(master() == B);
	CHECK(world->redis[C].master == B && healthy());
}

STORY(a_dead_replica_does_not_keep_the_others_from_following)
{
	start(.hosts = 5, .before = require_a_replica);
	for (int h = A; h <= E; h++)
		world->sentinel[h].first_replica = E;
	power_off(A);
	power_off(E);
	run(50000);
	CHECK(master() != A);
	for (int h = B; h <= D; h++)
		CHECK(h == master() || world->redis[h].master == master());
	CHECK(healthy());
}

/* ---- disks that stall ---- */

SWEEP_BY(a_dead_master_is_replaced_when_the_leaders_tilt_ends, 6000, 10000, 4000)
{
	start(.before = require_a_replica);
	stall_storage(at);
	power_off(A);
	expect(at + 500, "+tilt");
	run(36000);
	CHECK(healthy() && lost_writes() == 0);
	for (int h = B; h <= C; h++)
		CHECK(world->sentinel[h].failover_timeout_ms == 180000);
}

STORY(a_restarted_master_does_not_wait_for_a_leader_in_tilt)
{
	start();
	stop_redis(A);
	expect(100, "redis.A exits");
	stall_storage(4000);
	run(1000);
	start_redis(A, SNAPSHOT, 0);
	expect(4000, "+tilt");
	run(60000);
	CHECK(healthy() && lost_writes() == 0);
	BETWEEN(longest_outage(), 0, 9000);
}

/* ---- the copy with the most data ---- */

SWEEP_BY(the_only_complete_replica_is_promoted_although_it_cannot_hold, 0, 1, 1)
{
	start();
	if (at == 0)
		svipctl(B, "maintenance on");
	else
		stop_svipd(B);
	lock_out(C, true);
	run(12000);
	crash_redis(A);
	run(100);
	start_redis(A, SNAPSHOT, 0);
	lock_out(C, false);
	run(40000);
	BETWEEN(lost_writes(), 0, 0);
	CHECK(healthy());
}

STORY(a_confirmed_write_survives_on_a_busy_replica)
{
	start();
	world->client[0].waits = true;
	world->replication_cut[B] = true;
	run(500);
	crash_redis(A);
	busy_redis(C, 2000);
	world->replication_cut[B] = false;
	run(10000);
	CHECK(healthy());
	BETWEEN(lost_confirmed_writes(), 0, 0);
}

STORY(deleted_keys_do_not_return_from_an_old_snapshot)
{
	start();
	world->client[0].workload = DELETES;
	run(18000);
	CHECK(fake_redis_last(&world->redis[B])->keys == 0);
	world->client[0].workload = IDLES;
	crash_redis(A);
	run(20);
	start_redis(A, SNAPSHOT, 0);
	run(15000);
	BETWEEN(fake_redis_last(&world->redis[master()])->keys, 0, 0);
}

/* ---- servers that are writing a snapshot ---- */

/* Returns the outage of a crash, a power loss or a handover. All servers save for saves_ms. */
static int
outage_while_saving(int event, int seed, int saves_ms, const char *conf)
{
	start(.seed = seed, .conf = conf);
	for (int h = A; h <= C; h++)
		fork_redis(h, saves_ms);
	run(10);
	mark();
	if (event == 2)
		svipctl(A, "handover mymaster");
	else
		(event == 0 ? crash_redis : power_off)(A);
	expect(15000, "host.[BC] takes the VIP");
	run(4000);
	CHECK(healthy() && count(FAILOVER) == 1);
	never("svipd.[BC] warning: redis *: timeout");
	return longest_outage();
}

SWEEP_BY(a_failover_is_as_quick_while_the_replicas_save, 0, 8, 1)
{
	int quiet = outage_while_saving(at % 3, at / 3, 1, NULL);

	/* The two runs may differ by one of Sentinel's ticks. */
	BETWEEN(outage_while_saving(at % 3, at / 3, 60000, NULL), 0, quiet + 100);
}

SWEEP_BY(the_vip_moves_at_the_promotion_also_while_the_replicas_save, 0, 8, 1)
{
	const char *conf = "take-at = promotion";
	int quiet = outage_while_saving(at % 3, at / 3, 1, conf);

	BETWEEN(outage_while_saving(at % 3, at / 3, 60000, conf), 0, quiet + 100);
}

STORY(a_replica_that_still_saves_can_take_over_at_the_next_failover)
{
	int first_master;

	start(.hosts = 5);
	for (int h = B; h < 5; h++)
		fork_redis(h, 60000);
	crash_redis(A);
	expect(2000, "host.? takes the VIP");
	first_master = holder();
	run(20000);
	mark();
	crash_redis(first_master);
	expect(2000, "host.? takes the VIP");
}

STORY(a_hung_redis_is_not_said_to_refuse_the_pause)
{
	start(.down_after_ms = 8000);
	freeze_redis(A, true);
	for (int i = 0; i < 30; i++) {
		run(1000);
		SAYS(svipctl(A, "status"), "!cannot-pause");
	}
	CHECK(count("svipd.A *pause writes: no-connection") > 0);
}
