/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tests what this kernel and network namespace permit, with temporary addresses and tables: a
 * feature that the kernel has may still be refused. Runs in the event loop for up to SELFTEST_MS
 * without blocking. It only reports results; diagnosis/check.c interprets them.
 */
#ifndef VIP_SELFTEST_H
#define VIP_SELFTEST_H

#include <svip/types.h>

struct ev_loop;

enum {
	/*
	 * The longest duration of the self-test, unless another program holds the kernel's RTNL
	 * lock (rtnl.h).
	 */
	SELFTEST_MS = 2600,
	SELFTEST_SKIPPED = -1, /* not tried */
};

/* The results. Each int is 0 if the test passed, a positive errno, or SELFTEST_SKIPPED. */
struct selftest {
	bool running;
	svip_ms when;           /* when the test started; SVIP_LONG_AGO: never */
	int address4, address6; /* adding an address with a lifetime of 1 s to lo */
	/* The kernel removes that address when it expires; ETIME: not in time. */
	int expiry4, expiry6;
	svip_ms gone4;        /* after how many ms the IPv4 address expired */
	int nftables;         /* creating a table, and a set element that times out */
	int egress;           /* frames from packet sockets can be filtered */
	int destroy;          /* SOCK_DESTROY ends a TCP connection */
	char clocksource[32]; /* the kernel's clock source; "": unreadable */
};

/*
 * Starts a test, unless one is running. Without `touch` it skips the tests that change anything in
 * the kernel. done() is called at the end.
 */
void selftest_start(struct ev_loop *, bool touch, void (*done)(void));
void selftest_fini(void); /* removes the test's tables; its addresses expire by themselves */

const struct selftest *selftest_result(void);

#endif
