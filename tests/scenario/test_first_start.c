/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * svipd is installed beside servers that are in use. It must not move a healthy master for a VIP
 * that has never existed, and must move it as usual once the VIP has had a holder.
 */
#include "scenario.h"

#define NO_HOLDER_YET "waits: the VIP is not known to have had a holder yet"
#define OWN_ADDRESS "the old master's own address will refuse writes"

enum { MINUTE_MS = 60000 };

/* No svipd runs yet, and the only client writes at the master's own address. */
static void
start_without_svipd(const char *conf)
{
	start(.cold = true, .conf = conf);
	world->client[0].host = A;
	run(5000);
	mark();
}

static void
check_master_is_undisturbed(void)
{
	hands_off();
	CHECK(master() == A && lost_writes() == 0);
	BETWEEN(longest_outage(), 0, 50);
}

/* ---- the VIP has never had a holder ---- */

SWEEP_BY(svipd_may_be_started_on_the_hosts_in_any_order, 0, 5, 1)
{
	static const int orders[][3] = { { A, B, C }, { A, C, B }, { B, A, C }, { C, A, B },
		{ B, C, A }, { C, B, A } };

	start_without_svipd(NULL);
	for (int i = 0; i < 3; i++) {
		start_svipd(orders[at][i]);
		run(MINUTE_MS);
	}
	check_master_is_undisturbed();
	CHECK(holder() == A);
}

STORY(a_first_start_with_a_wrong_interface_leaves_the_master_alone)
{
	start_without_svipd(NULL);
	set_interface(A, false);
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(MINUTE_MS);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_why(h), "auto-failover (cannot-hold) " NO_HOLDER_YET);
		SAYS(svipctl_status(h), "!auto-failover moves");
	}
	set_interface(A, true);
	run(10000);
	check_master_is_undisturbed();
	CHECK(holder() == A);
}

/* While the node tries to add the address, its heartbeats say that it may have it. */
SWEEP_BY(an_address_that_the_kernel_refuses_proves_no_holder, 0, 2, 1)
{
	start_without_svipd(NULL);
	world->host[A].refuses_address = true;
	start_svipd(B);
	start_svipd(C);
	run(3000 + at * 37);
	start_svipd(A);
	run(MINUTE_MS);
	SAYS(svipctl_why(B), "auto-failover (cannot-hold) " NO_HOLDER_YET);
	check_master_is_undisturbed();
}

STORY(a_restart_of_svipd_beside_the_replicas_proves_no_holder)
{
	start_without_svipd(NULL);
	for (int round = 0; round < 2; round++) {
		start_svipd(B);
		start_svipd(C);
		run(30000);
		stop_svipd(B);
		stop_svipd(C);
		run(2000);
		CHECK(state_file(B, ".history") != NULL);
	}
	check_master_is_undisturbed();
}

STORY(a_master_that_restarts_empty_before_its_host_has_svipd_stays_the_master)
{
	start_without_svipd(NULL);
	start_svipd(B);
	start_svipd(C);
	run(15000);
	crash_redis(A);
	run(200);
	start_redis(A, EMPTY, 0);
	run(30000);
	hands_off();
	CHECK(master() == A);
}

STORY(blocked_replicas_are_guarded_even_if_the_vip_has_had_no_holder)
{
	start_without_svipd(NULL);
	start_svipd(B);
	start_svipd(C);
	run(15000);
	shut_down(C);
	shut_down(B);
	power_off(A);
	wipe_disk(A);
	power_on(B, SNAPSHOT);
	power_on(C, SNAPSHOT);
	run(60000);
	world->host[A].on = true;
	start_sentinel(A);
	start_redis(A, EMPTY, 0);
	run(30000);
	CHECK(master() != A && fake_redis_last(&world->redis[master()])->keys >= 1000);
}

STORY(a_restart_of_svipd_on_the_masters_host_hands_nothing_over)
{
	start_without_svipd(NULL);
	set_interface(A, false);
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(20000);
	leave_svipd(A);
	expect(5000, "svipd.A exits");
	start_svipd(A);
	run(MINUTE_MS);
	check_master_is_undisturbed();
}

STORY(a_dry_run_proves_no_holder)
{
	start_without_svipd("observe = on");
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(20000);
	for (int h = A; h <= C; h++)
		stop_svipd(h);
	run(2000);
	CHECK(state_file(B, ".history") != NULL);
	for (int h = C; h >= A; h--) {
		reconfigure(h, false, NULL);
		start_svipd(h);
		run(30000);
	}
	check_master_is_undisturbed();
	CHECK(holder() == A);
}

/* 0: Redis crashes. 1: it is made a replica. */
SWEEP_BY(other_triggers_do_not_wait_for_the_first_holder, 0, 1, 1)
{
	start_without_svipd(NULL);
	set_interface(A, false);
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(20000);
	if (at == 0)
		crash_redis(A);
	else
		tell_redis(A, "REPLICAOF 10.0.0.12 6379");
	expect(15000, at == 0 ? "trigger=redis-down" : "trigger=redis-replica");
}

