/* SPDX-License-Identifier: BSD-2-Clause */
/* The replies of the readiness check, well-formed and not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "wire/config_reply.h"
#include "wire/hiredis_codec.h"
#include "wire/readiness_reply.h"

static struct redisReply pool[256], *pointers[256];
static size_t used, pointed;

static struct redisReply *
text(int type, const char *s)
{
	pool[used] = (struct redisReply){ .type = type, .str = (char *)s, .len = strlen(s) };
	return &pool[used++];
}

/* An array of these words, which spaces separate. */
static struct redisReply *
words(const char *s)
{
	struct redisReply *r = text(REDIS_REPLY_ARRAY, "");

	r->element = &pointers[pointed];
	for (; *s != '\0'; s += strspn(s, " "), r->elements++) {
		pointers[pointed] = text(REDIS_REPLY_STRING, s);
		s += pointers[pointed++]->len = strcspn(s, " ");
	}
	return r;
}

static void
a_setting_is_a_number_or_a_boolean_or_unknown(void **state)
{
	static const struct {
		const char *value;
		int number;
	} cases[] = { { "yes", 1 }, { "no", 0 }, { "", 0 }, { "0", 0 }, { "2", 2 },
		{ "2147483647", INT32_MAX }, { "2147483648", SETTING_UNKNOWN },
		{ "0000000000000001", SETTING_UNKNOWN }, { "-1", SETTING_UNKNOWN },
		{ "maybe", SETTING_UNKNOWN }, { "3600 1", SETTING_UNKNOWN } };
	struct redisReply *reply = words("name value");

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		reply->element[1] = text(REDIS_REPLY_STRING, cases[i].value);
		assert_int_equal(config_reply_number(reply), cases[i].number);
	}
	reply->element[1] = text(REDIS_REPLY_INTEGER, "2");
	assert_int_equal(config_reply_number(reply), SETTING_UNKNOWN);
	assert_int_equal(config_reply_number(words("")), SETTING_UNKNOWN);
	assert_int_equal(config_reply_number(text(REDIS_REPLY_ERROR, "NOPERM")), SETTING_UNKNOWN);
	assert_int_equal(config_reply_number(NULL), SETTING_UNKNOWN);
}

static void
a_setting_is_copied_within_the_buffer(void **state)
{
	char out[8];

	assert_int_equal(config_reply_text(words("name 123\t567"), out, sizeof(out)), 7);
	assert_string_equal(out, "123?567");
	assert_int_equal(config_reply_text(words("name 123456789"), out, sizeof(out)), 9);
	assert_string_equal(out, "1234567");
	assert_int_equal(config_reply_text(words("name secret"), NULL, 0), 6);
}

static void
a_monitor_needs_all_its_numbers(void **state)
{
	static const char *const bad[] = { "name m", "quorum two", "quorum 2",
		"quorum 2 down-after-milliseconds 1",
		"quorum 2 down-after-milliseconds 1 failover-timeout 1" };
	struct readiness_monitor m;

	assert_int_equal(
	    readiness_reply_monitor(
	        words(
	            "quorum 2 down-after-milliseconds 5000 failover-timeout 99999999999 num-slaves 3 failover-state reconf_slaves"),
	        &m),
	    REPLY_FINE);
	assert_true(m.quorum == 2 && m.down_after_ms == 5000 && m.replicas == 3);
	assert_int_equal(m.failover_timeout_ms, INT32_MAX);
	assert_string_equal(m.failover_state, "reconf_slaves");
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(readiness_reply_monitor(words(bad[i]), &m), REPLY_MISSING_FIELD);
	assert_int_equal(
	    readiness_reply_monitor(text(REDIS_REPLY_ERROR, "NOPERM no"), &m), REPLY_NO_PERMISSION);
}

static void
voters_are_down_or_have_voted(void **state)
{
	struct redisReply *each[] = {
		words(
		    "ip 10.0.0.1 port 1 flags s_down,sentinel last-ok-ping-reply 9000 voted-leader-epoch 7"),
		words(
		    "ip 10.0.0.2 port 1 flags s_down last-ok-ping-reply 1100 voted-leader-epoch x"),
		words("ip 10.0.0.3 port 1"), words("ip 10.0.0.4")
	};
	struct redisReply all = { .type = REDIS_REPLY_ARRAY, .element = each, .elements = 3 };
	static struct readiness_voters v;

	assert_int_equal(readiness_reply_voters(&all, &v), REPLY_FINE);
	assert_true(v.n == 3 && v.voter[0].down && !v.voter[1].down && !v.voter[2].down);
	assert_true(v.voter[0].voted_epoch == 7 && v.voter[1].voted_epoch == 0);
	each[2] = words("ip 10.0.0.3 port 1 flags sentinel");
	assert_int_equal(readiness_reply_voters(&all, &v), REPLY_FINE);
	assert_false(v.voter[2].down);
	all.elements = 4;
	assert_int_equal(readiness_reply_voters(&all, &v), REPLY_MISSING_FIELD);
	assert_int_equal(v.n, 0);
}

