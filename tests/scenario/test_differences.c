/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Replicas that would not serve like their master: what status says beforehand, and what a
 * handover, a stop, a trigger and a dead master then do.
 */
#include <ctype.h>
#include <string.h>

#include "scenario.h"

enum {
	KEYS = 10000,
	SMALL = 5000000,   /* a maxmemory that they do not fit into */
	NOTICE_MS = 14000, /* by then a difference has been read, and confirmed */
};

#define READY "\"ready\":true"

static void
all_say(const char *pattern)
{
	for (int h = A; h <= C; h++)
		SAYS(svipctl_status(h), pattern);
}

static void
is_silent(void)
{
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_health(h), "SVIPD OK");
		SAYS(svipctl_status(h), "failover: ready");
	}
}

static void
shrink(int h, bool evicts)
{
	world->redis[h].maxmemory = SMALL;
	world->redis[h].evicts = evicts;
}

static void
start_with_small_replicas(bool evict)
{
	start(.keys = KEYS);
	shrink(B, evict);
	shrink(C, evict);
}

/* ---- obstacles ---- */

SWEEP_BY(small_replicas_are_named_and_refuse_a_handover_until_they_are_repaired, 0, 1, 1)
{
	start_with_small_replicas(at);
	SAYS(svipctl_handover(A, "now"), FAILURE "*has maxmemory 4.8 MB*CONFIG SET maxmemory 0");
	run(NOTICE_MS);
	all_say("the replica 10.0.0.1?:6379 has maxmemory 4.8 MB*failover: NOT READY");
	SAYS(svipctl_health(A), at ? "WARNING*keys would be evicted" : "WARNING*writes would fail");
	SAYS(svipctl_members(B), "no: maxmemory*no: maxmemory");
	for (int h = A; h <= C; h++)
		SAYS(svipctl_wait_ready(h, 6000), "replica-maxmemory");
	hands_off();
	tell_redis(B, "CONFIG SET maxmemory 0");
	tell_redis(C, "CONFIG SET maxmemory 0");
	SAYS(svipctl_wait_ready(A, 6000), READY);
	run(NOTICE_MS);
	is_silent();
	SAYS(svipctl_handover(A, "now"), SUCCESS);
}

STORY(a_limit_that_was_raised_a_moment_ago_refuses_a_handover)
{
	start(.keys = 1000);
	for (int h = A; h <= C; h++)
		shrink(h, false);
	run(NOTICE_MS);
	tell_redis(A, "CONFIG SET maxmemory 0");
	add_expiring_keys(A, KEYS, 3600000);
	SAYS(svipctl_handover(A, "now"), FAILURE "*has maxmemory");
}

STORY(force_overrides_a_small_maxmemory)
{
	start_with_small_replicas(true);
	SAYS(svipctl_handover(A, "force"), SUCCESS);
}

/* A handover, a stop, a crash and a power loss. */
static void
move_master(int how)
{
	if (how == 0)
		SAYS(svipctl_handover(A, "now"), SUCCESS);
	else
		(how == 1 ? stop_svipd : how == 2 ? crash_redis : power_off)(A);
	run(9000);
}

SWEEP_BY(another_replica_is_chosen_whatever_the_priorities, 0, 15, 1)
{
	start(.keys = KEYS);
	tell_redis(C, "CONFIG SET replica-priority 50");
	if (at / 4 < 2)
		shrink(C, at / 4);
	world->redis[C].rejects = at / 4 == 2;
	if (at / 4 == 3) {
		world->redis[C].other_port = 6380;
		crash_redis(C);
		start_redis(C, SNAPSHOT, 0);
		tell_redis(C, "CONFIG SET replica-priority 50");
	}
	run(2 * NOTICE_MS);
	SAYS(svipctl_status(A), "failover: degraded, 2 replicas in sync");
	SAYS(svipctl_status(A), at / 4 == 3 ? "has port 6380" : "the replica 10.0.0.13:6379 has");
	SAYS(svipctl_wait_ready(A, 6000), READY);
	move_master(at % 4);
	CHECK(master() == B && holder() == B && count(FAILOVER) == 1);
	never("redis.C becomes a master");
	never("svipd.? > redis.?: CONFIG SET replica-priority 0");
	never("svipd.? > redis.?: CONFIG SET maxmemory");
}

