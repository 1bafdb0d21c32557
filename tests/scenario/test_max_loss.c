/* SPDX-License-Identifier: BSD-2-Clause */
/* max-data-loss: a failover within the bound, none beyond it, and how each block ends. */
#include "scenario.h"

#define BOUND "max-data-loss = 6s"
#define OFF "max-data-loss = off"
#define BLOCK "svipd.? > redis.?: CONFIG SET replica-priority 0"
#define PROMOTION "redis.? becomes a master"

/* Both replicas stop replicating, B a second after C. B lacks so much when this returns. */
static void
fall_behind(int ms)
{
	world->replication_cut[C] = true;
	run(1000);
	world->replication_cut[B] = true;
	run(ms);
	mark();
}

static void
mend_replication(void)
{
	world->replication_cut[B] = world->replication_cut[C] = false;
}

static bool
is_blocked(int host)
{
	return world->redis[host].priority == 0;
}

static bool
is_recorded(int host)
{
	return state_file(host, ".priorities") != NULL;
}

static bool
is_restored(int host)
{
	return world->redis[host].priority == 100 && world->redis[host].file.priority == 100 &&
	       !is_recorded(host);
}

/* The master's host is off, both replicas are blocked, and Sentinel has given up. It tries
 * again after twice that timeout. */
static void
start_blocked(int failover_timeout_ms)
{
	start(.conf = BOUND, .down_after_ms = 8000, .failover_timeout_ms = failover_timeout_ms);
	fall_behind(12000);
	power_off(A);
	run(25000);
	CHECK(is_blocked(B) && is_blocked(C));
	CHECK(count("-failover-abort-no-good-slave") > 0);
	never(PROMOTION);
	mend_replication();
	mark();
}

static void
empty_replicas(void)
{
	for (int host = B; host <= C; host++) {
		world->replication_cut[host] = true;
		crash_redis(host);
		start_redis(host, EMPTY, 0);
	}
	run(3000);
	mark();
}

/* ---- within the bound ---- */

SWEEP_BY(a_replica_within_the_limit_is_left_to_sentinel, 3000, 5000, 1000)
{
	start(.conf = BOUND);
	fall_behind(at);
	crash_redis(A);
	mend_replication();
	expect(35000, "host.B takes the VIP");
	never(FAILOVER);
	run(15000);
	BETWEEN(lost_writes(), 1, at / 10 + 5);
	CHECK(is_restored(B) && is_restored(C));
}

STORY(nothing_is_blocked_if_the_limit_is_off)
{
	start(.conf = OFF);
	fall_behind(15000);
	power_off(A);
	run(25000);
	never(FAILOVER);
	CHECK(!is_blocked(B) && !is_blocked(C));
}

STORY(a_replica_in_sync_goes_before_a_preferred_one_within_the_bound)
{
	start(.conf = BOUND);
	tell_redis(C, "CONFIG SET replica-priority 10");
	run(11000);
	world->replication_cut[C] = true;
	run(4000);
	crash_redis(A);
	expect(4000, "host.B takes the VIP");
	BETWEEN(lost_writes(), 0, 2);
}

STORY(a_handover_still_loses_nothing)
{
	start(.conf = BOUND);
	fall_behind(2000);
	svipctl(A, "handover mymaster now");
	run(10000);
	never(FAILOVER);
}

/* ---- beyond it ---- */

SWEEP_BY(nobody_is_promoted_beyond_the_bound_and_the_master_keeps_its_data, 0, 2, 1)
{
	start(.conf = BOUND, .failover_timeout_ms = 10000);
	if (at == 2)
		svipctl(B, "auto-failover pause");
	if (at == 1)
		empty_replicas();
	else
		fall_behind(12000);
	CHECK(is_blocked(B) && is_blocked(C));
	power_off(A);
	run(55000); /* Sentinel tries twice */
	never(PROMOTION);
	SAYS(svipctl_status(C), "is DOWN*max-data-loss*on 10.0.0.12*handover mymaster --force");
	SAYS(svipctl_health(B),
	    at == 1 ? "max-data-loss*is empty" : "max-data-loss*lacks at least 1[01] s");
	mend_replication();
	power_on(A, AOF);
	run(20000);
	CHECK(healthy() && master() == A && lost_writes() == 0);
	CHECK(is_restored(B) && is_restored(C));
}

