/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a replica can serve has one answer. For each reason why it cannot, these stories compare
 * what `status`, `members` and `wait-ready` say with what a failover then does.
 */
#include <string.h>

#include "scenario.h"

enum {
	KEYS = 10000,
	NOTICE_MS = 45000, /* by then Sentinel has noticed a fault, and svipd has confirmed it */
};

#define READY "\"ready\":true"
#define NOT_READY "\"ready\":false"

/* ---- the reasons ---- */

static void
bind_to_own_address(int h)
{
	world->host[h].bound_to_own_address = world->host[h].vip_blocked = true;
}

static void
choose_wrong_interface(int h)
{
	world->host[h].wrong_interface = world->host[h].vip_blocked = true;
}

/* The priority stays. svipd looks for missing commands only when it connects. */
static void
restart(int h)
{
	tell_redis(h, "CONFIG REWRITE");
	crash_redis(h);
	start_redis(h, SNAPSHOT, 0);
}

static void
disable_slaveof(int h)
{
	refuse(h, REDIS_PORT, BY_SVIPD, "SLAVEOF", UNKNOWN_COMMAND);
	refuse(h, REDIS_PORT, BY_SENTINEL, "SLAVEOF", UNKNOWN_COMMAND);
	restart(h);
}

static void
move_to_other_port(int h)
{
	world->redis[h].other_port = 6380;
	restart(h);
}

static void
require_three_replicas(int h)
{
	world->redis[h].min_replicas = 3;
}

static void
lower_maxmemory(int h)
{
	world->redis[h].maxmemory = 5000000;
}

static void
lower_maxclients(int h)
{
	world->redis[A].clients = 300;
	world->redis[h].maxclients = 100;
}

static void
list_twice(int h)
{
	strcpy(world->sentinel[h].alias, "127.0.0.1");
}

static void
reject_login(int h)
{
	refuse(h, REDIS_PORT, BY_SVIPD, "", "NOAUTH Authentication required.");
}

static void
deny_info(int h)
{
	refuse(h, REDIS_PORT, BY_SVIPD, "INFO", NOPERM);
}

static void
ignore_sentinels(int h)
{
	refuse(h, REDIS_PORT, BY_SENTINEL, "", "");
}

static void
fill_redis_disk(int h)
{
	world->redis[h].disk_error = true;
}

static void
break_link(int h)
{
	lock_out(h, true);
}

static void
stall(int h)
{
	world->redis[h].stalled = true;
}

static void
begin_maintenance(int h)
{
	svipctl(h, "maintenance on");
}

static void
take_interface_down(int h)
{
	set_interface(h, false);
}

static void
observe(int h)
{
	kill_svipd(h);
	reconfigure(h, false, "observe = on");
	start_svipd(h);
}

static void
fail_track_script(int h)
{
	world->host[h].track_status = 1;
}

/* A standby checks its mover at its start, and then only once an hour. */
static void
fail_mover(int h)
{
	world->host[h].mover_status = 2;
	kill_svipd(h);
	start_svipd(h);
}

static void
lose_sentinels(int h)
{
	for (int other = A; other <= C; other++)
		world->host[h].blackholes |= other != h ? 1u << other : 0;
	kill_svipd(h);
	start_svipd(h);
}

static void
reject_commands(int h)
{
	world->redis[h].rejects = true;
}

static void
omit_user(int h)
{
	tell_redis(A, "ACL SETUSER checkout");
	tell_redis(h == B ? C : B, "ACL SETUSER checkout");
}

static void
omit_tls_port(int h)
{
	world->redis[A].tls_port = world->redis[h == B ? C : B].tls_port = 6380;
}

static void
persist_nothing(int h)
{
	persist(h, EMPTY);
}

static const struct reason {
	void (*cause)(int host);
	const char *obstacle; /* in `members`; NULL: the replica is worse, but it can serve */
	const char *status;   /* on the replica's host; NULL: its svipd takes no part */
	const char *conf;
} reasons[] = {
	{ bind_to_own_address, "not-listening", "nothing would listen at the VIP", NULL },
	{ choose_wrong_interface, "wrong-interface", "wrong interface", NULL },
	{ disable_slaveof, "redis-command", "SLAVEOF", NULL },
	{ move_to_other_port, "other-port", "has port 6380", NULL },
	{ require_three_replicas, "min-replicas", "has min-replicas-to-write 3", NULL },
	{ lower_maxmemory, "maxmemory", "has maxmemory", NULL },
	{ lower_maxclients, "maxclients", "has maxclients", NULL },
	{ list_twice, "listed-twice", "is listed twice", NULL },
	{ reject_login, "unreachable", "rejects the login", NULL },
	{ deny_info, "unreachable", "cannot query the replica", NULL },
	{ ignore_sentinels, "unreachable", "considers it down", NULL },
	{ fill_redis_disk, "cannot-save", "cannot write its", NULL },
	{ break_link, "not-connected", "is not connected to the master", NULL },
	{ stall, "behind", "makes no progress", NULL },
	{ crash_redis, "redis-down", "Redis", NULL },
	{ begin_maintenance, "maintenance", "maintenance", NULL },
	{ take_interface_down, "node-unfit", "is down", NULL },
	{ observe, "node-unfit", NULL, NULL },
	{ fail_track_script, "node-unfit", "track-script", "track-script = \"/bin/sh -c :\"" },
	{ fail_mover, "node-unfit", "mover", "mover = \"/bin/sh -c :\"\nmover-interval = \"2s\"" },
	{ lose_sentinels, "no-quorum", "Sentinel", NULL },
	{ kill_svipd, "no-svipd", NULL, NULL },
	{ reject_commands, NULL, "has rejected replicated commands", NULL },
	{ omit_user, NULL, "lacks the master's ACL user", NULL },
	{ omit_tls_port, NULL, "has tls-port", NULL },
	{ persist_nothing, NULL, "a restart would lose the data", NULL },
};

