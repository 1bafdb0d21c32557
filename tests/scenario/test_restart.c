/* SPDX-License-Identifier: BSD-2-Clause */
/* The check of a master that has restarted: it serves only if no replica has more data. */
#include "scenario.h"

#define DISTRUSTED "svipd.A warning: *the local Redis has restarted with less data"

static void
restart_a(int down_ms, enum disk disk)
{
	crash_redis(A);
	run(down_ms);
	start_redis(A, disk, 0);
}

/* It may return before the request, during the failover, or after it. */
SWEEP(a_master_that_returns_empty_never_serves, 0, 900)
{
	start();
	restart_a(at, EMPTY);
	run(3000);
	CHECK(count(FAILOVER) == 1 && healthy() && holder() != A);
	/* Without a refused connection, it has the VIP until svipd has reconnected. */
	BETWEEN(lost_writes(), 0, at < 50 ? 5 : 0);
	BETWEEN(longest_outage(), 0, 2000);
}

STORY(a_master_that_returns_with_an_old_snapshot_is_replaced)
{
	start();
	restart_a(100, SNAPSHOT);
	expect(100, DISTRUSTED);
	expect(10, "svipd.A > redis.A: CLIENT KILL TYPE slave");
	expect(300, "trigger=redis-restarted");
	expect(2000, "host.[BC] takes the VIP");
	run(8000);
	never("redis.[BC] has replaced its data with that of redis.A");
	never("no failover has replaced");
	CHECK(count(DISTRUSTED) == 1 && count(DEMOTE) == 1 && lost_writes() == 0 && healthy());
}

STORY(the_log_explains_why_a_true_master_waits_at_its_start)
{
	start(.cold = true);
	freeze_redis(A, true);
	for (int h = A; h <= C; h++)
		start_svipd(h);
	expect(100, "svipd.A * -> waiting reason=redis-not-master *vip=" VIP " (*still checking*)");
	freeze_redis(A, false);
	expect(2000, "host.A takes the VIP");
	CHECK(count("still checking") == 1);
}

STORY(sentinel_alone_lets_an_empty_master_wipe_the_replicas)
{
	start(.manual = true);
	SAYS(svipctl_status(A), "note: Redis has no append-only file");
	SAYS(svipctl_health(A), "SVIPD OK");
	restart_a(100, EMPTY);
	run(8000);
	hands_off();
	CHECK(lost_writes() > 300 && count("has replaced its data with that of redis.A") == 2);
}

SWEEP(a_master_that_returns_with_all_its_data_loses_nothing, 0, 900)
{
	start(.before = aof_on_a);
	restart_a(at, AOF);
	run(3000);
	CHECK(lost_writes() == 0 && healthy());
	BETWEEN(count(FAILOVER), 0, at < 250 ? 0 : 1);
	BETWEEN(longest_outage(), 0, at < 250 ? at + 150 : 2000);
	never(DISTRUSTED);
}

STORY(a_snapshot_from_a_clean_shutdown_is_trusted)
{
	start();
	tell_redis(A, "SAVE");
	restart_a(100, SNAPSHOT);
	expect(100, "host.A takes the VIP");
	run(3000);
	never(FAILOVER);
	CHECK(lost_writes() == 0 && healthy() && world->redis[A].pause == PAUSE_OFF);
}

STORY(a_restarted_master_serves_soon_if_no_failover_can_follow)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL FAILOVER", NOPERM);
	restart_a(100, EMPTY);
	expect(100, DISTRUSTED);
	BETWEEN(expect(5000, "svipd.A error: *no failover has replaced the restarted Redis"), 3000,
	    5000);
	CHECK(count("CLIENT KILL TYPE slave") > 100);
	expect(100, "host.A takes the VIP");
	never("has replaced its data");
}

STORY(replicas_that_cannot_be_promoted_keep_no_client_waiting)
{
	start();
	world->redis[B].priority = world->redis[C].priority = 0;
	run(10500);
	mark();
	restart_a(100, EMPTY);
	expect(100, "host.A takes the VIP");
	never(DISTRUSTED);
}

STORY(replicas_that_do_not_answer_are_waited_for_for_a_few_seconds)
{
	start();
	freeze_redis(B, true);
	freeze_redis(C, true);
	restart_a(100, AOF);
	BETWEEN(expect(5500, "host.A takes the VIP"), 4000, 5250);
	never(FAILOVER);
}

STORY(a_restart_that_svipd_has_missed_is_noticed_by_the_uptime)
{
	start();
	kill_svipd(A);
	restart_a(100, EMPTY);
	start_svipd(A);
	expect(200, DISTRUSTED);
	expect(3000, "host.[BC] takes the VIP");
	CHECK(fake_redis_last(&world->redis[master()])->keys > 1300);
}

