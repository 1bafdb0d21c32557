/* SPDX-License-Identifier: BSD-2-Clause */
/* What svipd must leave alone: an operator's own work, and a master that nobody can replace. */
#include "scenario.h"

#define DROP_CLIENTS "svipd.A > redis.A: CLIENT KILL TYPE normal"

STORY(a_former_master_that_no_sentinel_lists_is_not_demoted)
{
	start();
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
	run(3000);
	for (int host = A; host <= C; host++) {
		tell_sentinel(host, "SENTINEL RESET mymaster");
		run(3000);
	}
	start_redis(A, AOF, 0);
	run(60000);
	never(DEMOTE);
	never(DROP_CLIENTS);
}

STORY(a_former_master_that_no_sentinel_reaches_is_not_demoted)
{
	start();
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
	refuse(A, REDIS_PORT, BY_SENTINEL, "", "");
	start_redis(A, AOF, 0);
	run(20000);
	never(DEMOTE);
}

STORY(a_master_that_follows_a_redis_outside_the_cluster_is_not_replaced)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	tell_redis(D, "REPLICAOF NO ONE");
	tell_redis(A, "REPLICAOF 10.0.0.14 6379");
	run(8000);
	never(FAILOVER);
	SAYS(svipctl_status(A), "replicates 10.0.0.14:6379, *may be a migration");
}

/* D is a running server, from which the operator fills the cluster. */
static void
copy_from_d(bool by_name)
{
	tell_redis(D, "REPLICAOF NO ONE");
	run(100);
	for (int h = A; h <= C; h++)
		world->sentinel[h].redis[D].known = false;
	mark();
	tell_redis(A, text("REPLICAOF %s 6379", by_name ? net_name(D) : net_address(D)));
}

SWEEP_BY(status_says_in_time_that_sentinel_will_end_a_copy, 0, 3, 1)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D, .manual = at % 2 == 1,
	    .names = at >= 2, .down_after_ms = 10000);
	copy_from_d(at >= 2);
	run(1000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "!failover: ready");
	for (run(4000); elapsed() < 25000; run(2000)) {
		for (int h = A; h <= C; h++) {
			SAYS(svipctl_status(h),
			    "Sentinel will end this copy*30 s after*next: *stop the Sentinels*MIGRATE.md");
			SAYS(svipctl_status(h), "failover: NOT READY");
			SAYS(svipctl_status(h), "!next:*next:");
			SAYS(svipctl_status(h), "!not stale");
		}
	}
	BETWEEN(expect(60000, "event: +try-failover"), 30000, 45000);
}

SWEEP_BY(status_warns_of_sentinel_while_a_large_copy_arrives, 0, 1, 1)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	*(at == 0 ? &world->redis[A].transfer_ms : &world->redis[A].load_ms) = 60000;
	world->redis[A].needs_full_sync = true;
	copy_from_d(false);
	for (run(5000); elapsed() < 45000; run(2000)) {
		for (int h = A; h <= C; h++) {
			SAYS(svipctl_status(h), "Sentinel will end this copy");
			SAYS(svipctl_status(h), "next: *stop the Sentinels");
		}
	}
	CHECK(world->redis[A].sync_step == (at == 0 ? SYNC_TRANSFER : SYNC_LOADING));
}

STORY(the_advice_during_a_copy_keeps_the_sentinels_stopped)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	copy_from_d(false);
	run(10000);
	for (int h = A; h <= C; h++)
		crash_sentinel(h);
	run(120000);
	CHECK(world->redis[A].master == D);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), "next: if the master is copying*first finish*MIGRATE.md");
	tell_redis(A, "REPLICAOF NO ONE");
	crash_redis(D);
	run(3000);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_status(h), "!MIGRATE.md");
		start_sentinel(h);
	}
	run(15000);
	CHECK(healthy() && master() == A);
	hands_off();
}

SWEEP_BY(a_master_that_follows_a_node_or_itself_is_not_said_to_copy, 0, 2, 1)
{
	static const char *const followed[] = { "10.0.0.12", "b.test", "10.0.0.11" };

	start(.manual = true, .names = at == 1);
	tell_redis(A, text("REPLICAOF %s 6379", followed[at]));
	run(10000);
	SAYS(svipctl_status(A), "READONLY");
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_status(h), "!MIGRATE.md");
		SAYS(svipctl_status(h), "!failover: ready");
		SAYS(svipctl_wait_ready(h, 3000), "!\"ready\":true");
	}
}

STORY(wait_ready_fails_during_a_copy)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D, .conf = "client-check = off");
	copy_from_d(false);
	write_directly(D);
	run(10000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_wait_ready(h, 6000), "redis-replica");
	SAYS(svipctl_handover(A, "now"), FAILURE);
}

SWEEP_BY(a_blip_does_not_end_an_operators_pause, 1100, 1900, 200)
{
	start();
	tell_redis(A, "CLIENT PAUSE 20000 WRITE");
	run(2000);
	isolate(A);
	run(at);
	heal();
	run(10000);
	CHECK(count(PAUSE) > 0 && world->redis[A].pause == PAUSE_WRITE);
	never(UNPAUSE);
}

SWEEP_BY(
    a_master_is_not_paused_for_a_host_that_is_off_and_a_sentinel_that_restarts, 2500, 4000, 300)
{
	start();
	power_off(C);
	run(at);
	crash_sentinel(B);
	run(5000);
	hands_off();
}

STORY(a_master_is_paused_if_it_loses_its_last_peer_too)
{
	start();
	power_off(C);
	run(10000);
	mark();
	isolate(A);
	BETWEEN(expect(2000, PAUSE), 500, 1200);
}

SWEEP_BY(the_requester_does_not_pause_its_own_redis_once_that_is_promoted, 0, 300, 100)
{
	start(.seed = at / 100);
	tell_redis(B, "CONFIG SET replica-priority 10");
	run(11000);
	power_off(A);
	expect(3000, "svipd.B > sentinel.?: SENTINEL FAILOVER");
	expect(5000, "host.B takes the VIP");
	never("svipd.B > redis.B: CLIENT PAUSE [1-9]* WRITE");
}

/* Its offset would otherwise exceed that of the replica which has the new master's writes. */
STORY(a_master_that_cannot_be_demoted_does_not_run_the_queued_hellos)
{
	for (int manual = 0; manual < 2; manual++) {
		uint32_t before;

		start(.manual = manual);
		refuse(A, REDIS_PORT, BY_SVIPD, "REPLICAOF", UNKNOWN_COMMAND);
		svipctl(A, "handover mymaster now");
		expect(3000, "host.[BC] takes the VIP");
		before = world->redis[A].data.write[world->redis[A].data.n - 1].offset;
		expect(11000, DROP_CLIENTS);
		expect(1, UNPAUSE);
		run(500);
		BETWEEN(world->redis[A].data.write[world->redis[A].data.n - 1].offset - before, 0,
		    1000);
	}
}

/* The heartbeats reach the rebooted host `at` ms later than the Sentinels' replies. */
SWEEP_BY(a_svipd_that_has_just_started_respects_the_pause, 0, 400, 200)
{
	start();
	svipctl(A, "auto-failover pause");
	run(1000);
	power_off(A);
	run(5000);
	cut_heartbeats(A);
	power_on(A, SNAPSHOT);
	run(at);
	heal();
	run(10000);
	never(FAILOVER);
	CHECK(holder() == A && healthy());
}
