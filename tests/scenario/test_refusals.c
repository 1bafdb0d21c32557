/* SPDX-License-Identifier: BSD-2-Clause */
/* When auto-failover must not ask Sentinel, although something is wrong. */
#include "scenario.h"

STORY(not_for_a_slow_redis)
{
	start();
	freeze_redis(A, true);
	run(12000);
	freeze_redis(A, false);
	run(3000);
	hands_off();
	never("drops the VIP");
	CHECK(healthy());
}

STORY(not_for_a_redis_that_is_busy_with_a_script)
{
	start();
	for (enum user u = BY_SVIPD; u <= BY_CLIENT; u++)
		refuse(A, REDIS_PORT, u, "", "BUSY Redis is busy running a script.");
	run(12000);
	permit(A);
	run(3000);
	hands_off();
	CHECK(healthy() && holder() == A);
}

STORY(not_for_a_redis_that_turns_svipd_away)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, "", "ERR max number of clients reached");
	run(12000);
	hands_off();
	CHECK(longest_outage() <= TICK_MS + 1);
	SAYS(svipctl(A, "status"), "redis-full");
}

STORY(not_for_blocked_heartbeats_and_the_probes_become_rare)
{
	start();
	cut_heartbeats(A);
	run(15000);
	hands_off();
	CHECK(longest_outage() <= TICK_MS + 1);
	mark();
	run(10000);
	hands_off();
	BETWEEN(count("svipd.B connects to vip"), 3, 8);
}

static void
block_the_vip(void)
{
	world->host[A].vip_blocked = true;
}

STORY(not_for_blocked_heartbeats_where_the_nodes_have_never_reached_the_vip)
{
	start(.before = block_the_vip);
	run(8000);
	cut_heartbeats(A);
	run(15000);
	hands_off();
}

SWEEP_BY(not_for_a_restart_of_svipd, 0, 1500, 250)
{
	start();
	kill_svipd(A);
	run(at);
	start_svipd(A);
	run(5000);
	hands_off();
	CHECK(healthy() && holder() == A);
}

STORY(not_for_a_lost_connection_to_redis)
{
	start();
	for (int i = 0; i < 10; i++) {
		tell_redis(A, "CLIENT KILL TYPE normal");
		run(1100);
	}
	hands_off();
	never("drops the VIP");
	SAYS(svipctl(A, "status"), "redis-error");
	run(12000);
	SAYS(svipctl_health(A), "SVIPD OK");
}

STORY(not_under_observe)
{
	start(.conf = "observe = \"on\"");
	crash_redis(A);
	run(8000);
	hands_off();
	never("takes the VIP");
}

STORY(not_from_a_node_that_is_cut_off)
{
	start();
	isolate(B);
	run(12000);
	heal();
	run(5000);
	hands_off();
	CHECK(longest_outage() <= TICK_MS + 1);
}

STORY(not_from_a_node_that_has_lost_only_the_master)
{
	start();
	cut(A, B);
	run(10000);
	hands_off();
	/* Its replica then lacks more than max-data-loss. */
	expect(5000, "svipd.B > redis.B: CONFIG SET replica-priority 0");
	CHECK(count(STEER) == 1 && longest_outage() <= TICK_MS + 1);
	never(FAILOVER);
	mark();
	run(5000);
	hands_off();
	CHECK(longest_outage() <= TICK_MS + 1);
}

STORY(not_without_a_majority_of_the_sentinels)
{
	start();
	crash_sentinel(B);
	crash_sentinel(C);
	crash_redis(A);
	run(10000);
	hands_off();
	start_sentinel(B);
	expect(5000, FAILOVER);
}

STORY(not_when_sentinel_is_about_to)
{
	start(.down_after_ms = 3000);
	power_off(A);
	expect(9000, "host.[BC] takes the VIP");
	run(2000);
	never(FAILOVER);
	CHECK(healthy());
}

