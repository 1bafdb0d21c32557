/* SPDX-License-Identifier: BSD-2-Clause */
/* What the history says about the cause of a move, and about lost data. */
#include "scenario.h"

/* Lets A's Redis crash, and stops the replicas just before Sentinel promotes one. svipd is not
 * allowed to cancel that failover. */
static void
begin_a_failover_that_hangs(void)
{
	start();
	for (int h = A; h <= C; h++) {
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL SET", NOPERM);
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL RESET", NOPERM);
	}
	crash_redis(A);
	expect(1000, FAILOVER);
	expect(1000, "+selected-slave");
	freeze_redis(B, true);
	freeze_redis(C, true);
}

STORY(a_failover_that_completes_late_names_its_requester)
{
	begin_a_failover_that_hangs();
	run(20000);
	freeze_redis(B, false);
	freeze_redis(C, false);
	expect(5000, "host.[BC] takes the VIP");
	run(2000);
	CHECK(count(FAILOVER) == 1);
	SAYS(svipctl(B, "history"), "\"gap_ms\":?????,\"requested_by\":\"10.0.0.11\"");
}

STORY(a_switchover_after_an_aborted_failover_names_no_requester)
{
	begin_a_failover_that_hangs();
	crash_redis(B);
	crash_redis(C);
	for (int h = A; h <= C; h++)
		tell_sentinel(h, "SENTINEL SET mymaster failover-timeout 1");
	expect(1000, "failover-abort");
	for (int h = A; h <= C; h++) {
		tell_sentinel(h, "SENTINEL SET mymaster failover-timeout 180000");
		start_redis(h, SNAPSHOT, 0);
	}
	run(8000);
	CHECK(holder() == A && count(FAILOVER) == 1);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	expect(3000, "host.[BC] takes the VIP");
	run(2000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl(h, "history"), "\"why\":\"switchover\"");
}

STORY(a_holder_that_returns_before_the_first_failover_names_no_requester)
{
	start();
	for (int h = B; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	power_off(A);
	run(500);
	power_on(A, EMPTY);
	expect(10000, FAILOVER);
	expect(40000, "host.A takes the VIP");
	run(2000);
	SAYS(svipctl(A, "history"), "\"moves\":*\"to\":\"10.0.0.11\"");
	SAYS(svipctl(A, "history"), "!\"moves\":*requested_by");
}

STORY(a_master_that_restarts_empty_and_stays_has_lost_its_keys)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL FAILOVER", NOPERM);
	crash_redis(A);
	run(100);
	start_redis(A, EMPTY, 0);
	expect(31000, "no failover has replaced the restarted Redis");
	expect(3000, "host.A takes the VIP");
	expect(10000, "svipd.A notifies LOSS");
	SAYS(svipctl_status(A),
	    "mymaster resumed * ago, and data was lost in a restart: the master came back with 0 keys");
}

/* Without the samples, a crash would be left to Sentinel, and the loss would be unknown. */
SWEEP_BY(the_master_is_sampled_whether_or_not_info_takes_several_sections, 0, 1, 1)
{
	start();
	if (at == 1)
		refuse(A, REDIS_PORT, BY_SVIPD, "INFO persistence replication", "ERR syntax error");
	run(5000);
	crash_redis(A);
	expect(500, FAILOVER);
	expect(1500, "host.[BC] takes the VIP");
	run(2000);
	SAYS(svipctl(holder(), "history"), "\"loss\":\"none-known\"");
}

SWEEP_BY(a_restart_of_svipd_within_half_a_lease_is_no_outage, 4000, 12000, 8000)
{
	start(.manual = true, .conf = "lease = 10s\nheartbeat = 500ms");
	leave_svipd(A);
	run(at);
	start_svipd(A);
	run(15000);
	CHECK(holder() == A && (longest_outage() < 100) == (at == 4000));
	SAYS(svipctl(B, "history"), at == 4000 ? "!svipd-silent" : "svipd-silent");
}