STORY(without_auto_failover_one_small_replica_is_enough_for_not_ready)
{
	start(.keys = KEYS, .manual = true);
	shrink(C, false);
	run(NOTICE_MS);
	all_say("the replica 10.0.0.13:6379 has maxmemory*failover: NOT READY");
	tell_redis(C, "CONFIG SET replica-priority 0");
	run(2 * NOTICE_MS);
	is_silent();
}

STORY(data_comes_first_if_the_master_is_dead)
{
	start(.keys = KEYS);
	shrink(C, false);
	run(NOTICE_MS);
	world->replication_cut[B] = true;
	run(500);
	crash_redis(A);
	expect(9000, "host.C takes the VIP");
	CHECK(lost_writes() == 0);
}

SWEEP_BY(a_doubt_does_not_send_the_master_to_a_replica_that_cannot_write, 0, 3, 1)
{
	start();
	tell_redis(C, "CONFIG SET replica-priority 50");
	world->redis[C].rejected = 1;
	world->redis[B].disk_error = true;
	run(NOTICE_MS);
	move_master(at);
	CHECK(master() == C && healthy());
}

SWEEP_BY(among_equals_a_replica_that_can_write_its_files_is_preferred, 0, 3, 1)
{
	start();
	tell_redis(C, "CONFIG SET replica-priority 50");
	world->redis[C].disk_error = true;
	run(NOTICE_MS);
	move_master(at);
	run(5000); /* a stop waits up to 11 s for Sentinel to read the priority */
	CHECK(master() == B && healthy() && count(FAILOVER) == 1);
}

SWEEP_BY(a_stop_or_trigger_accepts_refused_writes_after_a_minute_but_never_eviction, 0, 3, 1)
{
	bool evict = at % 2;

	start_with_small_replicas(evict);
	if (at < 2)
		stop_svipd(A);
	else
		set_interface(A, false);
	run(58000);
	never(FAILOVER);
	run(40000);
	CHECK(evict ? master() == A : holder() == B || holder() == C);
	CHECK(world->redis[B].evicted == 0 && world->redis[C].evicted == 0);
}

static void
make_caches(void)
{
	for (int h = A; h <= C; h++)
		shrink(h, true);
}

STORY(a_full_cache_is_silent_unless_a_replica_cannot_evict)
{
	start(.keys = KEYS, .before = make_caches);
	run(2 * NOTICE_MS);
	is_silent();
	tell_redis(B, "CONFIG SET maxmemory-policy noeviction");
	tell_redis(C, "CONFIG SET maxmemory-policy noeviction");
	run(NOTICE_MS);
	all_say(
	    "has maxmemory-policy noeviction, but the master has allkeys-lru*failover: NOT READY");
	SAYS(svipctl_handover(A, "now"), FAILURE "*CONFIG SET maxmemory-policy allkeys-lru");
}

static void
make_nearly_equal_caches(void)
{
	for (int h = A; h <= C; h++) {
		world->redis[h].maxmemory = h == A ? 40000000 : 38000000;
		world->redis[h].evicts = true;
	}
}

STORY(a_full_cache_with_nearly_equal_limits_is_silent)
{
	start(.keys = 39000, .before = make_nearly_equal_caches);
	run(2 * NOTICE_MS);
	CHECK(world->redis[A].evicted > 0);
	is_silent();
}

SWEEP_BY(a_cache_that_has_never_evicted_gets_a_holder_after_a_minute, 0, 1, 1)
{
	start_with_small_replicas(true);
	world->redis[A].maxmemory = 100 * SMALL;
	world->redis[A].evicts = true;
	run(NOTICE_MS);
	SAYS(svipctl_handover(A, "now"), FAILURE "*keys would be evicted");
	(at ? kill_svipd : stop_svipd)(A);
	run(58000);
	never(FAILOVER);
	expect(17000, "host.[BC] takes the VIP");
}

