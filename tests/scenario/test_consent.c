/* SPDX-License-Identifier: BSD-2-Clause */
/* The master's Redis restarts while its node holds the VIP by consent, without most Sentinels. */
#include "scenario.h"

static void
stop_most_sentinels(void)
{
	crash_sentinel(B);
	crash_sentinel(C);
	run(6000);
	CHECK(holder() == A);
	mark();
}

static void
start_stopped_sentinels(void)
{
	start_sentinel(B);
	start_sentinel(C);
}

/* One Sentinel still runs, or none. */
SWEEP_BY(an_intact_master_gets_the_vip_back_by_consent, 0, 3, 1)
{
	enum disk disk = at % 2 == 0 ? AOF : SNAPSHOT;

	start(.before = disk == AOF ? aof_on_a : NULL);
	if (at >= 2)
		crash_sentinel(A);
	stop_most_sentinels();
	stop_redis(A);
	expect(1000, "redis.A exits");
	run(200);
	start_redis(A, disk, 0);
	expect(1600, "host.A takes the VIP");
	run(20000);
	BETWEEN(longest_outage(), 200, 3000);
	CHECK(holder() == A);
	start_stopped_sentinels();
	run(10000);
	never(FAILOVER);
	CHECK(healthy() && holder() == A && lost_writes() == 0);
}

/* The local Sentinel still lists the replicas, so the master is compared with them. */
STORY(a_stale_master_is_replaced_if_the_sentinels_return_soon)
{
	start();
	stop_most_sentinels();
	crash_redis(A);
	run(200);
	start_redis(A, SNAPSHOT, 0);
	run(2000);
	CHECK(holder() == NOBODY);
	start_stopped_sentinels();
	run(20000);
	BETWEEN(lost_writes(), 0, 1);
	CHECK(healthy() && holder() != A);
}

/* The peers' last heartbeats are so recent, or so rare, that they still seem able to consent. */
SWEEP_BY(a_stale_master_that_is_cut_off_stays_unchecked, 0, 5, 1)
{
	start(.conf = at < 3 ? "" : "heartbeat = 5s");
	run(10000);
	stop_most_sentinels();
	isolate(A);
	run(at % 3 * 100);
	crash_redis(A);
	run(200);
	start_redis(A, SNAPSHOT, 0);
	run(4000);
	heal();
	start_stopped_sentinels();
	run(40000);
	BETWEEN(lost_writes(), 0, 45);
	CHECK(healthy() && holder() != A);
}