SWEEP_BY(not_while_a_failover_is_under_way, 0, 300, 50)
{
	start();
	crash_redis(A);
	run(at);
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	run(6000);
	never(FAILOVER);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(not_if_no_other_node_could_serve)
{
	start();
	svipctl(B, "maintenance on");
	svipctl(C, "maintenance on");
	run(1000);
	set_interface(A, false);
	run(20000);
	hands_off();
	SAYS(svipctl(A, "status"), "auto-failover-failed");
	BETWEEN(count("svipd.A * auto-failover: failed*maintenance is on there"), 1, 3);
	CHECK(count("svipd.A *replacing the master") == 1);
	CHECK(count("svipd.A * auto-failover: checking") == 1);
	set_interface(A, true);
	expect(3000, "host.A takes the VIP");
	run(12000);
	SAYS(svipctl(A, "status"), "!auto-failover-failed");
}

STORY(not_while_it_is_paused_on_any_node)
{
	start();
	svipctl(C, "auto-failover pause");
	run(100);
	CHECK(count("notice: auto-failover is paused") == 3);
	SAYS(svipctl(A, "status"), "auto-failover-paused");
	kill_svipd(B);
	start_svipd(B);
	expect(2000, "svipd.B notice: auto-failover is paused");
	crash_redis(A);
	run(8000);
	hands_off();
	svipctl(B, "auto-failover resume");
	expect(2000, FAILOVER);
	CHECK(count("notice: auto-failover is resumed") == 3);
}

STORY(not_for_redis_if_expedite_failover_is_off)
{
	start(.conf = "expedite-failover = \"off\"");
	crash_redis(A);
	run(10000);
	hands_off();
	CHECK(holder() == A);
}

STORY(not_after_a_reload_has_turned_it_off)
{
	start();
	power_off(A);
	run(1000);
	reconfigure(B, true, NULL);
	reconfigure(C, true, NULL);
	run(8000);
	hands_off();
	reconfigure(B, false, NULL);
	reconfigure(C, false, NULL);
	expect(4000, FAILOVER);
}

SWEEP_BY(not_for_cuts_that_are_shorter_than_auto_failover_after, 0, 400, 100)
{
	start(.conf = "auto-failover-after = \"3s\"");
	run(at);
	for (int i = 0; i < 3; i++) {
		isolate(A);
		run(2000);
		heal();
		run(2500);
	}
	never(FAILOVER);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

STORY(not_to_replicas_that_are_behind)
{
	start();
	world->replication_cut[B] = world->replication_cut[C] = true;
	run(3000);
	crash_redis(A);
	run(8000);
	hands_off();
	expect(0, "auto-failover: failed*bytes behind the master");
	start_redis(A, AOF, 0);
	expect(1500, "host.A takes the VIP");
	CHECK(lost_writes() == 0);
}

STORY(a_dead_host_is_not_replaced_by_replicas_that_are_behind)
{
	start();
	world->redis[B].lag_ms = world->redis[C].lag_ms = 60000;
	run(3000);
	power_off(A);
	run(10000);
	hands_off();
	expect(0, "svipd.B * auto-failover: failed*bytes behind the master");
}

STORY(not_for_a_master_that_went_on_without_its_svipd)
{
	start();
	write_directly(A);
	svipctl(B, "auto-failover pause");
	kill_svipd(A);
	run(1000);
	world->replication_cut[B] = world->replication_cut[C] = true;
	run(4000);
	crash_redis(A);
	svipctl(B, "auto-failover resume");
	run(8000);
	hands_off();
}

SWEEP_BY(not_after_a_cold_start, 0, 6000, 3000)
{
	start();
	for (int h = A; h <= C; h++)
		power_off(h);
	mark();
	power_on(B, AOF);
	power_on(C, AOF);
	run(at);
	power_on(A, AOF);
	run(12000);
	never(FAILOVER);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

STORY(not_while_sentinel_forbids_the_command)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL FAILOVER", NOPERM);
	crash_redis(A);
	run(5000);
	expect(0, "auto-failover: failed*NOPERM");
	never("requested a failover");
	BETWEEN(count(FAILOVER), 1, 20);
}

STORY(a_fault_that_ends_before_the_request_cancels_it)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL CKQUORUM", "");
	set_interface(A, false);
	expect(3000, "trigger=cannot-hold");
	set_interface(A, true);
	expect(200, "auto-failover: failed");
	for (int h = A; h <= C; h++)
		permit(h);
	run(4000);
	hands_off();
	CHECK(holder() == A);
}

STORY(a_sentinel_that_cannot_fail_over_is_not_waited_for_for_ever)
{
	start(.down_after_ms = 3000);
	for (int h = A; h <= C; h++)
		world->sentinel[h].failover_start = world_ms(); /* each has just voted in vain */
	power_off(A);
	BETWEEN(expect(18000, FAILOVER), 12000, 18000);
	expect(5000, "host.[BC] takes the VIP");
}