/* The check ends while Redis' next answer to ROLE is still on its way. */
STORY(a_successor_resumes_writes_as_soon_as_it_has_checked_a_young_master)
{
	start(.before = aof_on_a);
	restart_a(10, AOF);
	run(3000);
	CHECK(holder() == A);
	leave_svipd(A);
	run(50);
	mark();
	start_svipd(A);
	expect(100, "resuming the previous process's lease");
	expect(100, "svipd.A notice: *pausing writes");
	freeze_redis(A, true);
	run(300);
	freeze_redis(A, false);
	expect(50, UNPAUSE);
	run(3000);
	CHECK(healthy() && holder() == A);
	BETWEEN(longest_outage(), 300, 400);
}

STORY(a_restart_that_svipd_has_missed_is_noticed_by_the_loading)
{
	start();
	svipctl(B, "auto-failover pause");
	run(100);
	kill_svipd(A);
	crash_redis(A);
	start_redis(A, SNAPSHOT, 12000);
	run(11000);
	start_svipd(A);
	run(500);
	svipctl(B, "auto-failover resume");
	expect(2000, DISTRUSTED);
}

STORY(a_master_that_has_run_for_long_is_not_compared)
{
	start();
	tell_redis(A, "FLUSHALL");
	world->replication_cut[B] = true;
	kill_svipd(A);
	start_svipd(A);
	run(1000);
	tell_redis(A, "CLIENT KILL TYPE normal");
	run(3000);
	hands_off();
	never("drops the VIP");
}

STORY(a_stale_replica_is_better_than_an_empty_master)
{
	start();
	world->replication_cut[B] = world->replication_cut[C] = true;
	run(3000);
	restart_a(100, EMPTY);
	expect(3000, "host.[BC] takes the VIP");
	CHECK(fake_redis_last(&world->redis[master()])->keys > 1300);
}

STORY(keys_that_only_a_stale_replica_has_are_not_lost_data)
{
	start();
	world->replication_cut[B] = world->replication_cut[C] = true;
	tell_redis(A, "FLUSHALL");
	run(3000);
	restart_a(100, AOF);
	expect(200, "host.A takes the VIP");
	run(2000);
	never(FAILOVER);
}

STORY(a_new_master_that_restarts_empty_is_replaced_too)
{
	int second;

	start();
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(12000);
	mark();
	second = holder();
	crash_redis(second);
	run(100);
	start_redis(second, EMPTY, 0);
	run(4000);
	CHECK(count(FAILOVER) == 1 && healthy() && holder() != second && lost_writes() == 0);
}

STORY(a_restarted_master_that_cannot_be_checked_serves_clients)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, "INFO", NOPERM);
	restart_a(100, AOF);
	expect(1200, "host.A takes the VIP");
	never(FAILOVER);
}

/* Sentinel passes over a replica whose link has been down for ten times its timeout. */
SWEEP_BY(an_empty_master_does_not_wipe_replicas_that_have_long_lost_their_link, 0, 1, 1)
{
	start(.down_after_ms = 5000);
	world->client[0].workload = IDLES;
	run(1000);
	lock_out(B, true);
	lock_out(C, true);
	run(70000);
	restart_a(at == 0 ? 10 : 1000, EMPTY);
	lock_out(B, false);
	lock_out(C, false);
	run(30000);
	CHECK(master() != A && holder() == master() && lost_writes() == 0);
}

/* A replica that is not ready makes svipd look all names up again. */
SWEEP_BY(a_restart_is_judged_only_after_the_replicas_names_have_resolved, 0, 6000, 1000)
{
	start(.names = true);
	lock_out(C, true);
	run(at);
	restart_a(100, SNAPSHOT);
	run(10000);
	CHECK(holder() == B && lost_writes() == 0);
}

/* A frees its backlog, and so begins a history that C does not know. B keeps up with it. */
STORY(a_drained_queue_is_not_refilled_from_a_stale_replica_after_a_reboot)
{
	start(.conf = "handover-on-stop = off");
	world->redis[A].backlog_ttl_s = 3;
	world->client[0].workload = DELETES;
	lock_out(B, true);
	lock_out(C, true);
	run(6000);
	lock_out(B, false);
	run(40000);
	stop_redis(B);
	stop_svipd(A);
	run(100);
	stop_redis(A);
	run(200);
	start_redis(A, SNAPSHOT, 0);
	start_svipd(A);
	run(10000);
	never(DISTRUSTED);
	CHECK(holder() == A && lost_writes() == 0);
}

