/* SPDX-License-Identifier: BSD-2-Clause */
/* The report of a loss agrees with what the clients have lost. */
#include <string.h>

#include "scenario.h"

#define ALARM "svipd.? warning: *the master moved to"
#define OBSERVE "observe = on"

static void
all_say(const char *pattern)
{
	for (int h = A; h <= C; h++)
		SAYS(strstr(svipctl(h, "history"), "\"moves\""), pattern);
}

static void
persist_all(enum disk disk)
{
	for (int h = A; h <= C; h++)
		persist(h, disk);
}

/* Lets Sentinel promote this replica, whatever it has. */
static void
promote(int host)
{
	for (int h = A; h <= C; h++)
		world->sentinel[host].redis[h].info.priority = world->redis[h].priority =
		    h == host ? 1 : 100;
	tell_sentinel(host, "SENTINEL FAILOVER mymaster");
	run(30000);
	CHECK(master() == host);
}

/* ---- a master that has had several replication ids ---- */

SWEEP_BY(a_master_that_is_replaced_after_a_quick_reboot_loses_nothing, EMPTY, AOF, 1)
{
	start();
	persist_all((enum disk)at);
	power_off(A);
	run(2000);
	world->client[0].workload = IDLES;
	lock_out(B, true);
	lock_out(C, true);
	power_on(A, (enum disk)at);
	run(4000);
	if (master() == A)
		promote(B);
	run(10000);
	CHECK(lost_writes() == 0);
	never(ALARM);
	all_say("\"loss\":\"none-known\"");
}

/* B misses writes before the master's restart if `at` is 1, and after it if `at` is 2. */
SWEEP_BY(a_replica_from_before_the_masters_restart_is_judged_by_what_it_lacks, 0, 2, 1)
{
	static const char *const verdicts[] = { "none-known", "lost", "unrelated" };

	start(.manual = true);
	persist_all(AOF);
	world->client[0].workload = at == 1 ? INSERTS : IDLES;
	run(100);
	lock_out(B, true);
	lock_out(C, at == 2); /* so that the master has no backlog, and its offset stands still */
	run(3000);
	world->client[0].workload = at == 2 ? INSERTS : IDLES;
	restart_redis(A, 0);
	run(10000);
	promote(B);
	CHECK((lost_writes() > 0) == (at > 0));
	all_say(text("\"loss\":\"%s\"", verdicts[at]));
}

static void
idle(void)
{
	world->client[0].workload = IDLES;
}

SWEEP_BY(a_replica_without_a_position_is_alarming_without_writes_only_if_it_is_empty, EMPTY, AOF, 2)
{
	start(.manual = true, .before = idle);
	persist_all((enum disk)at);
	lock_out(B, true);
	restart_redis(B, 0);
	run(2000);
	promote(B);
	all_say(at == EMPTY ? "\"loss\":\"unrelated\"" : "\"loss\":\"unknown\"");
}

/* B is in sync if `at` is 0, has lost its link if it is 1, and lags if it is 2. */
SWEEP_BY(a_replica_that_has_restarted_from_its_aof_is_alarming_only_if_it_was_behind, 0, 2, 1)
{
	start(.manual = true);
	persist_all(AOF);
	lock_out(B, at == 1);
	world->redis[B].stalled = at == 2;
	run(6000);
	power_off(A);
	power_off(B);
	run(1000);
	power_on(B, AOF);
	run(3000);
	promote(B);
	CHECK((lost_writes() > 0) == (at > 0));
	SAYS(svipctl(B, "history"), at == 0 ? "\"loss\":\"unknown\"" : "\"loss\":\"unrelated\"");
}

/* The master cannot name its replicas by address, or loses B just after the last write. */
SWEEP_BY(a_replica_that_may_have_been_in_sync_raises_no_alarm, 0, 4, 1)
{
	start(.manual = true, .names = at == 0);
	persist_all(AOF);
	run(6000 + 170 * at);
	idle();
	run(30);
	crash_redis(B);
	run(2000);
	power_off(A);
	start_redis(B, AOF, 0);
	run(3000);
	promote(B);
	CHECK(lost_writes() == 0);
	SAYS(svipctl(B, "history"), "\"loss\":\"unknown\"");
}

STORY(an_emptied_replica_is_not_judged_by_its_old_offset)
{
	start(.manual = true);
	world->redis[B].diskless = true;
	world->redis[B].transfer_ms = 5000;
	lock_out(B, true);
	overflow_backlog(A);
	lock_out(B, false);
	expect(7000, "redis.B drops its data");
	crash_redis(A);
	run(1000);
	promote(B);
	all_say("\"loss\":\"unrelated\"");
}