STORY(a_replica_is_blocked_at_the_limit_and_until_it_has_caught_up)
{
	start(.conf = BOUND);
	world->redis[C].lag_ms = 9000;
	BETWEEN(expect(8000, BLOCK), 6000, 7700);
	run(15000);
	SAYS(svipctl_status(A), "10.0.0.13 has replica-priority 0 because of max-data-loss");
	world->redis[C].lag_ms = 4000;
	run(20000);
	CHECK(is_blocked(C));
	world->redis[C].lag_ms = 0;
	run(6000);
	CHECK(is_restored(C) && count(BLOCK) == 1);
}

STORY(a_blocked_replica_that_is_within_the_limit_again_replaces_a_dead_master)
{
	start(.conf = BOUND);
	lock_out(B, true);
	world->redis[C].lag_ms = 9000;
	run(15000);
	world->redis[C].lag_ms = 3000;
	run(15000);
	CHECK(is_blocked(C));
	power_off(A);
	expect(35000, "host.C takes the VIP");
}

STORY(status_promises_no_failover_only_while_the_sentinels_show_priority_0)
{
	start(.conf = BOUND);
	fall_behind(25000);
	SAYS(svipctl_status(A), "no replica is within max-data-loss*there would be no failover");
	never("give one a replica-priority");
	tell_redis(B, "CONFIG SET replica-priority 100");
	run(15000);
	SAYS(svipctl_status(A), "no replica is within max-data-loss*may promote one");
	SAYS(svipctl_status(A), "!would be no failover");
}

/* at 0: nothing more happens; 1: the host reboots. */
SWEEP_BY(a_full_disk_neither_prevents_a_block_nor_makes_it_permanent, 0, 1, 1)
{
	start(.conf = BOUND);
	tell_redis(B, "CONFIG SET replica-priority 1");
	tell_redis(B, "CONFIG REWRITE");
	tell_redis(B, "SAVE");
	run(2000);
	fill_disk(B, true);
	fill_disk(C, true);
	fall_behind(12000);
	power_off(A);
	if (at != 0) {
		power_off(B);
		run(5000);
		power_on(B, SNAPSHOT);
	}
	run(45000);
	never(PROMOTION);
	fill_disk(B, false);
	fill_disk(C, false);
	run(31000);
	CHECK(is_blocked(B) && is_blocked(C) && is_recorded(B));
	mend_replication();
	power_on(A, AOF);
	run(20000);
	CHECK(world->redis[B].priority == 1 && world->redis[B].file.priority == 1);
	CHECK(is_restored(C) && lost_writes() == 0);
}

/* at 0: it is set while svipd is stopped; 1: shortly before svipd crashes. */
SWEEP_BY(the_operators_priority_0_is_not_taken_for_a_block, 0, 1, 1)
{
	start(.conf = BOUND);
	if (at == 0) {
		stop_svipd(B);
		expect(3000, "svipd.B exits");
	}
	tell_redis(B, "CONFIG SET replica-priority 0");
	if (at == 1)
		kill_svipd(B);
	start_svipd(B);
	run(10000);
	never(STEER);
}

STORY(a_block_does_not_erase_an_edit_of_redis_conf)
{
	start(.conf = BOUND);
	lock_out(B, true);
	world->redis[B].file.new_password = true;
	run(12000);
	CHECK(is_blocked(B));
	restart_redis(B, 0);
	run(12000);
	CHECK(is_restored(B) && missing_writes(B) < 10);
}

/* at 1: the disk is full when the block ends. */
SWEEP_BY(the_end_of_a_block_clears_a_0_that_others_have_saved, 0, 1, 1)
{
	start(.conf = BOUND);
	fall_behind(12000);
	tell_redis(B, "CONFIG REWRITE");
	fill_disk(B, at == 1);
	mend_replication();
	run(5000);
	fill_disk(B, false);
	run(12000);
	CHECK(is_restored(B));
}

STORY(a_stop_keeps_the_block_and_logs_the_command_that_lifts_it)
{
	start(.conf = BOUND);
	fall_behind(12000);
	stop_svipd(B);
	expect(3000, "svipd.B warning*stays 0*CONFIG SET replica-priority 100, and CONFIG REWRITE");
	run(5000);
	CHECK(is_blocked(B));
	reconfigure(B, false, OFF);
	start_svipd(B);
	run(2000);
	CHECK(is_restored(B) && state_file(B, ".priorities") == NULL);
}

