/* SPDX-License-Identifier: BSD-2-Clause */
/* What Redis and Sentinel say about replicas, and what nobody should. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "wire/hiredis_codec.h"
#include "wire/replication_reply.h"
#include "wire/resp_reader.h"

static struct redisReply *
parse(const char *bytes, size_t len)
{
	struct resp_reader r;
	struct redisReply *reply = NULL;
	const char *why;

	assert_true(resp_reader_init(&r));
	assert_true(resp_reader_feed(&r, bytes, len));
	if (resp_reader_next(&r, &reply, &why) != RESP_REPLY)
		reply = NULL;
	resp_reader_fini(&r);
	return reply;
}

static enum reply_fault
info_of(const char *text, struct replication_info *out)
{
	char bytes[8192];
	int len = snprintf(bytes, sizeof(bytes), "$%zu\r\n%s\r\n", strlen(text), text);
	struct redisReply *reply = parse(bytes, (size_t)len);
	enum reply_fault fault;

	assert_non_null(reply);
	fault = replication_reply_info(reply, out);
	resp_free(reply);
	return fault;
}

static void
info_is_read(void **state)
{
	struct replication_info info;

	assert_int_equal(
	    info_of("# Replication\r\nrole:master\r\nconnected_slaves:2\r\n"
	            "slave0:,ip=10.0.0.12,,port=6379,state=online,offset=1000,lag=0\r\n"
	            "slave1:ip=::2,port=6380,state=send_bulk,offset=0,lag=1,new\r\n"
	            "slave_repl_offset:5\r\nmaster_repl_offset:1234\r\nnonsense\r\n",
	        &info),
	    REPLY_FINE);
	assert_int_equal(info.offset, 1234);
	assert_int_equal(info.n, 2);
	assert_string_equal(info.replica[0].host.name, "10.0.0.12");
	assert_true(info.replica[0].online);
	assert_int_equal(info.replica[0].offset, 1000);
	assert_string_equal(info.replica[1].host.name, "::2");
	assert_int_equal(info.replica[1].host.port, 6380);
	assert_false(info.replica[1].online);
	assert_int_equal(info_of("role:slave\nmaster_repl_offset:7", &info), REPLY_FINE);
	assert_int_equal(info.n, 0);
}

static void
a_single_replica_is_read_by_its_number(void **state)
{
	char text[] = "role:master\r\nslave0:ip=10.0.0.9,port=0,state=online,offset=0,lag=0\r\n"
	              "slave1:ip=::2,port=6380,state=online,offset=7,lag=12\r\n";
	const redisReply reply = { .type = REDIS_REPLY_STRING, .str = text, .len = strlen(text) };
	struct replication_replica replica;

	assert_false(replication_reply_replica(&reply, 0, &replica));
	assert_false(replication_reply_replica(&reply, 2, &replica));
	assert_false(replication_reply_replica(NULL, 1, &replica));
	assert_true(replication_reply_replica(&reply, 1, &replica));
	assert_int_equal(replica.host.port, 6380);
	assert_int_equal(replica.lag_s, 12);
}

static void
a_sentinel_tells_of_tilt_and_counts_replicas(void **state)
{
	static const struct {
		const char *text;
		enum reply_fault fault;
		bool tilt;
		int tilt_s, replicas;
	} cases[] = {
		{ "# "
		  "Sentinel\r\nsentinel_masters:2\r\nsentinel_tilt:1\r\nsentinel_tilt_since_"
		  "seconds:7\r\n"
		  "master0:name=m2,status=ok,address=10.0.0.1:1,slaves=9,sentinels=3\r\n"
		  "master1:name=m,status=ok,address=10.0.0.1:2,slaves=2,sentinels=3\r\n",
		    REPLY_FINE, true, 7, 2 },
		{ "sentinel_tilt:0\nsentinel_tilt_since_seconds:-1\n", REPLY_FINE, false, -1, -1 },
		{ "sentinel_tilt:0\nmaster0:name=m,slaves=x\n", REPLY_FINE, false, -1, -1 },
		{ "sentinel_tilt:0\nmaster0:slaves=2\n", REPLY_FINE, false, -1, -1 },
		{ "sentinel_tilt:0\nmaster0:name=m\n", REPLY_FINE, false, -1, -1 },
		{ "role:master\n", REPLY_MISSING_FIELD, false, -1, -1 },
	};
	struct replication_sentinel s;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char bytes[1024];
		int len = snprintf(
		    bytes, sizeof(bytes), "$%zu\r\n%s\r\n", strlen(cases[i].text), cases[i].text);
		struct redisReply *reply = parse(bytes, (size_t)len);

		assert_int_equal(replication_reply_sentinel(reply, "m", &s), cases[i].fault);
		assert_int_equal(s.tilt, cases[i].tilt);
		assert_int_equal(s.tilt_s, cases[i].tilt_s);
		assert_int_equal(s.replicas, cases[i].replicas);
		resp_free(reply);
	}
	assert_int_equal(replication_reply_sentinel(NULL, "m", &s), REPLY_NO_CONNECTION);
}

static void
only_valkeys_releases_since_the_fix_need_direct_hellos(void **state)
{
	static const char *const versions[2][9] = {
		{ "7.2.16", "8.0.13", "8.1.12", "9.0.8", "9.1.4", "9.2.1", "9.2", "9", "x.1.9" },
		{ "7.2.17", "8.0.14", "8.1.13", "9.0.9", "9.1.5", "9.1.10", "9.2.2", "9.3.0",
		    "255.255.255" },
	};
	struct replication_sentinel s;

	for (int i = 0; i < 2 * 9; i++) {
		char info[128], bytes[160];
		int len = snprintf(info, sizeof(info),
		    "valkey_version:%s\r\nacl_access_denied_channel:31\r\nsentinel_tilt:0\r\n",
		    versions[i / 9][i % 9]);
		struct redisReply *reply = parse(
		    bytes, (size_t)snprintf(bytes, sizeof(bytes), "$%d\r\n%s\r\n", len, info));

		assert_int_equal(replication_reply_sentinel(reply, "m", &s), REPLY_FINE);
		assert_int_equal(s.needs_direct_hellos, i / 9);
		assert_int_equal(s.denied_channels, 31);
		resp_free(reply);
	}
}

static void
what_expires_on_valkey_9_2_is_no_change(void **state)
{
	static const struct {
		const char *version;
		int saved_at, changes, keys, fields, left;
	} cases[] = {
		{ "valkey_version:9.2.0", 100, 7, 7, 0, 0 },
		{ "valkey_version:9.2.2", 100, 8, 7, 3, 0 }, /* a whole hash has expired */
		{ "valkey_version:9.2.2", 100, 10, 7, 3, 0 },
		{ "valkey_version:9.2.2", 100, 11, 7, 3, 11 },
		{ "valkey_version:9.2.2", 100, 6, 7, 0, 6 }, /* a client has come across keys */
		{ "valkey_version:9.2.2", 115, 7, 7, 0, 7 }, /* only one counter has been reset */
		{ "valkey_version:9.1.5", 100, 7, 7, 0, 7 },
		{ "redis_version:9.2.0", 100, 7, 7, 0, 7 },
	};
	struct replication_info info;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char text[512];

		snprintf(text, sizeof(text),
		    "%s\nrun_id:1\nserver_time_usec:120000000\nuptime_in_seconds:20\n"
		    "rdb_last_save_time:%d\nrdb_changes_since_last_save:%d\nexpired_keys:%d\n"
		    "expired_fields:%d\nrole:master\nmaster_repl_offset:7\n",
		    cases[i].version, cases[i].saved_at, cases[i].changes, cases[i].keys,
		    cases[i].fields);
		assert_int_equal(info_of(text, &info), REPLY_FINE);
		assert_int_equal(info.changes, cases[i].left);
	}
}