static void
info_tells_of_refused_writes(void **state)
{
	struct readiness_writes w;

	readiness_reply_writes(
	    text(REDIS_REPLY_STRING,
	        "# Memory\r\nused_memory:900\r\nused_memory_rss:5\r\nmaxmemory:800\r\nmaxmemory_policy:noeviction\r\n"
	        "mem_not_counted_for_evict:200\r\n\r\n\naof_enabled:1\r\naof_last_write_status:err\r\nerrorstat_OOM:count=12,new=1\r\n"
	        "errorstat_MISCONF:count=x\nerrorstat_NOREPLICAS:"),
	    &w);
	assert_true(w.used_memory == 700 && w.maxmemory == 800 && w.noeviction && w.aof_error);
	assert_true(w.refused[REFUSAL_OOM] == 12 && w.refused[REFUSAL_MISCONF] == 0);
	readiness_reply_writes(
	    text(REDIS_REPLY_STRING,
	        "used_memory:1\nmem_not_counted_for_evict:2\nmaxmemory_policy:allkeys-lru\naof_last_write_status:ok\n"),
	    &w);
	assert_true(w.used_memory == 0 && !w.noeviction && !w.aof_error);
	readiness_reply_writes(
	    text(REDIS_REPLY_STRING, "mem_clients_slaves:7\r\nmem_clients_normal:300\r\n"), &w);
	assert_int_equal(w.client_buffers, 300);
	readiness_reply_writes(
	    text(REDIS_REPLY_STRING, "aof_enabled:0\r\naof_last_write_status:err\r\n"), &w);
	assert_false(w.aof_error);
	readiness_reply_writes(NULL, &w);
	assert_int_equal(w.maxmemory, 0);
}

static void
info_tells_of_a_failover_command_and_of_failed_logins(void **state)
{
	static const struct {
		const char *info;
		bool in_failover;
		uint64_t failed_logins;
	} cases[] = {
		{ "master_failover_state:waiting-for-sync\r\n", true, 0 },
		{ "master_failover_state:failover-in-progress\r\n", true, 0 },
		{ "master_failover_state:no-failover\r\n", false, 0 },
		{ "errorstat_WRONGPASS:count=7\r\n", false, 7 },
	};
	struct readiness_writes w;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		readiness_reply_writes(text(REDIS_REPLY_STRING, cases[i].info), &w);
		assert_int_equal(w.in_failover, cases[i].in_failover);
		assert_int_equal(w.failed_logins, cases[i].failed_logins);
	}
}

static void
info_tells_of_evictions_and_rejected_commands(void **state)
{
	struct readiness_writes w;

	readiness_reply_writes(
	    text(REDIS_REPLY_STRING,
	        "maxmemory_policy:volatile-ttl\r\naof_enabled:1\r\nevicted_keys:7\r\nunexpected_error_replies:3\r\n"),
	    &w);
	assert_string_equal(w.policy, "volatile-ttl");
	assert_true(!w.noeviction && w.evicted == 7 && w.rejected == 3);
}

static void
info_tells_of_the_port_and_the_clients(void **state)
{
	struct readiness_writes w;

	readiness_reply_writes(
	    text(REDIS_REPLY_STRING,
	        "tcp_port:6380\r\nconnected_clients:9\r\nmaxclients:100\r\nerrorstat_NOPERM:count=2\r\n"),
	    &w);
	assert_true(w.port == 6380 && w.clients == 9 && w.maxclients == 100 && w.denied == 2);
}