STORY(a_block_ends_although_svipd_is_dead_on_the_masters_host)
{
	start(.conf = BOUND);
	fall_behind(12000);
	kill_svipd(A);
	run(15000);
	CHECK(is_blocked(B) && is_blocked(C));
	mend_replication();
	expect(30000, "host.[BC] takes the VIP");
	CHECK(lost_writes() == 0);
}

SWEEP_BY(ordinary_failovers_block_nobody, 0, 2, 1)
{
	start(.conf = "max-data-loss = 2s");
	if (at == 0)
		svipctl_handover(A, "now");
	else
		(at == 1 ? crash_redis : power_off)(A);
	run(20000);
	CHECK(healthy() && master() != A);
	never(BLOCK);
}

STORY(only_the_replica_beyond_the_bound_is_blocked_until_it_follows_the_new_master)
{
	start(.conf = BOUND);
	svipctl(B, "auto-failover pause");
	tell_redis(C, "CONFIG SET replica-priority 10");
	world->replication_cut[C] = true;
	run(12000);
	power_off(A);
	run(10000);
	CHECK(is_blocked(C) && is_restored(B));
	expect(30000, "host.B takes the VIP");
	run(3000);
	CHECK(is_blocked(C));
	mend_replication();
	run(10000);
	CHECK(world->redis[C].priority == 10 && !is_recorded(C));
}

SWEEP_BY(a_block_outlasts_a_crash_of_svipd_redis_or_the_host, 0, 3, 1)
{
	start_blocked(10000);
	if (at == 0 || at == 1) {
		(at == 0 ? kill_svipd : stop_svipd)(B);
		run(3000);
		start_svipd(B);
	} else if (at == 2) {
		crash_redis(B);
		start_redis(B, AOF, 500);
	} else {
		power_off(B);
		run(3000);
		power_on(B, AOF);
	}
	run(45000);
	never(PROMOTION);
	CHECK(is_blocked(B));
	power_on(A, AOF);
	run(20000);
	CHECK(is_restored(B) && is_restored(C) && lost_writes() == 0);
}

STORY(a_replica_that_stays_behind_stays_blocked_when_the_master_returns)
{
	start(.conf = "max-data-loss = 30s");
	fall_behind(40000);
	power_off(A);
	run(10000);
	power_on(A, AOF);
	run(15000);
	CHECK(is_blocked(B) && is_blocked(C));
	power_off(A);
	run(45000);
	never(PROMOTION);
}

/* A fails with all writes, and B takes hardly any before it fails, too. */
SWEEP_BY(a_former_master_is_blocked_if_it_returns_with_an_old_snapshot, 0, 1, 1)
{
	enum disk disk = at == 0 ? SNAPSHOT : AOF;

	start(.conf = BOUND, .no_redis = 1 << C);
	persist(A, disk);
	tell_redis(A, "SAVE");
	run(15000);
	power_off(A);
	expect(8000, "host.B takes the VIP");
	crash_redis(B);
	power_on(A, disk);
	run(20000);
	CHECK(is_blocked(A) == (disk == SNAPSHOT));
	start_redis(B, AOF, 0);
	run(25000);
	CHECK(is_restored(A) && healthy() && lost_writes() == 0);
}

STORY(a_master_that_returns_empty_does_not_empty_the_blocked_replicas)
{
	start_blocked(180000);
	power_on(A, EMPTY);
	expect(20000, "host.B takes the VIP");
	run(20000);
	BETWEEN(lost_writes(), 1, 1250);
	CHECK(is_restored(B) && is_restored(C));
}

/* A's svipd keeps running, and has retried the forbidden failover less and less often. */
SWEEP_BY(a_master_that_returns_with_less_is_replaced_however_long_it_was_down, 20, 300, 20)
{
	start(.conf = BOUND);
	fall_behind(12000);
	crash_redis(A);
	mend_replication();
	run(at * 1000);
	start_redis(A, SNAPSHOT, 20);
	expect(8000, "host.B takes the VIP");
	BETWEEN(lost_writes(), 1, 1250);
}

STORY(a_node_that_may_not_use_config_says_so_beforehand)
{
	start(.conf = BOUND);
	refuse(B, REDIS_PORT, BY_SVIPD, "CONFIG", NOPERM);
	kill_svipd(B);
	start_svipd(B);
	run(10000);
	SAYS(svipctl_status(C), "max-data-loss is not enforced on 10.0.0.12");
	fall_behind(12000);
	power_off(A);
	expect(40000, "host.B takes the VIP");
}

