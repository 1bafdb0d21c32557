/* SPDX-License-Identifier: BSD-2-Clause */
/* A failover that svipd has requested is completed or cancelled, whatever happens next. */
#include "scenario.h"

#define CANCEL "svipd.? > sentinel.?: SENTINEL SET mymaster failover-timeout 7"
#define RESTORE "svipd.? > sentinel.?: SENTINEL SET mymaster failover-timeout [1-9][0-9]"
#define ABORTED "sentinel.? event: -failover-abort"
#define PROMOTED "sentinel.? event: +promoted-slave"

enum { TIMEOUT_MS = 123456 };

static int
leader(void)
{
	for (int host = A; host <= C; host++) {
		if (world->sentinel[host].running && world->sentinel[host].state != NO_FAILOVER)
			return host;
	}
	return NOBODY;
}

static bool
timeouts_are(int ms)
{
	for (int host = A; host <= C; host++) {
		if (world->sentinel[host].failover_timeout_ms != ms)
			return false;
	}
	return true;
}

static void
refuse_promotions(void)
{
	for (int host = A; host <= C; host++)
		refuse(host, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
}

static void
refuse_cancelling(void)
{
	for (int host = A; host <= C; host++)
		refuse(host, SENTINEL_PORT, BY_SVIPD, "SENTINEL SET", NOPERM);
}

/* Crashes the master, and then the replica that Sentinel has chosen. Returns that one. */
static int
lose_the_target(void)
{
	int target;

	crash_redis(A);
	expect(1000, "sentinel.? event: +selected-slave");
	target = world->sentinel[leader()].promoted;
	crash_redis(target);
	return target;
}

STORY(a_failover_that_works_is_not_cancelled)
{
	start();
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
	run(10000);
	never(CANCEL);
	never(RESTORE);
}

STORY(the_other_replica_is_promoted_when_the_target_dies)
{
	int target;

	start(.failover_timeout_ms = TIMEOUT_MS);
	target = lose_the_target();
	expect(200, CANCEL);
	expect(200, ABORTED);
	expect(50, RESTORE);
	expect(1000, FAILOVER);
	expect(2000, "host.[BC] takes the VIP");
	start_redis(target, SNAPSHOT, 0);
	run(20000);
	CHECK(master() != target && count(FAILOVER) == 2 && count(CANCEL) == 1);
	CHECK(lost_writes() == 0 && timeouts_are(TIMEOUT_MS));
}

SWEEP(redis_is_restarted_on_all_hosts, 0, 1500)
{
	start();
	crash_redis(A);
	run(at);
	crash_redis(B);
	crash_redis(C);
	run(at < 1000 ? 1000 - at : 0);
	start_redis(A, AOF, 0);
	run(20000);
	start_redis(B, AOF, 0);
	start_redis(C, AOF, 0);
	run(25000);
	CHECK(healthy() && lost_writes() == 0 && timeouts_are(180000));
	if (count(PROMOTED) == 0)
		BETWEEN(longest_outage(), 1000, 2500);
	BETWEEN(count(FAILOVER), 0, 1);
}

/* A failover that completes is followed by one back to A, which has never been a replica. */
SWEEP(redis_is_restarted_on_all_hosts_from_snapshots, 300, 1000)
{
	start();
	tell_redis(A, "SAVE");
	crash_redis(A);
	run(at);
	for (int host = B; host <= C; host++) {
		tell_redis(host, "SAVE");
		crash_redis(host);
	}
	run(1000 - at);
	start_redis(A, SNAPSHOT, 300);
	run(at);
	start_redis(B, SNAPSHOT, 1000);
	start_redis(C, SNAPSHOT, 1000);
	run(20000);
	CHECK(healthy());
	BETWEEN(
	    lost_writes(), 0, count(FAILOVER) == 2 ? at / TICK_MS : 0); /* of the second master */
	BETWEEN(longest_outage(), 0, 4000);
}

/* The replicas, too, have restarted, so they become eligible just after the master has loaded. */
SWEEP_BY(a_master_that_has_finished_loading_is_not_replaced, 0, 1400, 100)
{
	start();
	run(at);
	write_directly(A);
	tell_redis(A, "SAVE");
	crash_redis(A);
	expect(1000, "sentinel.? event: +selected-slave");
	for (int host = B; host <= C; host++) {
		tell_redis(host, "SAVE");
		crash_redis(host);
	}
	run(500);
	start_redis(A, SNAPSHOT, 700);
	run(200);
	start_redis(B, SNAPSHOT, 700);
	start_redis(C, SNAPSHOT, 700);
	run(8000);
	CHECK(healthy() && lost_writes() == 0 && count(FAILOVER) == 1);
	BETWEEN(longest_outage(), 1200, 1900);
}

/* No replica has any write of the new master, which is on its way back with all of them. */
STORY(a_new_master_that_is_loading_is_not_replaced_by_its_predecessor)
{
	int promoted;

	start();
	tell_redis(A, "SAVE");
	crash_redis(A);
	expect(2000, PROMOTED);
	promoted = world->redis[B].master == NOBODY ? B : C;
	crash_redis(B + C - promoted);
	expect(1000, "host.[BC] takes the VIP");
	run(200);
	tell_redis(promoted, "SAVE");
	crash_redis(promoted);
	run(500);
	start_redis(promoted, SNAPSHOT, 2000);
	run(200);
	start_redis(A, SNAPSHOT, 0);
	run(15000);
	CHECK(master() == promoted && count(FAILOVER) == 1 && lost_writes() == 0);
}

STORY(no_second_sentinel_is_left_hanging_when_no_replica_obeys)
{
	int first_leader;

	start(.before = refuse_promotions);
	crash_redis(A);
	expect(500, FAILOVER);
	run(100);
	first_leader = leader();
	BETWEEN(expect(13000, CANCEL), 12300, 12500);
	run(20000);
	CHECK(count(FAILOVER) > 2 && count(FAILOVER) - count(ABORTED) <= 1);
	CHECK(
	    count(text("> sentinel.%c: SENTINEL FAILOVER", 'A' + first_leader)) == count(FAILOVER));
	for (int host = A; host <= C; host++)
		permit(host);
	expect(20000, "host.[BC] takes the VIP");
	CHECK(lost_writes() == 0);
}

STORY(a_handover_that_hangs_is_cancelled_before_writes_resume)
{
	start(.manual = true);
	refuse_promotions();
	svipctl(A, "handover mymaster now");
	expect(1000, FAILOVER);
	expect(4100, CANCEL);
	never(UNPAUSE);
	expect(200, ABORTED);
	expect(200, UNPAUSE);
	run(1000);
	CHECK(healthy() && holder() == A && timeouts_are(180000));
	CHECK(count("svipd.A warning: *handover: failed*cancelled: no replica has been promoted") ==
	      1);
}

SWEEP_BY(the_peers_finish_what_a_killed_requester_has_begun, 0, 12400, 620)
{
	start(.failover_timeout_ms = TIMEOUT_MS, .before = refuse_promotions);
	crash_redis(A);
	expect(500, "svipd.A > sentinel.?: SENTINEL FAILOVER");
	run(at);
	kill_svipd(A);
	run(13000 - at);
	CHECK(count(ABORTED) == 1 && timeouts_are(TIMEOUT_MS));
}

STORY(a_timeout_that_all_nodes_have_left_lowered_is_taken_from_another_sentinel)
{
	start(.failover_timeout_ms = TIMEOUT_MS);
	lose_the_target();
	expect(200, CANCEL);
	run(1);
	for (int host = A; host <= C; host++)
		kill_svipd(host);
	run(5000);
	CHECK(!timeouts_are(TIMEOUT_MS));
	start_svipd(C);
	expect(3000, RESTORE);
	run(100);
	CHECK(timeouts_are(TIMEOUT_MS) && count("its earlier value is not known") == 1);
}

STORY(a_timeout_that_cannot_be_restored_is_reported)
{
	start(.before = refuse_cancelling);
	tell_sentinel(B, "SENTINEL SET mymaster failover-timeout 7");
	run(7000);
	SAYS(svipctl_status(A), "Sentinel 10.0.0.12:26379 cannot complete a failover");
	crash_redis(A);
	expect(3000, "host.[BC] takes the VIP");
	never("> sentinel.B: SENTINEL FAILOVER");
}

STORY(an_operators_failover_is_never_cancelled)
{
	start(.before = refuse_promotions);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	run(30000);
	never(CANCEL);
	CHECK(leader() == B);
}

STORY(an_operators_failover_right_after_a_cancelled_one_is_not_cancelled)
{
	int asked;

	start(.manual = true, .before = refuse_promotions);
	svipctl(A, "handover mymaster now");
	expect(1000, "+elected-leader");
	asked = leader();
	isolate(asked == C ? B : C); /* that node does not see the end */
	expect(5000, RESTORE);
	run(100);
	mark();
	tell_sentinel(asked, "SENTINEL FAILOVER mymaster");
	heal();
	run(30000);
	never(CANCEL);
}

STORY(without_the_permission_no_write_is_acknowledged_that_would_be_lost)
{
	int target, asked;

	start(.before = refuse_cancelling);
	SAYS(svipctl_status(B), "could not cancel a failover*+sentinel|set");
	SAYS(svipctl_health(B), "SVIPD OK");
	write_directly(A);
	target = lose_the_target();
	asked = leader();
	crash_redis(B + C - target);
	run(500);
	start_redis(A, AOF, 0);
	run(60000);
	SAYS(svipctl_status(A),
	    text(
	        "A failover is pending*failover-timeout 180000*still pending on Sentinel 10.0.0.1%d:26379",
	        1 + asked));
	start_redis(target, AOF, 0);
	run(20000);
	CHECK(healthy() && holder() == target && count(FAILOVER) == 1);
	BETWEEN(lost_writes(), 0, 6); /* at its own address, before svipd has connected */
}

STORY(without_the_permission_another_sentinel_replaces_a_dead_master)
{
	start(.before = refuse_cancelling);
	lose_the_target();
	BETWEEN(expect(15000, FAILOVER), 12000, 14000);
	expect(3000, "host.[BC] takes the VIP");
	CHECK(lost_writes() == 0);
}

STORY(a_permission_that_is_granted_meanwhile_is_used)
{
	start(.before = refuse_cancelling);
	for (int host = A; host <= C; host++)
		persist(host, AOF);
	run(1000);
	lose_the_target();
	start_redis(A, AOF, 0);
	run(8000);
	for (int host = A; host <= C; host++)
		permit(host);
	expect(1000, ABORTED);
	run(1500);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

STORY(an_expedited_failover_is_cancelled_too)
{
	start(.manual = true, .conf = "expedite-failover = 300ms");
	lose_the_target();
	expect(200, CANCEL);
	start_redis(A, AOF, 0);
	expect(1000, "host.A takes the VIP");
}

STORY(a_node_that_stops_restores_the_timeout_first)
{
	start(.failover_timeout_ms = TIMEOUT_MS, .conf = "handover-on-stop = off");
	lose_the_target();
	expect(200, CANCEL);
	kill_svipd(B);
	kill_svipd(C);
	stop_svipd(A);
	expect(3000, "svipd.A exits");
	run(100);
	CHECK(timeouts_are(TIMEOUT_MS));
}

/* ---- a failover is cancelled only if something better can follow ---- */

#define RESET "svipd.? > sentinel.?: SENTINEL RESET"

SWEEP_BY(a_slow_target_is_waited_for_while_the_master_is_dead, 5000, 9000, 2000)
{
	start();
	crash_redis(A);
	expect(1000, "+selected-slave");
	busy_redis(world->sentinel[leader()].promoted, at);
	expect(at + 2500, "host.[BC] takes the VIP");
	never(CANCEL);
}

STORY(a_target_whose_host_has_died_is_not_waited_for)
{
	start(.hosts = 5);
	crash_redis(A);
	expect(1000, "+selected-slave");
	power_off(world->sentinel[leader()].promoted);
	expect(4500, CANCEL);
	expect(8000, "host.[B-E] takes the VIP");
}

SWEEP_BY(a_leader_in_tilt_is_never_reset_while_the_master_is_gone, 0, 11, 1)
{
	int stall_ms = 3000 + at / 3 * 4000;

	start();
	stall_disk(B, stall_ms);
	stall_disk(C, stall_ms);
	stall_disk(A, stall_ms);
	(at % 3 == 0 ? power_off : crash_redis)(A);
	run(1000);
	if (at % 3 == 2)
		start_redis(A, EMPTY, 0);
	run(stall_ms + 36000);
	never(RESET);
	never(CANCEL);
	CHECK(healthy() && lost_writes() == 0);
}

SWEEP_BY(a_handover_ends_soon_after_the_leaders_disk_has_stalled, 2500, 20000, 3500)
{
	start();
	for (int h = A; h <= C; h++)
		stall_disk(h, at);
	svipctl(A, "handover mymaster now");
	run(at + 45000);
	CHECK(healthy() && master() == A && lost_writes() == 0 && timeouts_are(180000));
	BETWEEN(longest_outage(), 0, at + 3000);
}

STORY(without_the_permission_to_reset_the_timeout_is_lowered)
{
	start();
	for (int h = A; h <= C; h++) {
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL RESET", NOPERM);
		stall_disk(h, 3000);
	}
	svipctl(A, "handover mymaster now");
	expect(8000, CANCEL);
	run(60000);
	CHECK(healthy() && lost_writes() == 0 && timeouts_are(180000));
	CHECK(count("svipd.A warning:*+sentinel|reset") == 1);
}

/* Every promotion takes 6 s. */
STORY(a_stop_does_not_request_and_cancel_in_a_loop)
{
	start();
	stop_svipd(A);
	while (
	    count("svipd.A exits") == 0 && count(FAILOVER) < 4 && happens(45000, "+selected-slave"))
		busy_redis(world->sentinel[leader()].promoted, 6000);
	BETWEEN(count(FAILOVER), 1, 2);
	CHECK(healthy() && master() != A && lost_writes() == 0);
}

STORY(a_master_on_another_host_stays_paused_while_the_failover_is_pending)
{
	start(.before = refuse_cancelling);
	write_directly(A);
	kill_svipd(A);
	expect(10000, "+selected-slave");
	busy_redis(world->sentinel[leader()].promoted, 20000);
	run(40000);
	CHECK(healthy() && master() != A && lost_writes() == 0);
}

STORY(an_abandoned_replica_does_not_take_the_vip_at_its_promotion)
{
	start(.manual = true, .conf = "take-at = promotion");
	svipctl(A, "handover mymaster now");
	expect(2000, "redis.[BC] becomes a master");
	run(60);
	crash_sentinel(leader());
	run(30000);
	never("host.[BC] takes the VIP");
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_change_of_the_configuration_does_not_erase_the_usual_timeout)
{
	int asked;

	start(.manual = true, .before = refuse_promotions);
	svipctl(A, "handover mymaster now");
	expect(1000, "+elected-leader");
	asked = leader();
	world->sentinel[asked].failover_timeout_ms = TIMEOUT_MS;
	expect(5000, ABORTED);
	crash_sentinel(asked);
	for (int h = A; h <= C; h++)
		reconfigure(h, true, "lease = 3s");
	run(30000);
	CHECK(count("configuration * is active") == 3);
	start_sentinel(asked);
	run(8000);
	BETWEEN(world->sentinel[asked].failover_timeout_ms, TIMEOUT_MS, TIMEOUT_MS);
}

/* ---- a leader that falls silent just after the promotion ---- */

#define PROMOTION "sentinel.? > redis.?: SLAVEOF NO ONE"
#define MAY_MOVE "no longer answers*may still move the master*would then be lost"
#define TO_RUNBOOK "before you bring that Sentinel back, follow *A failover is pending*RUNBOOK.md"

/* The leader's disk stalls in the even steps, and its process does in the odd ones. */
SWEEP_BY(a_silent_leader_is_not_taken_for_one_that_has_aborted, 0, 1, 1)
{
	const char *answer;
	int silent;

	start();
	svipctl(A, "handover mymaster now");
	expect(3000, PROMOTION);
	silent = leader();
	if (at == 0)
		stall_disk(silent, 12000);
	else
		freeze_sentinel(silent, true);
	/* The warning does not lengthen the pause. */
	BETWEEN(expect(8000, UNPAUSE), 5000, 6500);
	run(2000);
	answer = svipctl(A, "handover mymaster progress");
	SAYS(answer, MAY_MOVE);
	SAYS(answer, TO_RUNBOOK);
	SAYS(answer, "!must be allowed");
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "is up; *" MAY_MOVE "*next: " TO_RUNBOOK);
	freeze_sentinel(silent, false);
	run(60000);
	CHECK(healthy());
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "!may still move");
}

