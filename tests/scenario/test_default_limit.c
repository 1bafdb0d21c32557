/* SPDX-License-Identifier: BSD-2-Clause */
/* max-data-loss by default: whom it waits for, also after a stop, and who never notices. */
#include "scenario.h"

#define BLOCK "svipd.? > redis.?: CONFIG SET replica-priority 0"
#define REWRITE "svipd.? > redis.?: CONFIG REWRITE"
#define PROMOTION "redis.? becomes a master"

static void
persist_nothing(void)
{
	for (int h = A; h <= C; h++)
		persist(h, EMPTY);
}

static void
run_redis_6(void)
{
	for (int h = A; h <= C; h++)
		world->redis[h].forgets_offset = true;
}

static void
lock_replicas_out(bool locked)
{
	lock_out(B, locked);
	lock_out(C, locked);
}

static bool
is_left_as_found(void)
{
	for (int h = 0; h < world->n_hosts; h++) {
		if (world->redis[h].priority != 100 || world->redis[h].file.priority != 100 ||
		    state_file(h, ".priorities") != NULL || state_file(h, ".stale") != NULL)
			return false;
	}
	return true;
}

/* ---- the master is away, and no replica has the data ---- */

STORY(by_default_a_master_with_better_data_is_waited_for)
{
	start(.before = aof_everywhere);
	lock_replicas_out(true);
	run(25000);
	SAYS(svipctl_status(A), "max-data-loss keeps Sentinel from*is not connected*masterauth");
	power_off(A);
	lock_replicas_out(false);
	run(60000);
	never(PROMOTION);
	SAYS(svipctl_status(B),
	    "is DOWN*max-data-loss (10 s) forbids*discard the writes of at least the last 2? s*--force");
	power_on(A, AOF);
	run(30000);
	CHECK(healthy() && master() == A && lost_writes() == 0 && is_left_as_found());
}

STORY(by_default_a_master_that_persists_nothing_is_replaced)
{
	start(.before = persist_nothing);
	lock_replicas_out(true);
	run(25000);
	power_off(A);
	expect(35000, "host.[BC] takes the VIP");
	never(BLOCK);
}

STORY(by_default_a_snapshot_that_is_older_than_the_replicas_does_not_replace_their_data)
{
	start();
	tell_redis(A, "SAVE");
	run(30000);
	lock_replicas_out(true);
	run(25000);
	power_off(A);
	lock_replicas_out(false);
	run(120000);
	never(PROMOTION);
	power_on(A, SNAPSHOT);
	run(30000);
	CHECK(healthy() && master() != A);
	BETWEEN(lost_writes(), 2400, 2600);
}

/* at 0: the last snapshot is older than the replicas; 1: it is newer; 2: A saves as it stops. */
SWEEP_BY(a_snapshot_without_an_offset_is_waited_for_only_if_it_is_the_newer_copy, 0, 2, 1)
{
	start(.before = run_redis_6);
	tell_redis(A, "SAVE");
	run(30000);
	lock_replicas_out(true);
	run(20000);
	if (at == 1)
		tell_redis(A, "SAVE");
	run(5000);
	(at == 2 ? shut_down : power_off)(A);
	lock_replicas_out(false);
	run(60000);
	power_on(A, SNAPSHOT);
	run(40000);
	CHECK(healthy() && (master() == A) == (at != 0));
	BETWEEN(lost_writes(), 0, at == 0 ? 2600 : at == 1 ? 600 : 0);
}

STORY(a_limit_that_is_set_waits_even_for_an_older_snapshot_without_an_offset)
{
	start(.before = run_redis_6, .conf = "max-data-loss = 10s");
	tell_redis(A, "SAVE");
	run(30000);
	lock_replicas_out(true);
	run(25000);
	power_off(A);
	run(60000);
	never(PROMOTION);
}