STORY(a_node_without_the_limit_is_reported)
{
	start(.conf = BOUND);
	reconfigure(C, false, OFF);
	run(10000);
	SAYS(svipctl_status(A), "max-data-loss is not enforced on 10.0.0.13");
}

/* ---- after Sentinel has given up ---- */

/* at 0: the master's host is off; 1: its Redis hangs. */
SWEEP_BY(svipd_acts_for_sentinel_when_an_eligible_replica_appears, 0, 1, 1)
{
	start(.conf = BOUND);
	world->replication_cut[C] = true;
	run(12000);
	freeze_redis(B, true);
	if (at == 0)
		power_off(A);
	else
		freeze_redis(A, true);
	run(60000);
	CHECK(count("-failover-abort-no-good-slave") > 0);
	never(PROMOTION);
	freeze_redis(B, false);
	expect(32000, "host.B takes the VIP");
}

/* ---- the ways out ---- */

/* Later, the replicas have been without a link for over ten times down-after-milliseconds. */
SWEEP_BY(a_forced_handover_promotes_the_best_replica_from_any_node, 0, 120000, 120000)
{
	start_blocked(180000);
	run(at);
	svipctl(C, "handover mymaster force");
	expect(5000, "host.B takes the VIP");
	run(15000);
	never("svipd.? > redis.?: REPLICAOF NO ONE");
	CHECK(healthy() && is_restored(B) && is_restored(C));
}

/* at 0: while Sentinel still confirms the master; then long after. */
SWEEP_BY(a_forced_handover_works_on_the_host_of_a_stopped_master, 5000, 45000, 40000)
{
	start(.conf = BOUND);
	empty_replicas();
	crash_redis(A);
	run(at);
	never(PROMOTION);
	mend_replication();
	svipctl(A, "handover mymaster force");
	expect(12000, "host.[BC] takes the VIP");
	run(15000);
	CHECK(is_restored(B) && is_restored(C));
}

STORY(a_forced_handover_that_fails_leaves_the_block)
{
	start_blocked(180000);
	for (int host = B; host <= C; host++)
		refuse(host, SENTINEL_PORT, BY_SVIPD, "SENTINEL FAILOVER", NOPERM);
	svipctl(C, "handover mymaster force");
	expect(3000, "redis.B: CONFIG SET replica-priority 1");
	run(10000);
	CHECK(is_blocked(B));
}

SWEEP_BY(a_reload_that_raises_or_removes_the_bound_ends_the_block, 0, 1, 1)
{
	start_blocked(180000);
	for (int host = B; host <= C; host++)
		reconfigure(host, false, at == 0 ? OFF : "max-data-loss = 1m");
	run(3000);
	CHECK(world->redis[B].priority != 0 && world->redis[C].priority != 0);
	expect(32000, "host.B takes the VIP");
}

#define RELINK "svipd.? > redis.?: REPLICAOF NO ONE"

/* The replicas lost the master more than ten times down-after-milliseconds before it died. */
static void
start_long_broken(const char *conf)
{
	start(.conf = conf, .down_after_ms = 6000);
	lock_out(C, true);
	run(2000);
	lock_out(B, true);
	run(65000);
	power_off(A);
	lock_out(B, false);
	lock_out(C, false);
	mark();
}

/* at 0: before Sentinel's timeout; 1: after it; 2: with full disks; 3: without a limit. */
SWEEP_BY(a_forced_handover_works_however_long_replication_was_broken, 0, 3, 1)
{
	start_long_broken(at == 3 ? OFF : BOUND);
	run(at == 0 ? 3500 : 20000);
	fill_disk(B, at == 2);
	never(RELINK);
	svipctl(C, "handover mymaster force");
	expect(8000, "host.B takes the VIP");
	fill_disk(B, false);
	run(20000);
	CHECK(count("svipd.B notifies LOSS: lost") == 1);
	CHECK(count(RELINK) == 1 && healthy() && is_restored(B) && is_restored(C));
}

STORY(a_forced_handover_works_after_the_sentinels_have_restarted)
{
	start_blocked(180000);
	run(130000);
	for (int host = B; host <= C; host++) {
		crash_sentinel(host);
		start_sentinel(host);
	}
	run(12000);
	SAYS(svipctl_handover(C, "force"), SUCCESS);
	CHECK(holder() == B);
}

