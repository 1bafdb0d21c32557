/* SPDX-License-Identifier: BSD-2-Clause */
/* What svipd says in situations that only an operator can end. */
#include "scenario.h"

#define SURVIVOR "Most hosts are lost for good"

static const char *
first_lines(int host)
{
	return text("^%.400s", svipctl_status(host));
}

/* `at` is the survivor. */
SWEEP_BY(a_survivor_points_to_the_runbook, A, B, 1)
{
	start();
	power_off(C);
	run(10000);
	power_off(at == A ? B : A);
	run(33000);
	SAYS(svipctl_status(at), SURVIVOR);
	SAYS(svipctl_members(at), at == A ? "! yes " : "no: no-quorum");
	SAYS(svipctl_handover(at, "force"), FAILURE "*only 1 of 3 Sentinels*not-holder*" SURVIVOR);
}

STORY(the_runbook_for_lost_hosts_is_not_advised_while_a_majority_can_be_started)
{
	start();
	power_off(C);
	crash_sentinel(B);
	run(10000);
	SAYS(svipctl_status(A), "!" SURVIVOR);
}

SWEEP_BY(a_refusal_blames_no_password_for_a_dead_host, 1000, 9000, 4000)
{
	const char *answer;

	start(.manual = true);
	power_off(A);
	run(at);
	answer = svipctl_handover(B, "");
	SAYS(answer, FAILURE);
	SAYS(answer, "!redis-user");
	SAYS(answer, "!NAME");
}

/*
 * Meanwhile, svipd is restarted if `at` is 1, and the host that the Sentinels name dies if it is 2.
 */
SWEEP_BY(sentinels_that_have_lost_their_state_are_told_the_real_master, 0, 2, 1)
{
	start();
	SAYS(svipctl_handover(A, "now to=10.0.0.12"), SUCCESS);
	run(12000);
	for (int h = A; at == 1 && h <= C; h++)
		kill_svipd(h);
	if (at == 2)
		power_off(A);
	reinstall_sentinels(A);
	for (int h = A; at == 1 && h <= C; h++)
		start_svipd(h);
	for (int round = 0; round < 8; round++) {
		run(10000);
		for (int h = at == 2 ? B : A; h <= C; h++) {
			SAYS(first_lines(h),
			    "^! " VIP " is DOWN: the Sentinels have lost their state");
			SAYS(svipctl_status(h),
			    "Point the Sentinels at the master*the real master, 10.0.0.12");
			SAYS(svipctl_status(h), at == 2 ? "!! *! *! *INSTANCE" : "!! *! *INSTANCE");
			SAYS(svipctl(h, "status"), "!REPLICAOF");
		}
	}
	SAYS(svipctl_handover(B, "force"), FAILURE "*Point the Sentinels at the master");
	reinstall_sentinels(B);
	run(15000);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_demoted_master_is_not_taken_for_a_loss_of_the_sentinels_state)
{
	start(.manual = true);
	tell_redis(B, "REPLICAOF NO ONE");
	tell_redis(A, "REPLICAOF 10.0.0.12 6379");
	run(15000);
	SAYS(svipctl_status(C), "!lost their state");
}

/* The old master's host is down if `at` is 0, and otherwise only its Redis. */
SWEEP_BY(the_warning_of_lost_writes_comes_first_until_they_are_overwritten, 0, 1, 1)
{
	start();
	lock_out(B, true);
	lock_out(C, true);
	run(24000);
	(at == 0 ? power_off : crash_redis)(A);
	run(8000);
	SAYS(svipctl_handover(B, "force"), SUCCESS);
	lock_out(B, false);
	lock_out(C, false);
	run(3000);
	for (int h = at == 0 ? B : A; h <= C; h++) {
		SAYS(first_lines(h),
		    "^! " VIP " is up; 10.0.0.11 may have the only copy*next: do not");
		SAYS(svipctl_status(h), "!power");
	}
	if (at == 0)
		power_on(A, SNAPSHOT);
	else
		start_redis(A, SNAPSHOT, 0);
	run(40000);
	power_off(A);
	run(10000);
	SAYS(svipctl_status(B), "!only copy");
}

STORY(a_stop_that_cannot_hand_over_says_that_the_vip_will_go)
{
	start();
	crash_redis(B);
	crash_redis(C);
	run(15000);
	stop_svipd(A);
	run(20000);
	SAYS(first_lines(A), "^! svipd is stopping*in [34]? s*releases " VIP);
}

SWEEP_BY(a_block_does_not_hide_the_hint_about_masterauth, 0, 1, 1)
{
	start(.conf = "max-data-loss = 6s");
	lock_out(B, true);
	lock_out(C, at == 1);
	run(40000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "max-data-loss*next: *masterauth");
}

STORY(check_warns_until_redis_can_rewrite_its_file_again)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, "CONFIG REWRITE",
	    "ERR Rewriting config file: Permission denied");
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(15000);
	SAYS(svipctl(A, "check"), "config-rewrite\",\"verdict\":\"degraded");
	permit(A);
	SAYS(svipctl_handover(holder(), "now to=10.0.0.11"), SUCCESS);
	run(15000);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(1000);
	SAYS(svipctl(A, "check"), "!config-rewrite");
}

STORY(each_node_reports_how_far_its_replica_is_behind)
{
	start();
	lock_out(C, true);
	run(28000);
	SAYS(svipctl(A, "status"), "\"behind_ms\":null");
	SAYS(svipctl(B, "status"), "\"behind_ms\":0,");
	SAYS(svipctl(C, "status"), "\"behind_ms\":2????,");
}
