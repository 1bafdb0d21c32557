/* SPDX-License-Identifier: BSD-2-Clause */
/* max-data-loss where offsets mislead: after restarts, without a backlog, after a load that broke
 * off, and when only hellos are written. */
#include "scenario.h"

#define BOUND "max-data-loss = 6s"
#define PROMOTION "redis.? becomes a master"

static void
lock_replicas_out(bool locked)
{
	lock_out(B, locked);
	lock_out(C, locked);
}

static void
restart_replicas_with_a_wrong_password(void)
{
	lock_replicas_out(true);
	restart_redis(B, 0);
	restart_redis(C, 0);
}

/* The master is away for longer than Sentinel waits, and then returns with all its data. */
static void
check_that_the_master_is_awaited(void)
{
	lock_replicas_out(false);
	run(45000);
	never(PROMOTION);
	if (world->host[A].on)
		start_redis(A, AOF, 0);
	else
		power_on(A, AOF);
	run(20000);
	CHECK(healthy() && lost_writes() == 0);
}

SWEEP_BY(restarted_stale_replicas_are_not_promoted_however_the_master_goes, 0, 1, 1)
{
	start(.conf = BOUND, .before = aof_everywhere);
	restart_replicas_with_a_wrong_password();
	run(20000);
	if (at == 0) {
		shut_down(A);
	} else {
		crash_redis(A);
		run(100);
		start_redis(A, AOF, 0);
		run(3000);
		crash_redis(A);
	}
	check_that_the_master_is_awaited();
}

SWEEP_BY(stale_replicas_of_a_master_without_a_backlog_are_not_promoted, 0, 1, 1)
{
	start(.conf = BOUND, .before = aof_everywhere);
	restart_replicas_with_a_wrong_password();
	if (at == 0)
		world->redis[A].backlog_ttl_s = 3;
	else
		restart_redis(A, 0);
	run(25000);
	CHECK(!world->redis[A].backlog);
	power_off(A);
	check_that_the_master_is_awaited();
}

STORY(replicas_that_a_broken_load_has_emptied_are_not_promoted)
{
	start(.conf = "max-data-loss = 60s", .before = aof_everywhere);
	for (int h = B; h <= C; h++) {
		world->redis[h].diskless = true;
		world->redis[h].transfer_ms = 5000;
	}
	run(8000);
	lock_replicas_out(true);
	overflow_backlog(A);
	lock_replicas_out(false);
	expect(7000, "redis.? drops its data");
	expect(1000, "redis.? drops its data");
	crash_redis(A);
	check_that_the_master_is_awaited();
}

SWEEP_BY(hellos_behind_a_closed_port_do_not_make_the_replicas_stale, PORT_DROPS, PORT_REJECTS, 1)
{
	start(.conf = BOUND, .before = aof_everywhere);
	world->client[0].asks_sentinels = true;
	filter_redis_port(A, (enum firewall)at);
	run(45000);
	BETWEEN(longest_outage(), 0, 38000);
	CHECK(holder() == master() && lost_writes() == 0);
}

/* Without max-data-loss, too: the replicas lack only hellos, so they are within the bound. */
STORY(replicas_that_lost_an_idle_master_replace_it_at_once)
{
	start();
	world->client[0].workload = IDLES;
	run(1000);
	lock_replicas_out(true);
	run(20000);
	power_off(A);
	expect(7000, "host.[BC] takes the VIP");
	CHECK(lost_writes() == 0);
}

STORY(stale_replicas_are_not_promoted_after_all_hosts_have_lost_power)
{
	start(.conf = BOUND, .before = aof_everywhere);
	lock_replicas_out(true);
	run(12000);
	for (int h = A; h <= C; h++)
		power_off(h);
	run(5000);
	power_on(B, AOF);
	power_on(C, AOF);
	check_that_the_master_is_awaited();
}

