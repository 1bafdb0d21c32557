/* SPDX-License-Identifier: BSD-2-Clause */
/* Who holds the VIP, and from which moment on. */
#include "scenario.h"

/* Runs until a majority of the Sentinels names another master than A. */
static int
until_a_is_replaced(void)
{
	while (master() == A && elapsed() < 60000)
		run(1);
	return elapsed();
}

STORY(the_vip_moves_at_the_moment_when_a_majority_names_the_new_master)
{
	int named;

	start();
	svipctl(A, "handover mymaster now");
	named = until_a_is_replaced();
	BETWEEN(expect(100, "host.[BC] takes the VIP") - named, -1, 2);
	CHECK(first("announces the VIP") == first("takes the VIP"));
	BETWEEN(first("host.A resets 1 connection"), 0, first("host.A drops the VIP"));
	CHECK(count("svipd.A info: mymaster: 1 client connections reset") == 1);
	CHECK(count("host.A ends its NAT connections") == 1);
	never("can't be reset");
	never("no time to reset");
}

STORY(after_a_crash_of_redis_the_vip_follows_sentinel_at_once)
{
	int named;

	start(.manual = true, .down_after_ms = 3000);
	crash_redis(A);
	named = until_a_is_replaced();
	BETWEEN(expect(500, "host.[BC] takes the VIP") - named, -1, 2);
}

STORY(after_a_cut_the_new_holder_waits_for_the_old_lease)
{
	start(.manual = true, .down_after_ms = 3000);
	isolate(A);
	BETWEEN(expect(2100, "host.A drops the VIP"), 1500, 2000);
	expect(8000, "host.[BC] takes the VIP");
}

STORY(a_stop_without_a_handover_releases_at_once)
{
	start(.manual = true);
	stop_svipd(A);
	BETWEEN(expect(100, "host.A drops the VIP"), 0, 0);
	expect(100, "svipd.A notifies STOP");
	expect(100, "svipd.A exits");
	hands_off();
}

SWEEP_BY(a_successor_goes_on_with_the_lease_and_no_client_notices, 0, 1, 1)
{
	start();
	(at == 0 ? leave_svipd : kill_svipd)(A);
	run(200);
	start_svipd(A);
	expect(100, "resuming the previous process's lease");
	run(5000);
	hands_off();
	CHECK(longest_outage() <= TICK_MS + 1);
}

STORY(the_holder_defends_the_vip_against_a_foreign_host_and_warns_once)
{
	start();
	for (int i = 0; i < 3; i++) {
		world->host[A].contested = true;
		run(1000);
	}
	CHECK(count("host.A defends the VIP") == 3);
	CHECK(count("svipd.A warning: *another host answers for 10.0.0.50 at 02:00:00:00:00:99") ==
	      1);
	never("drops the VIP");
}

STORY(wait_ready_fails_on_every_host_while_a_foreign_host_answers_for_the_vip)
{
	start();
	for (int h = A; h <= C; h++)
		SAYS(svipctl_wait_ready(h, 6000), "\"ready\":true");
	for (int h = A; h <= C; h++) {
		const char *answer;

		world->host[A].contested = true;
		run(1000);
		answer = svipctl_wait_ready(h, 3000);
		SAYS(answer, "\"ready\":false");
		SAYS(answer, "02:00:00:00:00:99, answers for 10.0.0.50, as 10.0.0.11 has seen");
	}
	for (int h = A; h <= C; h++)
		SAYS(svipctl_wait_ready(h, 6000), "\"ready\":true");
	hands_off();
}

STORY(wait_ready_awaits_the_first_conflict_probe_of_a_new_holder)
{
	start(.manual = true);
	stop_svipd(A);
	SAYS(svipctl_wait_ready(B, 4000), "no-holder");
	start_svipd(A);
	expect(5000, "host.A takes the VIP");
	run(200);
	SAYS(svipctl(B, "ready " MASTER_NAME " progress"), "no other machine answers for the VIP");
	SAYS(svipctl_wait_ready(B, 6000), "\"ready\":true");
}

STORY(a_reload_disturbs_nothing)
{
	start();
	for (int h = A; h <= C; h++)
		reconfigure(h, false, "auto-failover-after = \"3s\"");
	run(5000);
	hands_off();
	never("error[!s]"); /* INFO has a section errorstats */
	CHECK(longest_outage() <= TICK_MS + 1);
}

STORY(redis_closes_the_connections_where_the_kernel_cannot)
{
	start(.manual = true);
	world->host[A].cannot_reset = true;
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	expect(2000, "svipd.A > redis.A: CLIENT KILL LADDR 10.0.0.50:6379");
	expect(100, "host.A drops the VIP");
	run(100);
	CHECK(count("svipd.A info: *1 client connections closed by the local Redis") == 1);

	start(.manual = true);
	world->host[A].cannot_reset = true;
	refuse(A, REDIS_PORT, BY_SVIPD, "CLIENT KILL", NOPERM);
	tell_sentinel(B, "SENTINEL FAILOVER mymaster");
	run(2000);
	CHECK(
	    count("svipd.A warning: *the local Redis can't close client connections: NOPERM") == 1);
}

STORY(with_take_at_promotion_the_vip_does_not_wait_for_the_majority)
{
	start(.conf = "take-at = \"promotion\"");
	crash_redis(A);
	expect(2000, "host.[BC] takes the VIP");
	CHECK(master() == A);
	never(PAUSE_REPLICA);
	run(3000);
	CHECK(healthy() && lost_writes() == 0);
}

STORY(a_redis_on_another_port_is_not_the_master)
{
	start(.conf = "redis = \"6380\"");
	CHECK(holder() == NOBODY);
	SAYS(svipctl(A, "status"), "redis-port");
}

SWEEP_BY(a_master_is_asked_its_role_with_a_sample_and_a_replica_by_itself, 0, 1, 1)
{
	int together = 0;

	start(.manual = at == 1);
	run(12000);
	mark();
	while (elapsed() < 15000) {
		int sampled = expect(1100, "svipd.A > redis.A: INFO persistence replication");

		run(1);
		together += last("svipd.A > redis.A: ROLE") == sampled;
	}
	BETWEEN(together, 15, 20);
	/* The check of the login sends one every 5 s. */
	BETWEEN(count("svipd.A > redis.A: ROLE") - together, 0, 3);
	/* A replica is sampled only five times in that span, for max-data-loss. */
	BETWEEN(count("svipd.B > redis.B: ROLE"), 10, 14 + 5);
}

/* The ports are updated at most every 100 ms, and this Redis restarts twice within that time. */
STORY(the_ports_of_a_restarted_redis_are_open_before_the_vip_returns)
{
	start(.before = aof_everywhere);
	for (int port = 6380; port <= 6381; port++) {
		crash_redis(A);
		expect(100, "host.A drops the VIP");
		world->redis[A].tls_port = port;
		start_redis(A, AOF, 0);
		expect(100, "host.A opens the TLS port");
		expect(100, "host.A takes the VIP");
	}
}
