/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lists the hosts on a link: the gateways of its default routes, and the kernel's neighbour cache.
 * The list is dumped on demand, because it is used only once per failover. Following notifications
 * instead would cost every host a message for each client, and some would be lost under load.
 * Decides nothing, and must never block the loop.
 */
#ifndef NET_NEIGHBOURS_H
#define NET_NEIGHBOURS_H

#include "wire/rtnl_msg.h"

/* At most this many neighbours of one family are listed; the rest are ignored. */
enum { NEIGHBOURS_MAX = 1024 };

/*
 * Returns the neighbours of one family (4 or 6) on a link, gateways first, from a dump at most
 * max_age_ms old. The list is valid until the next call. Returns NULL while a dump is running; try
 * again later. An incomplete dump is logged, and used. An entry without a MAC is a gateway that is
 * not in the cache.
 *
 * It omits unresolved entries (NUD_INCOMPLETE, NUD_FAILED), those that need no resolution
 * (NUD_NOARP), and multicast or zero MACs. Static entries (NUD_PERMANENT) are included.
 */
const struct rtnl_neighbour *neighbours_on(int ifindex, int family, svip_ms max_age_ms, int *n);

#endif
