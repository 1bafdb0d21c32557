/* SPDX-License-Identifier: BSD-2-Clause */
/* The write guard: a master that may be replaced takes no writes. */
#include "scenario.h"

#define PAUSED "redis.A pauses writes"
#define RESUMED "redis.A resumes"

STORY(a_master_that_is_cut_off_takes_no_writes)
{
	start();
	write_directly(A);
	isolate(A);
	BETWEEN(expect(1500, PAUSED), 500, 1300);
	expect(7000, "host.[BC] takes the VIP");
	run(3000);
	never(RESUMED);
	CHECK(count("svipd.A notice: *pausing writes: this node reaches neither") == 1);
	heal();
	run(3000);
	BETWEEN(lost_writes(), 1, 2 * 1300 / TICK_MS); /* two clients, until the pause */
	CHECK(healthy());
}

SWEEP_BY(the_pause_ends_with_the_cut, 1400, 3400, 250)
{
	start(.conf = "auto-failover-after = \"6s\"");
	isolate(A);
	run(at);
	CHECK(count(PAUSED) == 1 && count(RESUMED) == 0);
	heal();
	mark();
	expect(1500, RESUMED);
	run(4000);
	never(PAUSED);
	never(FAILOVER);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

/*
 * svipd learns of this failover only from Sentinel's events, which pause writes for 5 s. The abort
 * cannot lift that pause while the node is cut off.
 */
STORY(a_pause_for_an_aborted_failover_ends_with_the_cut)
{
	start(.conf = "auto-failover-after = \"6s\"");
	for (int h = B; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	refuse(A, SENTINEL_PORT, BY_SVIPD, "SENTINEL", NOPERM);
	isolate(A);
	expect(1500, PAUSED);
	tell_sentinel(A, "SENTINEL FAILOVER mymaster");
	expect(300, "svipd.A > redis.A: CLIENT PAUSE [45]??? WRITE");
	tell_sentinel(A, "SENTINEL SET mymaster failover-timeout 1");
	expect(500, "sentinel.A event: -failover-abort");
	run(100);
	never(RESUMED);
	permit(A);
	heal();
	expect(1500, RESUMED);
	run(1000);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

/* The client reaches only Sentinel A, which keeps naming the old master. */
SWEEP_BY(a_master_stays_paused_for_as_long_as_it_is_cut_off, 19000, 91000, 6000)
{
	start();
	write_directly(A);
	isolate(A);
	expect(1500, PAUSED);
	run(at);
	never(RESUMED);
	heal();
	run(12000);
	BETWEEN(lost_writes(), 1, 2 * 1300 / TICK_MS); /* two clients, until the pause */
	CHECK(healthy() && master() != A);
}

SWEEP_BY(a_long_pause_ends_when_a_lost_host_returns, 25000, 85000, 20000)
{
	start();
	power_off(B);
	power_off(C);
	run(at);
	CHECK(count(PAUSED) == 1 && count(RESUMED) == 0);
	power_on(B, SNAPSHOT);
	expect(5000, RESUMED); /* svipd must first reconnect to that Sentinel */
	run(20000);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

STORY(status_says_how_to_end_the_pause_of_a_survivor)
{
	start();
	power_off(B);
	power_off(C);
	run(60000);
	SAYS(svipctl_status(A), "Most hosts are lost for good*has paused writes*"
	                        "stay off*svipctl auto-failover pause");
	never(RESUMED);
	SAYS(svipctl(A, "auto-failover pause"), SUCCESS);
	expect(1000, RESUMED);
	mark();
	run(10000);
	never(PAUSED);
	SAYS(svipctl_status(A), "!has paused writes");
}

STORY(the_pause_ends_by_itself_if_svipd_dies)
{
	start();
	isolate(A);
	expect(1500, PAUSED);
	run(60000);
	never(RESUMED);
	kill_svipd(A);
	expect(3100, RESUMED);
}

STORY(no_pause_while_all_peers_are_heard)
{
	start();
	for (int h = A; h <= C; h++)
		crash_sentinel(h);
	run(10000);
	hands_off();
}

STORY(no_pause_while_a_majority_of_the_sentinels_is_heard)
{
	start();
	power_off(C);
	run(10000);
	hands_off();
	CHECK(longest_outage() <= TICK_MS + 1);
}

STORY(no_pause_where_the_operator_has_ruled_it_out)
{
	start(.conf = "hold-writes = \"off\"");
	isolate(A);
	run(2000);
	heal();
	run(2000);
	never("svipd.A > redis.A: CLIENT *PAUSE");

	start(.conf = "on-quorum-loss = \"hold\"");
	isolate(A);
	run(6000);
	hands_off();

	start(.manual = true);
	isolate(A);
	run(6000);
	hands_off();
}

STORY(turning_auto_failover_off_ends_the_pause)
{
	start(.conf = "auto-failover-after = \"10s\"");
	isolate(A);
	expect(1500, PAUSED);
	reconfigure(A, true, NULL);
	expect(1500, RESUMED);
	mark();
	run(4000);
	never(PAUSED);
}

STORY(a_redis_that_refuses_the_pause_is_reported_once)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, "CLIENT PAUSE", NOPERM);
	isolate(A);
	run(5000);
	CHECK(count("svipd.A warning: *the local Redis can't pause writes: NOPERM") == 1);
}

/* The client's writes would be lost from the promotion until the VIP moves. */
SWEEP_BY(a_failover_that_an_operator_asks_sentinel_for_loses_nothing, 0, 1, 1)
{
	start(.manual = at == 0);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	expect(200, PAUSED);
	expect(2000, "host.[BC] takes the VIP");
	CHECK(first(PAUSED) <= first("becomes a master"));
	run(20000);
	never(FAILOVER);
	never("has been made a replica, although");
	CHECK(lost_writes() == 0 && healthy() && world->redis[A].pause == PAUSE_OFF);
	CHECK(count("svipd.A info: *Sentinel is failing over: writes paused") >= 1);
}

STORY(writes_resume_when_sentinel_finds_no_replica_after_all)
{
	start(.manual = true);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	world->sentinel[B].redis[B].info.priority = world->sentinel[B].redis[C].info.priority = 0;
	world->redis[B].priority = world->redis[C].priority = 0;
	expect(200, PAUSED);
	expect(200, "-failover-abort-no-good-slave");
	expect(100, RESUMED);
	expect(100, "svipd.A info: *writes resumed");
	run(1000);
	CHECK(healthy() && holder() == A);
}

STORY(a_master_is_guarded_while_its_svipd_waits_to_hand_it_over)
{
	start(.conf = "lease = 10s");
	svipctl(B, "maintenance on");
	svipctl(C, "maintenance on");
	run(1000);
	stop_svipd(A);
	run(5000);
	svipctl(B, "maintenance off");
	isolate(A);
	expect(1250, PAUSE);
	expect(4000, FAILOVER);
}

/* The replicas refuse their promotion, so the failover hangs. */
STORY(the_pause_for_a_failover_never_makes_the_master_look_dead)
{
	start(.down_after_ms = 6000);
	for (int h = B; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	expect(200, PAUSED);
	expect(5200, RESUMED);
	run(10000);
	never("event: +sdown master");
}

/* ---- the commands that wait in a long pause ---- */

enum { MB = 1000000 };

static void
pause_for_lost_peers(void)
{
	power_off(B);
	power_off(C);
	expect(1500, PAUSED);
	run(2000);
}

/* One paused client has sent so much. */
static void
let_commands_wait(int bytes)
{
	world->redis[A].blocked_clients = 1;
	world->redis[A].client_buffers = world->redis[A].largest_input = bytes;
}

/* at 0: Redis would evict keys; 1: it has no limit that svipd could know. */
SWEEP_BY(a_long_pause_ends_when_the_waiting_commands_take_too_much, 0, 1, 1)
{
	start();
	world->redis[A].evicts = at == 0;
	world->redis[A].maxmemory = at == 0 ? 14 * MB : 0;
	pause_for_lost_peers();
	let_commands_wait((at == 0 ? 5 : 15) * MB);
	run(at * 30000 + 2000);
	never(RESUMED);
	let_commands_wait((at == 0 ? 9 : 18) * MB);
	expect(1500, RESUMED);
	CHECK(count("take too much") == 1 && world->redis[A].evicted == 0);
}

/* Each connection of a pool waits with one small command. at 0: they are new; 1: they were idle. */
SWEEP_BY(a_long_pause_goes_on_beside_a_pool, 0, 1, 1)
{
	start();
	world->redis[A].evicts = true;
	world->redis[A].maxmemory = 100 * MB;
	world->redis[A].client_buffers = 93 * MB;
	world->redis[A].clients += at * 1000;
	pause_for_lost_peers();
	world->redis[A].client_buffers += 1000 * 42000;
	world->redis[A].clients += (1 - at) * 1000;
	world->redis[A].blocked_clients = 1000;
	world->redis[A].largest_input = 20000;
	run(30000);
	never(RESUMED);
}

/* A small write waits. at 0: beside a large reply; 1: beside a pool that begins to read. */
SWEEP_BY(a_long_pause_goes_on_beside_readers, 0, 1, 1)
{
	start();
	world->redis[A].clients += at * 1000;
	pause_for_lost_peers();
	let_commands_wait(20000);
	world->redis[A].client_buffers += at == 0 ? 20 * MB : 1000 * 42000;
	run(30000);
	never(RESUMED);
}

STORY(a_pool_that_was_busy_does_not_hide_a_stream)
{
	start();
	world->redis[A].evicts = true;
	world->redis[A].maxmemory = 50 * MB;
	world->redis[A].client_buffers = 41 * MB;
	world->redis[A].clients += 300;
	pause_for_lost_peers();
	world->redis[A].blocked_clients = 301;
	world->redis[A].largest_input = 4 * MB;
	world->redis[A].client_buffers += 4 * MB;
	expect(1500, RESUMED);
}