static bool
any_master(const struct replication_master *m)
{
	return true;
}

static void
a_masters_name_may_contain_a_comma(void **state)
{
	static const char bytes[] =
	    "$85\r\nsentinel_masters:1\r\nmaster0:name=cache,eu,status=ok,address=10.0.0.11:6379,slaves=2\r\n\r\n";
	struct redisReply *reply = parse(bytes, sizeof(bytes) - 1);
	struct replication_master m;

	assert_true(replication_reply_other_master(reply, 0, any_master, &m));
	assert_string_equal(m.name, "cache,eu");
	resp_free(reply);
}

static void
who_is_not_announced_counts_if_it_could_be_promoted(void **state)
{
	/* The master, one that is announced, one that isn't, one of priority 0, one that says
	 * nothing of its priority, one that was last heard long ago, none, one that never was. */
	static const char bytes[] = "*2\r\n$1\r\nm\r\n*8\r\n"
	                            "*2\r\n:5\r\n$11\r\nrole:master\r\n"
	                            "*2\r\n:5\r\n$38\r\nslave_priority:100\nreplica_announced:1\r\n"
	                            "*2\r\n:5\r\n$38\r\nslave_priority:100\nreplica_announced:0\r\n"
	                            "*2\r\n:5\r\n$36\r\nslave_priority:0\nreplica_announced:0\r\n"
	                            "*2\r\n:5\r\n$19\r\nreplica_announced:0\r\n"
	                            "*2\r\n:30001\r\n$19\r\nreplica_announced:0\r\n"
	                            ":5\r\n"
	                            "*2\r\n:0\r\n$-1\r\n";
	struct redisReply *reply = parse(bytes, sizeof(bytes) - 1);
	int n;

	assert_non_null(reply);
	assert_int_equal(replication_reply_hidden(reply, &n), REPLY_FINE);
	assert_int_equal(n, 2);
	resp_free(reply);
}

