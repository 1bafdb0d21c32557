/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Detects other hosts that claim an instance's addresses (vip.h), by listening to ARP and neighbour
 * advertisements on the interface. Unicast replies to other hosts are not visible, so it also sends
 * a probe once a second (a probe claims nothing, RFC 5227 section 2.1.1). Defending an address is
 * up to the caller.
 */
#ifndef VIP_CONFLICT_H
#define VIP_CONFLICT_H

#include <svip/types.h>

enum {
	CONFLICT_PROBE_MS = 1000,
	/* The most probes in that time; the rest are sent in the next interval. */
	CONFLICT_PROBES_MAX = 128,
};

struct ev_loop;
struct rtnl_link;

/*
 * Initialises the module. found() is called when another MAC claims an address, at most once a
 * second per instance; n counts the claims since the last call. found() may start, stop and remove
 * instances. This host's own MACs are ignored, because a second interface on the same network
 * answers for all of the host's addresses (arp_ignore = 0 in Linux's ip-sysctl).
 */
void conflict_init(struct ev_loop *,
    void (*found)(int instance, const struct svip_addr *, const uint8_t mac[6], unsigned n));

/*
 * Starts to watch the instance on this link, if it is Ethernet. May be called repeatedly. If the
 * socket cannot be opened, that is logged and retried every second.
 */
void conflict_start(int instance, const struct rtnl_link *);
void conflict_stop(int instance);

#endif