enum { REASONS = sizeof(reasons) / sizeof(reasons[0]) };

/* A handover needs no answer from the replica, because the master reports its offset. */
static bool
allows_handover(const struct reason *r)
{
	return r->obstacle == NULL || r->cause == deny_info;
}

/* ---- the answers ---- */

enum move { HANDOVER, STOP, CRASH, POWER_LOSS, MOVES };

static void
move_master(enum move how)
{
	mark();
	if (how == HANDOVER)
		SAYS(svipctl_handover(A, "now"), SUCCESS);
	else if (how == STOP)
		stop_svipd(A);
	else if (how == CRASH)
		crash_redis(A);
	else
		power_off(A);
}

/* Checks what `members` on one host says about another. `obstacle` is NULL for none. */
static void
members_say(int on, int about, const char *obstacle)
{
	const char *answer = svipctl(on, "members");
	/* A Redis at another port has a row of its own. */
	const char *row = strstr(answer, text("\"host\":\"%s:", net_address(about)))
	                      ?: strstr(answer, text("\"host\":\"%s", net_address(about)));
	const char *expected =
	    obstacle != NULL ? text("false,\"obstacle\":\"%s\"", obstacle) : "true";

	CHECK(row != NULL);
	SAYS(text("%.50s", strstr(row, "\"can_take_over\":")), expected);
}

/* Sentinel alone would choose C. */
static void
start_with_c_preferred(const char *conf)
{
	start(.keys = KEYS, .conf = conf);
	tell_redis(C, "CONFIG SET replica-priority 50");
}

SWEEP_BY(status_members_wait_ready_and_the_plan_agree_about_a_replica, 0, REASONS - 1, 1)
{
	const struct reason *r = &reasons[at];

	start_with_c_preferred(r->conf);
	r->cause(C);
	run(NOTICE_MS);
	for (int h = A; h <= B; h++) {
		members_say(h, B, NULL);
		members_say(h, C, r->obstacle);
		SAYS(svipctl_status(h), "!NOT READY");
	}
	SAYS(svipctl_wait_ready(A, 6000), READY);
	if (r->status != NULL) {
		members_say(C, C, r->obstacle);
		SAYS(svipctl_status(C), r->status);
		SAYS(svipctl_wait_ready(C, 6000), r->obstacle != NULL ? NOT_READY : READY);
	}
	/* A replica that falls behind is blocked, but nothing else is done. */
	if (r->cause == break_link || r->cause == stall) {
		CHECK(count(STEER) == 1 && world->redis[C].priority == 0);
		CHECK(count(FAILOVER) + count(PAUSE) + count(PAUSE_REPLICA) + count(DEMOTE) == 0);
	} else {
		hands_off();
	}
	SAYS(svipctl_handover(A, "now to=10.0.0.13"), allows_handover(r) ? SUCCESS : FAILURE);
}

SWEEP_BY(a_healthy_replica_with_the_same_data_is_preferred, 0, REASONS *MOVES - 1, 1)
{
	const struct reason *r = &reasons[at / MOVES];

	start_with_c_preferred(r->conf);
	r->cause(C);
	run(NOTICE_MS);
	move_master(at % MOVES);
	expect(15000, "host.B takes the VIP");
	run(2000);
	CHECK(master() == B && holder() == B && count(FAILOVER) == 1);
	never("redis.C becomes a master");
}

/* After a power loss, Sentinel's own failover is then due before svipd has finished steering. */
SWEEP_BY(with_a_short_timeout_status_does_not_count_on_steering_past_an_obstacle, 5000, 6000, 1000)
{
	start(.keys = KEYS, .down_after_ms = at);
	tell_redis(C, "CONFIG SET replica-priority 50");
	lower_maxmemory(C);
	run(NOTICE_MS);
	SAYS(
	    svipctl_status(A), at == 5000 ? "10.0.0.13*failover: NOT READY" : "failover: degraded");
}