/* Loading is no trigger here, and the regular ROLE comes only every 20 s. */
SWEEP_BY(a_master_is_checked_as_soon_as_it_has_loaded_whatever_the_lease, 0, 15000, 5000)
{
	start(.conf = "lease = 60s\nexpedite-failover = off");
	run(at);
	crash_redis(A);
	run(500);
	start_redis(A, SNAPSHOT, 1000);
	expect(1100, DISTRUSTED);
	run(10000);
	BETWEEN(lost_writes(), 0, 10);
}

/* Redis is back before svipd reconnects, so no connection is refused. */
SWEEP_BY(a_master_that_restarts_at_once_is_checked_as_soon_as_it_has_loaded, 0, 175, 25)
{
	start();
	run(at);
	crash_redis(A);
	start_redis(A, SNAPSHOT, 70);
	expect(70 + 55, DISTRUSTED);
}

STORY(a_replica_that_lags_behind_deletions_does_not_replace_a_complete_master)
{
	start(.workload = DELETES);
	persist(A, AOF);
	world->redis[B].lag_ms = world->redis[C].lag_ms = 600;
	run(2000);
	world->replication_cut[B] = world->replication_cut[C] = true;
	restart_a(100, AOF);
	run(3000);
	never(DISTRUSTED);
	CHECK(holder() == A && lost_writes() == 0);
}

/* The master has freed its backlog, so its snapshot has no offset. */
STORY(expired_keys_on_a_stale_replica_are_not_lost_data)
{
	start(.conf = "handover-on-stop = off");
	world->redis[A].backlog_ttl_s = 3;
	add_expiring_keys(A, 20000, 6000);
	run(1000);
	lock_out(B, true);
	lock_out(C, true);
	run(20000);
	shut_down(A);
	run(8000);
	power_on(A, SNAPSHOT);
	run(20000);
	CHECK(holder() == A && lost_writes() == 0);
}

/* at 1: the replicas are behind, too. */
SWEEP_BY(an_empty_master_is_replaced_although_a_client_has_written_to_it, 0, 1, 1)
{
	start(.ttl_ms = 3600000, .workload = IDLES);
	write_directly(A);
	world->client[1].eager = true;
	world->client[1].workload = SESSIONS;
	world->client[1].ttl_ms = 3600000;
	world->replication_cut[B] = world->replication_cut[C] = at;
	run(3000);
	restart_a(100, EMPTY);
	expect(3000, "host.[BC] takes the VIP");
	CHECK(fake_redis_last(&world->redis[master()])->keys >= 1000);
}

STORY(an_append_only_file_that_was_turned_off_is_not_trusted)
{
	start(.workload = UPDATES);
	fake_persistence_stop_aof(&world->redis[A]);
	run(3000);
	restart_a(100, AOF);
	run(8000);
	CHECK(holder() != A && healthy() && lost_writes() == 0);
}

/* at 1: the replicas take snapshots, so their dumps are meant to be loaded. 2: B is preferred. */
SWEEP_BY(the_dump_of_a_full_synchronisation_does_not_refill_a_cache, 0, 2, 1)
{
	start();
	if (at == 2)
		world->redis[B].file.priority = 1;
	for (int host = A; host <= C; host++) {
		persist(host, at == 1 && host != A ? SNAPSHOT : EMPTY);
		power_off(host);
	}
	power_on(B, SNAPSHOT);
	power_on(C, SNAPSHOT);
	run(3000);
	power_on(A, EMPTY);
	run(20000);
	CHECK(count(FAILOVER) == (at == 1) && healthy());
}

/* Restarts A at once from its snapshot. It then rejects svipd and the replicas for 20 s. */
static void
restart_without_logins(void)
{
	lock_out(B, true);
	lock_out(C, true);
	refuse(A, REDIS_PORT, BY_SVIPD, "", "NOAUTH Authentication required.");
	restart_a(0, SNAPSHOT);
	run(20000);
}

/* With `at`, a snapshot has reset Redis's count of changes. */
SWEEP_BY(a_restart_is_not_acted_on_after_clients_have_written_for_long, 0, 1, 1)
{
	int lost;

	start();
	restart_without_logins();
	world->client[0].on = false;
	run(100);
	if (at)
		tell_redis(A, "SAVE");
	lost = lost_writes();
	mark();
	permit(A);
	run(15000);
	never(FAILOVER);
	CHECK(count("restarted * ago, and may have taken writes") == 1 && lost_writes() == lost);
}

STORY(a_restart_is_acted_on_late_if_nobody_has_written)
{
	start();
	world->client[0].on = false;
	run(1000);
	restart_without_logins();
	permit(A);
	expect(15000, DISTRUSTED);
	expect(3000, "host.[BC] takes the VIP");
	CHECK(lost_writes() == 0);
}

/* ---- replicas that restart together with the master ---- */