STORY(the_warning_ends_when_a_silent_leader_returns_without_its_failover)
{
	start();
	refuse_promotions();
	svipctl(A, "handover mymaster now");
	expect(3000, "+selected-slave");
	crash_sentinel(A);
	run(60000);
	SAYS(svipctl_status(B), MAY_MOVE);
	start_sentinel(A);
	run(3000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "!may still move");
	CHECK(healthy() && master() == A);
}

/* B is asked. It has only a Sentinel, or its svipd was stopped or killed, so nothing cancels. */
SWEEP_BY(a_leader_without_a_svipd_gets_the_long_pause, 0, 2, 1)
{
	start(.hosts = 4, .no_sentinel = 1 << A, .no_svipd = at == 0 ? 1 << B : 0,
	    .no_redis = at == 0 ? 1 << B : 0);
	if (at > 0) {
		tell_redis(B, "CONFIG SET replica-priority 0");
		(at == 1 ? stop_svipd : kill_svipd)(B);
		run(15000);
	}
	svipctl(A, "handover mymaster now");
	expect(3000, "redis.[CD] becomes a master");
	CHECK(leader() == B);
	isolate(B);
	run(8000);
	SAYS(svipctl_status(A), "next: " TO_RUNBOOK "; svipd stops waiting");
	heal();
	run(40000);
	CHECK(healthy() && lost_writes() == 0);
}

/* A dead master takes no writes, so nothing would be gained by waiting for that leader. */
STORY(after_a_crash_a_lost_leader_without_a_svipd_is_soon_passed_over)
{
	start(.hosts = 4, .no_sentinel = 1 << A, .no_svipd = 1 << B, .no_redis = 1 << B);
	crash_redis(A);
	expect(3000, "sentinel.B event: +try-failover");
	power_off(B);
	expect(10000, "host.[CD] takes the VIP");
}