static void
odd_info_is_refused(void **state)
{
	static const struct {
		const char *text;
		enum reply_fault fault;
	} cases[] = {
		{ "", REPLY_MISSING_FIELD },
		{ "role:master", REPLY_MISSING_FIELD },
		{ "master_repl_offset:1", REPLY_MISSING_FIELD },
		{ "role:master\nmaster_repl_offset:x", REPLY_BAD_NUMBER },
		{ "slave:ip=,\nslaves:x\nslavea:x\nslave/:\nrole:x\nmaster_repl_offset:1",
		    REPLY_FINE },
		{ "\n\r\n:\n=\nslave0", REPLY_MISSING_FIELD },
	};
	struct replication_info info;
	struct redisReply *reply;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(info_of(cases[i].text, &info), cases[i].fault);
	assert_int_equal(replication_reply_info(NULL, &info), REPLY_NO_CONNECTION);
	reply = parse("*0\r\n", 4);
	assert_int_equal(replication_reply_info(reply, &info), REPLY_WRONG_TYPE);
	resp_free(reply);
	reply = parse(":1\r\n", 4);
	assert_int_equal(replication_reply_info(reply, &info), REPLY_WRONG_TYPE);
	resp_free(reply);
	reply = parse("-NOPERM no\r\n", 12);
	assert_int_equal(replication_reply_info(reply, &info), REPLY_NO_PERMISSION);
	resp_free(reply);
}

/* The first is what `redis-cli --rdb` looks like. */
static void
one_odd_line_spoils_no_other(void **state)
{
	static const char *const odd[] = {
		"slave0:ip=10.0.0.9,port=0,state=online,offset=0,lag=14",
		"slave0:ip=a b,port=1,state=online,offset=1",
		"slave0:port=1,state=online,offset=1",
		"slave0:ip=::1,state=online,offset=1",
		"slave0:ip=::1,port=1,state=online",
		"slave9:ip=::1,port=1,state=online,offset=-1",
		"slave0:10.0.0.9,1,online",
	};
	struct replication_info info;
	char text[512];

	for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
		snprintf(text, sizeof(text),
		    "role:master\n%s\nslave1:ip=::2,port=2,state=online,offset=3\nmaster_repl_offset:4",
		    odd[i]);
		assert_int_equal(info_of(text, &info), REPLY_FINE);
		assert_int_equal(info.n, 1);
		assert_string_equal(info.replica[0].host.name, "::2");
		assert_int_equal(info.replica[0].offset, 3);
	}
}

static void
more_replicas_than_fit_are_counted(void **state)
{
	char text[8192];
	struct replication_info info;
	size_t len = (size_t)snprintf(text, sizeof(text), "role:master\nmaster_repl_offset:1\n");

	for (int i = 0; i < REPLICATION_MAX + 3; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "slave%d:ip=10.0.0.%d,port=1,state=online,offset=%d\n", i, i + 1, i);
	assert_int_equal(info_of(text, &info), REPLY_FINE);
	assert_int_equal(info.n, REPLICATION_MAX + 3);
	assert_int_equal(info.replica[REPLICATION_MAX - 1].offset, REPLICATION_MAX - 1);
}

/* n times the same replica, given as words apart by '|'. */
static struct redisReply *
replicas(const char *words, int n)
{
	char text[65536];
	size_t len = (size_t)snprintf(text, sizeof(text), "*%d\r\n", n);

	for (int i = 0; i < n; i++) {
		char *copy = strdup(words), *rest = copy, *word;
		int count = 1;

		for (const char *p = words; *p != '\0'; p++)
			count += *p == '|';
		len += (size_t)snprintf(text + len, sizeof(text) - len, "*%d\r\n", count);
		while ((word = strsep(&rest, "|")) != NULL)
			len += (size_t)snprintf(
			    text + len, sizeof(text) - len, "$%zu\r\n%s\r\n", strlen(word), word);
		free(copy);
	}
	return parse(text, len);
}