STORY(a_short_timeout_raises_no_alarm_during_maintenance)
{
	start(.down_after_ms = 5000);
	tell_redis(C, "CONFIG SET replica-priority 50");
	begin_maintenance(C);
	run(NOTICE_MS);
	SAYS(svipctl_status(A), "!NOT READY");
	SAYS(svipctl_wait_ready(A, 6000), READY);
}

SWEEP_BY(all_agree_that_no_replica_can_take_over, 0, REASONS - 1, 1)
{
	const struct reason *r = &reasons[at];

	if (r->obstacle == NULL)
		return;
	start(.keys = KEYS, .conf = r->conf);
	r->cause(B);
	r->cause(C);
	run(NOTICE_MS);
	members_say(A, B, r->obstacle);
	members_say(A, C, r->obstacle);
	SAYS(svipctl_status(A), "failover: NOT READY");
	SAYS(svipctl_wait_ready(A, 6000), NOT_READY);
	SAYS(svipctl_handover(A, "now"), allows_handover(r) ? SUCCESS : FAILURE);
}

/* ---- what comes before that answer ---- */

SWEEP_BY(after_the_masters_death_the_most_writes_come_before_a_wrong_bind, CRASH, POWER_LOSS, 1)
{
	start();
	bind_to_own_address(C);
	run(NOTICE_MS);
	world->replication_cut[B] = true;
	run(500);
	move_master(at);
	expect(9000, "host.C takes the VIP");
	world->replication_cut[B] = false;
	expect(60000, "host.B takes the VIP");
	run(2000);
	CHECK(lost_confirmed_writes() == 0 && missing_writes(B) <= missing_writes(C));
}

/* Clients may use a proxy or an address translation that svipd does not know of. */
SWEEP_BY(failovers_go_on_if_no_host_listens_at_the_vip, 0, MOVES - 1, 1)
{
	start();
	for (int h = A; h <= C; h++)
		world->host[h].bound_to_own_address = true;
	run(NOTICE_MS);
	members_say(A, B, "not-listening");
	SAYS(svipctl_status(A), "failover: NOT READY");
	move_master(at);
	expect(15000, "host.[BC] takes the VIP");
	never("the master gets * s to restart");
}

STORY(without_client_check_nobody_objects_to_where_redis_listens)
{
	start_with_c_preferred("client-check = \"off\"");
	world->host[C].bound_to_own_address = true;
	run(NOTICE_MS);
	members_say(A, C, NULL);
	SAYS(svipctl_health(A), "SVIPD OK");
	move_master(HANDOVER);
	CHECK(master() == C);
}

STORY(a_repaired_bind_ends_the_objection)
{
	start_with_c_preferred(NULL);
	bind_to_own_address(C);
	run(NOTICE_MS);
	world->host[C].bound_to_own_address = world->host[C].vip_blocked = false;
	SAYS(svipctl_wait_ready(C, 20000), READY);
	run(4000);
	members_say(A, C, NULL);
	SAYS(svipctl_health(A), "SVIPD OK");
	move_master(HANDOVER);
	CHECK(master() == C);
}

STORY(members_says_no_if_min_replicas_to_write_allows_no_takeover)
{
	start();
	for (int h = A; h <= C; h++)
		world->redis[h].min_replicas = 2;
	run(NOTICE_MS);
	SAYS(svipctl_status(A), "min-replicas-to-write is 2*failover: NOT READY");
	members_say(A, B, "min-replicas");
	move_master(HANDOVER); /* the old master counts as a replica then */
}

/* Sentinel lists the old master anew, and is slow to get its first INFO. */
SWEEP_BY(members_calls_no_host_unreachable_that_sentinel_has_not_asked_yet, 0, 2000, 1000)
{
	start();
	run(at);
	refuse(A, REDIS_PORT, BY_SENTINEL, "INFO", "ERR not yet");
	move_master(HANDOVER);
	for (int ms = 0; ms < 4000; ms += 200) {
		for (int h = A; h <= C; h++)
			SAYS(svipctl_members(h), "!unreachable");
		run(200);
	}
}

STORY(members_calls_no_host_unreachable_whose_first_answer_is_on_its_way)
{
	start(.conf = "max-data-loss = off"); /* or C's own svipd would hang in INFO, too */
	kill_svipd(B);
	refuse(C, REDIS_PORT, BY_SVIPD, "INFO", "");
	start_svipd(B);
	for (int ms = 0; ms < 3000; ms += 100) {
		SAYS(svipctl_members(B), "!unreachable");
		SAYS(svipctl_status(B), "!cannot query");
		run(100);
	}
	run(6000);
	SAYS(svipctl_members(B), "no: unreachable");
}
