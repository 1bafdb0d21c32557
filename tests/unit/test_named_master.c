/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether a host name that Sentinel reports is the local Redis. This host is 10.0.0.11 and
 * 2001:db8::11; the name server, the clock and Redis are stand-ins. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/address.h"
#include "cluster/master.h"
#include "cluster/named_master.h"
#include "cluster/sample.h"
#include "net/ifcache.h"
#include "net/resolver.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "vip/vip.h"

static svip_ms now = 1000000;
static struct set_instance conf;
static struct settings set = { .n_nodes = 2, .lease_ms = 2000 };
static struct svip_host master;
static struct slot *slot;

static struct {
	resolver_done *done; /* NULL: none is under way */
	void *ctx;
	int count;
} lookup;
static redis_server_told *info_told; /* NULL: Redis was not asked */

/*
 * These replace whole modules, which the linker then does not take from the libraries. Its --wrap
 * could replace single functions, but does not work with link-time optimisation.
 */

svip_ms
clock_ms(void)
{
	return now;
}

void
log_fields(enum set_loglevel level, const struct log_field *field, int n, const char *fmt, ...)
{
}

int
vip_local_on(const struct svip_addr *a)
{
	const char *text = svip_addr_shown(a);

	if (strcmp(text, "172.17.0.1") == 0)
		return 3;
	if (strcmp(text, "10.0.0.11") == 0 || strcmp(text, "2001:db8::11") == 0 ||
	    strcmp(text, "10.0.0.50") == 0)
		return 2;
	return svip_addr_loopback(a);
}

const struct rtnl_link *
vip_link(int instance)
{
	static const struct rtnl_link eth0 = { .ifindex = 2 };

	return &eth0;
}

int
ifcache_owner(const struct svip_addr *a)
{
	return strcmp(svip_addr_shown(a), "10.0.0.50") == 0 ? 0 : -1;
}

struct resolver *
resolver_start(struct ev_loop *loop, const char *name, resolver_done *done, void *ctx)
{
	lookup.done = done;
	lookup.ctx = ctx;
	lookup.count++;
	return (struct resolver *)&lookup;
}

void
resolver_cancel(struct resolver *r)
{
	if (r != NULL)
		lookup.done = NULL;
}

int
redis_server_info(
    struct redis_server *r, int instance, enum redis_server_info what, redis_server_told *told)
{
	info_told = told;
	return 0;
}

int
redis_server_get_setting(
    struct redis_server *r, int instance, const char *name, redis_server_setting *told)
{
	return 0;
}

void
sentinel_poll(struct sentinels *s, int instance)
{
}

/* Ends the lookup that is under way with these addresses; "": it fails. */
static void
dns_answers(const char *addresses)
{
	struct svip_addr list[RESOLVER_ADDRESSES_MAX];
	resolver_done *done = lookup.done;
	char text[200];
	int n = 0;

	assert_non_null(done);
	snprintf(text, sizeof(text), "%s", addresses);
	for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " "))
		assert_true(svip_addr_parse(word, &list[n++]));
	lookup.done = NULL;
	done(lookup.ctx, list, n, "no answer");
}

/* A Sentinel reports the master with this run id; "": it has none yet. */
static bool
is_own(const char *run_id)
{
	return named_master_is_own(
	    0, &master, *run_id != '\0' ? svip_hash(run_id, strlen(run_id)) | 1 : 0);
}

static void
name_resolves_to(const char *addresses)
{
	now += 31000;
	(void)is_own("");
	dns_answers(addresses);
}

static void
redis_starts_as(const char *run_id)
{
	struct replication_info info = { .master = true };

	sample_connection(0);
	named_master_connection(0);
	info_told = NULL;
	(void)is_own("");
	assert_non_null(info_told);
	strcpy(info.run_id, run_id);
	info_told(0, now, &info, REPLY_FINE, "");
}

/* Each test has a name that was never looked up. */
static int
fresh_name(void **state)
{
	static int n;
	struct context *d = context_get();

	d->set = &set;
	slot = &d->slot[0];
	*slot = (struct slot){ .conf = &conf, .errors = &d->errors[0] };
	conf = (struct set_instance){ .id = 1 };
	assert_true(svip_host_parse("10.0.0.11", 6379, &conf.redis));
	assert_true(svip_host_addr(&conf.redis, &set.node[0]));
	assert_true(svip_addr_parse("10.0.0.12", &set.node[1]));
	assert_true(svip_host_parse(text_of("db%d.example", n++), 6379, &master));
	sample_connection(0);
	named_master_connection(0);
	lookup.done = NULL;
	lookup.count = 0;
	return 0;
}

