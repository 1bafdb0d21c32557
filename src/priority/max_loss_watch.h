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

#include "doubt.h"
#include "max_loss.h"
#include "wire/record.h"

struct max_loss_watch {
	struct max_loss_block block;
	struct record_replica own; /* from the last INFO */
	svip_ms shared;            /* when the peers were last sent that */
	struct max_loss_snapshot snapshot;
	bool was_unblocked;
	bool refused; /* Redis has answered the last INFO with an error */
	/* What this node knows about the Redis of each peer. */
	struct max_loss_peer {
		struct svip_addr node; /* a reconfiguration may give its index to another node */
		struct max_loss_trace trace;
		struct record_lack answer; /* to be sent, unless its incarnation is 0 */
	} peer[SVIP_NODES_MAX];
};

/*
 * Returns the instance's max-data-loss; 0 if it is off, or has no effect on this node. The default
 * limit applies only to a master that persists its data.
 */
svip_ms max_loss_watch_limit(int instance);

/* Follows the master and the settings. Call it regularly, before max_loss_watch_blocks(). */
void max_loss_watch_tick(int instance, svip_ms now);

/* Returns how often the local Redis must be sampled; 0: as often as possible. */
svip_ms max_loss_watch_poll_ms(int instance);

/* Returns true if the local Redis must have replica-priority 0 because of max-data-loss. */
bool max_loss_watch_blocks(int instance);

/* Returns true if a block has ended while the master was down, and none has answered since. */
bool max_loss_watch_was_unblocked(int instance);

/* Returns what the next svipd process must know of the local Redis (doubt_store.h). */
struct doubt_note max_loss_watch_make_note(int instance);

/* Continues what an earlier svipd process has stored: a block, or a note. */
void max_loss_watch_resume(int instance, bool blocked, const struct doubt_note *);

/*
 * These take a new sample_of(), and an accepted heartbeat. They return true if a block begins or
 * ends.
 */
bool max_loss_watch_sample(int instance, const struct replication_info *);
bool max_loss_watch_heard(int node, const struct heartbeat *);
void max_loss_watch_refused(int instance, bool); /* INFO has failed; true if with an error reply */

/*
 * Returns false if a priority 0 of that node's Redis is known not to be a block. `node` is -1 for a
 * Redis whose node is unknown.
 */
bool max_loss_watch_may_block(int instance, int node);

/* Returns what the local Redis lacks, as a clause for the log (util/text.h). */
const char *max_loss_watch_text(int instance);

/*
 * Tells the other nodes about the local Redis, and copies all nodes' reports into the instance's
 * struct slot. unable() returns why a node cannot set replica-priority 0, or NULL.
 */
void max_loss_watch_share(
    int instance, bool blocked, const char *(*unable)(int instance, int node));

#endif