STORY(replicas_that_could_not_take_the_clients_refuse_a_handover_until_they_can)
{
	start();
	world->redis[B].maxclients = world->redis[C].maxclients = 100;
	run(NOTICE_MS);
	is_silent();
	world->redis[A].clients = 300;
	run(NOTICE_MS);
	all_say("has maxclients 100, but the master has 300 clients*failover: NOT READY");
	SAYS(svipctl_members(B), "no: maxclients*no: maxclients");
	SAYS(svipctl_handover(A, "now"), FAILURE "*CONFIG SET maxclients 10000");
	tell_redis(B, "CONFIG SET maxclients 10000");
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	CHECK(master() == B);
}

/* ---- ports ---- */

static void
hands_over_twice_in_silence(void)
{
	for (int i = 0; i < 2; i++) {
		run(2 * NOTICE_MS);
		is_silent();
		SAYS(svipctl_handover(master(), "now"), SUCCESS);
	}
}

/* Starts svipd beside a Redis that listens on the usual port, and announces this one. */
static void
start_announcing(int h, int port)
{
	world->redis[h].other_port = port;
	world->redis[h].port_forwarded = true;
	reconfigure(h, false, port == 0 ? "" : text("announce = \"%s:%d\"", net_address(h), port));
	start_svipd(h);
}

STORY(ports_may_differ_by_announcement)
{
	start(.cold = true);
	for (int h = A; h <= C; h++)
		start_announcing(h, h == A ? 0 : 16379);
	hands_over_twice_in_silence();
}

STORY(an_announced_port_proves_nothing_about_a_replica_that_cannot_be_queried)
{
	start(.cold = true);
	cut(B, C);
	for (int h = A; h <= C; h++)
		start_announcing(h, 16379 + h);
	run(2 * NOTICE_MS);
	SAYS(svipctl_status(B), "!has port");
}

static void
start_numbered_servers(const char *vip)
{
	start(.cold = true, .vip = vip);
	for (int h = A; h <= C; h++) {
		world->redis[h].other_port = REDIS_PORT + h;
		reconfigure(h, false,
		    text("client-check = off\nredis = \"%s:%d\"", net_address(h), REDIS_PORT + h));
		start_svipd(h);
	}
}

STORY(ports_may_differ_behind_a_fenced_port)
{
	start_numbered_servers("fenced-port = 16379");
	hands_over_twice_in_silence();
}

STORY(all_nodes_agree_that_numbered_servers_cannot_take_over)
{
	start_numbered_servers(NULL);
	run(2 * NOTICE_MS);
	all_say("has port 638?, but the master has 6379*failover: NOT READY");
}

/* ---- warnings and notes ---- */

static const char *
differ(int how)
{
	for (int h = B; h <= C; h++) {
		world->redis[h].rejects = how == 0;
		world->redis[h].masterauth = how == 1;
		world->redis[h].tls_replication = how == 2;
		if (how == 3)
			persist(h, EMPTY);
	}
	world->redis[A].tls_port = how == 5 ? 6380 : 0;
	if (how == 4)
		tell_redis(A, "ACL SETUSER checkout");
	return (const char *[]){ "has rejected replicated commands", "has masterauth",
		"has tls-replication yes", "has appendonly no and save ''",
		"lacks the master's ACL user checkout",
		"has tls-port 0, but the master has 6380" }[how];
}

SWEEP_BY(a_warning_changes_health_and_is_printed_but_delays_nothing, 0, 5, 1)
{
	const char *words;

	start();
	words = differ(at);
	run(at == 1 ? 2 * NOTICE_MS : NOTICE_MS);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_health(h), text("WARNING*%s", words));
		SAYS(svipctl_status(h), "failover: degraded, 2 replicas in sync");
		SAYS(svipctl_wait_ready(h, 4000), READY);
	}
	mark();
	SAYS(svipctl_handover(A, "now"), text(SUCCESS "*warning: *%s", words));
	BETWEEN(first(FAILOVER), 0, 200);
}

