/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether this host's own packets for an address stay on this host. */
#ifndef NET_ROUTE_PROBE_H
#define NET_ROUTE_PROBE_H

#include <svip/types.h>

/*
 * Returns true if the kernel routes the address to this host. That includes a "local" route without
 * an interface address, as cloud agents add for a load balancer. Returns false on an error.
 */
bool route_probe_local(const struct svip_addr *);

#endif
