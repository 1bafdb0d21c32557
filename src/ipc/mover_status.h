/* SPDX-License-Identifier: BSD-2-Clause */
/* The movers of one instance on all nodes: a part of its slot. Does no I/O: node/movers.c runs
 * them. */
#ifndef IPC_MOVER_STATUS_H
#define IPC_MOVER_STATUS_H

#include <svip/core.h>

#include "mover/mover.h"

struct mover_status {
	struct mover own;
	uint16_t request; /* this node's, as in struct mover_report */
	struct mover_peer {
		struct mover_report report;
		svip_ms at;
	} peer[SVIP_NODES_MAX];
};

/* Returns this node's own report, or a live peer's recent one; otherwise all zeros. */
struct mover_report mover_status_of(
    const struct core *, const struct mover_status *, int instance, int node, svip_ms now);

/* Returns true if the holder's mover has not yet brought all addresses to it. */
bool mover_status_away(const struct core *, const struct mover_status *, int instance, svip_ms now);

#endif
