/* SPDX-License-Identifier: BSD-2-Clause */
/* No write is discarded that a replica, or a master that is coming back, still has. */
#include "scenario.h"

static void
use_aof(void)
{
	for (int h = A; h <= C; h++) {
		persist(h, AOF);
		world->redis[h].save_ms = 0;
	}
}

static void
persist_nothing(void)
{
	for (int h = A; h <= C; h++)
		persist(h, EMPTY);
}

/* B lacks the last half second, which C has confirmed. */
static void
crash_with_b_behind(void)
{
	world->client[0].waits = true;
	run(11000);
	world->replication_cut[B] = true;
	run(500);
	mark();
	crash_redis(A);
	world->replication_cut[B] = false;
}

static void
break_replication(int ms)
{
	lock_out(B, true);
	lock_out(C, true);
	run(ms);
	mark();
}

SWEEP_BY(the_most_writes_come_before_a_better_priority, 1, 50, 49)
{
	start();
	world->redis[B].priority = at;
	crash_with_b_behind();
	expect(3000, "host.C takes the VIP");
	run(15000);
	CHECK(lost_confirmed_writes() == 0 && world->redis[C].priority == 100);
}

static void
deny_steering(void)
{
	refuse(C, REDIS_PORT, BY_SVIPD, "CONFIG", NOPERM);
}

STORY(without_the_permission_to_steer_the_priority_decides_within_the_bound)
{
	start(.before = deny_steering);
	world->redis[B].priority = 50;
	crash_with_b_behind();
	expect(8000, "host.B takes the VIP");
}

STORY(a_replica_in_maintenance_passes_its_writes_on_in_a_handover)
{
	start();
	svipctl(C, "maintenance on");
	crash_with_b_behind();
	expect(8000, "redis.C becomes a master");
	expect(15000, "host.B takes the VIP");
	CHECK(lost_confirmed_writes() == 0);
}

STORY(a_replica_that_hangs_is_waited_for_only_a_few_seconds)
{
	start();
	freeze_redis(C, true);
	crash_redis(A);
	BETWEEN(expect(7000, "host.B takes the VIP"), 4000, 7000);
}

STORY(a_restarted_master_is_compared_with_a_busy_replica)
{
	start();
	crash_redis(B);
	run(3000);
	crash_redis(A);
	busy_redis(C, 3000);
	run(100);
	start_redis(A, SNAPSHOT, 0);
	run(20000);
	CHECK(healthy() && lost_writes() == 0);
}

static void
refuse_login_on_b(void)
{
	refuse(B, REDIS_PORT, BY_SVIPD, "", "NOAUTH Authentication required.");
}

/* The master is back from an old snapshot, and only B has the last seconds. */
SWEEP_BY(a_stale_replica_is_not_preferred_to_one_that_rejects_the_login, 0, 1, 1)
{
	start();
	refuse_login_on_b();
	lock_out(C, true);
	run(5000);
	(at ? power_off : crash_redis)(A);
	run(3000);
	if (at)
		power_on(A, SNAPSHOT);
	else
		start_redis(A, SNAPSHOT, 0);
	expect(8000, "host.B takes the VIP");
	never(STEER);
	CHECK(lost_writes() == 0);
}

STORY(a_replica_within_max_data_loss_is_not_preferred_to_one_that_rejects_the_login)
{
	start(.conf = "max-data-loss = 60s");
	refuse_login_on_b();
	lock_out(C, true);
	run(5000);
	power_off(A);
	expect(35000, "host.B takes the VIP");
	CHECK(lost_writes() == 0);
}

/* Sentinel would choose B for its priority, and lists it with a lower offset. */
STORY(a_replica_that_rejects_the_login_is_passed_over_if_sentinel_shows_that_it_has_less)
{
	start();
	world->redis[B].priority = 50;
	refuse_login_on_b();
	lock_out(B, true);
	run(15000);
	lock_out(C, true);
	run(5000);
	crash_redis(A);
	run(3000);
	start_redis(A, SNAPSHOT, 0);
	expect(8000, "host.C takes the VIP");
}

STORY(a_replica_with_all_writes_is_preferred_to_one_that_rejects_the_login)
{
	start();
	world->redis[B].priority = 50;
	refuse_login_on_b();
	run(12000);
	crash_redis(A);
	expect(8000, "host.C takes the VIP");
	CHECK(lost_writes() == 0);
}