/* With `user default off`, Redis refuses the transactions in its own append-only file. */
static void
restart_with_refused_transactions(int h, int load_ms)
{
	crash_redis(h);
	start_redis(h, AOF, load_ms);
	run(load_ms);
	world->redis[h].rejected = 7;
	world->redis[h].refused_noperm = 7;
}

/* at 2 and up: the file takes long to load. */
SWEEP_BY(errors_from_before_a_replicas_first_link_do_not_count, 0, 4, 1)
{
	start();
	for (int h = A; h <= C; h++)
		persist(h, AOF);
	restart_with_refused_transactions(C, at < 2 ? 0 : 20000 + at * 3000);
	run(3 * NOTICE_MS);
	is_silent();
	if (at == 0) {
		world->redis[C].rejected++;
		run(NOTICE_MS);
		all_say("10.0.0.13:6379 has rejected");
		return;
	}
	tell_redis(C, "CONFIG SET replica-priority 50");
	run(NOTICE_MS);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(NOTICE_MS);
	CHECK(master() == C);
	SAYS(svipctl(A, "history"), "!had rejected");
}

SWEEP_BY(rejected_commands_are_reported_by_a_new_svipd_too, 0, 1, 1)
{
	start();
	if (at == 0)
		persist(C, AOF);
	world->redis[C].refused_noperm = at;
	world->redis[C].rejected = 1;
	kill_svipd(B);
	start_svipd(B);
	run(NOTICE_MS);
	all_say("10.0.0.13:6379 has rejected");
}

/* The replicas' ACL has refused a command too, or they have no link while svipd starts. */
SWEEP_BY(a_restart_of_svipd_does_not_excuse_rejected_commands, 0, 1, 1)
{
	start();
	for (int h = A; h <= C; h++)
		persist(h, AOF);
	world->redis[B].rejects = world->redis[C].rejects = true;
	run(100);
	world->redis[B].rejects = world->redis[C].rejects = false;
	run(2 * NOTICE_MS);
	for (int h = B; h <= C; h++) {
		world->redis[h].refused_noperm = at ? 0 : 100;
		lock_out(h, at);
	}
	leave_svipd(A);
	run(100);
	start_svipd(A);
	run(4000);
	lock_out(B, false);
	lock_out(C, false);
	run(NOTICE_MS);
	all_say("has rejected");
	restart_redis(A, 2000);
	run(5000);
	CHECK(healthy() && lost_writes() == 0);
}

/* Since Redis 7.0 it refuses PING. */
STORY(a_replica_that_cannot_save_is_named_although_sentinel_considers_it_down)
{
	start(.down_after_ms = 5000);
	world->redis[C].disk_error = true;
	refuse(C, REDIS_PORT, BY_SENTINEL, "PING",
	    "MISCONF Redis is configured to save RDB snapshots");
	run(3 * NOTICE_MS);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_health(h), "WARNING*10.0.0.13:6379 cannot write its RDB file");
		SAYS(svipctl_members(h), "replica*yes*replica*no: cannot-save");
	}
	crash_redis(C);
	run(NOTICE_MS);
	SAYS(svipctl_health(A), "!cannot write");
	SAYS(svipctl_members(A), "no: redis-down");
}

STORY(a_list_of_users_that_is_too_long_is_a_note)
{
	start();
	for (int h = A; h <= C; h++)
		world->redis[h].countless_users = true;
	run(4 * NOTICE_MS);
	is_silent();
	SAYS(svipctl(A, "status"), "is not checked for missing ACL users");
	CHECK(count("svipd.A > redis.B: ACL USERS") == 1);
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(NOTICE_MS);
	is_silent();
}

