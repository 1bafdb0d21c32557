/* SPDX-License-Identifier: BSD-2-Clause */
/* A master that was replaced is made a replica by svipd, and no other Redis ever is. */
#include "scenario.h"

#define BY_SENTINEL_LINE "sentinel.? > redis.A: SLAVEOF 10"

/* Lets the cluster replace the master on A, which is gone, and waits until that is over. */
static void
replace_a(void)
{
	expect(8000, "host.[BC] takes the VIP");
	run(3000);
	mark();
}

static void
demoted_within(int ms)
{
	expect(ms, text("svipd.A > redis.A: REPLICAOF %s 6379", net_address(master())));
	expect(100, "svipd.A > redis.A: CLIENT KILL TYPE normal");
	expect(100, "svipd.A > redis.A: CONFIG REWRITE");
	expect(100, "svipd.A info: *the local Redis now replicates the new master");
	run(7000);
	never(BY_SENTINEL_LINE);
	never("host.A takes");
	CHECK(count(DEMOTE) == 1 && healthy() && world->redis[A].file.master == master());
	CHECK(world->redis[A].pause == PAUSE_OFF && world->redis[A].link == LINK_UP);
}

SWEEP_BY(a_former_master_that_starts_again_is_demoted_at_once, EMPTY, AOF, 1)
{
	start();
	crash_redis(A);
	replace_a();
	start_redis(A, at, 0);
	write_directly(A);
	demoted_within(200);
	BETWEEN(lost_writes(), 0, 50 / TICK_MS); /* until svipd has connected */
}

/* With TLS, the master's certificate may be valid only for its name. */
STORY(a_former_master_is_pointed_at_the_name_that_the_sentinels_report)
{
	start(.names = true);
	crash_redis(A);
	replace_a();
	start_redis(A, AOF, 0);
	expect(200, text("svipd.A > redis.A: REPLICAOF %c.test 6379", 'a' + master()));
}

STORY(a_former_master_is_demoted_when_its_host_has_booted)
{
	start();
	power_off(A);
	replace_a();
	power_on(A, AOF);
	/* A new svipd waits until the Sentinels reconnect and list its Redis as a replica. */
	demoted_within(4000);
}

STORY(a_former_master_is_demoted_when_the_cut_ends)
{
	start();
	isolate(A);
	replace_a();
	heal();
	demoted_within(1500);
}

STORY(a_former_master_is_demoted_only_when_it_has_loaded_its_data)
{
	start();
	crash_redis(A);
	replace_a();
	start_redis(A, AOF, 3000);
	run(2990);
	never(DEMOTE);
	demoted_within(1600);
}

STORY(without_auto_failover_sentinel_demotes)
{
	start(.manual = true, .down_after_ms = 3000);
	crash_redis(A);
	replace_a();
	start_redis(A, AOF, 0);
	expect(25000, BY_SENTINEL_LINE);
	hands_off();
}

STORY(a_redis_that_refuses_replicaof_is_left_to_sentinel)
{
	start();
	refuse(A, REDIS_PORT, BY_SVIPD, "REPLICAOF", NOPERM);
	crash_redis(A);
	replace_a();
	start_redis(A, AOF, 0);
	expect(25000, BY_SENTINEL_LINE);
	never(DEMOTE);
}

STORY(a_redis_that_sentinel_does_not_list_is_never_demoted)
{
	start();
	power_off(A);
	replace_a();
	for (int h = B; h <= C; h++)
		tell_sentinel(h, "SENTINEL RESET mymaster");
	run(11000);
	world->host[A].on = true;
	start_redis(A, AOF, 0);
	start_svipd(A);
	run(12000);
	never(DEMOTE);
	CHECK(world->redis[A].master == NOBODY);
	/* The attempts come ever more rarely. */
	mark();
	run(3000);
	BETWEEN(count("svipd.A > sentinel.B: SENTINEL REPLICAS"), 1, 50);
}

STORY(a_redis_that_sentinel_names_by_a_second_address_is_never_demoted)
{
	start();
	crash_redis(A);
	replace_a();
	start_redis(A, AOF, 0);
	world->redis[A].run_id = world->redis[master()].run_id;
	run(6000);
	never(DEMOTE);
}

STORY(a_redis_that_has_just_been_promoted_is_never_demoted)
{
	start();
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(3000);
	kill_svipd(A);
	mark();
	tell_redis(A, "REPLICAOF NO ONE"); /* as by a leader that the others have yet to hear of */
	start_svipd(A);
	run(6000);
	never(DEMOTE);
}

STORY(a_replica_that_is_promoted_by_hand_is_not_demoted)
{
	start();
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(3000);
	mark();
	tell_redis(A, "REPLICAOF NO ONE");
	run(6000);
	hands_off();
}

enum successor { IS_DEAD, IS_LOADING, IS_A_REPLICA };

/* The former master may have the only copy of the data. */
SWEEP_BY(nothing_is_demoted_unless_the_successor_serves, IS_DEAD, IS_A_REPLICA, 1)
{
	int successor;

	start(.conf = "expedite-failover = \"off\"\nauto-failover-after = \"20s\"",
	    .down_after_ms = 5000);
	crash_redis(A);
	replace_a();
	successor = master();
	if (at == IS_A_REPLICA)
		tell_redis(successor, "REPLICAOF 10.0.0.15 6379");
	else
		crash_redis(successor);
	if (at == IS_LOADING)
		start_redis(successor, AOF, 60000);
	start_redis(A, AOF, 0);
	run(4000);
	never(DEMOTE);
}

STORY(a_redis_that_once_crashed_as_master_gets_the_vip_when_it_is_promoted_again)
{
	start();
	crash_redis(A);
	replace_a();
	start_redis(A, AOF, 0);
	run(20000);
	mark();
	SAYS(svipctl_handover(holder(), "now to=10.0.0.11"), SUCCESS);
	BETWEEN(first("host.A takes the VIP") - first("redis.A becomes a master"), 0, 1300);
	never("svipd.A > redis.A: REPLICAOF * 6379");
	CHECK(lost_writes() == 0);
}
