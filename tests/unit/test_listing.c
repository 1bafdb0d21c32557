/* SPDX-License-Identifier: BSD-2-Clause */
/* Which of the addresses that Sentinel knows is the local Redis. This host, 10.0.0.11, has its
 * virtual addresses on the same interface, and 172.17.0.1 on another one, as every host may. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "net/ifcache.h"
#include "readiness/listing.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "vip/vip.h"

/* In place of the kernel's word. */
int
vip_local_on(const struct svip_addr *a)
{
	static const char *const local[] = { "127.0.0.1", "10.0.0.11", "172.17.0.1" };

	for (int i = 0; i < 3; i++) {
		if (strcmp(svip_addr_shown(a), local[i]) == 0)
			return i + 1;
	}
	return 0;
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

static void
the_local_redis_is_missed_unless_svipd_would_follow_it(void **state)
{
	static const struct {
		const char *master, *replica;
		bool here;
		const char *known; /* what people are told to look at */
	} cases[] = {
		{ "10.0.0.12", "10.0.0.11", true, "" },
		{ "10.0.0.12", "10.0.0.13", false, "10.0.0.13" },
		{ "10.0.0.12", "172.17.0.1", false, "172.17.0.1" },
		/* to announce this one would be dangerous */
		{ "10.0.0.12", "127.0.0.1", false, "10.0.0.12" },
		/* this node's Redis may be that master: it mustn't be told to follow itself */
		{ "10.0.0.50", "10.0.0.13", true, "" },
		{ "127.0.0.1", "10.0.0.13", true, "" },
		{ "172.17.0.1", "10.0.0.13", true, "" },
	};
	static struct set_instance conf;
	static struct settings set = { .n_nodes = 2 };
	static struct survey f = { .n_sentinels = 1,
		.sentinel[0] = { .listed = true, .n_replicas = 1 } };
	struct context *d = context_get();
	struct slot *slot = &d->slot[0];

	d->set = &set;
	slot->conf = &conf;
	slot->errors = &d->errors[0];
	d->core.inst[0].used = d->core.inst[0].view[0].valid = true;
	assert_true(svip_host_parse("10.0.0.11", 6379, &conf.redis));
	assert_true(svip_host_addr(&conf.redis, &set.node[0]));
	assert_true(svip_addr_parse("10.0.0.12", &set.node[1]));
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		memset(slot->errors, 0, sizeof(*slot->errors));
		slot->listing.absent = 0;
		assert_true(svip_host_parse(cases[i].master, 6379, &d->core.master[0][0]));
		assert_true(
		    svip_host_parse(cases[i].replica, 6379, &f.sentinel[0].replica[0].host));
		listing_note(0, &f, slot->listing.next);
		assert_int_equal(slot->listing.absent, !cases[i].here);
		assert_string_equal(slot->errors->known.name, cases[i].known);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_local_redis_is_missed_unless_svipd_would_follow_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
