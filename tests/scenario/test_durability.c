/* SPDX-License-Identifier: BSD-2-Clause */
/* What the disks would have after a crash, and what that means for a master that only restarts. */
#include "scenario.h"

enum { NOTICE_MS = 14000, REWRITE_MS = 50000 };

#define READY "\"ready\":true"

static void
use_slow_aof(void)
{
	for (int h = A; h <= C; h++) {
		persist(h, AOF);
		world->redis[h].rewrite_ms = REWRITE_MS;
	}
}

/* Leaves both replicas at their first append-only file, although the master has not moved. */
static void
resynchronise_replicas(void)
{
	lock_out(B, true);
	lock_out(C, true);
	overflow_backlog(A);
	lock_out(B, false);
	lock_out(C, false);
	run(NOTICE_MS);
	CHECK(world->redis[B].rewrite == FIRST_REWRITE && world->redis[C].rewrite == FIRST_REWRITE);
}

static void
restart_svipd_everywhere(void)
{
	for (int h = C; h >= A; h--) {
		leave_svipd(h);
		run(100);
		start_svipd(h);
		run(1000);
	}
	run(NOTICE_MS);
}

static void
stop_writing(void)
{
	world->client[0].workload = IDLES;
	run(1000);
}

static void
cycle_power(void)
{
	for (int h = A; h <= C; h++)
		power_off(h);
	run(2000);
	for (int h = A; h <= C; h++)
		power_on(h, disk_of(h));
	run(30000);
}

/* Restarts the master, slowly enough for a failover. Then all hosts lose power. */
static void
check_that_a_restart_and_a_power_loss_keep_the_data(void)
{
	restart_redis(A, 2000);
	run(4000);
	cycle_power();
	CHECK(healthy() && lost_writes() == 0);
}

/* ---- only the master lacks an append-only file ---- */

static void
aof_on_b(void)
{
	persist(A, SNAPSHOT);
	persist(B, AOF);
	persist(C, SNAPSHOT);
}

static void
aof_on_replicas(void)
{
	aof_on_b();
	persist(C, AOF);
}

STORY(health_warns_of_a_master_without_the_append_only_file_that_all_replicas_have)
{
	start(.before = aof_on_replicas);
	run(NOTICE_MS);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_health(h),
		    "WARNING*could overwrite the replicas' newer data*svipctl tune --append-only");
}

STORY(an_append_only_file_on_one_replica_is_no_reason_to_warn)
{
	start(.before = aof_on_b);
	run(NOTICE_MS);
	SAYS(svipctl_health(A), "SVIPD OK");
}

/* ---- only the master has an append-only file ---- */

STORY(replicas_with_only_snapshots_are_worse_than_a_master_with_an_append_only_file)
{
	start(.before = aof_on_a);
	check_that_a_restart_and_a_power_loss_keep_the_data();
	SAYS(svipctl_health(B), "WARNING*has appendonly no, but the master has appendonly yes");
}

STORY(a_stop_does_not_wait_for_replicas_that_save_at_their_shutdown)
{
	start(.before = aof_on_a);
	stop_svipd(A);
	expect(13000, "host.[BC] takes the VIP");
}

/* at 1: the replicas also lack the last writes. */
SWEEP_BY(a_master_that_keeps_dying_while_it_loads_is_replaced, 0, 1, 1)
{
	start(.before = aof_on_a);
	world->replication_cut[B] = world->replication_cut[C] = at;
	run(600);
	for (int load = 0; load < 3; load++) {
		if (load == 1)
			never(FAILOVER);
		crash_redis(A);
		run(100);
		start_redis(A, AOF, 40000);
		run(11000);
	}
	CHECK(count(FAILOVER) == 1 && holder() != A && holder() != NOBODY);
}

/* ---- a first append-only file ---- */

SWEEP_BY(a_first_append_only_file_is_recognised_without_a_move, 0, 2, 1)
{
	start(.before = use_slow_aof, .workload = at == 1 ? UPDATES : INSERTS);
	resynchronise_replicas();
	if (at == 2)
		restart_svipd_everywhere();
	SAYS(svipctl_health(A), "SVIPD OK");
	check_that_a_restart_and_a_power_loss_keep_the_data();
}

STORY(wait_ready_waits_for_the_first_append_only_file_of_the_local_redis)
{
	start(.before = use_slow_aof);
	resynchronise_replicas();
	SAYS(svipctl_wait_ready(B, 6000), "may be writing its first append-only file");
	SAYS(svipctl_wait_ready(B, REWRITE_MS), READY);
	CHECK(world->redis[B].rewrite == NO_REWRITE);
}

STORY(a_handover_warns_of_a_first_append_only_file)
{
	start(.before = use_slow_aof);
	resynchronise_replicas();
	SAYS(svipctl_handover(A, "now"), SUCCESS "*warning: *may be writing its first append-only");
}

SWEEP_BY(a_stop_waits_for_the_first_append_only_file_of_its_successor, 0, 1, 1)
{
	bool all_shut_down = at;

	start(.before = use_slow_aof);
	resynchronise_replicas();
	stop_svipd(A);
	run(15000);
	if (all_shut_down) {
		stop_svipd(B);
		stop_svipd(C);
		run(2000);
		cycle_power();
	} else {
		expect(REWRITE_MS, "host.[BC] takes the VIP");
		CHECK(world->redis[holder()].rewrite == NO_REWRITE);
	}
	CHECK(lost_writes() == 0);
}

