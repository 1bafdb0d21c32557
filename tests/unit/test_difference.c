/* SPDX-License-Identifier: BSD-2-Clause */
/* Each row of the comparison of a replica with its master: when it speaks, and when it must not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/difference.h"
#include "readiness/readiness.h"
#include "util/markup.h"

#define MB (UINT64_C(1) << 20)

static struct profile master, replica;
static struct svip_host master_host, replica_host;
static struct difference_pair pair;
static struct settings set;
static struct set_auth auth;

/* Two servers that are alike, and of which everything is known. */
static void
alike(void)
{
	static char no[] = "no", empty[] = "", save[] = "3600 1";

	master = (struct profile){
		.info = { .used_memory = 60 * MB, .noeviction = true, .policy = "noeviction" },
		.setting = { [PROFILE_TLS_REPLICATION] = no,
		    [PROFILE_SAVE] = save,
		    [PROFILE_EVENTS] = empty,
		    [PROFILE_ANNOUNCE_IP] = empty }
	};
	replica = master;
	replica.linked = true;
	assert_true(svip_host_parse("10.0.0.11", 6379, &master_host));
	assert_true(svip_host_parse("10.0.0.12", 6379, &replica_host));
	pair = (struct difference_pair){ .master = { &master_host, &master, MASTERAUTH_EMPTY,
		                             DURABILITY_SNAPSHOT },
		.replica = { &replica_host, &replica, MASTERAUTH_EMPTY, DURABILITY_SNAPSHOT },
		.promotable = true,
		.ports_count = true,
		.set = &set,
		.auth = &auth };
}

