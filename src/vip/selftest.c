/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The self-test. It leaves nothing behind: even its addresses have a lifetime of only a second.
 */
#include "selftest.h"

#include <errno.h>
#include <ev.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <unistd.h>

#include "fence/fence.h"
#include "net/rtnl.h"
#include "os/clock.h"
#include "os/sysctl.h"
#include "reset.h"
#include "vip.h"

enum { LOOK_MS = 50 };

static struct {
	struct selftest is;
	void (*done)(void);
	ev_timer timer;
	bool fence_open, egress;
	svip_ms
	    fence_opened; /* when the kernel had accepted the test's tables, which can take long */
	struct rtnl_work work;
	svip_ms added; /* when the test addresses were added */
	svip_ms end;   /* the deadline for the kernel to remove them */
	/* In these arrays, index 0 is for IPv4 and 1 for IPv6. */
	struct rtnl_address addr[2];
	int set[2]; /* the result of adding the address, 0 or -errno */
	/* waits: its expiry is awaited; seen: it has appeared in the cache */
	bool waits[2], seen[2];
} t = { .is = { .when = SVIP_LONG_AGO } };

/* Picks test addresses from the documentation and discard ranges (RFC 5737, RFC 6666). */
static void
choose_addresses(int lo)
{
	uint16_t pid = (uint16_t)getpid();

	t.addr[0] = (struct rtnl_address){ .ifindex = lo,
		.scope = RT_SCOPE_HOST,
		.addr = {
		    .family = 4, .prefix = 32, .bytes = { 192, 0, 2, (uint8_t)(1 + pid % 254) } } };
	t.addr[1] = (struct rtnl_address){ .ifindex = lo,
		.addr = { .family = 6,
		    .prefix = 128,
		    .bytes = { 1, [12] = 0x53, [13] = 0x56, [14] = (uint8_t)(pid >> 8),
		        [15] = (uint8_t)pid } } };
}

static int
add_addresses(void *ctx)
{
	for (int i = 0; i < 2; i++)
		t.set[i] = rtnl_set(&t.addr[i], 1, 1);
	return 0;
}

static void
on_added(void *ctx, int rc)
{
	t.is.address4 = -t.set[0];
	t.is.address6 = -t.set[1];
	for (int i = 0; i < 2; i++)
		t.waits[i] = t.set[i] == 0;
	t.added = clock_ms();
	t.end = t.added + SELFTEST_MS - LOOK_MS;
}

static int
remove_addresses(void *ctx)
{
	return rtnl_delete(t.addr, 2);
}

/* Checks in the address cache whether the test addresses have expired, and removes overdue ones. */
static void
look_for_addresses(svip_ms now)
{
	int *expiry[2] = { &t.is.expiry4, &t.is.expiry6 };
	bool stays = false;

	/*
	 * Extend the deadline while another program holds the RTNL lock, because the kernel cannot
	 * remove an expired address meanwhile.
	 */
	if (!rtnl_free())
		t.end = now + SELFTEST_MS;
	for (int i = 0; i < 2; i++) {
		bool there = vip_local_on(&t.addr[i].addr) != 0, gone = t.seen[i] && !there;

		t.seen[i] |= there;
		if (!t.waits[i] || (!gone && now < t.end))
			continue;
		t.waits[i] = false;
		*expiry[i] = gone ? 0 : ETIME;
		if (i == 0 && gone)
			t.is.gone4 = now - t.added;
		stays |= !gone;
	}
	if (stays) {
		t.work = (struct rtnl_work){ .work = remove_addresses };
		rtnl_do(&t.work);
	}
}

/* ---- the run ---- */

void
selftest_fini(void)
{
	if (!t.fence_open)
		return;
	t.fence_open = false;
	t.is.nftables = -fence_probe_end();
	t.is.egress = t.egress ? 0 : EOPNOTSUPP;
}

static void
on_check_progress(struct ev_loop *loop, ev_timer *w, int revents)
{
	svip_ms now = clock_ms();

	if (now - t.fence_opened >= FENCE_PROBE_MS)
		selftest_fini();
	if (t.waits[0] || t.waits[1])
		look_for_addresses(now);
	if (t.fence_open || t.work.under_way || t.waits[0] || t.waits[1])
		return;
	ev_timer_stop(loop, w);
	t.is.running = false;
	t.done();
}

void
selftest_start(struct ev_loop *loop, bool touch, void (*done)(void))
{
	/*
	 * Skip the nftables test once it has passed. Its transaction may have to wait for another
	 * program's, and would then delay lease renewals.
	 */
	bool proven = t.is.when != SVIP_LONG_AGO && t.is.nftables == 0;
	int rc;

	if (t.is.running)
		return;
	t.done = done;
	t.is = (struct selftest){ .running = true,
		.when = clock_ms(),
		.address4 = SELFTEST_SKIPPED,
		.address6 = SELFTEST_SKIPPED,
		.expiry4 = SELFTEST_SKIPPED,
		.expiry6 = SELFTEST_SKIPPED,
		.nftables = SELFTEST_SKIPPED,
		.egress = proven ? t.is.egress : SELFTEST_SKIPPED,
		.destroy = reset_probe() };
	sysctl_read("/sys/devices/system/clocksource/clocksource0/current_clocksource",
	    t.is.clocksource, sizeof(t.is.clocksource));
	if (touch) {
		rc = proven ? 0 : fence_probe_start(&t.egress);
		t.fence_opened = clock_ms();
		t.fence_open = !proven && rc == 0;
		t.is.nftables = -rc;
		t.seen[0] = t.seen[1] = false;
		choose_addresses((int)if_nametoindex("lo"));
		t.work = (struct rtnl_work){ .work = add_addresses, .ended = on_added };
		rtnl_do(&t.work);
	}
	ev_timer_init(&t.timer, on_check_progress, LOOK_MS / 1000.0, LOOK_MS / 1000.0);
	ev_timer_start(loop, &t.timer);
}

const struct selftest *
selftest_result(void)
{
	return &t.is;
}