STORY(a_replica_that_was_promoted_and_abandoned_does_not_prevent_the_next_request)
{
	start(.hosts = 5);
	svipctl(A, "auto-failover pause");
	run(1000);
	crash_redis(A);
	tell_redis(B, "REPLICAOF NO ONE");
	run(5000);
	svipctl(A, "auto-failover resume");
	expect(6000, "host.[B-E] takes the VIP");
	CHECK(lost_writes() == 0);
}

SWEEP_BY(a_master_that_comes_back_with_more_is_waited_for, 1000, 41000, 20000)
{
	start(.conf = "max-data-loss = 60s", .before = use_aof);
	break_replication(10000);
	crash_redis(A);
	run(3000);
	start_redis(A, AOF, at);
	run(at + 2000);
	never(FAILOVER);
	CHECK(healthy() && lost_writes() == 0);
}

SWEEP_BY(a_master_that_stays_down_is_waited_for_only_if_it_persists, 0, 1, 1)
{
	start(.before = at ? use_aof : persist_nothing);
	break_replication(600);
	crash_redis(A);
	BETWEEN(expect(7000, FAILOVER), at * 5000, at * 5000 + 1000);
}

/* The replicas stop first, and are back before the master, which has taken a few more writes. */
SWEEP_BY(nothing_is_lost_when_all_hosts_restart_redis_at_once, 20, 620, 100)
{
	start();
	stop_redis(B);
	stop_redis(C);
	run(at);
	stop_redis(A);
	run(100);
	start_redis(B, SNAPSHOT, 0);
	start_redis(C, SNAPSHOT, 0);
	run(2500);
	start_redis(A, SNAPSHOT, 500);
	run(10000);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_stop_does_not_hand_over_what_a_restarted_master_has_left)
{
	start(.conf = "expedite-failover = 30s");
	crash_redis(A);
	run(100);
	start_redis(A, SNAPSHOT, 3000);
	run(500);
	stop_svipd(A);
	expect(6000, "host.[BC] takes the VIP");
	CHECK(lost_writes() == 0);
}

STORY(a_replica_on_a_node_that_only_observes_is_not_promoted)
{
	start(.cold = true);
	reconfigure(C, false, "observe = on");
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(8000);
	crash_with_b_behind();
	expect(10000, "host.B takes the VIP");
}

STORY(waiting_for_the_master_does_not_leave_the_choice_to_sentinel)
{
	start(.down_after_ms = 5000);
	world->redis[C].priority = 10;
	lock_out(C, true);
	run(11000);
	break_replication(600);
	crash_redis(A);
	expect(6000, "host.B takes the VIP");
}

STORY(an_old_snapshot_is_not_waited_for_to_save_half_a_second)
{
	start();
	break_replication(600);
	crash_redis(A);
	run(100);
	start_redis(A, SNAPSHOT, 60000);
	expect(8000, "host.[BC] takes the VIP");
}

STORY(a_restarted_master_waits_for_another_failover_that_is_in_tilt)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL FAILOVER", NOPERM);
	crash_redis(A);
	run(100);
	start_redis(A, SNAPSHOT, 0);
	run(1000);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	expect(200, "+elected-leader");
	run(5);
	freeze_sentinel(B, true);
	run(2100);
	freeze_sentinel(B, false);
	run(50000);
	never("no failover has replaced");
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_replica_without_svipd_is_not_waited_for_to_be_steered)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	world->redis[D].priority = 200;
	run(12000);
	world->replication_cut[B] = world->replication_cut[C] = true;
	run(100);
	crash_redis(A);
	expect(8000, "host.[BC] takes the VIP");
}

static void
only_a_persists(void)
{
	persist_nothing();
	persist(A, AOF);
}