STORY(further_differences_are_listed_with_the_worst)
{
	start();
	tell_redis(A, "CONFIG SET notify-keyspace-events xE");
	world->redis[C].rejects = true;
	run(NOTICE_MS);
	SAYS(svipctl_health(A),
	    "10.0.0.13:6379 has rejected*also: notify-keyspace-events on 10.0.0.12:6379, notify-keyspace-events on 10.0.0.13");
}

STORY(a_note_leaves_health_and_readiness_alone)
{
	start();
	tell_redis(A, "CONFIG SET notify-keyspace-events xE");
	run(NOTICE_MS);
	is_silent();
	SAYS(svipctl(A, "status"), "replica-events");
}

STORY(history_does_not_say_nothing_of_a_replica_that_has_rejected_commands)
{
	start();
	world->redis[B].rejects = world->redis[C].rejects = true;
	run(100);
	SAYS(svipctl_handover(A, "now"), SUCCESS "*warning: *has rejected");
	run(15000);
	CHECK(lost_writes() > 0);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_history(h), "!nothing");
		SAYS(svipctl(h, "history"), "had rejected replicated commands");
	}
}

STORY(a_master_that_sentinel_would_list_twice_is_named_beforehand)
{
	start(.names = true);
	run(NOTICE_MS);
	is_silent();
	strcpy(world->redis[A].announce_ip, "a.example.org");
	run(NOTICE_MS);
	SAYS(svipctl_health(B),
	    "WARNING*replica-announce-ip is a.example.org*list that Redis twice");
}

/* ---- silence, and its cost ---- */

STORY(capitals_in_the_announced_name_raise_no_alarm)
{
	start(.names = true);
	strcpy(world->redis[A].announce_ip, net_name(A));
	world->redis[A].announce_ip[0] = (char)toupper((unsigned char)net_name(A)[0]);
	run(NOTICE_MS);
	is_silent();
}

SWEEP_BY(a_user_that_is_created_everywhere_within_seconds_raises_no_alarm, 0, 10000, 2000)
{
	start();
	run(at);
	for (int h = A; h <= C; h++) {
		tell_redis(h, "ACL SETUSER checkout");
		run(1000);
	}
	for (int i = 0; i < 15; i++) {
		SAYS(svipctl_health(A), "SVIPD OK");
		run(1000);
	}
}

static void
start_with_masterauth(void)
{
	start();
	for (int h = A; h <= C; h++)
		world->redis[h].masterauth = true;
	run(2 * NOTICE_MS);
	is_silent();
}

SWEEP_BY(a_stale_masterauth_warns_on_every_node_and_is_not_ready, A, B, 1)
{
	const char *words =
	    at == A
	        ? "the master 10.0.0.11:6379 has a masterauth that is not among its own passwords"
	        : "the replica 10.0.0.12:6379 has a masterauth that is not among its own passwords";

	start_with_masterauth();
	world->redis[at].masterauth_is_stale = true;
	SAYS(svipctl_wait_ready(at, 4000), words);
	run(2 * NOTICE_MS);
	for (int h = A; h <= C; h++) {
		SAYS(svipctl_health(h), text("WARNING*%s", words));
		SAYS(svipctl_health(h), "!also:");
		SAYS(svipctl_wait_ready(h, 4000), words);
	}
	world->redis[at].masterauth_is_stale = false;
	run(2 * NOTICE_MS);
	is_silent();
	SAYS(svipctl_wait_ready(C, 4000), READY);
}

STORY(a_stale_masterauth_delays_no_handover)
{
	start_with_masterauth();
	for (int h = A; h <= C; h++)
		world->redis[h].masterauth_is_stale = true;
	run(2 * NOTICE_MS);
	mark();
	SAYS(svipctl_handover(A, "now"), SUCCESS "*warning: the master*masterauth");
	BETWEEN(first(FAILOVER), 0, 200);
}