STORY(a_forced_handover_that_may_not_reset_the_link_prints_steps_that_work)
{
	start_long_broken(BOUND);
	refuse(B, REDIS_PORT, BY_SVIPD, "REPLICAOF", NOPERM);
	run(20000);
	SAYS(svipctl_handover(C, "force"), "reset the link*A replica has stalled");
	tell_redis(B, "REPLICAOF NO ONE");
	tell_redis(B, "REPLICAOF 10.0.0.11 6379");
	run(3000);
	SAYS(svipctl_handover(C, "force"), SUCCESS);
	CHECK(holder() == B);
}

STORY(a_limit_permits_no_failover_that_sentinel_refuses)
{
	start_long_broken("max-data-loss = 5m");
	run(60000);
	never(PROMOTION);
}

STORY(a_master_that_returns_empty_after_a_long_time_is_replaced)
{
	start_long_broken(BOUND);
	run(20000);
	power_on(A, EMPTY);
	expect(20000, "host.B takes the VIP");
	BETWEEN(lost_writes(), 1, 6600);
}

/* The worse replica's node is first. at 0: by reloads; 1: by restarts of svipd. */
SWEEP_BY(turning_the_limit_off_promotes_the_best_replica, 0, 1, 1)
{
	start_long_broken(BOUND);
	for (int host = C; host >= B; host--) {
		run(30000);
		never(FAILOVER);
		if (at == 1)
			kill_svipd(host);
		reconfigure(host, false, OFF);
		if (at == 1)
			start_svipd(host);
	}
	expect(20000, "host.B takes the VIP");
}

STORY(a_forced_handover_promotes_a_replica_in_mid_resynchronisation)
{
	start(.conf = BOUND);
	for (int host = C; host >= B; host--) {
		world->redis[host].transfer_ms = 60000;
		lock_out(host, true);
		run(1000);
	}
	overflow_backlog(A);
	lock_out(B, false);
	lock_out(C, false);
	run(12000);
	power_off(A);
	run(5000);
	SAYS(svipctl_handover(C, "force"), SUCCESS);
	CHECK(holder() == B);
}

/* Odd: the master holds the VIP by consent. From 2 on, its port rejects instead of dropping. */
SWEEP_BY(a_forced_handover_replaces_a_master_that_only_its_own_node_reaches, 0, 3, 1)
{
	start(.conf = BOUND);
	fall_behind(12000);
	filter_redis_port(A, at < 2 ? PORT_DROPS : PORT_REJECTS);
	run(at % 2 ? 45000 : 5000);
	CHECK(holder() == A);
	mend_replication();
	svipctl(A, "handover mymaster force");
	expect(16000, "host.B takes the VIP");
}

/* C is so much further behind than B, and cannot follow B either. */
SWEEP_BY(writes_that_a_forced_handover_has_discarded_block_nobody, 1000, 9000, 8000)
{
	start(.conf = BOUND);
	lock_out(C, true);
	run(at);
	lock_out(B, true);
	run(12000);
	power_off(A);
	run(5000);
	svipctl(B, "handover mymaster force");
	expect(8000, "host.B takes the VIP");
	run(2000);
	CHECK(at < 6000 ? is_restored(C) : is_blocked(C));
	run(5000);
	CHECK(is_blocked(C));
}

STORY(a_reload_that_changes_the_interface_keeps_the_samples)
{
	start(.conf = "max-data-loss = 20s");
	lock_out(B, true);
	lock_out(C, true);
	run(15000);
	for (int host = A; host <= C; host++)
		rewire(host, "lo");
	run(15000);
	power_off(A);
	run(45000);
	never(PROMOTION);
}

static void
b_runs_redis_8(void)
{
	persist(B, AOF);
	world->redis[B].estimates_offset = true;
}

STORY(an_offset_from_an_append_only_file_does_not_block_a_replica)
{
	start(.conf = "max-data-loss = 10s", .before = b_runs_redis_8);
	run(30000);
	lock_out(B, true);
	crash_redis(B);
	run(100);
	start_redis(B, AOF, 0);
	run(3000);
	never("CONFIG SET replica-priority 0");
	expect(10000, "redis.B: CONFIG SET replica-priority 0");
}