#define AWAITS_LOAD "svipd.A warning: *waiting for the replica *, which is loading"

/* Only C has the data on its disk. A has at most an old dump, and is back first. */
static void
restart_all(enum disk of_a, int delay_ms, int load_ms)
{
	start();
	persist(A, EMPTY);
	tell_redis(A, "SAVE");
	run(5000);
	world->client[0].workload = IDLES;
	run(100);
	tell_redis(C, "SAVE");
	for (int h = A; h <= C; h++)
		crash_redis(h);
	run(500);
	mark();
	start_redis(A, of_a, 0);
	start_redis(B, EMPTY, 0);
	run(delay_ms);
	start_redis(C, SNAPSHOT, load_ms);
}

SWEEP_BY(a_master_without_its_data_is_not_trusted_while_a_replica_loads, 0, 5, 1)
{
	int load_ms = (int[]){ 2000, 20000, 100000 }[at / 2];

	restart_all(at % 2 ? SNAPSHOT : EMPTY, at % 2 * 2000, load_ms);
	run(load_ms - 100);
	never(FAILOVER);
	expect(5000, "host.C takes the VIP");
	never("host.[AB] takes the VIP");
	CHECK(count(AWAITS_LOAD) == 1 && lost_writes() == 0);
}

SWEEP_BY(the_wait_for_a_loading_replica_is_explained_and_an_operator_can_end_it, 0, 1, 1)
{
	restart_all(EMPTY, 0, 600000);
	run(30000);
	SAYS(svipctl_status(A), "is DOWN*a replica that may have it is loading next: wait");
	if (at)
		svipctl(A, "auto-failover pause");
	else
		tell_redis(C, "CONFIG SET replica-priority 0");
	expect(16000, "host.A takes the VIP");
}

static void
put_all_sentinels_into_tilt(void)
{
	for (int h = A; h <= C; h++)
		freeze_sentinel(h, true);
	run(2500);
	for (int h = A; h <= C; h++)
		freeze_sentinel(h, false);
}

SWEEP_BY(the_replicas_are_kept_from_an_empty_master_until_a_tilt_is_over, 200, 4200, 800)
{
	start();
	world->client[0].workload = IDLES;
	put_all_sentinels_into_tilt();
	run(at);
	restart_a(0, EMPTY);
	run(38000);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(one_sentinel_in_tilt_does_not_prolong_the_wait_for_a_failover_that_is_denied)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, SENTINEL_PORT, BY_SVIPD, "SENTINEL FAILOVER", NOPERM);
	freeze_sentinel(B, true);
	run(2500);
	freeze_sentinel(B, false);
	run(200);
	restart_a(0, EMPTY);
	run(10000);
	CHECK(holder() == A && healthy());
}

STORY(an_empty_master_serves_after_a_minute_if_the_tilt_never_ends)
{
	start();
	put_all_sentinels_into_tilt();
	run(200);
	restart_a(0, EMPTY);
	for (int i = 0; i < 3; i++) {
		run(15000);
		put_all_sentinels_into_tilt();
	}
	run(10000);
	CHECK(holder() == A && healthy());
}

STORY(a_master_that_has_rebooted_empty_waits_for_a_loading_replica)
{
	start(.workload = IDLES);
	persist(A, EMPTY);
	tell_redis(C, "SAVE");
	for (int h = A; h <= C; h++)
		power_off(h);
	run(10000);
	mark();
	for (int h = A; h <= C; h++)
		power_on(h, EMPTY);
	crash_redis(C);
	start_redis(C, SNAPSHOT, 30000);
	run(29000);
	SAYS(svipctl_status(A), "a replica that may have it is loading");
	expect(15000, "host.C takes the VIP");
	never("host.[AB] takes the VIP");
}

STORY(a_replica_that_crashes_while_it_loads_is_waited_for_only_once)
{
	restart_all(EMPTY, 0, 30000);
	run(20000);
	crash_redis(C);
	run(100);
	start_redis(C, SNAPSHOT, 30000);
	expect(5500, "host.A takes the VIP");
}

STORY(a_master_with_all_its_data_does_not_wait_for_a_loading_replica)
{
	start();
	for (int h = B; h <= C; h++)
		crash_redis(h);
	restart_redis(A, 0);
	for (int h = B; h <= C; h++)
		start_redis(h, SNAPSHOT, 20000);
	run(1000);
	CHECK(healthy());
}

STORY(an_empty_master_does_not_wait_for_replicas_that_have_long_been_down)
{
	start();
	for (int h = B; h <= C; h++)
		crash_redis(h);
	run(70000);
	mark();
	restart_a(100, EMPTY);
	expect(500, "host.A takes the VIP");
}
