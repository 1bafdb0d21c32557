/* SPDX-License-Identifier: BSD-2-Clause */
/* What makes auto-failover replace a master, and what does not. */
#include "scenario.h"

STORY(a_healthy_cluster_is_left_alone)
{
	start();
	run(60000);
	hands_off();
	never("warning");
	CHECK(holder() == A && longest_outage() <= TICK_MS + 1);
	SAYS(svipctl_health(A), "SVIPD OK: holding 1 of 1");
	SAYS(svipctl_status(B), "failover: ready");
}

STORY(a_crashed_master_is_replaced)
{
	start();
	crash_redis(A);
	expect(100, "host.A drops the VIP");
	BETWEEN(expect(500, "svipd.A > sentinel.?: SENTINEL FAILOVER"), 300, 400);
	expect(1500, "host.[BC] takes the VIP");
	run(5000);
	CHECK(count(FAILOVER) == 1 && lost_writes() == 0 && healthy());
}

STORY(without_auto_failover_a_crashed_master_is_left_to_sentinel)
{
	start(.manual = true);
	crash_redis(A);
	BETWEEN(expect(35000, "host.[BC] takes the VIP"), 30000, 35000);
	run(1000);
	hands_off();
	CHECK(healthy());
}

SWEEP(a_host_without_power_is_replaced, 0, 500)
{
	start();
	run(at);
	mark();
	power_off(A);
	expect(3000, FAILOVER);
	expect(4000, "host.[BC] takes the VIP");
	run(2000);
	CHECK(count(FAILOVER) == 1 && lost_writes() == 0 && healthy());
}

STORY(a_stop_hands_the_master_over)
{
	start();
	stop_svipd(A);
	expect(2000, PAUSE);
	expect(100, FAILOVER);
	expect(2000, DEMOTE);
	expect(2000, "svipd.A exits");
	run(1000);
	CHECK(lost_writes() == 0 && healthy() && holder() != A);
}
