/* SPDX-License-Identifier: BSD-2-Clause */
/* Watches the local Redis for max-data-loss, and shares the result with the other nodes.
 * node/steering.c carries out the block. */
#ifndef NODE_MAX_LOSS_WATCH_H
#define NODE_MAX_LOSS_WATCH_H

#include "failover/max_loss.h"
#include "steering/priority.h"

/* Returns the instance's max-data-loss; 0 if it is off, or has no effect on this node. */
svip_ms max_loss_watch_bound(int instance);

/* Returns how the master answers the Sentinels now. */
struct max_loss_master max_loss_watch_master(int instance);

/* Reads the local Redis if that is due, and decides whether it is to be blocked. judged() is called
 * from the loop when a new answer calls for a block. */
bool max_loss_watch_blocks(int instance, const struct priority *, void (*judged)(void));

/* Returns the hash of the local Redis' run id; 0 if this connection has not shown it. */
uint64_t max_loss_watch_run_id(int instance);

/* Returns what the local Redis lacks, as a clause for the log (util/text.h). */
const char *max_loss_watch_text(int instance);

/*
 * Tells the other nodes about the local Redis, and copies all nodes' reports into the slot. The
 * caller passes steering_unable() as `unable`.
 */
void max_loss_watch_share(
    int instance, bool blocked, const char *(*unable)(int instance, int node));

/* Forgets the last answer, because the connection to Redis has begun or ended. */
void max_loss_watch_connection(int instance);
/* Forgets everything, because the instance is being removed. */
void max_loss_watch_forget(int instance);

#endif