STORY(an_empty_replica_of_an_empty_master_has_lost_nothing)
{
	start(.manual = true, .before = idle);
	tell_redis(A, "FLUSHALL");
	run(2000);
	promote(B);
	all_say("\"loss\":\"none\"");
}

/* ---- a master that hangs ---- */

static void
replace_a_hung_master(void)
{
	freeze_redis(A, true);
	run(8000);
	SAYS(svipctl_handover(B, "force"), SUCCESS);
	run(8000);
	freeze_redis(A, false);
	run(18000);
}

SWEEP_BY(what_a_hung_master_finds_queued_is_no_loss, 0, 600, 150)
{
	start();
	run(at);
	replace_a_hung_master();
	CHECK(lost_writes() == 0);
	never(ALARM);
	all_say("\"loss\":\"none");
}

/* The operator ends the pause of a master that is still cut off. */
static void
end_pause_in_cut(void)
{
	run(2000);
	SAYS(svipctl(A, "auto-failover pause"), SUCCESS);
	expect(1000, "redis.A resumes");
}

/* The client's first write waits in the pause, and the reply to it is dropped. */
SWEEP_BY(what_a_master_finds_queued_after_a_pause_is_no_loss, 0, 600, 150)
{
	uint32_t keys;

	start(.down_after_ms = 5000);
	idle();
	run(1000 + at);
	keys = fake_redis_last(&world->redis[A])->keys;
	isolate(A);
	expect(1000, "redis.A pauses writes");
	world->client[0].workload = INSERTS;
	run(50);
	cut(A, CLIENTS);
	end_pause_in_cut();
	run(2000);
	CHECK(fake_redis_last(&world->redis[A])->keys == keys + 1);
	heal();
	run(15000);
	CHECK(master() != A && lost_writes() == 0);
	never(ALARM);
	all_say("\"loss\":\"none-known\"");
}

STORY(writes_that_a_master_goes_on_accepting_after_a_pause_are_a_loss)
{
	start(.down_after_ms = 5000);
	idle();
	world->client[0].host = A;
	run(1000);
	isolate(A);
	expect(1000, "redis.A pauses writes");
	world->client[0].workload = INSERTS;
	end_pause_in_cut();
	run(2000);
	heal();
	run(15000);
	CHECK(lost_writes() > 100);
	all_say("\"loss\":\"lost\"");
}

STORY(writes_that_a_woken_master_goes_on_accepting_are_a_loss)
{
	start(.manual = true, .conf = "hold-writes = off");
	write_directly(A);
	freeze_redis(A, true);
	run(8000);
	promote(B);
	freeze_redis(A, false);
	run(30000);
	CHECK(lost_writes() > 100);
	all_say("\"loss\":\"lost\"");
}

STORY(a_hang_is_no_switchover)
{
	start();
	replace_a_hung_master();
	all_say("\"why\":\"master-down\",\"gap_ms\":*,\"hung_ms\":[789]???,");
}

STORY(a_hang_that_has_ended_is_not_the_cause_of_a_handover)
{
	start();
	freeze_redis(A, true);
	run(5000);
	freeze_redis(A, false);
	run(5000);
	SAYS(svipctl_handover(A, ""), SUCCESS);
	run(5000);
	all_say("\"why\":\"switchover\"");
	all_say("!hung_ms");
}

STORY(no_loss_is_reported_across_a_master_without_svipd_that_had_all_writes)
{
	start();
	lock_out(B, true);
	run(8000);
	stop_svipd(C);
	run(4000);
	crash_redis(A);
	lock_out(B, false);
	expect(10000, "redis.C becomes a master");
	expect(30000, "host.B takes the VIP");
	run(10000);
	CHECK(lost_writes() == 0);
	never(ALARM);
}

STORY(a_master_that_is_named_again_without_having_been_demoted_has_lost_nothing)
{
	start(.down_after_ms = 5000);
	crash_redis(A);
	expect(3000, "host.B takes the VIP");
	run(20000);
	freeze_redis(B, true);
	expect(10000, "+promoted-slave");
	crash_redis(C);
	run(300);
	freeze_redis(B, false);
	run(30000);
	CHECK(holder() == B && lost_writes() == 0);
	never(ALARM);
}

/* Its snapshot is older than its promotion, so nothing relates it to the replicas' data. */
STORY(the_loss_in_a_restart_that_cannot_be_judged_is_unknown)
{
	int m;

	start();
	SAYS(svipctl_handover(A, ""), SUCCESS);
	run(3000);
	m = master();
	/* As with Redis 6.2, its snapshot has no offset by which to compare it. */
	world->redis[m].snapshot.id = 0;
	run(10000);
	for (int h = A; h <= C; h++)
		kill_svipd(h);
	power_off(m);
	run(3000);
	power_on(m, SNAPSHOT);
	for (int h = A; h <= C; h++) {
		if (h != m)
			start_svipd(h);
	}
	run(10000);
	CHECK(holder() == m && lost_writes() > 1000);
	all_say("\"loss\":\"none\"*\"loss\":\"unknown\"");
	SAYS(svipctl_history(A), " nothing* unknown");
}

