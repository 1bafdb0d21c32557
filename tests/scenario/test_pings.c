/* SPDX-License-Identifier: BSD-2-Clause */
/* The master's pings to its replicas, which svipd suspends while a handover pauses writes. */
#include "scenario.h"

#define SET_PERIOD "CONFIG SET repl-ping-replica-period"
#define RAISED "svipd.? > redis.A: " SET_PERIOD " 123450001"

static void
ping_every_second(void)
{
	world->redis[A].ping_period_s = world->redis[A].file.ping_period_s = 1;
}

static bool
has_period(int seconds)
{
	return world->redis[A].ping_period_s == seconds &&
	       world->redis[A].file.ping_period_s == seconds;
}

static void
expect_move_without_copy(int period_s)
{
	expect(20000, "host.[BC] takes the VIP");
	run(5000);
	never("asks redis.? for all data");
	CHECK(healthy() && lost_writes() == 0 && has_period(period_s));
}

static void
begin_handover(void)
{
	start(.before = ping_every_second);
	svipctl(A, "handover mymaster now");
	expect(2000, RAISED);
	run(10);
	CHECK(world->redis[A].ping_period_s == 123450001);
}

SWEEP_BY(no_ping_follows_the_promotion_in_a_handover, 0, 750, 250)
{
	start(.before = ping_every_second, .manual = at % 500 == 0, .seed = at);
	run(at);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	expect_move_without_copy(1);
	CHECK(count(SET_PERIOD) == 2);
}

SWEEP_BY(no_ping_follows_the_promotion_when_svipd_stops, 0, 750, 250)
{
	start(.before = ping_every_second, .seed = at);
	run(at);
	stop_svipd(A);
	expect_move_without_copy(1);
}

SWEEP_BY(no_ping_follows_the_promotion_when_a_peer_hands_over, 0, 750, 250)
{
	start(.before = ping_every_second, .seed = at);
	run(at);
	kill_svipd(A);
	expect_move_without_copy(1);
}

STORY(a_ping_period_that_is_set_during_a_handover_stays)
{
	begin_handover();
	tell_redis(A, SET_PERIOD " 3000");
	expect_move_without_copy(3000);
}

STORY(a_very_long_ping_period_is_left_alone)
{
	start();
	tell_redis(A, SET_PERIOD " 10000");
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	expect_move_without_copy(10000);
	never("svipd.? > redis.?: " SET_PERIOD);
}

STORY(a_handover_works_if_the_ping_period_cannot_be_set)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, SET_PERIOD, NOPERM);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(20000);
	CHECK(healthy() && lost_writes() == 0 && has_period(10));
	BETWEEN(longest_outage(), 0, 1500);
}

STORY(a_failed_handover_restores_the_ping_period)
{
	start(.before = ping_every_second);
	world->redis[B].lag_ms = world->redis[C].lag_ms = 20000;
	run(100);
	SAYS(svipctl_handover(A, "now"), FAILURE);
	expect(0, RAISED);
	run(100);
	CHECK(holder() == A && has_period(1));
}

STORY(a_refused_repair_of_the_ping_period_is_repeated)
{
	begin_handover();
	refuse(A, REDIS_PORT, BY_SVIPD, SET_PERIOD, NOPERM);
	run(15000);
	CHECK(world->redis[A].ping_period_s == 123450001);
	permit(A);
	run(2000);
	CHECK(world->redis[A].ping_period_s == 1);
}

STORY(the_next_svipd_restores_the_ping_period)
{
	begin_handover();
	kill_svipd(A);
	start_svipd(A);
	run(500);
	CHECK(world->redis[A].ping_period_s == 1);
}

/* A rewrite for this alone could erase the operator's edits of redis.conf. */
STORY(a_raised_ping_period_from_the_file_is_restored_without_a_rewrite)
{
	start();
	world->redis[B].file.ping_period_s = 123450007;
	restart_redis(B, 1000);
	run(5000);
	CHECK(world->redis[B].ping_period_s == 7);
	never("CONFIG REWRITE");
}

/* svipd's connection times out during a long script, and Redis answers the next one with BUSY. */
STORY(the_checks_of_a_new_connection_are_repeated_after_a_long_script)
{
	start();
	world->redis[A].ping_period_s = 123450007;
	freeze_redis(A, true);
	run(5000);
	refuse(A, REDIS_PORT, BY_SVIPD, "", "BUSY Redis is busy running a script.");
	freeze_redis(A, false);
	run(4000);
	permit(A);
	run(15000);
	SAYS(svipctl_health(A), "SVIPD OK");
	CHECK(world->redis[A].ping_period_s == 7);
}
