/* SPDX-License-Identifier: BSD-2-Clause */
/* max-data-loss where offsets mislead: after restarts, without a backlog, after a load that broke
 * off, and when only hellos are written. */
#include "scenario.h"

#define BOUND "max-data-loss = 6s"
#define PROMOTION "redis.? becomes a master"

static void
use_aof(void)
{
	for (int h = A; h <= C; h++)
		persist(h, AOF);
}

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
	start(.conf = BOUND, .before = use_aof);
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
	known_fault("the proof that the replicas are stale goes with the master");
	check_that_the_master_is_awaited();
}

SWEEP_BY(stale_replicas_of_a_master_without_a_backlog_are_not_promoted, 0, 1, 1)
{
	start(.conf = BOUND, .before = use_aof);
	restart_replicas_with_a_wrong_password();
	if (at == 0)
		world->redis[A].backlog_ttl_s = 3;
	else
		restart_redis(A, 0);
	run(25000);
	CHECK(!world->redis[A].backlog);
	power_off(A);
	known_fault("an offset that stands still is taken for an idle master");
	check_that_the_master_is_awaited();
}

STORY(replicas_that_a_broken_load_has_emptied_are_not_promoted)
{
	start(.conf = "max-data-loss = 60s", .before = use_aof);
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
	known_fault("an empty replica is judged by its old offset");
	check_that_the_master_is_awaited();
}

SWEEP_BY(hellos_behind_a_closed_port_do_not_make_the_replicas_stale, PORT_DROPS, PORT_REJECTS, 1)
{
	start(.conf = BOUND, .before = use_aof);
	world->client[0].asks_sentinels = true;
	filter_redis_port(A, (enum firewall)at);
	run(45000);
	known_fault("hellos count as writes");
	BETWEEN(longest_outage(), 0, 38000);
	CHECK(holder() == master() && lost_writes() == 0);
}
