/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks whether the local replica lacks more writes than max-data-loss allows, and shares the
 * result with the other nodes. priority/steering.c then blocks its promotion with replica-priority
 * 0.
 *
 * Every node measures its peers' replicas, too, because a node that was away has no samples.
 */
#ifndef PRIORITY_MAX_LOSS_WATCH_H
#define PRIORITY_MAX_LOSS_WATCH_H

#include <svip/heartbeat.h>

#include "max_loss.h"
#include "wire/record.h"

struct max_loss_watch {
	struct max_loss_block block;
	struct record_replica own; /* from the last INFO */
	bool released;
	bool refused; /* Redis has answered the last INFO with an error */
	/* What this node knows about the Redis of each peer. */
	struct max_loss_peer {
		struct svip_addr node; /* a reconfiguration may give its index to another node */
		struct max_loss_trace trace;
		struct record_lack answer; /* to be sent, unless its incarnation is 0 */
	} peer[SVIP_NODES_MAX];
};

/* Returns the instance's max-data-loss; 0 if it is off, or has no effect on this node. */
svip_ms max_loss_watch_limit(int instance);

/* Returns true if the local Redis must have replica-priority 0 because of max-data-loss. */
bool max_loss_watch_blocks(int instance);

/* Returns true if a block has ended while the master was down, and none has answered since. */
bool max_loss_watch_released(int instance);

/* Continues a block that an earlier svipd process has begun. */
void max_loss_watch_resume(int instance);

/*
 * These take a new sample_of(), and an accepted heartbeat. They return true if a block begins or
 * ends.
 */
bool max_loss_watch_sample(int instance);
bool max_loss_watch_heard(int node, const struct heartbeat *);
void max_loss_watch_refused(int instance, bool); /* INFO has failed; true if with an error reply */

/* Returns what the local Redis lacks, as a clause for the log (util/text.h). */
const char *max_loss_watch_text(int instance);

/*
 * Tells the other nodes about the local Redis, and copies all nodes' reports into the instance's
 * struct slot. unable() returns why a node cannot set replica-priority 0, or NULL.
 */
void max_loss_watch_share(
    int instance, bool blocked, const char *(*unable)(int instance, int node));

#endif
