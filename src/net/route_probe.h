/* SPDX-License-Identifier: BSD-2-Clause */
/* Where this host's own packets for an address go. */
#ifndef NET_ROUTE_PROBE_H
#define NET_ROUTE_PROBE_H

#include <svip/types.h>

enum { ROUTE_PROBE_LOCAL = -1 };

/*
 * Returns the index of the outgoing interface, or 0 on an error. Returns ROUTE_PROBE_LOCAL if the
 * kernel routes the address to this host. That includes a "local" route without an interface
 * address, as cloud agents add for a load balancer. vrf is the interface index of the VRF to look
 * in, or 0.
 */
int route_probe(const struct svip_addr *, int vrf);

#endif
