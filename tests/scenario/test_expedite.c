/* SPDX-License-Identifier: BSD-2-Clause */
/* expedite-failover without auto-failover: Sentinel is asked once when the local Redis is gone. */
#include "scenario.h"

#define EXPEDITE .manual = true, .conf = "expedite-failover = \"300ms\""

STORY(a_redis_that_is_gone_is_not_waited_for)
{
	start(EXPEDITE);
	crash_redis(A);
	BETWEEN(expect(500, "host.A drops the VIP"), 300, 450);
	expect(0, FAILOVER);
	expect(0, "svipd.A notice: *is asked to fail over at once");
	expect(10, "svipd.A info: *Sentinel fails over");
	expect(1500, "host.[BC] takes the VIP");
	run(5000);
	CHECK(count(FAILOVER) == 1 && healthy());
}

SWEEP(a_quick_restart_is_no_reason_to_fail_over, 0, 250)
{
	start(EXPEDITE);
	crash_redis(A);
	run(at);
	start_redis(A, AOF, 0);
	run(2000);
	hands_off();
	never("drops the VIP");
}

STORY(a_redis_that_hangs_is_not_gone)
{
	start(EXPEDITE);
	freeze_redis(A, true);
	run(8000);
	hands_off();
}

STORY(a_standby_whose_redis_is_gone_asks_for_nothing)
{
	start(EXPEDITE);
	crash_redis(B);
	run(5000);
	hands_off();
}

STORY(no_replica_is_asked_for_four_times_and_then_left_to_sentinel)
{
	start(EXPEDITE);
	crash_redis(B);
	crash_redis(C);
	run(500);
	crash_redis(A);
	run(12000);
	CHECK(count(FAILOVER) == 4 && count("does not fail over: NOGOODSLAVE*asked again") == 3);
	BETWEEN(last(FAILOVER) - first(FAILOVER), 3000, 3200);
	start_redis(A, AOF, 0);
	expect(200, "host.A takes the VIP");
}

STORY(a_failover_that_has_a_leader_is_not_asked_for_again)
{
	start(EXPEDITE);
	crash_redis(A);
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	run(5000);
	never(FAILOVER);
	CHECK(healthy());
}

STORY(a_sentinel_that_is_down_is_passed_over)
{
	start(EXPEDITE);
	crash_sentinel(A);
	crash_redis(A);
	expect(500, "svipd.A > sentinel.B: SENTINEL FAILOVER");
}