STORY(a_master_that_restarts_without_its_persistence_does_not_empty_blocked_replicas)
{
	start(.before = aof_everywhere);
	lock_replicas_out(true);
	run(25000);
	crash_redis(A);
	persist(A, EMPTY);
	lock_replicas_out(false);
	start_redis(A, EMPTY, 0);
	run(20000);
	CHECK(healthy() && master() != A);
	BETWEEN(lost_writes(), 2400, 2600);
}

STORY(an_emptied_master_does_not_wait_for_replicas_that_an_operator_has_excluded)
{
	start();
	for (int h = B; h <= C; h++)
		tell_redis(h, "CONFIG SET replica-priority 0");
	run(11000);
	crash_redis(A);
	start_redis(A, EMPTY, 0);
	mark();
	run(5000);
	BETWEEN(longest_outage(), 0, 1500);
}

STORY(by_default_a_node_that_cannot_block_its_redis_says_so)
{
	start();
	refuse(B, REDIS_PORT, BY_SVIPD, "CONFIG", NOPERM);
	kill_svipd(B);
	start_svipd(B);
	run(15000);
	for (int h = A; h <= C; h++)
		SAYS(svipctl_health(h), "SVIPD WARNING*max-data-loss is not enforced on 10.0.0.12");
}

/* ---- routine work ---- */

STORY(a_stop_waits_for_the_replica_that_the_new_master_needs)
{
	start(.before = aof_everywhere);
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 1;
	shut_down(C);
	run(5000);
	power_on(C, AOF);
	run(1500);
	mark();
	shut_down(A);
	run(10000);
	CHECK(healthy());
	BETWEEN(longest_outage(), 0, 1500);
}

/* at 1: with Redis 6.2, which does not count the rewrites of its file. */
SWEEP_BY(the_return_of_a_standby_undoes_no_edit_of_redis_conf, 0, 1, 1)
{
	start(.before = aof_everywhere);
	world->redis[C].forgets_offset = at;
	shut_down(C);
	run(20000);
	power_on(C, AOF);
	expect(3000, BLOCK);
	world->redis[C].file.new_password = true;
	for (int s = 0; s < 20; s++) {
		SAYS(svipctl(A, "status"), "!\"max-data-loss");
		run(1000);
	}
	never(REWRITE);
	CHECK(world->redis[C].file.new_password && is_left_as_found());
}

/* The new process has not counted the rewrite that has saved the 0. */
STORY(a_saved_block_is_removed_from_redis_conf_after_a_restart_of_redis)
{
	start(.before = aof_everywhere);
	lock_out(C, true);
	expect(15000, BLOCK);
	run(1000);
	tell_redis(C, "CONFIG REWRITE");
	restart_redis(C, 0);
	run(5000);
	CHECK(world->redis[C].file.priority == 0);
	lock_out(C, false);
	run(30000);
	CHECK(is_left_as_found());
}

STORY(a_blocked_replica_that_an_operator_has_promoted_stays_a_master)
{
	start(.before = aof_everywhere);
	lock_replicas_out(true);
	run(25000);
	power_off(A);
	run(45000);
	tell_redis(B, "REPLICAOF NO ONE");
	run(20000);
	never(DEMOTE);
}

SWEEP_BY(a_standby_that_is_ready_after_a_block_can_be_the_target, 0, 900, 150)
{
	start(.before = aof_everywhere);
	run(at);
	world->redis[C].lag_ms = 14000;
	expect(16000, BLOCK);
	run(11000);
	world->redis[C].lag_ms = 0;
	SAYS(svipctl_wait_ready(C, 40000), SUCCESS);
	SAYS(svipctl_handover(A, "now to=10.0.0.13"), SUCCESS);
}

STORY(a_standby_that_is_in_sync_is_seldom_read)
{
	start();
	run(12000);
	mark();
	run(20000);
	BETWEEN(count("svipd.B > redis.B: INFO persistence replication"), 6, 7);
}

/* ---- all hosts stop ---- */

static const int orders[][3] = { { A, B, C }, { A, C, B }, { B, A, C }, { B, C, A } };

