/* SPDX-License-Identifier: BSD-2-Clause */
/* The master's node samples its replication offset, and sends the samples to its peers. */
#ifndef NODE_TIMELINE_SHARE_H
#define NODE_TIMELINE_SHARE_H

#include "status/slot.h"

/* Returns true if the master is local, so that this node takes the samples. */
bool timeline_share_is_source(int instance);
/* Adds the local master's INFO to the timeline, and sends that sample to the peers. */
void timeline_share_sample(int instance, svip_ms asked, const struct replication_info *);

void timeline_share_heard(int node, const struct heartbeat *); /* only accepted heartbeats */

#endif