static void
candidates_are_read(void **state)
{
	static const struct {
		const char *words;
		enum reply_fault fault;
		int priority;
		bool down, linked;
	} cases[] = {
		{ "name|x|ip|10.0.0.12|port|6379|flags|slave|master-link-status|ok|slave-priority|"
		  "100",
		    REPLY_FINE, 100, false, true },
		{ "ip|::1|port|1|flags|s_down,slave|master-link-status|err|slave-priority|0",
		    REPLY_FINE, 0, true, true },
		{ "ip|::1|port|1|flags|slave|master-link-status|err|slave-priority|1|master-link-down-time|20001|"
		  "down-after-milliseconds|2000",
		    REPLY_FINE, 1, false, false },
		{ "ip|::1|port|1|flags|slave|master-link-status|err|slave-priority|1|master-link-down-time|20000|"
		  "down-after-milliseconds|2000",
		    REPLY_FINE, 1, false, true },
		{ "ip|::1|port|1|flags|slave|master-link-status|err|slave-priority|1|master-link-down-time|-1000|"
		  "down-after-milliseconds|2000",
		    REPLY_FINE, 1, false, true },
		{ "ip|::1|port|1|flags|slave,o_down|master-link-status|ok|slave-priority|1",
		    REPLY_FINE, 1, true, true },
		{ "ip|::1|port|1|flags|slave,disconnected|master-link-status|ok|slave-priority|1",
		    REPLY_FINE, 1, true, true },
		{ "ip|::1|port|1|flags|slave|master-link-status|ok|slave-priority|-1",
		    REPLY_BAD_NUMBER, 0, 0, 0 },
		{ "ip|::1|port|0|flags|slave|master-link-status|ok|slave-priority|1",
		    REPLY_BAD_PORT, 0, 0, 0 },
		{ "port|1|flags|slave|master-link-status|ok|slave-priority|1", REPLY_MISSING_FIELD,
		    0, 0, 0 },
		{ "ip|::1|flags|slave|master-link-status|ok|slave-priority|1", REPLY_MISSING_FIELD,
		    0, 0, 0 },
		{ "ip|::1|port|1|master-link-status|ok|slave-priority|1", REPLY_MISSING_FIELD, 0, 0,
		    0 },
		{ "ip|::1|port|1|flags|slave|slave-priority|1", REPLY_MISSING_FIELD, 0, 0, 0 },
		{ "ip|::1|port|1|flags|slave|master-link-status|ok", REPLY_MISSING_FIELD, 0, 0, 0 },
		{ "ip", REPLY_WRONG_TYPE, 0, 0, 0 },
	};
	struct replication_candidate list[REPLICATION_MAX];
	int n;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redisReply *reply = replicas(cases[i].words, 1);

		assert_int_equal(replication_reply_candidates(reply, list, &n), cases[i].fault);
		if (cases[i].fault == REPLY_FINE) {
			assert_int_equal(n, 1);
			assert_int_equal(list[0].priority, cases[i].priority);
			assert_int_equal(list[0].down, cases[i].down);
			assert_int_equal(list[0].linked, cases[i].linked);
		} else {
			assert_int_equal(n, 0);
		}
		resp_free(reply);
	}
}

/* The first is what Sentinel remembers of a backup. */
static void
who_is_never_chosen_may_be_odd(void **state)
{
	static const char *const odd[] = {
		"ip|::1|port|0|flags|s_down,slave,disconnected|master-link-status|err|slave-priority|100",
		"ip|::1|port|0|flags|slave|master-link-status|ok|slave-priority|0",
		"flags|o_down",
		"slave-priority|0",
	};
	struct replication_candidate list[REPLICATION_MAX];
	int n;

	for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
		struct redisReply *reply = replicas(odd[i], REPLICATION_MAX + 1);

		assert_int_equal(replication_reply_candidates(reply, list, &n), REPLY_FINE);
		assert_int_equal(n, 0);
		resp_free(reply);
	}
}

static void
more_candidates_than_fit_are_counted(void **state)
{
	struct redisReply *reply =
	    replicas("ip|::1|port|1|flags|slave|master-link-status|ok|slave-priority|1",
	        REPLICATION_MAX + 1);
	struct replication_candidate list[REPLICATION_MAX];
	int n;

	assert_int_equal(replication_reply_candidates(reply, list, &n), REPLY_FINE);
	assert_int_equal(n, REPLICATION_MAX + 1);
	resp_free(reply);
	assert_int_equal(replication_reply_candidates(NULL, list, &n), REPLY_NO_CONNECTION);
}

#define ENTRY(flags_len, flags)                                                                    \
	"*10\r\n$2\r\nip\r\n$3\r\n::1\r\n$4\r\nport\r\n$1\r\n1\r\n$5\r\nflags\r\n$" flags_len      \
	"\r\n" flags                                                                               \
	"\r\n$18\r\nmaster-link-status\r\n$2\r\nok\r\n$14\r\nslave-priority\r\n$1\r\n1\r\n"

/* Parses an array of n entries as a connection does. Every `every`th one is `rare`. */
static enum resp_result
filtered(int n, const char *usual, int every, const char *rare, struct redisReply **reply)
{
	enum resp_result result = RESP_MORE;
	struct resp_reader r;
	const char *why;
	char head[32];

	assert_true(resp_reader_init(&r));
	r.discard = replication_reply_is_dead;
	snprintf(head, sizeof(head), "*%d\r\n", n);
	for (int i = 0; i <= n && result == RESP_MORE; i++) {
		const char *text = i == 0 ? head : i % every == 0 ? rare : usual;

		assert_true(resp_reader_feed(&r, text, strlen(text)));
		result = resp_reader_next(&r, reply, &why);
	}
	resp_reader_fini(&r);
	return result;
}

