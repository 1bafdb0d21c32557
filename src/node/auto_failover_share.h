/* SPDX-License-Identifier: BSD-2-Clause */
/* The part of auto-failover that all nodes share: the pause switch, the master's position, and who
 * has requested what. */
#ifndef NODE_AUTO_FAILOVER_SHARE_H
#define NODE_AUTO_FAILOVER_SHARE_H

#include "ipc/slot.h"

struct auto_failover *auto_failover_of(int instance); /* initialised on first use */

bool auto_failover_paused(void);
bool auto_failover_active(void); /* on, not paused, and not under observe */
void auto_failover_pause(bool);  /* the next heartbeat tells the other nodes */

/* On the master's node: reads the position of its Redis if that is due, for the next heartbeat. */
void auto_failover_poll_position(int instance, svip_ms now);

void auto_failover_say(struct heartbeat *);
void auto_failover_heard(int node, const struct heartbeat *); /* only accepted heartbeats */

#endif