/* The replicas restart, or the master, so often that no process lasts as long as the limit. */
SWEEP_BY(restarts_do_not_begin_the_measurement_anew, 0, 1, 1)
{
	start(.conf = BOUND, .before = aof_everywhere);
	svipctl(B, "auto-failover pause");
	lock_replicas_out(true);
	for (int i = 0; i < 3; i++) {
		run(4000);
		for (int h = A; h <= C; h++) {
			if ((h == A) == at)
				restart_redis(h, 0);
		}
	}
	run(2000);
	power_off(A);
	check_that_the_master_is_awaited();
}

/* C's host goes off so long before the master's, and returns when only B's svipd can tell. */
static void
return_after_the_master_has_died(enum disk disk, int off_ms)
{
	start(.conf = BOUND, .before = aof_everywhere);
	persist(C, disk);
	tell_redis(B, "CONFIG SET replica-priority 0");
	run(11000);
	kill_svipd(C); /* An orderly stop would block it, whatever the peers know. */
	shut_down(C);
	run(off_ms);
	power_off(A);
	run(20000);
	power_on(C, disk);
}

SWEEP_BY(a_replica_whose_host_was_off_is_blocked_by_what_a_peer_knows, 0, 1, 1)
{
	return_after_the_master_has_died(at ? SNAPSHOT : AOF, 15000);
	expect(3000, "svipd.C*replica-priority 100 -> 0*lacks at least 1[345] s");
	check_that_the_master_is_awaited();
	CHECK(world->redis[B].priority == 0 && world->redis[C].priority == 100);
}

SWEEP_BY(a_replica_whose_host_was_off_only_briefly_is_promoted, 0, 1, 1)
{
	return_after_the_master_has_died(at ? SNAPSHOT : AOF, 3000);
	expect(45000, "host.C takes the VIP");
	never("replica-priority 100 -> 0");
}

static void
use_aof_and_diskless_loads(void)
{
	for (int host = A; host <= C; host++) {
		persist(host, AOF);
		world->redis[host].diskless = true;
		world->redis[host].transfer_ms = 5000;
	}
}

/* C has the greater offset, but a load that broke off has emptied it. */
SWEEP_BY(a_forced_handover_passes_over_an_emptied_replica, 0, 5, 1)
{
	start(.before = use_aof_and_diskless_loads, .seed = at / 3);
	run(60000);
	lock_out(B, true);
	run(2000);
	lock_out(C, true);
	overflow_backlog(A);
	lock_out(C, false);
	expect(9000, "redis.C drops its data");
	lock_out(C, true);
	run(2000);
	if (at % 3 == 0)
		crash_redis(A);
	else if (at % 3 == 1)
		freeze_redis(A, true);
	else
		power_off(A);
	run(5000);
	SAYS(svipctl_handover(at % 3 == 2 ? B : A, "force"), SUCCESS);
	CHECK(master() == B);
}

STORY(a_stop_promotes_no_emptied_replica)
{
	start(.before = use_aof_and_diskless_loads);
	world->client[0].workload = IDLES;
	run(3000);
	lock_out(B, true);
	lock_out(C, true);
	world->redis[A].backlog_bytes = 16384; /* so small that hello messages overflow it */
	run(120000);
	lock_out(B, false);
	lock_out(C, false);
	expect(9000, "redis.? drops its data");
	expect(1000, "redis.? drops its data");
	crash_redis(A);
	run(200);
	stop_svipd(A);
	expect(15000, "svipd.A exits");
	never(FAILOVER);
}

/* Only Sentinel B sees the master down, so it sends its replica an INFO only every 10 s. */
SWEEP_BY(a_forced_handover_lets_the_leader_refresh_the_best_replica, 0, 21000, 3000)
{
	start();
	svipctl(A, "auto-failover pause");
	world->sentinel[C].down_after_ms = 90000;
	lock_out(C, true);
	if (at > 9000) /* Sentinel then has no other replica to choose */
		crash_redis(C);
	run(5000);
	power_off(A);
	run(35000 + at % 12000);
	SAYS(svipctl_handover(B, "force"), SUCCESS);
	CHECK(master() == B);
}