static void
dead_replicas_never_displace_live_ones(void **state)
{
	static const char dead[] = ENTRY("12", "s_down,slave"), live[] = ENTRY("5", "slave");
	struct replication_candidate list[REPLICATION_MAX];
	struct redisReply *reply;
	int n, listed, n_dead;

	assert_int_equal(filtered(30001, dead, 10000, live, &reply), RESP_REPLY);
	assert_int_equal(replication_reply_candidates(reply, list, &n), REPLY_FINE);
	assert_int_equal(n, REPLICATION_MAX);
	for (int i = 0; i < n; i++)
		assert_int_equal(list[i].down, i >= 3);
	replication_reply_count(reply, &listed, &n_dead);
	assert_int_equal(listed, 30001);
	assert_int_equal(n_dead, 29998);
	resp_free(reply);

	/* no flag yet, but it has never answered */
	reply = replicas(
	    "ip|::1|port|1|runid||flags|slave|master-link-status|err|slave-priority|1", 40);
	assert_int_equal(replication_reply_candidates(reply, list, &n), REPLY_FINE);
	assert_true(n == REPLICATION_MAX && list[0].down);
	resp_free(reply);

	/* SENTINEL INFO-CACHE */
	assert_int_equal(
	    filtered(9000, "*2\r\n:0\r\n$-1\r\n", 2, "*2\r\n:30001\r\n$1\r\nx\r\n", &reply),
	    RESP_REPLY);
	assert_int_equal(reply->elements, RESP_LIST_KEPT + 1);
	resp_free(reply);

	/* What is kept is limited as ever, and so is the length of the list. */
	assert_int_equal(filtered(2000, dead, 2, live, &reply), RESP_TOO_LARGE);
	assert_int_equal(filtered(5000, ":1\r\n", 1, ":1\r\n", &reply), RESP_TOO_LARGE);
	assert_int_equal(filtered(5000, "+a\r\n", 1, "+a\r\n", &reply), RESP_TOO_LARGE);
	assert_int_equal(filtered(5000, "*0\r\n", 1, "*0\r\n", &reply), RESP_TOO_LARGE);
	assert_int_equal(filtered(RESP_LIST_MAX + 1, dead, 1, dead, &reply), RESP_TOO_LARGE);
}

static void
a_plain_info_tells_what_a_redis_has(void **state)
{
	static const char body[] =
	    "run_id:abc\r\nuptime_in_seconds:7\r\nasync_loading:1\r\nloading_x:1\r\nloading:0\r\n"
	    "rdb_last_bgsave_status:ok\r\naof_enabled:1\r\naof_last_write_status:err\r\n"
	    "aof_current_size:88\r\nrdb_last_load_keys_expired:2\r\nexpired_keys:3\r\nrole:slave\r\n"
	    "master_sync_in_progress:1\r\nslave_repl_offset:16\r\nslave_priority:10\r\n"
	    "master_repl_offset:17\r\ndb0:keys=5,expires=1\r\ndb1:keys=4,expires=2";
	static struct replication_info info;
	char text[sizeof(body) + 16];
	int len = snprintf(text, sizeof(text), "$%zu\r\n%s\r\n", sizeof(body) - 1, body);
	struct redisReply *reply = parse(text, (size_t)len);

	assert_int_equal(replication_reply_info(reply, &info), REPLY_FINE);
	assert_string_equal(info.run_id, "abc");
	assert_true(info.uptime_s == 7 && !info.loading && info.syncing);
	assert_true(info.aof_error && !info.snapshot_error);
	assert_true(info.aof && info.aof_size == 88 && info.priority == 10);
	assert_true(info.offset == 17 && info.rated_offset == 16);
	assert_true(info.keys == 9 && info.expired == 5);
	resp_free(reply);
}

static const struct replication_info *
info_with(const char *fields)
{
	static const char start[] = "role:master\r\nmaster_repl_offset:1\r\nrun_id:a\r\n";
	static struct replication_info info;
	char text[512];
	int len = snprintf(
	    text, sizeof(text), "$%zu\r\n%s%s\r\n", strlen(start) + strlen(fields), start, fields);
	struct redisReply *reply = parse(text, (size_t)len);

	assert_int_equal(replication_reply_info(reply, &info), REPLY_FINE);
	resp_free(reply);
	return &info;
}

static void
the_error_of_a_disabled_append_only_file_is_ignored(void **state)
{
	assert_false(info_with("aof_enabled:0\r\naof_last_write_status:err")->aof_error);
	assert_true(info_with("aof_rewrite_in_progress:1")->aof_rewrite);
	assert_true(info_with("aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:1")->aof_rewrite);
	assert_false(info_with("aof_rewrite_in_progress:0")->aof_rewrite);
	assert_true(info_with("rdb_last_bgsave_status:err")->snapshot_error);
}

static void
only_a_multipart_append_only_file_has_a_count_of_rewrites(void **state)
{
	const struct replication_info *info = info_with("aof_enabled:1\r\naof_rewrites:3\r\n"
	                                                "aof_base_size:89");

	assert_true(info->aof_multipart && info->aof_rewrites == 3 && info->aof_base_size == 89);
	assert_true(info_with("aof_enabled:1\r\naof_rewrites:0")->aof_multipart);
	assert_false(info_with("aof_enabled:1\r\naof_rewrite_in_progress:0")->aof_multipart);
	assert_true(info_with("aof_enabled:1\r\naof_last_bgrewrite_status:ok")->aof_rewrite_ok);
	assert_false(info_with("aof_enabled:1\r\naof_last_bgrewrite_status:err")->aof_rewrite_ok);
}