STORY(a_replica_whose_first_append_only_file_keeps_failing_is_named_and_avoided)
{
	start(.before = use_slow_aof);
	tell_redis(B, "CONFIG SET replica-priority 50");
	world->redis[B].rewrite_fails = true;
	resynchronise_replicas();
	run(2 * REWRITE_MS);
	SAYS(svipctl_health(A), "WARNING*10.0.0.12:6379 fails to write a new append-only file");
	SAYS(svipctl_wait_ready(B, 6000), "fails to write a new append-only file");
	check_that_a_restart_and_a_power_loss_keep_the_data();
	world->redis[B].rewrite_fails = false;
	run(REWRITE_MS + NOTICE_MS);
	SAYS(svipctl_health(A), "SVIPD OK");
}

SWEEP_BY(a_master_that_returns_from_an_unfinished_append_only_file_is_replaced, 0, 1, 1)
{
	int promoted;

	start(.before = use_slow_aof);
	if (at)
		stop_writing();
	resynchronise_replicas();
	power_off(A);
	run(12000);
	promoted = master();
	crash_redis(promoted);
	run(1500);
	start_redis(promoted, AOF, 0);
	run(10000);
	CHECK(master() != promoted && holder() == master() && lost_writes() == 0);
}

/* ---- routine rewrites ---- */

static void
keep_rewriting(int h)
{
	world->redis[h].rewrite_ms = 6000;
	fake_persistence_rewrite_aof(&world->redis[h]);
	world_after(5900000, keep_rewriting, h);
}

/* at 1: svipd has never seen these servers without a rewrite. */
SWEEP_BY(a_cluster_that_rewrites_all_the_time_is_ready_and_quick, 0, 1, 1)
{
	start(.before = use_slow_aof, .workload = UPDATES);
	for (int h = A; h <= C; h++)
		keep_rewriting(h);
	if (at)
		restart_svipd_everywhere();
	run(NOTICE_MS);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_wait_ready(h, 8000), READY);
		SAYS(svipctl_health(h), "SVIPD OK");
	}
	mark();
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
}

STORY(a_master_whose_file_has_grown_is_trusted_although_svipd_has_only_seen_it_rewrite)
{
	start(.before = use_slow_aof);
	fake_persistence_rewrite_aof(&world->redis[A]);
	restart_svipd_everywhere();
	restart_redis(A, 0);
	run(5000);
	never(FAILOVER);
	CHECK(healthy());
}

/* ---- the choice to wait for every restart ---- */

#define PATIENT "expedite-failover = 20s\n"

SWEEP_BY(status_says_for_how_long_svipd_waits_for_a_restart, 0, 1, 1)
{
	start(.conf = PATIENT);
	crash_redis(A);
	run(1000);
	if (at)
		start_redis(A, SNAPSHOT, 60000);
	run(4500);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h),
		    at ? "is loading its data; svipd waits at least 1[45] s more for that (expedite-failover)"
		       : "svipd waits for it to return (expedite-failover), and fails over in about 1[67] s");
	BETWEEN(expect(17000, "host.[BC] takes the VIP"), 20000, 22000);
}

SWEEP_BY(a_master_that_returns_within_that_time_stays_unless_its_data_is_old, 0, 1, 1)
{
	start(.conf = PATIENT);
	(at ? crash_redis : stop_redis)(A);
	run(8000);
	start_redis(A, SNAPSHOT, 3000);
	run(6000);
	CHECK(count(FAILOVER) == at && healthy() && lost_writes() <= at);
}

SWEEP_BY(the_peers_do_not_take_a_master_that_loads_for_one_that_cannot_hold, 3000, 18000, 2500)
{
	start(.conf = PATIENT);
	stop_redis(A);
	run(1000);
	start_redis(A, SNAPSHOT, at);
	run(at + 5000);
	never(FAILOVER);
	never("cannot-hold");
}

/* ---- files that a start does not use ---- */

STORY(a_cache_does_not_wait_for_dumps_that_it_would_ignore)
{
	start();
	for (int h = A; h <= C; h++) {
		persist(h, EMPTY);
		crash_redis(h);
	}
	start_redis(A, EMPTY, 0);
	start_redis(B, SNAPSHOT, 40000);
	start_redis(C, SNAPSHOT, 40000);
	run(3000);
	CHECK(healthy());
	run(50000);
	never(FAILOVER);
}

/* INFO shows no append-only file during a load. */
STORY(an_empty_master_waits_for_a_replica_that_has_only_an_append_only_file)
{
	start(.before = use_slow_aof);
	stop_writing();
	for (int h = A; h <= C; h++) {
		world->redis[h].save_ms = 0;
		crash_redis(h);
	}
	start_redis(A, EMPTY, 0);
	start_redis(B, AOF, 20000);
	start_redis(C, AOF, 20000);
	run(30000);
	CHECK(master() != A && lost_writes() == 0);
}

STORY(a_master_that_has_refused_commands_of_its_own_file_is_replaced)
{
	start(.before = use_slow_aof);
	stop_writing();
	restart_redis(A, 0);
	world->redis[A].data.n -= 20;
	world->redis[A].rejected = 20;
	run(10000);
	CHECK(healthy() && lost_writes() == 0);
}