static void
a_name_is_own_only_if_it_can_mean_no_other_host(void **state)
{
	static const struct {
		const char *addresses;
		bool own;
		enum name_fault fault;
	} cases[] = {
		{ "10.0.0.11", true, NAME_FINE },
		{ "10.0.0.12", false, NAME_FINE },
		{ "2001:db8::11 10.0.0.11", true, NAME_FINE },
		{ "127.0.1.1", false, NAME_LOOPBACK },
		{ "127.0.1.1 10.0.0.11", true, NAME_FINE },
		{ "::1 127.0.0.1", false, NAME_LOOPBACK },
		{ "10.0.0.50", false, NAME_VIRTUAL },
		{ "10.0.0.11 10.0.0.50", false, NAME_VIRTUAL },
		{ "10.0.0.11 10.0.0.12", false, NAME_SHARED },
		{ "10.0.0.99 10.0.0.11", false, NAME_SHARED },
		{ "172.17.0.1", false, NAME_FINE }, /* every host may have it */
		{ "172.17.0.1 10.0.0.11", true, NAME_FINE },
	};
	const char *why;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		name_resolves_to(cases[i].addresses);
		if (is_own("") != cases[i].own || redis_is_own(0, &master, &why) != cases[i].own ||
		    slot->names.fault != cases[i].fault)
			fail_msg("%s: fault %d", cases[i].addresses, slot->names.fault);
	}
}

static void
another_port_is_another_redis(void **state)
{
	name_resolves_to("10.0.0.11");
	redis_starts_as("port");
	master.port = 6380;
	assert_false(is_own(""));
	assert_false(is_own("port"));
}

static void
with_announce_no_name_is_looked_up(void **state)
{
	const char *why;

	assert_true(svip_host_parse("other.example", 6379, &conf.announce));
	assert_false(redis_goes_by_name(0, &master));
	assert_false(redis_is_own(0, &master, &why));
	assert_true(redis_is_own(0, &conf.announce, &why));
	assert_int_equal(lookup.count, 0);
}

static void
a_slow_name_server_is_asked_once_and_not_waited_for(void **state)
{
	for (int i = 0; i < 20; i++, now += 400)
		assert_false(is_own(""));
	assert_int_equal(lookup.count, 1);
	dns_answers("10.0.0.11");
	assert_true(is_own(""));
	assert_int_equal(lookup.count, 1);
}

static void
the_last_answer_outlasts_failed_lookups_but_no_handover_connects_to_it(void **state)
{
	struct svip_host host = master;

	name_resolves_to("10.0.0.11");
	name_resolves_to("");
	assert_true(is_own(""));
	host_names_forget();
	assert_true(is_own(""));
	assert_false(host_names_resolve(&host));
	dns_answers("");
	assert_true(is_own(""));
	assert_true(host_names_resolve(&host));
	assert_string_equal(host.name, master.name);
}

static void
a_sentinel_that_reaches_another_redis_confirms_nothing(void **state)
{
	name_resolves_to("10.0.0.11");
	redis_starts_as("here");
	assert_true(is_own("here"));
	assert_false(is_own("there"));
	assert_true(is_own("here"));
	assert_int_equal(slot->names.fault, NAME_OTHER_REDIS);
	assert_string_equal(slot->errors->name.name, master.name);
}

static void
the_run_id_decides_when_the_name_has_moved_or_has_no_address(void **state)
{
	redis_starts_as("mine");
	assert_true(is_own("mine"));
	dns_answers("10.0.0.12");
	assert_true(is_own("mine"));
	assert_false(is_own("theirs"));
	assert_false(is_own(""));
	name_resolves_to("10.0.0.50"); /* Sentinel reaches whoever holds */
	assert_false(is_own("mine"));
}

static void
a_restart_of_redis_is_no_contradiction(void **state)
{
	name_resolves_to("10.0.0.11");
	redis_starts_as("first");
	sample_connection(0);
	named_master_connection(0);
	assert_true(is_own("second")); /* Sentinel has been quicker than svipd */
	redis_starts_as("second");
	for (int i = 0; i < 5; i++) /* new connections to the same process */
		redis_starts_as("second");
	assert_true(is_own("first"));
	assert_true(is_own("second"));
}

static void
names_that_are_out_of_use_make_room(void **state)
{
	const struct svip_addr *addr;

	for (int i = 0; i < 100; i++)
		(void)host_names_last(text_of("old%d.example", i), &addr);
	now += 61000;
	name_resolves_to("10.0.0.11");
	assert_true(is_own(""));
}

int
main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, fresh_name)
	const struct CMUnitTest tests[] = {
		TEST(a_name_is_own_only_if_it_can_mean_no_other_host),
		TEST(another_port_is_another_redis),
		TEST(with_announce_no_name_is_looked_up),
		TEST(a_slow_name_server_is_asked_once_and_not_waited_for),
		TEST(the_last_answer_outlasts_failed_lookups_but_no_handover_connects_to_it),
		TEST(a_sentinel_that_reaches_another_redis_confirms_nothing),
		TEST(the_run_id_decides_when_the_name_has_moved_or_has_no_address),
		TEST(a_restart_of_redis_is_no_contradiction),
		TEST(names_that_are_out_of_use_make_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
