/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Collects the two offsets from which a failover's loss is computed (history/loss.h): the old
 * master's last write, and where the new one was promoted. Passes them to move_log.h.
 */
#ifndef HISTORY_LOSS_WATCH_H
#define HISTORY_LOSS_WATCH_H

#include <svip/heartbeat.h>

#include "wire/replication_reply.h"

void loss_watch_look(int instance, svip_ms now); /* checks whether the master has changed */
/* Polls a local master and resends its offset when due. Call it with each heartbeat. */
void loss_watch_tick(int instance, svip_ms now);

/* Returns true if the present master is the result of auto-failover's last request. */
bool loss_watch_requested(int instance);

/*
 * Reads the local Redis' offset at once. Call it when Redis has paused writes or become a replica:
 * the offset is then that of its last write, until a full resynchronisation overwrites it.
 */
void loss_watch_poll(int instance);

/* Takes a sample from an INFO reply of the local Redis, which another module may have requested. */
void loss_watch_sample(int instance, svip_ms asked, const struct replication_info *);

void loss_watch_heard(int node, const struct heartbeat *); /* only accepted heartbeats */

#endif