/* The handover has lost nothing, but the new master restarts before its node has the VIP. */
STORY(a_restart_before_the_first_hold_is_not_called_lossless)
{
	start(.conf = "lease = 10s");
	tell_redis(C, "CONFIG SET replica-priority 0");
	run(10000);
	kill_svipd(C); /* so that B must wait for the old lease */
	svipctl(A, "handover " MASTER_NAME " now");
	expect(5000, "redis.A becomes a replica");
	run(500);
	crash_redis(A);
	crash_redis(C);
	crash_redis(B);
	run(100);
	start_redis(B, EMPTY, 0);
	expect(15000, "host.B takes the VIP");
	run(4000);
	CHECK(lost_writes() > 1000);
	SAYS(svipctl(B, "history"), "!\"loss\":\"none");
}

STORY(a_restart_is_forgotten_once_that_redis_has_been_a_replica)
{
	start();
	freeze_sentinel(A, true); /* so that it still names A */
	crash_redis(A);
	expect(4000, "host.[BC] takes the VIP");
	crash_sentinel(A);
	cut(A, master() == B ? C : B);
	cut(A, master());
	start_sentinel(A);
	run(1000);
	start_redis(A, SNAPSHOT, 0);
	run(500);
	heal();
	run(20000);
	SAYS(svipctl_handover(master(), "to=10.0.0.11"), SUCCESS);
	run(4000);
	SAYS(svipctl_history(A), "10.0.0.11 handover * nothing");
}

/* ---- a dry run ---- */

STORY(a_loss_during_a_dry_run_is_not_booked_on_the_cutover)
{
	start(.manual = true, .conf = OBSERVE);
	world->client[0].asks_sentinels = true;
	lock_out(B, true);
	run(3000);
	promote(B);
	CHECK(lost_writes() > 0);
	mark();
	for (int h = A; h <= C; h++) {
		stop_svipd(h);
		expect(5000, "svipd.? exits");
		reconfigure(h, true, "");
		start_svipd(h);
	}
	run(10000);
	CHECK(holder() == B);
	never(ALARM);
	all_say("\"loss\":\"lost\"*\"why\":\"svipd-started\"");
	all_say("!\"why\":\"svipd-started\"*\"loss\"");
}

SWEEP_BY(a_replica_that_was_in_sync_is_recognised_by_its_name_too, 0, 1, 1)
{
	start(.manual = true, .names = at);
	persist(B, AOF);
	run(6000);
	power_off(A);
	power_off(B);
	run(1000);
	power_on(B, AOF);
	run(3000);
	world->sentinel[B].redis[B].info.priority = world->redis[B].priority = 1;
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	run(30000);
	CHECK(master() == B && lost_writes() == 0);
	SAYS(svipctl(B, "history"), "\"loss\":\"unknown");
}

/* ---- a handover whose pause expires ---- */

#define MAY_BE_LOST FAILURE "*acknowledged writes may be lost"

/* Runs until Sentinel is asked. A client writes at the master's own address. */
static void
begin_handover(void)
{
	start();
	write_directly(A);
	run(1000);
	svipctl(A, "handover mymaster now");
	expect(3000, FAILOVER);
}

/* Redis serves its clients again before it reads svipd's commands. */
STORY(a_handover_reports_that_its_pause_has_expired)
{
	begin_handover();
	refuse(A, REDIS_PORT, BY_SVIPD, "", "");
	run(6000);
	permit(A);
	run(30000);
	CHECK(master() != A && lost_writes() > 0);
	SAYS(svipctl(A, "handover mymaster progress"), MAY_BE_LOST);
	all_say("!\"loss\":\"none");
}

STORY(writes_may_be_lost_until_a_hung_master_shows_its_final_offset)
{
	begin_handover();
	busy_redis(A, 12000);
	run(11000);
	SAYS(svipctl(A, "handover mymaster progress"), MAY_BE_LOST);
	all_say("\"loss\":\"unknown\"*writes may be lost");
	run(30000);
	CHECK(lost_writes() == 0);
	all_say("\"loss\":\"none\"");
}

SWEEP_BY(a_handover_succeeds_although_the_master_is_busy_for_a_moment, 300, 1900, 400)
{
	begin_handover();
	busy_redis(A, at);
	run(30000);
	CHECK(master() != A && lost_writes() == 0);
	SAYS(svipctl(A, "handover mymaster progress"), SUCCESS);
	all_say("\"loss\":\"none\"");
}
