/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The status of one instance's mover on all nodes. A mover is the program that makes the network
 * deliver the VIP to a host. Does no I/O: node/movers.c runs the mover.
 */
#ifndef STATUS_MOVER_STATUS_H
#define STATUS_MOVER_STATUS_H

#include <svip/core.h>

#include "mover/mover.h"

struct mover_status {
	struct mover own;
	/*
	 * This node's request that the standby nodes check their movers, as in struct mover_report.
	 */
	uint16_t request;
	struct mover_peer {
		struct mover_report report;
		svip_ms at;
	} peer[SVIP_NODES_MAX];
};

/*
 * Returns the mover report of `node`: this node's own, or a live peer's recent one. Otherwise
 * returns all zeros.
 */
struct mover_report mover_status_of(
    const struct core *, const struct mover_status *, int instance, int node, svip_ms now);

/*
 * Returns true if the mover of the node that holds the VIP has not yet routed all addresses to that
 * node.
 */
bool mover_status_away(const struct core *, const struct mover_status *, int instance, svip_ms now);

#endif
