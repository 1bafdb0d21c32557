/* SPDX-License-Identifier: BSD-2-Clause */
/* A second fault while the leader of the first failover still waits for a replica. */
#include "scenario.h"

#define END_WAIT "svipd.? > sentinel.C: SENTINEL SET mymaster failover-timeout 7"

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
	expect(3000, "host.B takes the VIP");
	run(1000);
	CHECK(world->sentinel[C].state == RECONF_SLAVES);
	mark();
}

STORY(a_dead_host_is_replaced_although_a_remaining_sentinel_leads_the_previous_failover)
{
	move_to_b();
	refuse(C, SENTINEL_PORT, BY_SVIPD, "SENTINEL SET", NOPERM);
	run(18000);
	power_off(B);
	expect(4000, FAILOVER);
	expect(1000, "redis.A becomes a master");
}

SWEEP_BY(a_leader_does_not_wait_so_long_that_it_misses_the_next_failover, 0, 1, 1)
{
	int lost;

	move_to_b();
	run(18000);
	lost = lost_writes();
	(at == 0 ? crash_redis : power_off)(B);
	expect(at == 0 ? 5000 : 10000, "host.A takes the VIP");
	at == 0 ? start_redis(B, SNAPSHOT, 0) : power_on(B, SNAPSHOT);
	lock_out(C, false);
	run(90000);
	CHECK(fake_sentinel_named(&world->sentinel[C]) == A && count(END_WAIT) == 1);
	CHECK(master() == A && healthy() && lost_writes() == lost);
	SAYS(svipctl_health(A), "SVIPD OK");
}

STORY(a_leader_may_go_on_waiting_while_auto_failover_is_paused)
{
	move_to_b();
	svipctl(A, "auto-failover pause");
	run(15000);
	never(END_WAIT);
}

/* B's Redis is well, so it moves only by a handover, and that waits for the leader. */
SWEEP_BY(such_a_leader_does_not_keep_the_master_where_nobody_holds_the_vip, 0, 3000, 500)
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

/* One replica keeps its turn, and two wait for theirs. Only Sentinel C can repoint them. */
static void
move_to_b_with_replicas_waiting(void)
{
	start(.hosts = 5, .before = prefer_b_then_a);
	for (int host = C; host <= E; host++) {
		lock_out(host, true);
		refuse(host, REDIS_PORT, BY_SVIPD, "REPLICAOF", NOPERM);
	}
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	run(12000);
}

/* The leader would abandon the remaining replicas. */
STORY(a_leader_may_go_on_waiting_while_a_replica_awaits_its_turn)
{
	move_to_b_with_replicas_waiting();
	never(END_WAIT);
	CHECK(holder() == B && world->sentinel[C].state == RECONF_SLAVES);
}

STORY(replicas_keep_their_turns_while_the_new_master_restarts)
{
	move_to_b_with_replicas_waiting();
	persist(B, AOF);
	crash_redis(A);
	run(3000);
	crash_redis(B);
	run(1000);
	start_redis(B, AOF, 0);
	for (int host = C; host <= E; host++)
		lock_out(host, false);
	run(40000);
	for (int host = C; host <= E; host++)
		CHECK(world->redis[host].master == B && world->redis[host].link == LINK_UP);
	CHECK(healthy());
}

/* Once it sees the new master down, the leader can neither finish nor vote. */
STORY(replicas_lose_their_turns_before_the_leader_sees_the_new_master_down)
{
	move_to_b_with_replicas_waiting();
	crash_redis(A);
	run(3000);
	mark();
	crash_redis(B);
	BETWEEN(expect(25000, END_WAIT), 13000, 20000);
	expect(1000, "sentinel.C event: +switch-master");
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
	expect(45000, "host.A takes the VIP");
	run(2000);
	CHECK(world->sentinel[C].failover_timeout_ms == 60000);
}

/* svipd changes no Sentinel in the middle of a failover that it has not requested. */
STORY(a_leaders_wait_is_not_ended_during_the_next_failover)
{
	move_to_b();
	crash_redis(B);
	tell_sentinel(A, "SENTINEL FAILOVER mymaster");
	expect(2000, "+selected-slave");
	busy_redis(A, 3500);
	run(3400);
	never(END_WAIT);
}

/* Until its failover ends, the leader lists the new master among the old one's replicas. */
SWEEP_BY(the_new_master_is_not_reported_as_a_replica_while_its_leader_waits, A, C, 1)
{
	start(.before = prefer_b_then_a, .manual = true);
	lock_out(C, true);
	tell_sentinel(at, "SENTINEL FAILOVER mymaster");
	run(45000);
	CHECK(world->sentinel[at].state == RECONF_SLAVES);
	for (int host = A; host <= C; host++) {
		const char *health = svipctl_health(host);

		CHECK(!story_contains(health, "replica 10.0.0.12"));
		CHECK(story_contains(health, "10.0.0.13:6379"));
	}
}

