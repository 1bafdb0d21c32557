/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The master restarts from an old snapshot, and the usual evidence is missing: no replica knows the
 * snapshot's replication id, or svipd has restarted too and has no samples.
 */
#include "scenario.h"

#define DISTRUSTED "svipd.? warning: *the local Redis has restarted with less data"

static void
restart_redis_and_svipd(int h, int down_ms)
{
	kill_svipd(h);
	crash_redis(h);
	run(down_ms);
	start_redis(h, SNAPSHOT, 0);
	start_svipd(h);
}

/*
 * at 0: in a container. at 1: the same for 25 s, while expedite-failover is off. at 2: after a
 * power loss, so the replicas still report their links as up. at 3: the same with host names.
 */
SWEEP_BY(a_snapshot_from_before_two_moves_is_not_trusted_after_a_reboot, 0, 3, 1)
{
	start(.names = at == 3, .conf = at == 1 ? "expedite-failover = off" : "");
	tell_redis(C, "SAVE");
	SAYS(svipctl_handover(A, "to=10.0.0.12"), SUCCESS);
	run(12000);
	SAYS(svipctl_handover(B, "to=10.0.0.13"), SUCCESS);
	run(12000);
	mark();
	if (at < 2) {
		restart_redis_and_svipd(C, at == 0 ? 200 : 25000);
	} else {
		power_off(C);
		run(100);
		power_on(C, SNAPSHOT);
	}
	run(20000);
	BETWEEN(lost_writes(), 0, 0);
	CHECK(count(DISTRUSTED) == 1 && healthy() && holder() != C);
}

/* Redis 6.2 restores no offset, so only the samples from before the hang show what is missing. */
STORY(a_master_that_hangs_and_then_loads_a_snapshot_without_an_offset_is_replaced)
{
	start();
	world->redis[A].snapshot.id = 0;
	freeze_redis(A, true);
	run(2500);
	crash_redis(A);
	run(100);
	start_redis(A, SNAPSHOT, 0);
	run(12000);
	CHECK(lost_writes() == 0 && healthy() && holder() != A);
}

/* A start from the append-only file makes A count from 0 again, so C's old offset is higher. */
STORY(a_replica_that_has_long_been_disconnected_does_not_replace_a_newer_snapshot)
{
	start(.before = aof_on_a, .conf = "expedite-failover = off");
	lock_out(C, true);
	restart_redis(A, 0);
	run(10000);
	world->client[0].workload = IDLES;
	tell_redis(A, "CONFIG SET appendonly no");
	run(60000);
	tell_redis(A, "SAVE");
	CHECK(
	    fake_redis_last(&world->redis[C])->offset > fake_redis_last(&world->redis[A])->offset);
	crash_redis(B);
	restart_redis_and_svipd(A, 200);
	run(10000);
	never(DISTRUSTED);
	CHECK(holder() == A && lost_writes() == 0);
}

/* The operator has given C to another cluster, whose master runs on D and has a higher offset. */
STORY(a_replica_of_another_master_does_not_replace_a_complete_snapshot)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	world->client[0].workload = IDLES;
	refuse(D, REDIS_PORT, BY_SENTINEL, "", "NOAUTH Authentication required.");
	refuse(D, REDIS_PORT, BY_SVIPD, "", "NOAUTH Authentication required.");
	crash_redis(D);
	world->redis[D].file.master = NOBODY;
	start_redis(D, EMPTY, 0);
	tell_redis(C, "REPLICAOF 10.0.0.14 6379");
	run(12000);
	overflow_backlog(D);
	run(12000);
	tell_redis(A, "SAVE");
	CHECK(
	    fake_redis_last(&world->redis[C])->offset > fake_redis_last(&world->redis[A])->offset);
	crash_redis(B);
	restart_redis_and_svipd(A, 200);
	run(10000);
	never(DISTRUSTED);
	CHECK(holder() == A && lost_writes() == 0);
}

/* The new svipd resumes the lease, so clients write until it has asked the Sentinels. */
STORY(a_restart_within_the_lease_is_checked_as_soon_as_the_sentinels_names_have_resolved)
{
	start(.names = true, .sentinel_names = true);
	restart_redis_and_svipd(A, 300);
	expect(50, DISTRUSTED);
	run(20000);
	BETWEEN(lost_writes(), 0, 5);
	CHECK(healthy() && holder() != A);
}