/* The host that has the master in the end boots a minute after the others. */
SWEEP_BY(hosts_may_be_shut_down_and_started_in_any_order, 0, 3, 1)
{
	int last_master = A;

	start(.before = aof_everywhere);
	for (int i = 0; i < 3; i++) {
		if (world->redis[orders[at][i]].master == NOBODY)
			last_master = orders[at][i];
		shut_down(orders[at][i]);
		run(10000);
	}
	mark();
	for (int h = A; h <= C; h++) {
		if (h != last_master)
			power_on(h, AOF);
	}
	run(60000);
	never(PROMOTION);
	SAYS(svipctl_status(last_master == A ? B : A), "is DOWN*max-data-loss*was stopped*--force");
	power_on(last_master, AOF);
	run(40000);
	CHECK(healthy() && lost_writes() == 0 && is_left_as_found());
}

/* Only the two standbys' hosts return. at 0: after a power cut; 1: after an orderly stop. */
SWEEP_BY(the_survivors_need_a_person_only_after_an_orderly_stop, 0, 1, 1)
{
	start(.before = aof_everywhere);
	for (int h = C; h >= A; h--)
		(at == 0 ? power_off : shut_down)(h);
	run(5000);
	power_on(B, AOF);
	power_on(C, AOF);
	run(45000);
	CHECK((holder() == NOBODY) == (at == 1));
	if (at == 1)
		SAYS(svipctl_handover(B, "force"), SUCCESS);
	run(30000);
	CHECK(holder() != NOBODY && world->redis[B].priority == 100 &&
	      world->redis[C].priority == 100);
}

STORY(a_second_boot_does_not_end_the_doubt)
{
	start(.before = aof_everywhere);
	for (int h = C; h >= A; h--)
		shut_down(h);
	for (int h = B; h <= C; h++) {
		power_on(h, AOF);
		run(100);
		power_off(h);
		power_on(h, AOF);
	}
	run(60000);
	never(PROMOTION);
}

STORY(a_replica_that_has_kept_running_without_its_svipd_is_not_stale)
{
	start();
	stop_svipd(B);
	expect(3000, "svipd.B exits");
	CHECK(state_file(B, ".stale") != NULL);
	start_svipd(B);
	run(5000);
	never(BLOCK);
	CHECK(is_left_as_found());
}

/*
 * A is replaced only when its host is down, so it boots as a master. at is Sentinel's timeout. With
 * the default of 30 s, Sentinel demotes A before it takes the last master for dead. With 5 s, svipd
 * has to do that.
 */
SWEEP_BY(a_former_master_is_not_promoted_in_place_of_the_last_one, 5000, 30000, 25000)
{
	int last, other;

	start(.before = aof_everywhere, .conf = "handover-on-stop = off", .down_after_ms = at);
	shut_down(A);
	run(40000);
	last = master();
	other = last == B ? C : B;
	shut_down(other);
	shut_down(last);
	mark();
	power_on(A, AOF);
	power_on(other, AOF);
	run(60000);
	CHECK(holder() == NOBODY && master() == last);
	power_on(last, AOF);
	run(40000);
	CHECK(healthy() && master() == last && lost_writes() == 0 && is_left_as_found());
}

/* svipd rewrites C's file when it points C at the new master, and Redis 6.2 does not count that. */
STORY(a_replica_that_is_repointed_during_its_block_keeps_no_0_in_its_file)
{
	start(.hosts = 5, .before = aof_everywhere);
	world->redis[C].forgets_offset = true;
	shut_down(C);
	shut_down(A);
	run(10000);
	power_on(C, AOF);
	expect(3000, "redis.C: CONFIG SET replica-priority 0");
	run(60000);
	CHECK(world->redis[C].priority == 100 && world->redis[C].file.priority == 100);
}

/* at 0: the limit is off; 1: nothing is persisted. */
SWEEP_BY(a_stop_leaves_no_doubt_without_a_limit, 0, 1, 1)
{
	start(.conf = at == 0 ? "max-data-loss = off" : "",
	    .before = at == 1 ? persist_nothing : NULL);
	run(5000);
	shut_down(B);
	CHECK(state_file(B, ".stale") == NULL);
}
