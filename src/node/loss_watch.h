/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the two positions by which a change of master is judged (failover/loss.h), and hands
 * them to move_log.h. Decides nothing. */
#ifndef NODE_LOSS_WATCH_H
#define NODE_LOSS_WATCH_H

#include <svip/heartbeat.h>

#include "wire/replication_reply.h"

void loss_watch_look(int instance); /* which master a majority names may have changed */
void loss_watch_tick(int instance); /* with each heartbeat */

/* Returns true if the present master is the result of auto-failover's last request. */
bool loss_watch_requested(int instance);

/* The local Redis has paused writes, or has become a replica: now its offset is that of its last
 * write. A full resynchronisation will overwrite it. */
void loss_watch_poll(int instance);

/* A plain INFO of the local Redis that was read anyway. */
void loss_watch_sample(int instance, svip_ms asked, const struct replication_info *);

void loss_watch_heard(int node, const struct heartbeat *); /* one that the core has accepted */

#endif
