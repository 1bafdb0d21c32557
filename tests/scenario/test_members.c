/* SPDX-License-Identifier: BSD-2-Clause */
/* What `svipctl members` shows. */
#include "scenario.h"

#define UP " up " PACKAGE_VERSION " "

/* Checks that the nodes from `from` to C show this row for the host. */
#define shows(from, host, row)                                                                     \
	for (int node = from; node <= C; node++)                                                   \
	SAYS(svipctl_members(node), text("%s %s", net_address(host), row))

SWEEP_BY(every_node_shows_the_same_members, 0, 2, 1)
{
	start(.manual = at == 1, .names = at == 2);
	run(4000);
	for (int h = A; h <= C; h++)
		SAYS(text("^%s$", svipctl_members(h)),
		    text("^HOST VIP REDIS BEHIND SENTINEL SVIPD CAN TAKE OVER "
		         "%s " VIP " master -" UP "- %s - replica 0 s" UP "yes %s - replica 0 s" UP
		         "yes $",
		        net_address(A), net_address(B), net_address(C)));
	SAYS(svipctl(B, "members mymaster"), "\"behind_ms\":0,*\"can_take_over\":true");
	SAYS(svipctl(B, "members other"), "unknown-name");
}

STORY(members_shows_how_far_a_replica_is_behind)
{
	start(.conf = "max-data-loss = off");
	world->redis[B].lag_ms = 15000;
	world->replication_cut[C] = true;
	run(48000);
	shows(A, B, "- replica 1[1-6] s" UP "no: behind");
	shows(A, C, "- replica 4[1-9] s" UP "no: ");
	run(150000);
	shows(A, C, "- replica 3 min" UP "no: not-connected");
	world->redis[B].lag_ms = 0;
	world->replication_cut[C] = false;
	run(20000);
	shows(A, B, "- replica 0 s" UP "yes");
	shows(A, C, "- replica 0 s" UP "yes");
}

STORY(members_includes_hosts_without_svipd)
{
	start(.hosts = 5, .no_svipd = 1 << D | 1 << E, .no_redis = 1 << E);
	run(4000);
	shows(A, D, "- replica 0 s up - no: no-svipd");
	shows(A, E, "- - - up - -");
}

STORY(members_says_why_a_host_cannot_take_over)
{
	start(.hosts = 5);
	svipctl(B, "maintenance on");
	tell_redis(C, "CONFIG SET replica-priority 0");
	crash_redis(D);
	crash_sentinel(D);
	kill_svipd(E);
	run(15000);
	shows(A, B, "- replica 0 s" UP "no: maintenance");
	shows(A, C, "- replica 0 s" UP "no: priority-0");
	shows(A, D, "- down * s down " PACKAGE_VERSION " no: redis-down");
	shows(A, E, "- replica 0 s up down no: no-svipd");
}

STORY(members_remembers_the_lag_while_the_master_is_dead)
{
	start(.manual = true);
	world->replication_cut[C] = true;
	run(18000);
	power_off(A);
	run(15000);
	shows(B, A, "- down - down down -");
	shows(B, B, "- replica 0 s" UP "yes");
	shows(B, C, "- replica 1[1-9] s" UP "no: ");
	run(40000);
	shows(B, A, "- down [?] down down no: host-down");
	shows(B, B, VIP " master -" UP "-");
}

SWEEP_BY(members_does_not_overstate_the_lag_after_a_link_has_broken, 0, 2500, 500)
{
	start();
	run(4000 + at);
	lock_out(C, true);
	run(7000);
	shows(A, C, "- replica [3-7] s" UP "no: not-connected");
}

STORY(members_shows_a_replica_that_max_data_loss_blocks)
{
	start(.conf = "max-data-loss = 6s");
	lock_out(B, true);
	lock_out(C, true);
	run(20000);
	crash_redis(A);
	run(15000);
	shows(A, C, "- replica ?? s" UP "no: max-data-loss");
}

STORY(members_tells_a_replica_that_sentinel_cannot_reach_from_one_that_is_down)
{
	start();
	refuse(C, REDIS_PORT, BY_SENTINEL, "", "");
	refuse(C, REDIS_PORT, BY_SVIPD, "", "");
	run(45000);
	shows(A, C, "- replica 0 s" UP "no: unreachable");
	crash_redis(C);
	run(5000);
	shows(A, C, "- down * no: redis-down");
}

SWEEP_BY(members_says_no_if_the_sentinels_would_allow_no_takeover, 0, 1, 1)
{
	start();
	if (at == 0)
		crash_sentinel(C);
	for (int h = A; at == 1 && h <= C; h++)
		world->sentinel[h].quorum = 3;
	run(4000);
	shows(A, B, "- replica 0 s" UP "[?]");
	run(20000);
	shows(A, B, "- replica 0 s" UP "no: sentinel-unready");
}

STORY(members_says_no_for_a_node_that_reaches_too_few_sentinels)
{
	start(.hosts = 5, .no_sentinel = 1 << B | 1 << C, .no_svipd = 1 << D | 1 << E,
	    .no_redis = 1 << D | 1 << E);
	cut(C, D);
	cut(C, E);
	run(4000);
	shows(A, C, "- replica 0 s - " PACKAGE_VERSION " no: no-quorum");
}

SWEEP_BY(members_agrees_with_wait_ready_about_a_node_that_is_back, 0, 2500, 500)
{
	start();
	svipctl(C, "maintenance on");
	run(6000 + at);
	svipctl(C, "maintenance off");
	SAYS(svipctl_wait_ready(C, 10000), "\"ready\":true");
	shows(A, C, "- replica 0 s" UP "yes");
}

SWEEP_BY(members_agrees_with_wait_ready_about_a_redis_that_is_back, 0, 2500, 500)
{
	start();
	world->redis[C].lag_ms = 15000;
	run(9000 + at);
	world->redis[C].lag_ms = 0;
	SAYS(svipctl_wait_ready(C, 30000), "\"ready\":true");
	shows(C, C, "- replica 0 s" UP "yes");
}

STORY(a_redis_that_has_only_closed_svipds_connection_is_not_down)
{
	start();
	svipctl(A, "handover mymaster now");
	for (int ms = 0; ms < 12000; ms += 10) {
		run(10);
		for (int h = A; h <= C; h++)
			SAYS(svipctl(h, "members"), "!\"redis\":\"down\"");
	}
	CHECK(healthy() && master() != A);
}