STORY(the_only_copy_on_a_disk_is_waited_for)
{
	start(.before = only_a_persists);
	restart_redis(A, 3000);
	run(1500);
	for (int h = B; h <= C; h++)
		restart_redis(h, 0);
	run(15000);
	never(FAILOVER);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(the_only_copy_on_a_disk_is_waited_for_only_if_it_comes_back)
{
	start(.before = only_a_persists);
	crash_redis(A);
	BETWEEN(expect(7000, "host.[BC] takes the VIP"), 5000, 7000);
	CHECK(lost_writes() == 0);
}

SWEEP_BY(the_one_replica_with_save_points_is_preferred_to_one_that_persists_nothing, B, C, 1)
{
	start(.before = only_a_persists);
	persist(at, SNAPSHOT);
	crash_redis(A);
	expect(7500, at == B ? "host.B takes the VIP" : "host.C takes the VIP");
	CHECK(lost_writes() == 0);
}

/* ---- replicas that would be worse masters ---- */

enum flaw { SMALL_MEMORY, REJECTED_COMMAND, MISSING_USER, NO_FILES, FLAWS };

static void
make_worse(int h, enum flaw flaw)
{
	struct redis *r = &world->redis[h];

	r->maxmemory = flaw == SMALL_MEMORY ? 5000000 : 0;
	r->evicts = flaw == SMALL_MEMORY;
	r->rejected = flaw == REJECTED_COMMAND;
	if (flaw != MISSING_USER)
		tell_redis(h, "ACL SETUSER checkout");
	if (flaw == NO_FILES)
		persist(h, EMPTY);
}

/* The master has save points, and only C may be its equal. */
static void
start_with_worse(enum flaw of_b, enum flaw of_c)
{
	start(.keys = 10000);
	tell_redis(A, "ACL SETUSER checkout");
	make_worse(B, of_b);
	make_worse(C, of_c);
	run(14000);
	mark();
}

SWEEP_BY(a_restarting_master_is_waited_for_if_its_replicas_are_worse, 0, FLAWS - 1, 1)
{
	start_with_worse(at, at);
	restart_redis(A, 20000);
	run(15000);
	SAYS(svipctl_status(A), "would be a worse master*the master gets 5 s to restart");
	run(8000);
	never(FAILOVER);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(replicas_that_would_evict_what_the_master_keeps_are_worse)
{
	start();
	for (int h = A; h <= C; h++) {
		world->redis[h].maxmemory = fake_redis_memory(&world->redis[A]) + 2500 * KEY_BYTES;
		world->redis[h].evicts = h != A;
	}
	run(14000);
	restart_redis(A, 2000);
	run(30000);
	CHECK(world->redis[master()].evicted == 0);
	SAYS(svipctl(A, "status"), "could evict keys that the master keeps");
}

SWEEP_BY(a_short_timeout_of_sentinel_does_not_hasten_a_worse_replicas_promotion, 0, 1, 1)
{
	start(.down_after_ms = 5000, .before = only_a_persists);
	stop_redis(A);
	run(at ? 12000 : 3500);
	if (!at)
		start_redis(A, AOF, 0);
	run(2000);
	never(FAILOVER);
	CHECK(healthy() && (master() != A) == at && lost_writes() == 0);
}

/* B lacks a user and C would refuse writes. Sentinel prefers C. */
static void
make_both_replicas_worse(void)
{
	tell_redis(A, "ACL SETUSER checkout");
	tell_redis(C, "CONFIG SET replica-priority 50");
	world->redis[C].maxmemory = 5000000;
	run(15000);
}

SWEEP_BY(a_promise_that_needs_steering_allows_for_the_wait_for_a_better_master, 5000, 9000, 4000)
{
	bool steers = at == 9000;

	start(.down_after_ms = at, .keys = 10000);
	make_both_replicas_worse();
	SAYS(svipctl_status(A), steers ? "failover: degraded" : "maxmemory*failover: NOT READY");
	crash_redis(A);
	expect(12000, steers ? "host.B takes the VIP" : "host.C takes the VIP");
	CHECK((count(STEER) > 0) == steers);
}

STORY(maintenance_does_not_hide_that_the_only_successor_would_refuse_writes)
{
	start(.down_after_ms = 5000, .keys = 10000);
	world->redis[B].maxmemory = 5000000;
	SAYS(svipctl(C, "maintenance on"), SUCCESS);
	run(15000);
	SAYS(svipctl_status(A), "failover: NOT READY");
	SAYS(svipctl_wait_ready(A, 5000), "\"ready\":false");
}

STORY(steering_does_not_cut_short_the_wait_for_a_better_master)
{
	start(.down_after_ms = 5000, .keys = 10000);
	make_both_replicas_worse();
	stop_redis(A);
	run(4000);
	start_redis(A, SNAPSHOT, 0);
	run(5000);
	never(STEER);
	CHECK(master() == A && lost_writes() == 0);
}

STORY(steering_is_promised_despite_a_short_timeout_if_the_master_persists_nothing)
{
	start(.down_after_ms = 6000, .keys = 10000, .before = persist_nothing);
	make_both_replicas_worse();
	SAYS(svipctl_status(A), "failover: degraded");
	crash_redis(A);
	expect(3000, "host.B takes the VIP");
}

SWEEP_BY(a_replica_that_is_not_worse_is_promoted_without_a_wait, 0, FLAWS - 1, 1)
{
	start_with_worse(at, FLAWS);
	tell_redis(B, "CONFIG SET replica-priority 50");
	restart_redis(A, 20000);
	expect(2500, "host.C takes the VIP");
}

SWEEP_BY(a_worse_replica_is_promoted_if_the_master_stays_down, 0, FLAWS - 1, 1)
{
	start_with_worse(at, at);
	crash_redis(A);
	BETWEEN(expect(7500, "host.[BC] takes the VIP"), 5000, 7500);
}

STORY(a_worse_replica_is_promoted_at_once_if_the_masters_host_is_dead)
{
	start_with_worse(NO_FILES, NO_FILES);
	power_off(A);
	expect(3000, FAILOVER);
}

STORY(a_worse_replica_replaces_a_master_that_returns_with_an_old_snapshot)
{
	start_with_worse(NO_FILES, NO_FILES);
	crash_redis(A);
	run(1000);
	start_redis(A, SNAPSHOT, 2000);
	expect(5000, "host.[BC] takes the VIP");
	never("host.A takes the VIP");
	CHECK(lost_writes() == 0);
}

/* All that it can load is the dump of an earlier full resynchronisation. */
STORY(a_master_that_persists_nothing_is_not_waited_for)
{
	start(.before = persist_nothing);
	tell_redis(A, "ACL SETUSER checkout");
	run(14000);
	mark();
	crash_redis(A);
	start_redis(A, SNAPSHOT, 20000);
	expect(2500, "host.[BC] takes the VIP");
}

static void
use_slow_aof(void)
{
	use_aof();
	for (int h = A; h <= C; h++)
		world->redis[h].rewrite_ms = 40000;
}

static void
crash_and_restart_master(void)
{
	int h = master();

	crash_redis(h);
	run(100);
	start_redis(h, AOF, 2000);
	run(12000);
}

/* A former master starts from its append-only file, and so needs a full resynchronisation. */
STORY(a_crash_that_follows_the_master_does_not_reach_an_incomplete_append_only_file)
{
	start(.before = use_slow_aof);
	crash_and_restart_master();
	CHECK(world->redis[A].rewrite == FIRST_REWRITE);
	tell_redis(A, "CONFIG SET replica-priority 50");
	crash_and_restart_master();
	CHECK(master() != A && count(FAILOVER) == 2);
	crash_and_restart_master();
	CHECK(count("the best replica, *, may be writing its first append-only file") > 0);
	CHECK(count(FAILOVER) == 2 && healthy() && lost_writes() == 0);
}

SWEEP_BY(a_routine_rewrite_delays_no_failover, 0, 1, 1)
{
	start(.before = use_slow_aof, .workload = IDLES);
	if (at) {
		crash_and_restart_master();
		run(600000);
	}
	for (int h = A; h <= C; h++)
		fake_persistence_rewrite_aof(&world->redis[h]);
	mark();
	crash_redis(master());
	expect(2500, "host.? takes the VIP");
}

STORY(a_stop_keeps_the_only_copy_on_a_disk_if_the_other_hosts_follow)
{
	start_with_worse(NO_FILES, NO_FILES);
	stop_svipd(A);
	run(40000);
	CHECK(healthy() && count("svipd.A *10.0.0.1?:6379 persists nothing") == 1);
	stop_svipd(B);
	stop_svipd(C);
	expect(2000, "svipd.A exits");
	never(FAILOVER);
}

STORY(a_stop_hands_over_to_a_replica_that_persists_nothing_after_a_minute)
{
	start_with_worse(NO_FILES, NO_FILES);
	stop_svipd(A);
	BETWEEN(expect(62000, FAILOVER), 60000, 62000);
	run(5000);
	CHECK(healthy() && lost_writes() == 0 && longest_outage() < 2000);
}

SWEEP_BY(a_stop_does_not_wait_if_the_successor_persists, 0, 1, 1)
{
	start_with_worse(at ? NO_FILES : MISSING_USER, at ? FLAWS : MISSING_USER);
	stop_svipd(A);
	expect(13000, at ? "host.C takes the VIP" : "host.[BC] takes the VIP");
}

STORY(a_replica_that_rejects_the_login_is_no_target_of_a_handover)
{
	start();
	tell_redis(B, "CONFIG SET replica-priority 50");
	for (int h = B; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SVIPD, "INFO", "WRONGPASS invalid username-password pair");
	SAYS(svipctl_handover(A, "now"), FAILURE "*rejects the login*requirepass");
	run(30000);
	hands_off();
	SAYS(svipctl_status(A), "rejects the login*failover: NOT READY");
	SAYS(svipctl_status(A), "!cannot query");
	permit(C);
	run(3000);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	CHECK(master() == C);
}