static void
loaded_and_expired_keys_are_counted(void **state)
{
	assert_true(info_with("rdb_last_load_keys_loaded:0\r\nexpired_keys:1")->no_keys_loaded);
	assert_false(info_with("rdb_last_load_keys_loaded:0\r\nrdb_last_load_keys_expired:1")
	                 ->no_keys_loaded);
	assert_false(info_with("rdb_last_load_keys_loaded:10")->no_keys_loaded);
	assert_false(info_with("expired_keys:0")->no_keys_loaded);
	assert_int_equal(info_with("expired_subkeys:7\r\nexpired_keys:1")->expired, 8);
	assert_int_equal(info_with("expired_keys:1\r\nexpired_fields:6")->expired, 7);
}

static void
verdicts_are_read(void **state)
{
	static const struct {
		const char *text;
		enum replication_verdict verdict;
	} cases[] = {
		{ "+OK\r\n", REPLICATION_YES },
		{ "+OK 3 usable Sentinels. Quorum and failover authorization can be reached\r\n",
		    REPLICATION_YES },
		{ "+QUEUED\r\n", REPLICATION_NO },
		{ "-INPROG Failover already in progress\r\n", REPLICATION_IN_PROGRESS },
		{ "-NOGOODSLAVE No suitable replica to promote\r\n", REPLICATION_NO_REPLICA },
		{ "-NOQUORUM 1 usable Sentinels.\r\n", REPLICATION_NO },
		{ "-ERR No such master with that name\r\n", REPLICATION_NO },
		{ ":1\r\n", REPLICATION_NO },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redisReply *reply = parse(cases[i].text, strlen(cases[i].text));

		assert_int_equal(replication_reply_verdict(reply), cases[i].verdict);
		resp_free(reply);
	}
	assert_int_equal(replication_reply_verdict(NULL), REPLICATION_NO);
	assert_int_equal(
	    replication_reply_verdict(&(struct redisReply){ .type = REDIS_REPLY_ERROR }),
	    REPLICATION_NO);
}

