/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Answers connection attempts to an instance's addresses with an ICMP error for ten seconds after
 * their release, as a router would (host unreachable, RFC 1812 section 5.2.7.1; ICMPv6 address
 * unreachable, RFC 4443 section 3.1). Otherwise a client with a stale neighbour cache loses its
 * SYN, and Linux repeats a SYN only after a second.
 *
 * The errors must come from this host's own address, never from a virtual one. They must not start
 * until the kernel has confirmed that the addresses are gone.
 */
#ifndef VIP_UNREACHABLE_H
#define VIP_UNREACHABLE_H

#include <svip/types.h>

struct ev_loop;
struct rtnl_link;

enum {
	/*
	 * How long SYNs are answered after the kernel has confirmed the removal. A holder whose
	 * Redis is dead releases as soon as one Sentinel reports a newer epoch, and this time must
	 * last until a majority reports the next master. A client repeats a lost SYN only after 1
	 * s, 3 s and 7 s.
	 */
	UNREACHABLE_MS = 10000,
	/*
	 * How long an exiting svipd keeps answering after a release. In a planned switchover the
	 * new holder has announced the addresses by then.
	 */
	UNREACHABLE_FIRST_MS = 1000,
	UNREACHABLE_MAX = 2000, /* the most ICMP errors per second for one instance */
};

void unreachable_init(struct ev_loop *);

/*
 * Starts to capture SYNs on this link, just before the addresses are removed, but answers none yet.
 * Does nothing if the link is NULL or not Ethernet. Never blocks.
 */
void unreachable_expect(int instance, const struct rtnl_link *, const struct svip_addr *, int n);

/*
 * Starts to answer SYNs, including those already captured, once the kernel has confirmed the
 * removal. The source is own4 or own6; NULL means no answers for that family. Does nothing without
 * an earlier unreachable_expect().
 *
 * The kernel may also have accepted a captured SYN. Answering it is harmless: a connected client
 * treats an ICMP error as a hint (RFC 1122 section 4.2.3.9), and a client that is not connected can
 * no longer be served here. So no timestamps need comparing, and no SYN is missed.
 */
void unreachable_begin(int instance, const struct svip_addr *own4, const struct svip_addr *own6);

/*
 * Stops answering SYNs of this address family, because the addresses are back and reachable. SYNs
 * from just before are still answered, which is harmless; see unreachable_begin().
 */
void unreachable_back(int instance, int family);

/* Stops answering at once, and discards captured SYNs. May be called repeatedly. */
void unreachable_stop(int instance);

/* Returns true if nothing was released within UNREACHABLE_FIRST_MS, so svipd may exit. */
bool unreachable_idle(void);

#endif
