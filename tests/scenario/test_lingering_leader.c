/* SPDX-License-Identifier: BSD-2-Clause */
/* A second fault while the leader of the first failover still waits for a replica. */
#include "scenario.h"

#define RESET "svipd.? > sentinel.?: SENTINEL RESET"

static void
prefer_b_then_a(void)
{
	world->redis[B].priority = world->redis[B].file.priority = 10;
	world->redis[A].priority = world->redis[A].file.priority = 20;
}

/* Sentinel C moves the master to B, and then waits for Redis C, which cannot log in to B. */
static void
move_to_b(void)
{
	start(.before = prefer_b_then_a, .failover_timeout_ms = 60000);
	lock_out(C, true);
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	run(20000);
	CHECK(holder() == B && world->sentinel[C].state == RECONF_SLAVES);
	never(RESET);
	mark();
}

STORY(a_dead_host_is_replaced_although_a_remaining_sentinel_leads_the_previous_failover)
{
	move_to_b();
	power_off(B);
	expect(4000, FAILOVER);
	expect(6000, "host.A takes the VIP");
}

STORY(a_leader_that_misses_the_return_to_the_old_master_is_reset)
{
	int lost;

	move_to_b();
	lost = lost_writes();
	crash_redis(B);
	expect(5000, "host.A takes the VIP");
	start_redis(B, SNAPSHOT, 0);
	lock_out(C, false);
	run(90000);
	CHECK(fake_sentinel_named(&world->sentinel[C]) == A && count(RESET) == 1);
	CHECK(master() == A && healthy() && lost_writes() == lost);
	SAYS(svipctl_health(A), "SVIPD OK");
}

STORY(a_denied_reset_of_such_a_leader_is_reported_once)
{
	move_to_b();
	refuse(C, SENTINEL_PORT, BY_SVIPD, "SENTINEL RESET", NOPERM);
	crash_redis(B);
	run(25000);
	BETWEEN(
	    count("svipd.A warning: *10.0.0.13:26379 denies SENTINEL RESET*+sentinel|reset"), 1, 1);
}

/* Sentinel C then reports B at the later epoch, which must not count against Sentinel A. */
SWEEP_BY(of_two_such_leaders_only_the_outdated_one_is_reset, 0, 1750, 250)
{
	move_to_b();
	run(at);
	refuse(B, REDIS_PORT, BY_SVIPD, "REPLICAOF", NOPERM);
	refuse(C, SENTINEL_PORT, BY_SVIPD, "SENTINEL RESET", NOPERM);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	expect(6000, "host.A takes the VIP");
	run(10000);
	CHECK(count("svipd.A > sentinel.C: SENTINEL RESET") > 0);
	never("sentinel.B: SENTINEL RESET");
}

/* B's Redis is well, so it moves only by a handover, and that waits for the leader. */
SWEEP_BY(such_a_leader_does_not_keep_the_master_where_nobody_holds_the_vip, 0, 1000, 50)
{
	int lost;

	move_to_b();
	lost = lost_writes();
	run(at);
	kill_svipd(B);
	expect(25000, "host.A takes the VIP");
	run(10000);
	CHECK(master() == A && lost_writes() == lost);
	CHECK(world->sentinel[C].failover_timeout_ms == 60000);
}

/* B is promoted for its data alone, and C never comes to follow it. */
STORY(a_master_in_maintenance_hands_over_although_its_leader_waits)
{
	start();
	svipctl(B, "maintenance on");
	lock_out(C, true);
	run(5000);
	power_off(A);
	expect(6000, "redis.B becomes a master");
	run(3000);
	power_on(A, SNAPSHOT);
	expect(30000, "host.A takes the VIP");
	BETWEEN(lost_writes(), 0, 1);
}

/* The remaining replicas would all be resynchronised at once, and for nothing. */
STORY(a_leader_may_go_on_waiting_if_no_replica_could_take_over)
{
	move_to_b();
	lock_out(A, true);
	kill_svipd(B);
	run(35000);
	CHECK(count("auto-failover: failed") > 0 && world->sentinel[C].state == RECONF_SLAVES);
}

STORY(the_timeout_of_a_leader_that_cannot_end_its_wait_is_restored)
{
	move_to_b();
	freeze_sentinel(C, true);
	run(2500);
	freeze_sentinel(C, false);
	kill_svipd(B);
	expect(22000, "SENTINEL SET mymaster failover-timeout 7");
	expect(1000, "SENTINEL SET mymaster failover-timeout 60000");
	run(5000);
	never(FAILOVER);
	expect(25000, "host.A takes the VIP");
	run(2000);
	CHECK(world->sentinel[C].failover_timeout_ms == 60000);
}
