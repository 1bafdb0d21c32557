/* SPDX-License-Identifier: BSD-2-Clause */
/* `nodes` has other addresses than Sentinel, so each node tells by which one its Redis is known. */
#include "scenario.h"

#define UP " up " PACKAGE_VERSION " "

/* B and C boot, but A, which has had the last master, stays off. B has more writes than C. */
static void
boot_without_the_last_master(void)
{
	run(5000);
	shut_down(C);
	run(12000);
	shut_down(B);
	shut_down(A);
	run(2000);
	power_on(B, disk_of(B));
	power_on(C, disk_of(C));
	run(60000);
	CHECK(holder() == NOBODY);
}

/* at 1: Sentinel announces host names; 2: it is listed by them, too. */
SWEEP_BY(members_shows_a_host_with_two_addresses_once, 0, 2, 1)
{
	start(.announces = true, .names = at > 0, .sentinel_names = at == 2);
	run(4000);
	for (int h = A; h <= C; h++)
		SAYS(text("^%s$", svipctl_members(h)),
		    text("^HOST VIP REDIS BEHIND SENTINEL SVIPD CAN TAKE OVER "
		         "%s " VIP " master -" UP "- %s - replica 0 s" UP "yes %s - replica 0 s" UP
		         "yes $",
		        net_node_address(A), net_node_address(B), net_node_address(C)));
}

STORY(members_shows_a_host_once_that_has_been_off_since_the_boot)
{
	start(.announces = true, .before = aof_everywhere);
	boot_without_the_last_master();
	SAYS(svipctl_members(B), text("%s - down - down down", net_node_address(A)));
	SAYS(svipctl_members(B), text("!CAN TAKE OVER*%s ", net_address(A)));
}

/* at 0: the address in `nodes`; 1: the one that Sentinel knows. */
SWEEP_BY(a_handover_goes_to_either_address_of_a_host, 0, 1, 1)
{
	start(.announces = true, .before = prefer_b);
	SAYS(svipctl_handover(A, text("to=%s", at == 0 ? net_node_address(C) : net_address(C))),
	    SUCCESS);
	CHECK(holder() == C && lost_writes() == 0);
}

/* at 1: Sentinel announces host names. */
SWEEP_BY(a_forced_handover_finds_the_best_copy_among_hosts_with_two_addresses, 0, 1, 1)
{
	start(.announces = true, .names = at == 1, .before = aof_everywhere);
	boot_without_the_last_master();
	SAYS(svipctl_handover(C, "force"), SUCCESS);
	run(2000);
	CHECK(holder() == B);
	BETWEEN(lost_writes(), 0, 100);
}

STORY(a_master_that_boots_without_svipd_is_replaced_among_hosts_with_two_addresses)
{
	start(.announces = true, .before = aof_everywhere);
	boot_without_the_last_master();
	world->host[A].on = true;
	start_sentinel(A);
	start_redis(A, AOF, 0);
	run(90000);
	CHECK(healthy() && master() != A && lost_writes() == 0);
}

STORY(an_unfit_node_does_not_keep_a_handover_from_another_with_two_addresses)
{
	start(.announces = true, .before = prefer_b);
	SAYS(svipctl(B, "maintenance on"), SUCCESS);
	run(2000);
	SAYS(svipctl_handover(A, ""), SUCCESS);
	CHECK(holder() == C && lost_writes() == 0);
}

STORY(a_redis_that_no_node_has_told_of_is_outside_the_cluster)
{
	start(.announces = true, .hosts = 4, .no_svipd = 1 << D);
	run(4000);
	SAYS(svipctl_members(A), text("%s - replica 0 s up - no: no-svipd", net_address(D)));
	SAYS(svipctl_handover(A, text("to=%s", net_address(D))), FAILURE "*not in `nodes`");
}

/* A's node recognises its Redis without `announce`, and so tells nothing. */
STORY(a_master_of_which_nobody_tells_is_not_put_on_a_host_that_is_off)
{
	start(.cold = true);
	world->announces = true;
	reconfigure(A, false, "");
	for (int h = B; h <= C; h++)
		reconfigure(h, false, text("announce = \"%s\"", net_address(h)));
	for (int h = A; h <= C; h++)
		start_svipd(h);
	run(15000);
	power_off(C);
	kill_svipd(B);
	start_svipd(B);
	run(15000);
	SAYS(svipctl_members(B), text("%s " VIP " master", net_node_address(A)));
	SAYS(svipctl_members(B), text("%s - [!m]", net_node_address(C)));
	CHECK(holder() == A);
}

/* D has a foreign Redis, and no running svipd has heard of C. */
static void
restart_while_c_is_off(void)
{
	start(.announces = true, .hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	power_off(C);
	for (int h = A; h <= B; h++) {
		kill_svipd(h);
		start_svipd(h);
		run(8000);
	}
}

/* Sentinel does not list D, so nothing suggests that it is the Redis of C. */
STORY(a_migration_is_recognised_while_a_host_has_been_off_since_the_start)
{
	restart_while_c_is_off();
	tell_redis(D, "REPLICAOF NO ONE");
	run(100);
	for (int h = A; h <= B; h++)
		world->sentinel[h].redis[D].known = false;
	tell_redis(A, "REPLICAOF 10.0.0.14 6379");
	run(8000);
	never(FAILOVER);
	for (int h = A; h <= B; h++)
		SAYS(svipctl_status(h), "Sentinel will end this copy with a failover");
}
