/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A master answers nobody during its final save, and neither does one that hangs. svipd cannot tell
 * them apart, so it must treat both alike. In all these stories the replicas are 0.7 s behind.
 */
#include "scenario.h"

enum { LAG_MS = 700, LAGGING_WRITES = 75 };

static void
let_replicas_lag(bool is_redis_6)
{
	world->redis[A].forgets_offset = is_redis_6;
	world->redis[B].lag_ms = world->redis[C].lag_ms = LAG_MS;
	run(2000);
}

static void
hang_and_crash(int hang_ms)
{
	freeze_redis(A, true);
	run(hang_ms);
	crash_redis(A);
	run(100);
}

/* Updates leave the number of keys as it was, so the old snapshot looks like a final save. */
SWEEP_BY(a_lagging_replica_replaces_a_snapshot_of_unknown_age, 0, 3, 1)
{
	static const struct {
		int hang_ms;
		enum disk disk;
		enum workload workload;
	} cases[] = { { 0, SNAPSHOT, UPDATES }, { 2500, EMPTY, UPDATES },
		{ 2500, SNAPSHOT, INSERTS }, { 2500, SNAPSHOT, UPDATES } };

	start(.workload = cases[at].workload);
	let_replicas_lag(true);
	persist(A, cases[at].disk);
	hang_and_crash(cases[at].hang_ms);
	start_redis(A, SNAPSHOT, 0);
	run(3000);
	BETWEEN(lost_writes(), 1, LAGGING_WRITES);
	CHECK(healthy() && holder() != A);
}

/* Sentinel is about to fail over, so the master gets no time to restart. */
SWEEP_BY(with_a_short_timeout_clients_do_not_wait_for_a_hung_masters_old_snapshot, 0, 1, 1)
{
	start(.workload = UPDATES, .down_after_ms = 5000);
	let_replicas_lag(at == 1);
	hang_and_crash(2000);
	start_redis(A, SNAPSHOT, 20000);
	expect(1500, "host.[BC] takes the VIP");
	run(25000);
	BETWEEN(lost_writes(), 1, LAGGING_WRITES);
	CHECK(healthy() && holder() != A);
}

/* Redis 7.0 waits for its replicas by default, and loses nothing. Redis 6.2 does not wait. */
SWEEP_BY(a_final_save_loses_no_more_than_the_replicas_lack, 0, 3, 1)
{
	bool is_redis_6 = at % 2 == 1;
	int load_ms = at < 2 ? 0 : 8000;

	start();
	let_replicas_lag(is_redis_6);
	if (is_redis_6)
		world->redis[A].shutdown_timeout_s = 0;
	world->redis[A].final_save_ms = 2500;
	stop_redis(A);
	expect(5000, "redis.A exits");
	run(10);
	start_redis(A, SNAPSHOT, load_ms);
	run(load_ms + 3000);
	BETWEEN(lost_writes(), 0, is_redis_6 ? LAGGING_WRITES : 0);
	CHECK(healthy());
}
