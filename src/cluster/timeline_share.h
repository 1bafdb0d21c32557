/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The state of auto-failover that nodes exchange: the master's replication
 * offset, and which node has requested a failover.
 */
#ifndef CLUSTER_TIMELINE_SHARE_H
#define CLUSTER_TIMELINE_SHARE_H

#include "ipc/slot.h"

/* Returns the instance's auto-failover state, which is initialised on first use. */
struct auto_failover *auto_failover_of(int instance);

/*
 * If the master is local and a poll is due, reads its replication offset and sends it to the peers.
 */
void auto_failover_poll_position(int instance, svip_ms now);

void auto_failover_say(struct heartbeat *);
void auto_failover_heard(int node, const struct heartbeat *); /* only accepted heartbeats */

#endif