static void
who_still_loads_says_so(void **state)
{
	static const struct {
		const char *bytes;
		bool loading;
	} cases[] = {
		{ "$33\r\n# Persistence\r\nloading:1\r\nasync:0\r\n", true },
		{ "$33\r\n# Persistence\r\nloading:0\r\nasync:1\r\n", false },
		{ "$17\r\nasync_loading:1\r\n\r\n", false },
		{ "$0\r\n\r\n", false },
		{ "-NOPERM no\r\n", false },
		{ ":1\r\n", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redisReply *reply = parse(cases[i].bytes, strlen(cases[i].bytes));

		assert_non_null(reply);
		assert_int_equal(replication_reply_loading(reply), cases[i].loading);
		resp_free(reply);
	}
}

static void
a_promoted_replica_reports_its_history_and_its_good_replicas(void **state)
{
	struct replication_info info;

	info_of("role:master\nmin_slaves_good_slaves:2\nmaster_replid:bb\nmaster_replid2:aa\n"
	        "master_repl_offset:900\nsecond_repl_offset:501\n",
	    &info);
	assert_true(info.master && info.needs_replicas);
	assert_int_equal(info.good_replicas, 2);
	assert_string_equal(info.id, "bb");
	assert_string_equal(info.previous_id, "aa");
	assert_int_equal(info.promoted_at, 500);
	for (int i = 0; i < 2; i++) {
		info_of(
		    i == 0
		        ? "role:slave\nmaster_repl_offset:9\nsecond_repl_offset:-1\nmin_slaves_good_slaves:x"
		        : "role:slave\nmaster_repl_offset:9\nsecond_repl_offset:0",
		    &info);
		assert_false(info.master || info.needs_replicas);
		assert_int_equal(info.promoted_at, 0);
	}
}

static void
denials_are_read(void **state)
{
	static const struct {
		const char *bytes;
		bool forbidden;
	} cases[] = {
		{ "*0\r\n", false },
		{ "-NOPERM no\r\n", true },
		{ "-ERR unknown command 'REPLICAOF'\r\n", true },
		{ "-ERR Invalid master port\r\n", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redisReply *reply = parse(cases[i].bytes, strlen(cases[i].bytes));

		assert_int_equal(replication_reply_forbidden(reply), cases[i].forbidden);
		resp_free(reply);
	}
	assert_false(replication_reply_forbidden(NULL));
}

static void
info_tells_of_keys_persistence_and_the_link(void **state)
{
	struct replication_info info;

	assert_int_equal(
	    info_of("role:slave\nmaster_repl_offset:7\naof_enabled:1\nmaster_link_status:up\n"
	            "db0:keys=12,expires=3\ndb1:keys=x\ndb2:expires=1\ndb3:keys=30\n",
	        &info),
	    REPLY_FINE);
	assert_true(info.aof && info.linked);
	assert_int_equal(info.keys, 42);
	assert_int_equal(
	    info_of("role:slave\nmaster_repl_offset:7\naof_enabled:0\nmaster_link_status:down\n",
	        &info),
	    REPLY_FINE);
	assert_false(info.aof || info.linked);
	assert_int_equal(info.keys, 0);
}

static void
an_entry_without_an_age_is_no_hidden_replica(void **state)
{
	static const char bytes[] = "*2\r\n+m\r\n*2\r\n*2\r\n+5\r\n+replica_announced:0\r\n"
	                            "*2\r\n:5\r\n+replica_announced:0\r\n";
	struct redisReply *reply = parse(bytes, sizeof(bytes) - 1);
	int n;

	assert_int_equal(replication_reply_hidden(reply, &n), REPLY_FINE);
	assert_int_equal(n, 1);
	resp_free(reply);
}

static void
the_masters_info_is_read_from_sentinels_cache(void **state)
{
	static const struct {
		const char *bytes;
		enum reply_fault fault;
	} cases[] = {
		{ "-NOPERM no\r\n", REPLY_NO_PERMISSION },
		{ "*2\r\n+m\r\n*0\r\n", REPLY_WRONG_TYPE },
		{ "*2\r\n+m\r\n*1\r\n:5\r\n", REPLY_WRONG_TYPE },
		{ "*2\r\n+m\r\n*1\r\n*2\r\n:5\r\n$32\r\nrole:master\nmaster_repl_offset:7\r\n",
		    REPLY_FINE },
	};
	static struct replication_info info;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redisReply *reply = parse(cases[i].bytes, strlen(cases[i].bytes));

		assert_int_equal(replication_reply_cached_master(reply, &info), cases[i].fault);
		resp_free(reply);
	}
	assert_int_equal(info.offset, 7);
}

static void
an_incomplete_reply_leaves_nothing_to_free(void **state)
{
	struct redisReply *reply = parse("*2\r\n+m\r\n", 8);

	assert_null(reply);
	resp_free(reply);
}

static bool
holds_for(bool (*question)(const struct redisReply *), const char *bytes)
{
	struct redisReply *reply = parse(bytes, strlen(bytes));
	bool yes;

	assert_non_null(reply);
	yes = question(reply);
	resp_free(reply);
	return yes;
}

static void
a_load_or_an_error_says_nothing_of_the_append_only_file(void **state)
{
	static const struct {
		const char *bytes;
		enum reply_aof aof;
	} cases[] = {
		{ "+aof_enabled:1\r\n", AOF_ON },
		{ "$39\r\naof_enabled:1\naof_last_write_status:err\r\n", AOF_FAILING },
		{ "$39\r\naof_enabled:0\naof_last_write_status:err\r\n", AOF_OFF },
		{ "$23\r\nloading:1\naof_enabled:0\r\n", AOF_UNKNOWN },
		{ "$29\r\nasync_loading:1\naof_enabled:0\r\n", AOF_UNKNOWN },
		{ "+loading:0\r\n", AOF_UNKNOWN },
		{ "-aof_enabled:0\r\n", AOF_UNKNOWN },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct redisReply *reply = parse(cases[i].bytes, strlen(cases[i].bytes));

		assert_non_null(reply);
		assert_int_equal(replication_reply_aof(reply), cases[i].aof);
		resp_free(reply);
	}
}

static void
a_risk_is_reported_only_when_info_says_so(void **state)
{
	assert_true(holds_for(replication_reply_lonely, "+min_slaves_good_slaves:0\r\n"));
	assert_false(holds_for(replication_reply_lonely, "+min_slaves_good_slaves:1\r\n"));
	assert_false(holds_for(replication_reply_lonely, "+role:master\r\n"));
	assert_false(holds_for(replication_reply_lonely, "-min_slaves_good_slaves:0\r\n"));
	assert_false(
	    replication_reply_forbidden(&(struct redisReply){ .type = REDIS_REPLY_ERROR }));
}

static void
only_a_replica_can_be_dead(void **state)
{
	assert_true(holds_for(replication_reply_is_dead, "*2\r\n+flags\r\n+slave,s_down\r\n"));
	assert_false(holds_for(replication_reply_is_dead, "*2\r\n+flags\r\n+master,s_down\r\n"));
	assert_false(holds_for(replication_reply_is_dead, "*2\r\n+name\r\n+a\r\n"));
	assert_true(holds_for(replication_reply_is_dead, "*2\r\n:5\r\n$-1\r\n"));
	assert_false(holds_for(replication_reply_is_dead, "*2\r\n:5\r\n+role:slave\r\n"));
	assert_true(holds_for(replication_reply_is_dead, "*2\r\n:30001\r\n+role:slave\r\n"));
}

/* A replica whose link is down, with these fields besides. */
static struct replication_candidate
candidate_with(const char *fields)
{
	struct replication_candidate all[REPLICATION_MAX];
	struct redisReply *reply;
	char words[512];
	int n;

	snprintf(words, sizeof(words),
	    "ip|10.0.0.12|port|6379|flags|slave|master-link-status|err|slave-priority|100|%s",
	    fields);
	reply = replicas(words, 1);
	assert_int_equal(replication_reply_candidates(reply, all, &n), REPLY_FINE);
	assert_int_equal(n, 1);
	resp_free(reply);
	return all[0];
}

static void
optional_fields_of_a_candidate_are_read_or_have_defaults(void **state)
{
	struct replication_candidate c = candidate_with(
	    "runid|abc|role-reported|master|info-refresh|30|last-ok-ping-reply|40|slave-repl-offset|50");

	assert_true(c.master && !c.down);
	assert_true(c.age_ms == 30 && c.pong_ms == 40 && c.offset == 50);
	c = candidate_with(
	    "role-reported|slave|info-refresh|x|last-ok-ping-reply|x|slave-repl-offset|x");
	assert_true(!c.master && c.age_ms == -1 && c.pong_ms == 0 && c.offset == 0);
	assert_true(candidate_with("info-refresh|0").age_ms == -1);
	c = candidate_with("info-refresh|2147483648|last-ok-ping-reply|4294967296");
	assert_true(c.age_ms == 2147483648 && c.pong_ms == 4294967296);
	assert_true(candidate_with("info-refresh|1700000000000").age_ms == -1);
}

static void
a_link_is_stale_only_by_two_valid_numbers(void **state)
{
	assert_false(
	    candidate_with("master-link-down-time|10001|down-after-milliseconds|1000").linked);
	assert_true(
	    candidate_with("master-link-down-time|10000|down-after-milliseconds|1000").linked);
	assert_true(candidate_with("master-link-down-time|10001").linked);
	assert_true(candidate_with("master-link-down-time|x|down-after-milliseconds|1000").linked);
	assert_true(candidate_with("master-link-down-time|10001|down-after-milliseconds|x").linked);
}

static void
a_dual_channel_sync_is_one_replica(void **state)
{
#define HEAD                                                                                       \
	"role:master\nmaster_repl_offset:9\nslave0:ip=10.0.0.13,port=6379,state=online,offset=9,type=replica\n"
#define SNAPSHOT "slave1:ip=10.0.0.12,port=6379,state=online,offset=0,lag=0,type=rdb-channel\n"
#define STREAM "slave2:ip=10.0.0.12,port=6379,state=online,offset=7,lag=0,type=replica\n"
	static const char *const replies[] = { HEAD SNAPSHOT, HEAD SNAPSHOT STREAM,
		HEAD STREAM SNAPSHOT };
	struct replication_info info;

	for (int i = 0; i < 3; i++) {
		assert_int_equal(info_of(replies[i], &info), REPLY_FINE);
		assert_int_equal(info.n, 2);
		assert_int_equal(info.replica[1].online, i > 0);
		assert_int_equal(info.replica[1].offset, i > 0 ? 7 : 0);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(info_is_read),
		cmocka_unit_test(a_single_replica_is_read_by_its_number),
		cmocka_unit_test(a_sentinel_tells_of_tilt_and_counts_replicas),
		cmocka_unit_test(only_valkeys_releases_since_the_fix_need_direct_hellos),
		cmocka_unit_test(what_expires_on_valkey_9_2_is_no_change),
		cmocka_unit_test(a_masters_name_may_contain_a_comma),
		cmocka_unit_test(who_is_not_announced_counts_if_it_could_be_promoted),
		cmocka_unit_test(a_promoted_replica_reports_its_history_and_its_good_replicas),
		cmocka_unit_test(denials_are_read),
		cmocka_unit_test(odd_info_is_refused),
		cmocka_unit_test(one_odd_line_spoils_no_other),
		cmocka_unit_test(more_replicas_than_fit_are_counted),
		cmocka_unit_test(candidates_are_read),
		cmocka_unit_test(who_is_never_chosen_may_be_odd),
		cmocka_unit_test(more_candidates_than_fit_are_counted),
		cmocka_unit_test(dead_replicas_never_displace_live_ones),
		cmocka_unit_test(a_plain_info_tells_what_a_redis_has),
		cmocka_unit_test(the_error_of_a_disabled_append_only_file_is_ignored),
		cmocka_unit_test(only_a_multipart_append_only_file_has_a_count_of_rewrites),
		cmocka_unit_test(loaded_and_expired_keys_are_counted),
		cmocka_unit_test(the_masters_info_is_read_from_sentinels_cache),
		cmocka_unit_test(verdicts_are_read),
		cmocka_unit_test(who_still_loads_says_so),
		cmocka_unit_test(info_tells_of_keys_persistence_and_the_link),
		cmocka_unit_test(an_entry_without_an_age_is_no_hidden_replica),
		cmocka_unit_test(an_incomplete_reply_leaves_nothing_to_free),
		cmocka_unit_test(a_load_or_an_error_says_nothing_of_the_append_only_file),
		cmocka_unit_test(a_risk_is_reported_only_when_info_says_so),
		cmocka_unit_test(only_a_replica_can_be_dead),
		cmocka_unit_test(optional_fields_of_a_candidate_are_read_or_have_defaults),
		cmocka_unit_test(a_link_is_stale_only_by_two_valid_numbers),
		cmocka_unit_test(a_dual_channel_sync_is_one_replica),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
