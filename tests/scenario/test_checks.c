/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the periodic readiness check costs, and that one slow or unreachable server neither delays
 * it nor changes what it says about the others.
 */
#include <stdlib.h>
#include <string.h>

#include "scenario.h"

#define NOAUTH "NOAUTH Authentication required."
#define HANGS ""

enum { CHECK_MS = 3000 };

static void
exclude_d(void)
{
	world->redis[D].priority = 0;
}

/* D has only a backup replica. It answers Sentinel, but gives svipd this error. */
static void
start_with_backup(const char *error, bool hidden)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D, .before = exclude_d);
	world->redis[D].unannounced = hidden;
	refuse(D, REDIS_PORT, BY_SVIPD, "", error);
	run(30000);
	mark();
}

static int
age_of_check_ms(int host)
{
	static const char key[] = "\"checked_ms\":";

	return atoi(strstr(svipctl(host, "status"), key) + strlen(key));
}

static void
stays_ready(int ms)
{
	for (int waited = 0; waited < ms; waited += 700) {
		run(700);
		for (int h = A; h <= C; h++)
			SAYS(svipctl_status(h), "failover: ready");
	}
}

/* ---- a replica that cannot be promoted ---- */

SWEEP_BY(a_silent_backup_delays_no_check, 0, 1, 1)
{
	start_with_backup(HANGS, at == 1);
	stays_ready(20000);
	mark();
	expect(2 * CHECK_MS, "svipd.B > sentinel.A: SENTINEL REPLICAS");
	run(500);
	BETWEEN(age_of_check_ms(B), 0, 500);
}

SWEEP_BY(a_silent_backup_delays_no_failover, 0, 1, 1)
{
	start_with_backup(HANGS, at == 1);
	crash_redis(A);
	expect(450, FAILOVER);
	run(5000);
	CHECK(healthy());
}

STORY(a_silent_backup_does_not_delay_wait_ready)
{
	start_with_backup(HANGS, false);
	SAYS(svipctl_wait_ready(B, 2400), "\"ready\":true");
}

STORY(a_backup_that_stalls_is_no_obstacle)
{
	start_with_backup(NOPERM, false);
	world->redis[D].stalled = true;
	stays_ready(30000);
}

SWEEP_BY(a_backup_that_refuses_the_login_is_left_alone, 0, 1, 1)
{
	start_with_backup(NOAUTH, at == 1);
	stays_ready(5000);
	run(120000);
	never("svipd.? > redis.D");
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	BETWEEN(count("svipd.A > redis.D: INFO"), 0, 1);
}

/* ---- other servers ---- */

STORY(a_refused_login_is_tried_once_a_minute_until_it_works)
{
	start();
	refuse(C, REDIS_PORT, BY_SVIPD, "", NOAUTH);
	run(120000);
	SAYS(svipctl_status(B), "rejects the login*NOAUTH");
	mark();
	run(180000);
	BETWEEN(count("svipd.B > redis.C: INFO"), 2, 3);
	permit(C);
	run(60000 + 2 * CHECK_MS);
	stays_ready(5000);
}

STORY(a_login_that_was_briefly_refused_is_soon_tried_again)
{
	start(.hosts = 4, .no_svipd = 1 << D, .no_sentinel = 1 << D);
	refuse(D, REDIS_PORT, BY_SVIPD, "", NOAUTH);
	expect(10000, "svipd.B > redis.D: INFO");
	run(4000);
	permit(D);
	run(4 * CHECK_MS);
	SAYS(svipctl_status(B), "!NOAUTH");
}

STORY(a_replica_that_connects_only_after_the_check_is_still_compared)
{
	start();
	expect(10000, "svipd.B > redis.C: ACL USERS");
	run(500);
	tell_redis(C, "CLIENT KILL TYPE normal");
	run(2 * CHECK_MS + 1500);
	cut(B, C);
	expect(CHECK_MS, "svipd.B connects to redis.C");
	run(500);
	heal();
	expect(2000, "svipd.B > redis.C: ACL USERS");
}

/* Both make a query last until its timeout, while the master goes on writing. */
SWEEP_BY(a_server_that_hangs_does_not_put_the_replicas_behind, 0, 1, 1)
{
	start();
	if (at == 0)
		cut(B, C);
	else
		refuse(C, SENTINEL_PORT, BY_SVIPD, "SENTINEL SENTINELS", HANGS);
	for (int i = 0; i < 60; i++) {
		run(700);
		SAYS(svipctl_status(B), "!not in sync");
		SAYS(svipctl_members(B), "!behind*behind");
	}
}

/* ---- connections ---- */

STORY(the_checks_of_an_idle_cluster_open_few_connections)
{
	start();
	run(108000);
	BETWEEN(count("svipd.B connects to redis.A"), 3, 5);
	BETWEEN(count("svipd.B connects to redis.C"), 3, 5);
	BETWEEN(count("svipd.B > redis.A: INFO"), 32, 37);
}

STORY(a_server_may_close_the_idle_connections)
{
	start();
	for (int i = 0; i < 10; i++) {
		tell_redis(i % 2 == 0 ? A : C, "CLIENT KILL TYPE normal");
		run(1100);
		stays_ready(3000);
	}
}

STORY(wait_ready_proves_that_new_connections_work)
{
	start();
	expect(10000, "svipd.B > redis.C: INFO");
	run(500);
	mark();
	SAYS(svipctl_wait_ready(B, 2400), "\"ready\":true");
	CHECK(
	    count("svipd.B connects to redis.A") == 1 && count("svipd.B connects to redis.C") == 1);
}