static void
words_are_joined_within_the_buffer(void **state)
{
	char out[8];

	assert_int_equal(readiness_reply_words(words("a b\tc"), out, sizeof(out)), 5);
	assert_string_equal(out, "a b?c");
	assert_int_equal(readiness_reply_words(words("1234567"), out, sizeof(out)), 7);
	assert_string_equal(out, "1234567");
	assert_int_equal(readiness_reply_words(words("1234567 8 9"), out, sizeof(out)), 11);
	assert_int_equal(readiness_reply_words(words(""), out, sizeof(out)), -1);
	assert_int_equal(
	    readiness_reply_words(text(REDIS_REPLY_ERROR, "NOPERM"), out, sizeof(out)), -1);
}

static void
only_one_error_means_an_unknown_command(void **state)
{
	assert_true(readiness_reply_unknown_command(
	    text(REDIS_REPLY_ERROR, "ERR unknown command 'CONFIG'")));
	assert_false(readiness_reply_unknown_command(
	    text(REDIS_REPLY_ERROR, "ERR wrong number of arguments")));
	assert_false(
	    readiness_reply_unknown_command(text(REDIS_REPLY_STRING, "ERR unknown command")));
	assert_false(
	    readiness_reply_unknown_command(&(struct redisReply){ .type = REDIS_REPLY_ERROR }));
	assert_false(readiness_reply_unknown_command(NULL));
}

static void
writes_can_be_paused_from_redis_6_2_on(void **state)
{
	static const char *const old[] = { "redis_version:5.0.14\r\n", "redis_version:6.0.16\r\n" };
	static const char *const others[] = { "redis_version:6.2.0\r\n", "redis_version:7.0.15\r\n",
		"redis_version:10.0.1\r\n", "redis_version:6\r\n", "redis_version:x.0\r\n",
		"gcc_version:4.8.5\r\n" };
	struct readiness_writes w;

	for (size_t i = 0; i < sizeof(old) / sizeof(old[0]); i++) {
		readiness_reply_writes(text(REDIS_REPLY_STRING, old[i]), &w);
		assert_true(w.cannot_pause);
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		readiness_reply_writes(text(REDIS_REPLY_STRING, others[i]), &w);
		assert_false(w.cannot_pause);
	}
}

static void
modules_that_are_built_in_are_not_counted(void **state)
{
	assert_int_equal(config_reply_modules(text(REDIS_REPLY_STRING,
	                     "# Modules\r\nmodule:name=vectorset,ver=1\r\nmodule:name=lua,ver=1\r\n"
	                     "module:name=luadb,ver=1\r\nmodule:name=search,ver=2\r\n")),
	    2);
	assert_int_equal(config_reply_modules(NULL), 0);
}

static void
modules_from_module_load_were_not_there_at_the_start(void **state)
{
	static const struct {
		const char *stats;
		int at_start;
	} cases[] = { { "\r\n\ncmdstat_module|list:calls=1,failed_calls=0\r\n", 3 },
		{ "cmdstat_module|load:calls=3,usec_per_call=1.50,usec=4,,failed_calls=2\r\n", 2 },
		{ "cmdstat_module|load:calls=1\r\ncmdstat_module|loadex:calls=1\r\n", 1 },
		{ "cmdstat_module|load:calls=2\r\ncmdstat_module|unload:calls=1\r\n", 2 },
		{ "cmdstat_module|unload:calls=1\r\n", 3 },
		{ "cmdstat_module|load:calls=2147483647\r\n", 0 } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(
		    config_reply_modules_at_start(3, text(REDIS_REPLY_STRING, cases[i].stats)),
		    cases[i].at_start);
	assert_int_equal(config_reply_modules_at_start(3, text(REDIS_REPLY_ERROR, "NOAUTH")), 3);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_setting_is_a_number_or_a_boolean_or_unknown),
		cmocka_unit_test(a_setting_is_copied_within_the_buffer),
		cmocka_unit_test(a_monitor_needs_all_its_numbers),
		cmocka_unit_test(voters_are_down_or_have_voted),
		cmocka_unit_test(info_tells_of_refused_writes),
		cmocka_unit_test(info_tells_of_a_failover_command_and_of_failed_logins),
		cmocka_unit_test(info_tells_of_evictions_and_rejected_commands),
		cmocka_unit_test(info_tells_of_the_port_and_the_clients),
		cmocka_unit_test(words_are_joined_within_the_buffer),
		cmocka_unit_test(only_one_error_means_an_unknown_command),
		cmocka_unit_test(writes_can_be_paused_from_redis_6_2_on),
		cmocka_unit_test(modules_that_are_built_in_are_not_counted),
		cmocka_unit_test(modules_from_module_load_were_not_there_at_the_start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