#define GRADE(change, grade)                                                                       \
	do {                                                                                       \
		alike();                                                                           \
		(void)(change);                                                                    \
		assert_int_equal(                                                                  \
		    difference_grade(&pair, difference_worst(&pair)), DIFFERENCE_##grade);         \
	} while (0)
#define SET(server, name, value) (server.setting[PROFILE_##name] = (char *)(uintptr_t)(value))

static void
contains(const char *marked, const char *words)
{
	const char *text = markup_plain(marked);

	if (strstr(text, words) == NULL)
		fail_msg("\"%s\" lacks \"%s\"", text, words);
}

/* Checks the message of the last GRADE(). */
/* Checks that a readiness check can store the row's advice, with TLS and a login. */
static void
fits_with_the_longest_words(int row)
{
	static struct settings longest;
	struct set_auth login = { .tls = (struct ssl_ctx_st *)&longest };
	struct svip_host host = { .port = 65535 };
	struct difference_pair p = pair;
	struct readiness v;

	memset(longest.tls.ca_file, ' ', SET_PATH_MAX - 1);
	memset(longest.tls.cert_file, ' ', SET_PATH_MAX - 1);
	memset(longest.tls.key_file, ' ', SET_PATH_MAX - 1);
	memset(login.user, 'x', sizeof(login.user) - 1);
	memset(host.name, 'x', sizeof(host.name) - 1);
	p.set = &longest;
	p.auth = &login;
	p.master.host = p.replica.host = &host;
	markup_fit(v.advice, sizeof(v.advice), difference_describe(&p, row).next);
	assert_string_equal(v.advice, difference_describe(&p, row).next);
}

static void
says(const char *code, const char *text, const char *next)
{
	struct difference d = difference_describe(&pair, difference_worst(&pair));

	assert_string_equal(cause_code_word(d.code), code);
	contains(d.text, difference_is_of_master(difference_worst(&pair))
	                     ? "the master 10.0.0.11:"
	                     : "the replica 10.0.0.12:");
	contains(d.text, text);
	contains(d.next, next);
	fits_with_the_longest_words(difference_worst(&pair));
}

static bool
limit(struct profile *p, uint64_t mb, bool evicts)
{
	p->info.maxmemory = mb * MB;
	p->info.noeviction = !evicts;
	strcpy(p->info.policy, evicts ? "allkeys-lru" : "noeviction");
	return true;
}

static void
what_is_alike_or_unknown_is_no_difference(void **state)
{
	GRADE(0, NONE);
	GRADE(replica = (struct profile){ 0 }, NONE);
	GRADE((master = (struct profile){ 0 }, limit(&replica, 40, false),
	          pair.master.durability = DURABILITY_UNKNOWN,
	          pair.replica.durability = DURABILITY_NOTHING),
	    NONE);
}

static void
a_smaller_maxmemory_counts_once_the_data_exceeds_it(void **state)
{
	GRADE(limit(&replica, 40, false), REFUSES_WRITES);
	says("replica-maxmemory", "maxmemory 40.0 MB, but the master has no limit and uses 60.0 MB",
	    "-cli -h 10.0.0.12 -p 6379 CONFIG SET maxmemory 0");
	GRADE((limit(&replica, 40, false), limit(&master, 200, true)), REFUSES_WRITES);
	says("replica-maxmemory", "writes would fail", "CONFIG SET maxmemory 209715200");
	GRADE(
	    (limit(&replica, 40, true), limit(&master, 0, true), master.info.evicted = 1), UNSAFE);
	GRADE((limit(&replica, 40, true), limit(&master, 200, false), master.info.evicted = 1),
	    UNSAFE);
	GRADE((limit(&replica, 40, true), limit(&master, 200, true)), REFUSES_WRITES);
	says("replica-maxmemory", "keys would be evicted", "CONFIG SET maxmemory 209715200");
	/* A cache that evicts anyway, and a replica that has dropped keys by itself. */
	GRADE(
	    (limit(&replica, 40, true), limit(&master, 60, true), master.info.evicted = 1), DOUBT);
	GRADE((limit(&replica, 40, true), replica.info.used_memory = 40 * MB), DOUBT);

	GRADE(limit(&replica, 59, false), NONE);
	GRADE((limit(&replica, 70, false), replica.info.used_memory = 80 * MB), NONE);
	GRADE((limit(&replica, 40, true), limit(&master, 40, true)), NONE);
	GRADE(limit(&master, 40, false), NONE);
	GRADE((limit(&replica, 40, false), pair.promotable = false), NONE);
}

static void
the_limits_of_two_caches_may_differ_by_a_tenth(void **state)
{
	GRADE((limit(&master, 60, true), limit(&replica, 55, true)), NONE);
	GRADE((limit(&master, 60, true), limit(&replica, 54, true)), REFUSES_WRITES);
	GRADE((limit(&master, 60, false), limit(&replica, 55, true)), UNSAFE);
	GRADE((limit(&master, 0, true), limit(&replica, 55, true)), UNSAFE);
	GRADE((limit(&master, 60, true), limit(&replica, 55, false)), REFUSES_WRITES);
}

static void
noeviction_counts_while_the_master_evicts(void **state)
{
#define CACHE (limit(&master, 60, true), master.evicting = true)
	GRADE((CACHE, limit(&replica, 60, false)), REFUSES_WRITES);
	says("replica-eviction", "noeviction, but the master has allkeys-lru",
	    "CONFIG SET maxmemory-policy allkeys-lru");
	GRADE((CACHE, limit(&replica, 60, false), master.evicting = false), NONE);
	GRADE((CACHE, limit(&replica, 61, false)), NONE);
	GRADE((CACHE, limit(&replica, 0, false)), NONE);
	GRADE((CACHE, limit(&replica, 60, true), replica.info.used_memory = 98 * MB), NONE);
}

static void
a_policy_may_not_evict_what_the_masters_keeps(void **state)
{
#define POLICIES(m, r)                                                                             \
	(limit(&master, 90, true), limit(&replica, 90, true), strcpy(master.info.policy, m),       \
	    strcpy(replica.info.policy, r))
	GRADE(POLICIES("volatile-lru", "allkeys-lru"), DOUBT);
	says("replica-eviction", "allkeys-lru, but the master has volatile-lru",
	    "CONFIG SET maxmemory-policy volatile-lru");
	GRADE((POLICIES("", "volatile-ttl"), limit(&master, 90, false)), DOUBT);
	GRADE(limit(&replica, 90, true), DOUBT);
	GRADE(limit(&replica, 0, true), NONE);
	GRADE(POLICIES("allkeys-lru", "allkeys-lfu"), NONE);
	GRADE(POLICIES("allkeys-lru", "volatile-lru"), NONE);
	GRADE(POLICIES("", "allkeys-lru"), NONE);
}

static void
another_port_gives_no_holder(void **state)
{
	GRADE(replica_host.port = 6380, NO_HOLDER);
	says("replica-port", "port 6380, but the master has 6379",
	    "-p 6380 CONFIG SET replica-priority 0");
	GRADE((replica_host.port = 6380, pair.ports_count = false), NONE);
	GRADE((replica_host.port = 6380, pair.promotable = false), NONE);
}

static void
a_port_that_clients_do_not_use_may_differ(void **state)
{
#define ANNOUNCED (replica_host.port = 16379, master.info.port = replica.info.port = 6379)
	GRADE(ANNOUNCED, NONE);
	GRADE((ANNOUNCED, replica.info.port = 16379), NO_HOLDER);
	GRADE((ANNOUNCED, pair.second = true), NO_HOLDER);
	GRADE(
	    (ANNOUNCED, SET(master, TLS_PORT, "6380"), SET(replica, TLS_PORT, "16379")), NO_HOLDER);
	GRADE((replica_host.port = 6380, pair.forwarded = true), NONE);
	GRADE((replica_host.port = 6380, pair.forwarded = pair.second = true), NO_HOLDER);
}

static void
a_replica_needs_the_masters_tls_port(void **state)
{
#define TLS(on_master, on_replica)                                                                 \
	(SET(master, TLS_PORT, on_master), SET(replica, TLS_PORT, on_replica))
	GRADE(TLS("6380", "0"), DOUBT);
	says("replica-tls", "tls-port 0, but the master has 6380", "CONFIG SET tls-port 6380");
	GRADE(TLS("6380", "6381"), DOUBT);
	GRADE((TLS("6380", "6381"), pair.forwarded = true), NONE);
	GRADE(TLS("6380", "6380"), NONE);
	GRADE(TLS("0", "6380"), NONE);
	GRADE(TLS("6380", NULL), NONE);
}

static void
a_smaller_maxclients_counts_once_the_clients_exceed_it(void **state)
{
#define CLIENTS(n, on_master, on_replica)                                                          \
	(master.info.clients = (n), master.info.maxclients = (on_master),                          \
	    replica.info.maxclients = (on_replica))
	GRADE(CLIENTS(101, 1000, 100), REFUSES_WRITES);
	says("replica-maxclients", "maxclients 100, but the master has 101 clients",
	    "CONFIG SET maxclients 1000");
	GRADE(CLIENTS(100, 1000, 100), NONE);
	GRADE(CLIENTS(101, 100, 100), NONE);
	GRADE(CLIENTS(101, 1000, 0), NONE);
}

static void
rejected_commands_count_on_any_replica(void **state)
{
	GRADE((replica.rejected = replica.info.rejected = 100, pair.promotable = false), DOUBT);
	says("replica-rejects", "unexpected_error_replies is 100",
	    "A replica has rejected commands");
	GRADE(replica.info.rejected = 100, NONE);
	GRADE(master.info.rejected = 100, NONE);
}

/* Lets that server's clock read `ahead_ms` more than a correct one while svipd's reads `at`. */
static void
read_clock(struct profile *of, svip_ms at, svip_ms ahead_ms)
{
	of->info.time_us = (uint64_t)(INT64_C(1800000000000) + at + ahead_ms) * 1000;
	of->asked = at - 1;
	of->received = at + 1;
}

static void
set_clocks(svip_ms master_ms, svip_ms replica_ms)
{
	read_clock(&master, 1000000, master_ms);
	read_clock(&replica, 1000000, replica_ms);
}

static void
a_replicas_clock_may_not_be_far_ahead_of_the_masters(void **state)
{
	enum { HOURS_8 = 8 * 3600000 };

	GRADE(set_clocks(0, HOURS_8), DOUBT);
	says("replica-clock", "has a clock that is 8 h 0 min ahead", "on 10.0.0.12 and 10.0.0.11");
	GRADE(set_clocks(-HOURS_8, 0), DOUBT);
	GRADE(set_clocks(0, 31000), DOUBT);
	GRADE(set_clocks(0, 30000), NONE);
	GRADE(set_clocks(0, -HOURS_8), NONE);
	GRADE(set_clocks(HOURS_8, HOURS_8), NONE);
	GRADE((set_clocks(0, HOURS_8), pair.promotable = false), NONE);
	GRADE((set_clocks(0, HOURS_8), master.info.time_us = 0), NONE);
}

static void
a_slow_or_old_reply_is_no_difference_of_the_clocks(void **state)
{
	GRADE((set_clocks(0, 0), replica.asked -= 60000), NONE);
	GRADE((set_clocks(0, 0), master.received += 60000), NONE);
	GRADE((set_clocks(0, 0), read_clock(&master, 1000, 0)), NONE);
}

static void
a_rejected_login_is_an_obstacle(void **state)
{
	GRADE((replica.login_refused = true, strcpy(replica.error, "WRONGPASS")), UNSAFE);
	says("replica-unreachable", "the login that the master accepts (WRONGPASS)", "requirepass");
	assert_string_equal(difference_word(difference_worst(&pair)), "unreachable");
	GRADE((replica.login_refused = true, pair.promotable = false), NONE);
	GRADE(strcpy(replica.error, "Connection refused"), NONE);
}

static void
the_master_must_be_able_to_rejoin(void **state)
{
#define PASSWORD (pair.replica.masterauth = MASTERAUTH_SET)
	GRADE(PASSWORD, WARNING);
	says("master-rejoin", "has masterauth, but the master, 10.0.0.11:6379, has none",
	    "on 10.0.0.11:6379, run CONFIG SET masterauth");
	GRADE((PASSWORD, replica.linked = false), NONE);
	GRADE((PASSWORD, pair.master.masterauth = MASTERAUTH_UNKNOWN), NONE);
	GRADE((PASSWORD, pair.master.masterauth = MASTERAUTH_SET), NONE);
	GRADE(pair.master.masterauth = MASTERAUTH_STALE, WARNING);
	says("master-masterauth", "the master 10.0.0.11:6379 has a masterauth that is not among",
	    "on 10.0.0.11:6379, run CONFIG SET masterauth");
	GRADE((pair.replica.masterauth = MASTERAUTH_STALE, pair.promotable = false), WARNING);
	says("replica-masterauth", "the replica 10.0.0.12:6379 has a masterauth that is not among",
	    "on 10.0.0.12:6379, run CONFIG SET masterauth");
	GRADE(SET(replica, TLS_REPLICATION, "yes"), WARNING);
	says(
	    "master-rejoin", "tls-replication", "10.0.0.11 -p 6379 CONFIG SET tls-replication yes");
	GRADE((SET(replica, TLS_REPLICATION, "yes"), replica.linked = false), NONE);
	GRADE((SET(replica, TLS_REPLICATION, "yes"), SET(master, TLS_REPLICATION, NULL)), NONE);
	GRADE(SET(master, TLS_REPLICATION, "yes"), NONE);
	/* The master never follows a replica with priority 0, such as a remote one with TLS. */
	GRADE((PASSWORD, SET(replica, TLS_REPLICATION, "yes"), pair.promotable = false), NONE);
}

static void
the_master_must_keep_its_name_as_a_replica(void **state)
{
#define KNOWN_AS(text) strcpy(master_host.name, text)
	GRADE((KNOWN_AS("db1"), SET(master, ANNOUNCE_IP, "db1.example")), WARNING);
	says("master-name", "knows as db1, but whose replica-announce-ip is db1.example",
	    "CONFIG SET replica-announce-ip db1");
	GRADE(KNOWN_AS("db1"), WARNING);
	GRADE((pair.by_name = true, SET(master, ANNOUNCE_IP, "db1")), WARNING);
	GRADE((KNOWN_AS("db1"), SET(master, ANNOUNCE_IP, "db1")), NONE);
	GRADE((KNOWN_AS("db1"), SET(master, ANNOUNCE_IP, NULL)), NONE);
	GRADE(SET(master, ANNOUNCE_IP, "db1"), NONE);
	GRADE(pair.by_name = true, NONE);
}

static void
a_replica_needs_the_masters_users(void **state)
{
#define LACKS(n, name) (replica.missing_users = (n), replica.missing_user = (name))
	GRADE(LACKS(1, "shop"), DOUBT);
	says("replica-users", "ACL user shop: ", "run ACL SETUSER shop RULES");
	GRADE(LACKS(2, "a"), DOUBT);
	says("replica-users", "ACL user a and 1 more", "10.0.0.11 -p 6379 ACL LIST");
	GRADE(LACKS(1, "$(id)"), DOUBT);
	says("replica-users", "ACL user '$(id)'", "ACL SETUSER '$(id)' RULES");
	GRADE(master.too_many_users = true, NOTE);
	says("replica-users", "4096 names or 256 kB, and the master has more", "ACL USERS");
	GRADE(replica.too_many_users = true, NOTE);
}

static void
a_user_that_only_a_replica_has_counts_while_the_master_rejects_logins(void **state)
{
	GRADE(replica.extra_user = "shop", NONE);
	GRADE(master.rejects_logins = true, NONE);
	GRADE((replica.extra_user = "shop", master.rejects_logins = true), WARNING);
	says("replica-users", "has the ACL user shop", "10.0.0.12 -p 6379 ACL LIST");
}

static void
a_former_master_must_have_ended_its_failover_command(void **state)
{
	GRADE(replica.info.in_failover = true, DOUBT);
	says("failover-command", "refuses REPLICAOF", "10.0.0.12 -p 6379 FAILOVER ABORT");
}

static void
a_replica_must_persist_if_the_master_does(void **state)
{
#define DISKS(m, r)                                                                                \
	(pair.master.durability = DURABILITY_##m, pair.replica.durability = DURABILITY_##r)
	GRADE(DISKS(SNAPSHOT, NOTHING), DOUBT);
	says("replica-persistence", "the master has save '3600 1'", "CONFIG SET save '3600 1'");
	GRADE(DISKS(AOF, NOTHING), DOUBT);
	says(
	    "replica-persistence", "the master has appendonly yes", "Turn on the append-only file");
	GRADE((DISKS(SNAPSHOT, NOTHING), replica.linked = false), DOUBT);
	GRADE(DISKS(AOF, SNAPSHOT), WORSE);
	says("replica-persistence", "since its last snapshot", "Turn on the append-only file");
	GRADE((DISKS(AOF, UNFINISHED_AOF), pair.aof_fails = true), DOUBT);
	says("replica-persistence", "fails to write a new append-only file", "BGREWRITEAOF");
	GRADE(DISKS(AOF, UNFINISHED_AOF), NONE);
	GRADE(DISKS(NOTHING, NOTHING), NONE);
	GRADE(DISKS(NOTHING, SNAPSHOT), NONE);
	GRADE(DISKS(SNAPSHOT, AOF), NONE);
}

static void
a_master_must_have_the_append_only_file_if_all_replicas_have_it(void **state)
{
	GRADE((DISKS(SNAPSHOT, AOF), pair.all_have_aof = true), WARNING);
	says("master-persistence", "but the master, 10.0.0.11:6379, has not",
	    "on 10.0.0.11: svipctl tune --append-only");
	GRADE((DISKS(NOTHING, AOF), pair.all_have_aof = true), WARNING);
	GRADE((DISKS(UNKNOWN, AOF), pair.all_have_aof = true), NONE);
	GRADE((DISKS(AOF, AOF), pair.all_have_aof = true), NONE);
	GRADE((DISKS(SNAPSHOT, UNKNOWN), pair.all_have_aof = true), NONE);
}

static void
a_replica_must_be_able_to_write_its_files(void **state)
{
	static char yes[] = "yes";

	GRADE((pair.disk_error = true, replica.info.aof_error = true), REFUSES_WRITES);
	says("replica-disk", "cannot write its AOF file", "A disk was full");
	GRADE(pair.disk_error = true, DOUBT); /* stop-writes-on-bgsave-error is unknown */
	GRADE((pair.disk_error = true, replica.setting[PROFILE_STOP_WRITES] = yes), REFUSES_WRITES);
	says("replica-disk", "cannot write its RDB file", "BGSAVE");
}

static void
missing_keyspace_events_are_a_note(void **state)
{
#define EVENTS(on_master, on_replica)                                                              \
	(SET(master, EVENTS, on_master), SET(replica, EVENTS, on_replica))
	GRADE(EVENTS("xE", ""), NOTE);
	says("replica-events", "'', but the master has 'xE'",
	    "CONFIG SET notify-keyspace-events xE");
	GRADE(EVENTS("AKE", "AE"), NOTE);
	GRADE(EVENTS("AE", "g$E"), NOTE);
	GRADE(EVENTS("Em", "AE"), NOTE);
	GRADE(EVENTS("xE", "AKE"), NONE);
	GRADE(EVENTS("", "AKE"), NONE);
	GRADE(EVENTS("A", ""), NONE);
}

static void
a_replica_needs_enough_replicas_of_its_own(void **state)
{
	GRADE((pair.defects.min_replicas = 1, pair.defects.followers = 1), NONE);
	GRADE((pair.defects.min_replicas = 2, pair.defects.followers = 1), REFUSES_WRITES);
	says("min-replicas", "has min-replicas-to-write 2, but would have 1 replica:",
	    "CONFIG SET min-replicas-to-write 1");
}

static void
what_the_replicas_node_reports_counts(void **state)
{
	static const char next[] = "on 10.0.0.12, svipctl status";

	GRADE(pair.defects.not_listening = true, REFUSES_WRITES);
	says("node-unfit", "nothing would listen at the VIP", next);
	GRADE(pair.defects.wrong_interface = true, REFUSES_WRITES);
	says("node-unfit", "on the wrong interface", next);
	GRADE(pair.defects.command_disabled = true, REFUSES_WRITES);
	says("node-unfit", "Sentinel could not promote it", next);
	GRADE(pair.defects.no_quorum = true, REFUSES_WRITES);
	says("node-unfit", "no majority of the Sentinels", next);
	GRADE(pair.defects.mover_fails = true, DOUBT);
	says("node-unfit", "mover is failing", next);
	GRADE((pair.defects.not_listening = true, pair.promotable = false), NONE);
}

static void
a_replica_that_cannot_be_queried_is_in_doubt(void **state)
{
	GRADE((pair.defects.unqueried = true, strcpy(replica.error, "NOPERM")), DOUBT);
	says("replica-unreachable", "svipd cannot query it: NOPERM", "run INFO there");
}

static void
the_most_serious_difference_comes_first(void **state)
{
	GRADE((replica.missing_users = 1, replica.rejected = 1, replica_host.port = 1), NO_HOLDER);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_alike_or_unknown_is_no_difference),
		cmocka_unit_test(a_smaller_maxmemory_counts_once_the_data_exceeds_it),
		cmocka_unit_test(the_limits_of_two_caches_may_differ_by_a_tenth),
		cmocka_unit_test(noeviction_counts_while_the_master_evicts),
		cmocka_unit_test(a_policy_may_not_evict_what_the_masters_keeps),
		cmocka_unit_test(another_port_gives_no_holder),
		cmocka_unit_test(a_port_that_clients_do_not_use_may_differ),
		cmocka_unit_test(a_replica_needs_the_masters_tls_port),
		cmocka_unit_test(a_smaller_maxclients_counts_once_the_clients_exceed_it),
		cmocka_unit_test(rejected_commands_count_on_any_replica),
		cmocka_unit_test(a_replicas_clock_may_not_be_far_ahead_of_the_masters),
		cmocka_unit_test(a_slow_or_old_reply_is_no_difference_of_the_clocks),
		cmocka_unit_test(a_rejected_login_is_an_obstacle),
		cmocka_unit_test(the_master_must_be_able_to_rejoin),
		cmocka_unit_test(the_master_must_keep_its_name_as_a_replica),
		cmocka_unit_test(a_replica_needs_the_masters_users),
		cmocka_unit_test(
		    a_user_that_only_a_replica_has_counts_while_the_master_rejects_logins),
		cmocka_unit_test(a_former_master_must_have_ended_its_failover_command),
		cmocka_unit_test(a_replica_must_persist_if_the_master_does),
		cmocka_unit_test(a_master_must_have_the_append_only_file_if_all_replicas_have_it),
		cmocka_unit_test(a_replica_must_be_able_to_write_its_files),
		cmocka_unit_test(missing_keyspace_events_are_a_note),
		cmocka_unit_test(a_replica_needs_enough_replicas_of_its_own),
		cmocka_unit_test(what_the_replicas_node_reports_counts),
		cmocka_unit_test(a_replica_that_cannot_be_queried_is_in_doubt),
		cmocka_unit_test(the_most_serious_difference_comes_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