/* ---- the master moves back ---- */

/* Sentinel A then waits for the dead host C, and there is no majority without it. */
static void
move_to_b_while_c_is_down(void)
{
	persist(A, AOF);
	persist(B, AOF);
	power_off(C);
	run(6000);
	svipctl(A, "handover mymaster now");
	expect(5000, "redis.A continues from redis.B");
	run(1000);
	CHECK(world->sentinel[A].state == RECONF_SLAVES);
	mark();
}

static void
check_sentinels_agree_on(int host)
{
	for (const struct fake_sentinel *s = world->sentinel; s <= world->sentinel + B; s++)
		CHECK(fake_sentinel_named(s) == host && s->failover_timeout_ms == 180000);
	CHECK(holder() == host);
	BETWEEN(lost_writes(), 0, 1);
}

static void
deny_sentinel_set(void)
{
	for (int host = A; host <= C; host++)
		refuse(host, SENTINEL_PORT, BY_SVIPD, "SENTINEL SET", NOPERM);
}

SWEEP_BY(the_new_master_crashes_at_once_while_a_host_is_down, 0, 2000, 250)
{
	start();
	move_to_b_while_c_is_down();
	run(at);
	crash_redis(B);
	expect(8000, "host.A takes the VIP");
	run(30000);
	check_sentinels_agree_on(A);
}

SWEEP_BY(the_master_is_handed_back_at_once_while_a_host_is_down, 0, 3, 1)
{
	static const struct {
		bool manual;
		const char *conf, *options;
	} cases[] = {
		{ false, NULL, "" },
		{ false, NULL, "force" },
		{ true, NULL, "force" },
		{ true, "lease = 6s\npoll = 2s", "force" },
	};

	start(.manual = cases[at].manual, .conf = cases[at].conf);
	run(12000);
	move_to_b_while_c_is_down();
	SAYS(svipctl_handover(B, cases[at].options), SUCCESS);
	run(30000);
	check_sentinels_agree_on(A);
	CHECK(count("svipd.B > sentinel.A: SENTINEL SET mymaster failover-timeout 7") == 1);
}

STORY(a_forced_handover_is_refused_if_it_would_split_the_sentinels)
{
	start(.before = deny_sentinel_set);
	move_to_b_while_c_is_down();
	SAYS(svipctl_handover(B, "force"), FAILURE "*has not finished the previous failover");
	hands_off();
	run(30000);
	SAYS(svipctl_handover(B, "force"), SUCCESS);
}

/* In neither setup may svipd end the leader's wait. */
static void
crash_b_while_the_leader_must_wait(bool expedite)
{
	if (expedite)
		start(.manual = true, .conf = "expedite-failover = 300ms");
	else
		start(.before = deny_sentinel_set);
	move_to_b_while_c_is_down();
	run(11000);
	crash_redis(B);
}

SWEEP_BY(a_master_may_restart_if_a_failover_would_split_the_sentinels, 0, 1, 1)
{
	crash_b_while_the_leader_must_wait(at);
	run(3000);
	start_redis(B, AOF, 0);
	run(2000);
	never(FAILOVER);
	check_sentinels_agree_on(B);
}

SWEEP_BY(a_master_that_stays_down_is_replaced_when_the_leader_has_finished, 0, 1, 1)
{
	crash_b_while_the_leader_must_wait(at);
	expect(15000, "sentinel.A event: +switch-master");
	never(FAILOVER);
	expect(8000, "host.A takes the VIP");
	run(5000);
	check_sentinels_agree_on(A);
}

/* Clients would otherwise have no VIP, and the other Sentinels are a majority. */
SWEEP_BY(a_master_without_the_vip_moves_back_although_the_leader_would_miss_that, 0, 1, 1)
{
	move_to_b();
	deny_sentinel_set();
	world->sentinel[C].failover_timeout_ms = 180000;
	if (at == 0) {
		stop_svipd(B);
	} else {
		set_interface(B, false);
		svipctl(B, "auto-failover pause");
		run(12000);
		svipctl(B, "handover mymaster force");
	}
	expect(70000, "host.A takes the VIP");
	CHECK(world->sentinel[C].state == RECONF_SLAVES);
}

STORY(a_node_that_stops_while_it_ends_a_leaders_wait_restores_the_timeout)
{
	move_to_b();
	kill_svipd(A);
	kill_svipd(C);
	reconfigure(B, false, "handover-on-stop = off");
	expect(18000, END_WAIT);
	stop_svipd(B);
	expect(6000, "svipd.B exits");
	run(100);
	CHECK(world->sentinel[C].failover_timeout_ms == 60000);
}