/* The attempt for host-down fails, because nobody knows what the replicas lack. */
STORY(an_earlier_failure_is_not_reported_while_the_trigger_waits_for_the_first_holder)
{
	start_without_svipd(NULL);
	persist(A, AOF);
	start_svipd(B);
	start_svipd(C);
	run(20000);
	lock_out(B, true);
	lock_out(C, true);
	run(3000);
	power_off(A);
	run(10000);
	SAYS(svipctl_status(B), "auto-failover (host-down) cannot replace the master");
	lock_out(B, false);
	lock_out(C, false);
	world->host[A].on = true;
	start_redis(A, AOF, 0);
	start_sentinel(A);
	run(30000);
	for (int h = B; h <= C; h++) {
		SAYS(svipctl_why(h), "auto-failover (svipd-down) " NO_HOLDER_YET);
		SAYS(svipctl_status(h), "!cannot replace the master");
		SAYS(svipctl_status(h), "!keeps trying");
	}
}

STORY(a_pause_ends_the_report_of_a_failure_but_not_the_warning_of_sentinels_failover)
{
	start();
	lock_out(B, true);
	lock_out(C, true);
	run(8000);
	power_off(A);
	run(10000);
	SAYS(svipctl_status(B), "cannot replace the master*data may be lost");
	SAYS(svipctl(B, "auto-failover pause"), SUCCESS);
	run(2000);
	SAYS(svipctl_status(B), "!cannot replace the master");
	SAYS(svipctl_status(B), "Sentinel does not check this, so data may be lost");
}

enum trouble { NO_SVIPD, FULL, HANGS, NO_PRIORITY, TROUBLES };

/* Each trouble is played before the first holder, and after it. */
SWEEP_BY(advice_that_moves_the_master_warns_only_before_the_first_holder, 0, 2 * TROUBLES - 1, 1)
{
	static const char *const commands[TROUBLES] = { "svipctl handover mymaster",
		"svipctl handover mymaster --to", "svipctl handover mymaster --force",
		"replica-priority 100" };
	enum trouble trouble = at % TROUBLES;
	bool had_holder = at >= TROUBLES;

	start(.cold = true, .manual = true);
	set_interface(A, had_holder);
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(20000);
	if (trouble == NO_SVIPD)
		kill_svipd(A);
	if (trouble == FULL)
		world->redis[A].maxmemory = EMPTY_BYTES;
	if (trouble == HANGS)
		freeze_redis(A, true);
	if (trouble == NO_PRIORITY) {
		world->redis[B].priority = world->redis[C].priority = 0;
		run(12000);
		power_off(A);
	}
	run(20000);
	SAYS(svipctl_status(B), commands[trouble]);
	SAYS(svipctl_status(B),
	    had_holder ? "!" OWN_ADDRESS : text(OWN_ADDRESS ": *%s", commands[trouble]));
}

/* ---- the VIP has had a holder ---- */

/* All hosts lose power. If `history` is not NULL, that is what they have stored; "": nothing. */
static void
boot_without_svipd_on_the_master(const char *history)
{
	start(.before = aof_on_a);
	for (int h = A; h <= C; h++) {
		power_off(h);
		if (history != NULL)
			replace_state_file(h, ".history", history[0] != '\0' ? history : NULL);
	}
	run(5000);
	mark();
	world->host[A].on = true;
	start_redis(A, AOF, 0);
	start_sentinel(A);
	power_on(B, SNAPSHOT);
	power_on(C, SNAPSHOT);
}

static void
check_master_moves_after_the_start(void)
{
	BETWEEN(expect(15000, "trigger=svipd-down"), 10000, 12000);
	run(15000);
	CHECK(healthy() && holder() != A && count(FAILOVER) == 1);
}

STORY(a_cluster_that_has_worked_moves_a_master_whose_svipd_does_not_start)
{
	boot_without_svipd_on_the_master(NULL);
	check_master_moves_after_the_start();
}

/*
 * 0: the moves of other masters have pushed this one's out of the history.
 * 1: the history has the first stored format, with no more than these fields.
 */
SWEEP_BY(either_part_of_the_stored_history_proves_a_holder, 0, 1, 1)
{
	static const char *const histories[] = {
		"{\"format\":1,\"moves\":[],\"masters\":[],\"last_held_us\":{\"mymaster\":1000000}}",
		"{\"format\":1,\"moves\":[{\"time_us\":1000000,\"name\":\"mymaster\",\"from\":null,"
		"\"to\":\"10.0.0.11\",\"why\":\"first-seen\",\"gap_ms\":null}]}",
	};

	boot_without_svipd_on_the_master(histories[at]);
	check_master_moves_after_the_start();
}

/* 0: nothing is stored. 1: only another master's VIP has had a holder. */
SWEEP_BY(without_proof_svipd_waits_and_offers_the_handover, 0, 1, 1)
{
	static const char *const histories[] = { "",
		"{\"format\":1,\"moves\":[{\"time_us\":1000000,\"name\":\"other\",\"from\":null,"
		"\"to\":\"10.0.0.11\",\"why\":\"first-seen\",\"gap_ms\":null}],"
		"\"last_held_us\":{\"other\":1000000}}" };

	boot_without_svipd_on_the_master(histories[at]);
	run(MINUTE_MS);
	hands_off();
	SAYS(svipctl_why(B), "auto-failover (svipd-down) " NO_HOLDER_YET);
	SAYS(svipctl_status(B), "or move the master, *" OWN_ADDRESS ": svipctl handover mymaster");
	SAYS(svipctl_handover(B, ""), SUCCESS);
	run(3000);
	CHECK(healthy() && holder() != A);
}

/* The reload replaces the instance on every node, and with it all that the node has seen. */
STORY(the_proof_outlasts_a_reload_that_changes_the_interface)
{
	start();
	set_interface(A, false);
	for (int h = A; h <= C; h++)
		rewire(h, "eth1");
	expect(5000, "trigger=cannot-hold");
}
