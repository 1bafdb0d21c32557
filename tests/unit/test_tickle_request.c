/* SPDX-License-Identifier: BSD-2-Clause */
/* Which tickle ACKs the main process agrees to send. No packet leaves: the sender is a stub. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "ipc/ipc.h"
#include "net/ifcache.h"
#include "node/tickle_request.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "vip/tickle.h"
#include "vip/vip.h"

static struct set_instance conf;
static struct instance *in;
static struct slot *slot;
static int sent;

int
tickle_send(const struct tickle *t, int ifindex, int vrf)
{
	sent++;
	return 0;
}

/* The VIPs end in .50 and ::50. */
int
ifcache_owner(const struct svip_addr *a)
{
	return a->bytes[svip_addr_len(a) - 1] == (a->family == 4 ? 50 : 0x50) ? 0 : -1;
}

const struct rtnl_link *
vip_link(int instance)
{
	static const struct rtnl_link link = { .ifindex = 2 };

	return &link;
}

static bool
sends(const char *server, const char *client, uint16_t port)
{
	struct conn c = { .server.port = 6379, .client.port = port };

	assert_true(svip_addr_parse(server, &c.server.addr));
	assert_true(svip_addr_parse(client, &c.client.addr));
	sent = 0;
	tickle_request_run(&(struct tickle){ .conn = c }, 1);
	return sent == 1;
}

static bool
sends_any(void)
{
	return sends("192.0.2.50", "192.0.2.99", 40000);
}

static void
acquire(enum core_reason reason)
{
	in = &context_get()->core.inst[0];
	slot = &context_get()->slot[0];
	conf.reset_connections = true;
	*slot = (struct slot){ .conf = &conf, .announced = true };
	in->kernel = KERNEL_HELD;
	in->lease_end = SVIP_NEVER;
	in->take_reason = reason;
	tickle_request_allow(0);
}

static void
only_from_a_vip_to_a_single_host(void **state)
{
	static const char *const bad4[] = { "0.0.0.0", "127.0.0.1", "224.0.0.1", "255.255.255.255",
		"192.0.2.50", "2001:db8::99" };
	static const char *const bad6[] = { "::", "::1", "ff02::1", "192.0.2.99" };

	acquire(WHY_QUORUM_CONFIRMED);
	assert_true(sends_any());
	assert_true(sends("2001:db8::50", "2001:db8::99", 40000));
	assert_false(sends("192.0.2.11", "192.0.2.99", 40000));
	assert_false(sends("192.0.2.50", "192.0.2.99", 0));
	for (size_t i = 0; i < sizeof(bad4) / sizeof(bad4[0]); i++)
		assert_false(sends("192.0.2.50", bad4[i], 40000));
	for (size_t i = 0; i < sizeof(bad6) / sizeof(bad6[0]); i++)
		assert_false(sends("2001:db8::50", bad6[i], 40000));
	assert_int_equal(slot->tickles, 2);
}

static void
only_while_the_vip_is_held(void **state)
{
	acquire(WHY_QUORUM_CONFIRMED);
	in->lease_end = clock_ms();
	assert_false(sends_any());
	acquire(WHY_QUORUM_CONFIRMED);
	in->kernel = KERNEL_REMOVING;
	assert_false(sends_any());
}

static void
only_for_a_while_after_the_announcement_or_the_attach(void **state)
{
	acquire(WHY_QUORUM_CONFIRMED);
	slot->announced = false;
	assert_false(sends_any());
	acquire(WHY_QUORUM_CONFIRMED);
	slot->announced_at -= TICKLE_WINDOW_MS + 1;
	slot->mover.own.arrived = slot->announced_at;
	assert_false(sends_any());
	slot->mover.own.arrived = clock_ms();
	assert_true(sends_any());
}

static void
only_a_limited_number(void **state)
{
	acquire(WHY_QUORUM_CONFIRMED);
	slot->tickles_left = 1;
	assert_true(sends_any());
	assert_false(sends_any());
}

static void
none_if_resets_are_off_or_a_hold_was_resumed(void **state)
{
	acquire(WHY_QUORUM_CONFIRMED);
	conf.reset_connections = false;
	assert_false(sends_any());
	acquire(WHY_TAKEN_OVER);
	assert_false(sends_any());
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_from_a_vip_to_a_single_host),
		cmocka_unit_test(only_while_the_vip_is_held),
		cmocka_unit_test(only_for_a_while_after_the_announcement_or_the_attach),
		cmocka_unit_test(only_a_limited_number),
		cmocka_unit_test(none_if_resets_are_off_or_a_hold_was_resumed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