STORY(passwords_are_not_asked_for_where_acl_commands_are_denied)
{
	start();
	refuse(B, REDIS_PORT, BY_SVIPD, "ACL", NOPERM);
	world->redis[B].masterauth = world->redis[B].masterauth_is_stale = true;
	world->redis[A].masterauth = true;
	mark();
	run(120000);
	is_silent();
	CHECK(count("svipd.B > redis.B: ACL GETUSER") == 0);
}

STORY(what_may_not_be_read_is_silent_and_rarely_tried)
{
	start();
	for (int h = A; h <= C; h++)
		refuse(h, REDIS_PORT, BY_SVIPD, "ACL", h == A ? UNKNOWN_COMMAND : NOPERM);
	refuse(B, REDIS_PORT, BY_SVIPD, "CONFIG GET save", NOPERM);
	tell_redis(A, "ACL SETUSER checkout");
	persist(B, EMPTY);
	run(120000);
	is_silent();
	CHECK(count("svipd.A > redis.B: ACL USERS") == 1);
	CHECK(count("svipd.A > redis.B: CONFIG GET save") == 1);
}

STORY(settings_are_read_rarely_and_a_password_only_from_the_local_redis)
{
	start();
	run(60000);
	BETWEEN(count("svipd.A > redis.B: INFO"), 5, 7);
	BETWEEN(count("svipd.A > redis.B: ACL USERS"), 5, 7);
	for (int from = A; from <= C; from++) {
		for (int to = A; to <= C; to++)
			CHECK((count(text("svipd.%c > redis.%c: CONFIG GET masterauth", 'A' + from,
			           'A' + to)) > 0) == (from == to));
	}
}

/* ---- one judge ---- */

STORY(replicas_that_a_failover_could_not_query_show_beforehand)
{
	start();
	refuse(C, REDIS_PORT, BY_SVIPD, "INFO", NOPERM);
	run(30000);
	SAYS(svipctl_status(A),
	    "cannot query the replica 10.0.0.13:6379: NOPERM*failover: degraded");
	SAYS(svipctl_members(A), "yes*no: unreachable");
	refuse(B, REDIS_PORT, BY_SVIPD, "INFO", NOPERM);
	run(30000);
	SAYS(svipctl_status(A), "cannot query the replica*failover: NOT READY");
	SAYS(svipctl_wait_ready(A, 6000), "replica-unreachable");
	crash_redis(A);
	run(10000);
	never(FAILOVER);
}

STORY(a_replicas_own_min_replicas_to_write_shows_beforehand)
{
	start();
	tell_redis(C, "CONFIG SET min-replicas-to-write 2");
	run(30000);
	all_say("10.0.0.13:6379 has min-replicas-to-write 2*failover: degraded");
}

STORY(health_is_not_ok_beside_not_ready)
{
	start(.manual = true);
	svipctl(B, "maintenance on");
	run(30000);
	SAYS(svipctl_status(A), "NOT READY");
	SAYS(svipctl_health(A), "SVIPD WARNING");
}

STORY(a_single_node_has_no_failover_to_be_ready_for)
{
	start(.hosts = 1);
	run(30000);
	SAYS(svipctl_status(A), "failover: none");
	SAYS(svipctl_health(A), "SVIPD OK");
}

SWEEP_BY(a_replica_that_sentinel_hides_does_not_slow_the_failover, 0, 7, 1)
{
	bool ahead = at & 2;

	start();
	world->redis[C].unannounced = true;
	tell_redis(C, text("CONFIG SET replica-priority %d", at & 4 ? 50 : 200));
	run(NOTICE_MS);
	is_silent();
	SAYS(svipctl_members(A), "yes*yes");
	world->replication_cut[B] = ahead;
	run(300);
	mark();
	(at & 1 ? power_off : crash_redis)(A);
	expect(8000, "host.[BC] takes the VIP");
	CHECK(count(FAILOVER) == 1 && (!ahead || holder() == C));
}

STORY(a_former_master_that_sentinel_hides_does_not_slow_the_next_failover)
{
	start();
	SAYS(svipctl_handover(A, "now"), SUCCESS);
	run(4000);
	world->redis[A].unannounced = true;
	run(NOTICE_MS);
	is_silent();
	mark();
	power_off(master());
	expect(8000, "host.? takes the VIP");
}

