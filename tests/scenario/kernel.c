/* SPDX-License-Identifier: BSD-2-Clause */
/* The VIP of one instance, as src/vip keeps it in a kernel with the packet filter. The kernel
 * answers at once, and ends a hold exactly when it was told to. */
#include <errno.h>
#include <ev.h>
#include <string.h>

#include "net/rtnl.h"
#include "node.h"
#include "os/clock.h"
#include "vip/announcer.h"
#include "vip/conflict.h"
#include "vip/selftest.h"
#include "vip/translated.h"
#include "vip/vip.h"

static struct vip_calls call;
static struct rtnl_link interface = {
	.ifindex = 2, .name = "eth0", .up = true, .ethernet = true, .mac = { 2, 0, 0, 0, 0, 1 }
};
static int instance = -1;
static bool held, going, refusing, observes, resets;
static ev_io news;
static void (*on_conflict)(int, const struct svip_addr *, const uint8_t[6], unsigned);

/* ---- the interface ---- */

bool
kernel_has_news(void)
{
	return instance != -1 && (interface.up == HERE->interface_down || HERE->contested);
}

static void
look_at_link(void)
{
	interface.up = !HERE->interface_down;
	call.link(instance, interface.up);
}

static void
on_news(struct ev_loop *loop, ev_io *w, int revents)
{
	static const uint8_t foreign[6] = { 2, 0, 0, 0, 0, 0x99 };
	struct svip_addr vip;

	if (!HERE->contested)
		look_at_link();
	else if (svip_addr_parse(VIP, &vip))
		on_conflict(instance, &vip, foreign, 1);
	HERE->contested = false;
}

void
conflict_init(
    struct ev_loop *loop, void (*found)(int, const struct svip_addr *, const uint8_t[6], unsigned))
{
	on_conflict = found;
}

const struct rtnl_link *
vip_link(int i)
{
	return &interface;
}

int
vip_locals(struct svip_addr *out, int max)
{
	(void)svip_addr_parse(net_address(this_host), &out[0]);
	return world->announces ? 1 + svip_addr_parse(net_node_address(this_host), &out[1]) : 1;
}

int
vip_local_on(const struct svip_addr *addr)
{
	return net_host(svip_addr_shown(addr)) == this_host ? interface.ifindex : 0;
}

void
rtnl_do(struct rtnl_work *w)
{
	int rc = w->work(w->ctx);

	if (w->ended != NULL)
		w->ended(w->ctx, rc);
}

void
rtnl_do_later(struct rtnl_work *w)
{
	rtnl_do(w);
}

/* ---- the address ---- */

int
vip_init(struct ev_loop *loop, const struct vip_calls *calls, bool observe, uint64_t id)
{
	call = *calls;
	observes = observe;
	ev_io_init(&news, on_news, FD_INTERFACE, EV_READ);
	ev_io_start(loop, &news);
	return 0;
}

void
vip_add(int i, const char *name, const struct svip_addr *addr, int n)
{
	if (instance != -1)
		world_fail("the fake kernel has room for one instance only");
	instance = i;
}

void
vip_remove(int i)
{
	instance = -1;
}

bool
vip_inherit(int i, svip_ms until)
{
	look_at_link();
	held = net_holder() == this_host;
	return held;
}

void
vip_start(int i)
{
	look_at_link();
	vip_drop(i, false);
}

bool
vip_held(int i)
{
	return held;
}

void
vip_hold(int i, svip_ms until)
{
	bool was = held;

	if (until <= clock_ms())
		return;
	refusing = HERE->refuses_address;
	if (refusing)
		return;
	held = true;
	going = false;
	if (!observes)
		net_hold(this_host, (world_ms() + until - clock_ms()) * 1000);
	if (!was)
		call.held(i);
}

void
vip_reset_clients(int i, svip_ms ms)
{
	resets = ms > 0;
}

void
vip_drop(int i, bool reset)
{
	reset = reset && resets && held && net_holder() == this_host;
	if (reset && HERE->cannot_reset)
		call.unreset(i, EOPNOTSUPP, 100);
	else if (reset)
		call.reset(i, net_reset_vip(this_host), 0, 0);
	net_hold(this_host, 0);
	held = false;
	going = true;
}

void
vip_confirm(void)
{
	if (refusing) {
		refusing = false;
		call.refused(instance, EACCES);
	}
	if (!going)
		return;
	going = false;
	call.clear(instance);
}

void
announcer_start(int i, const struct rtnl_link *link)
{
	world_record("host.%c announces the VIP", 'A' + this_host);
}

void
announcer_defend(int i, const struct svip_addr *addr)
{
	world_record("host.%c defends the VIP", 'A' + this_host);
}

void
translated_end(int i)
{
	world_record("host.%c ends its NAT connections", 'A' + this_host);
}

const struct selftest *
selftest_result(void)
{
	static struct selftest passed = { .gone4 = 1000, .clocksource = "tsc" };

	if (passed.when == 0)
		passed.when = clock_ms();
	return &passed;
}
