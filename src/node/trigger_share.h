/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A node that has requested an automatic failover reports that to its peers, with the trigger and
 * the number of failovers that did not help. So all nodes log it, and back off together.
 */
#ifndef NODE_TRIGGER_SHARE_H
#define NODE_TRIGGER_SHARE_H

#include <svip/heartbeat.h>

void trigger_share_add_report(struct heartbeat *);
void trigger_share_read_reports(int node, const struct heartbeat *); /* only accepted heartbeats */

#endif