SWEEP_BY(a_hidden_replica_with_priority_0_counts_for_min_replicas_to_write, 0, 1, 1)
{
	bool down = at;

	start();
	for (int h = A; h <= C; h++)
		tell_redis(h, "CONFIG SET min-replicas-to-write 1");
	world->redis[C].unannounced = true;
	tell_redis(C, "CONFIG SET replica-priority 0");
	run(NOTICE_MS);
	SAYS(svipctl_status(A), "failover: ready");
	if (down)
		crash_redis(C);
	crash_redis(A);
	run(5000);
	if (down)
		never(FAILOVER);
	else
		CHECK(holder() == B && healthy());
}

STORY(a_hidden_replica_that_is_down_is_no_obstacle)
{
	start();
	world->redis[C].unannounced = true;
	run(NOTICE_MS);
	crash_redis(C);
	run(60000);
	SAYS(svipctl_status(A), "failover: degraded, 1 replica in sync");
	crash_redis(A);
	expect(3000, "host.B takes the VIP");
}

/* ---- clocks ---- */

enum { HOURS_8 = 8 * 3600000 };

SWEEP_BY(a_replica_whose_clock_is_far_ahead_is_passed_over, 0, 3, 1)
{
	start();
	tell_redis(C, "CONFIG SET replica-priority 50");
	world->redis[C].clock_ahead_ms = HOURS_8;
	run(NOTICE_MS);
	all_say("the replica 10.0.0.13:6379 has a clock that is 8 h 0 min ahead");
	SAYS(svipctl(A, "status"), "replica-clock");
	move_master(at);
	run(5000); /* a stop waits up to 11 s for Sentinel to read the priority */
	CHECK(master() == B && healthy());
	never("redis.C becomes a master");
}

/* Both replicas would expire the keys that the master has stamped. If `at` is 1, it stays down. */
SWEEP_BY(a_master_whose_clock_is_behind_is_waited_for_but_not_for_good, 0, 1, 1)
{
	start(.before = aof_everywhere);
	world->redis[B].clock_ahead_ms = world->redis[C].clock_ahead_ms = HOURS_8;
	run(NOTICE_MS);
	crash_redis(A);
	run(2000);
	if (at == 0)
		start_redis(A, disk_of(A), 0);
	run(12000);
	CHECK(healthy() && (master() == A) == (at == 0));
}

SWEEP_BY(a_clock_that_is_behind_or_a_little_ahead_changes_nothing, 0, 1, 1)
{
	start();
	tell_redis(C, "CONFIG SET replica-priority 50");
	if (at == 0)
		world->redis[C].clock_ahead_ms = 9000;
	else
		world->redis[A].clock_ahead_ms = HOURS_8;
	run(2 * NOTICE_MS);
	is_silent();
	crash_redis(A);
	expect(1500, "host.C takes the VIP");
}

STORY(a_clock_that_has_been_corrected_no_longer_counts)
{
	start();
	tell_redis(C, "CONFIG SET replica-priority 50");
	world->redis[C].clock_ahead_ms = HOURS_8;
	run(NOTICE_MS);
	SAYS(svipctl_health(A), "WARNING*clock");
	world->redis[C].clock_ahead_ms = 0;
	run(NOTICE_MS);
	is_silent();
	crash_redis(A);
	expect(1500, "host.C takes the VIP");
}

/* The master's last INFO is then much older than the replicas'. */
STORY(a_long_outage_of_the_master_is_no_difference_of_the_clocks)
{
	start();
	SAYS(svipctl(B, "auto-failover pause"), SUCCESS);
	for (int h = A; h <= C; h++)
		tell_sentinel(h, "SENTINEL SET mymaster down-after-milliseconds 600000");
	crash_redis(A);
	run(50000);
	SAYS(svipctl_handover(B, "force"), "!clock");
	CHECK(master() != A);
}
