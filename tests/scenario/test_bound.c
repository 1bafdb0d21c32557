/* SPDX-License-Identifier: BSD-2-Clause */
/* The edges of the rules from which the bound follows: PROOF.md, "Why the loss is bounded". */
#include "scenario.h"

SWEEP_BY(a_cut_just_short_of_auto_failover_after_moves_nothing, 0, 900, 100)
{
	start();
	run(at);
	isolate(A);
	run(1950);
	heal();
	run(3000);
	never(FAILOVER);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_node_that_lost_the_master_early_does_not_trust_its_last_sample)
{
	start();
	kill_svipd(C);
	cut(A, B);
	lock_out(C, true);
	run(5000);
	power_off(A);
	run(10000);
	never(FAILOVER);
}

STORY(a_replica_that_reloads_its_data_is_passed_over)
{
	start();
	tell_redis(B, "CONFIG SET replica-priority 10");
	run(10000);
	power_off(A);
	fake_redis_load(&world->redis[B], fake_redis_last(&world->redis[B])->keys, 20000);
	expect(7000, "host.C takes the VIP");
	CHECK(count(FAILOVER) == 1 && lost_writes() == 0);
}

SWEEP_BY(a_master_that_has_deleted_keys_is_trusted_after_a_restart_from_its_aof, 0, 3000, 3000)
{
	start(.before = aof_on_a);
	world->client[0].workload = DELETES;
	lock_out(B, true);
	lock_out(C, true);
	run(at);
	crash_redis(A);
	run(100);
	start_redis(A, AOF, 0);
	run(3000);
	never(FAILOVER);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_leader_that_hangs_in_an_operators_failover_is_not_waited_for_for_ever)
{
	start();
	for (int h = B; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SENTINEL, "SLAVEOF", NOPERM);
	tell_sentinel(C, "SENTINEL FAILOVER mymaster");
	run(1000);
	permit(B);
	permit(C);
	crash_redis(A);
	BETWEEN(expect(16000, FAILOVER), 12000, 16000);
	expect(3000, "host.[BC] takes the VIP");
}

/* After a reset it could learn of the replicas only from the master. */
STORY(a_leader_in_tilt_whose_target_has_died_is_not_reset_without_the_master)
{
	int leader = A;

	start();
	crash_redis(A);
	expect(1000, "+selected-slave");
	while (!world->sentinel[leader].forced)
		leader++;
	freeze_sentinel(leader, true);
	run(2500);
	freeze_sentinel(leader, false);
	run(500);
	crash_redis(world->sentinel[leader].promoted);
	run(10000);
	never("SENTINEL RESET mymaster");
	expect(30000, "host.[BC] takes the VIP");
}

STORY(a_former_master_that_returns_late_is_paused_until_sentinel_demotes_it)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, "REPLICAOF", NOPERM);
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
	run(15000);
	start_redis(A, AOF, 0);
	run(500);
	write_directly(A);
	run(5000);
	CHECK(world->redis[A].master == NOBODY && lost_writes() == 0);
}

/* The replicas lack 7 s of writes, which is within the limit. */
STORY(max_data_loss_does_not_raise_the_bound)
{
	start(.conf = "max-data-loss = 10s");
	for (int h = B; h <= C; h++)
		lock_out(h, true);
	run(7000);
	power_off(A);
	run(15000);
	never(FAILOVER);
}
