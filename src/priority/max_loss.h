/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The rules of max-data-loss: which replicas are kept from Sentinel with replica-priority 0. Such a
 * replica is called blocked. The limit only forbids, and never permits a failover. Pure.
 *
 * A replica is blocked as soon as it lacks too much, whatever the master's state, and stays so
 * until it has caught up. So nothing has to be proved after a fault.
 */
#ifndef PRIORITY_MAX_LOSS_H
#define PRIORITY_MAX_LOSS_H

#include <svip/core.h>

#include "cluster/facts.h"
#include "cluster/master_view.h"
#include "cluster/timeline.h"

/* ---- the master ---- */

/* Returns true if the Sentinels list every replica that is up with replica-priority 0. */
bool max_loss_all_excluded(const struct survey *);

/*
 * A master before Redis 7.0 forgets its offset when it loads a snapshot. Nothing then shows that a
 * replica has newer data, so the replica copies the older. The default limit therefore waits for
 * such a master only if its snapshot is known to be the newer copy. All zero: it is no such master.
 */
struct max_loss_snapshot {
	/* The snapshot has at least this much. The offset is 0 if that is unknown. */
	struct position has;
	svip_ms told; /* when the master's node has last said so */
	/* Only that node has these, from its last samples. */
	uint64_t saves, idle_offset;
};

/* Adds an INFO of the local master. Returns true if the peers should be told. */
bool max_loss_note_snapshot(
    struct max_loss_snapshot *, const struct replication_info *, svip_ms now);

/* Returns true if waiting for the master may lose more than the promotion of this replica. */
bool max_loss_is_wait_futile(
    const struct max_loss_snapshot *, const struct timeline *, const struct dataset *, svip_ms now);

/* ---- what the Redis of any node lacks ---- */

/* What is remembered of a Redis, because a restart can erase its offset. All zero: nothing. */
struct max_loss_trace {
	bool seen;
	svip_ms at;    /* when it was last seen */
	bool compared; /* it has been seen with a link, or beside the master's number of keys */
	bool reloaded; /* it may have replaced its data since its link was last up */
	uint64_t offset, keys; /* as it has last reported them */
	struct timeline_cutoff cutoff;
};

struct max_loss_lack {
	bool everything; /* it is empty, and the master is not */
	svip_ms ms;      /* as from timeline_lack() */
};

/*
 * Compares a Redis with the samples of the master, and updates its trace. If it has just become
 * that master, the writes that it lacked are discarded from the samples.
 */
struct max_loss_lack max_loss_measure(struct max_loss_trace *, struct timeline *,
    const struct master_view *, const struct dataset *, svip_ms now);

bool max_loss_exceeds(const struct max_loss_lack *, svip_ms limit_ms);

/* ---- whether a node's own Redis is blocked ---- */

/* Returns true if the local Redis is the master, by its own report and that of a majority. */
bool max_loss_is_named_master(const struct master_view *, const struct dataset *);

/* All zero: it is not. */
struct max_loss_block {
	bool is_required;          /* it has lacked too much, or may have, and has not caught up */
	svip_ms limit_ms;          /* the limit that it has exceeded */
	struct max_loss_lack lack; /* all zero if only an earlier svipd process knew that */
	svip_ms measured;          /* when `lack` was found */
	bool within;               /* this node's samples show that it is within the limit */
	bool futile;               /* the caller sets this: see max_loss_is_wait_futile() */
	bool proven;               /* samples have shown that, and not only a doubt */
	bool calm;                 /* it follows its master, and lacks hardly anything */
	svip_ms lost_to;           /* of the samples, at the last judgement */
	struct max_loss_trace trace;
	/* Since when, and from which offset, it follows a master of which there are no samples. */
	svip_ms follows_since;
	uint64_t follows_from;
};

/*
 * Returns the position by which the local Redis is measured. A former master that has restarted has
 * a new replication id, which is in no sample, so it is measured by its snapshot.
 */
struct position max_loss_position(
    const struct timeline *, const struct master_view *, const struct dataset *);

/* Begins or ends the block, by a new INFO of the local Redis. */
void max_loss_judge(struct max_loss_block *, struct timeline *, const struct master_view *,
    const struct dataset *, svip_ms limit_ms, svip_ms now);

/* Begins or keeps the block for a doubt (doubt.h). Call it after max_loss_judge(). */
void max_loss_add_doubt(struct max_loss_block *, svip_ms limit_ms);

/* Begins the block if a peer's measurement of that INFO calls for it. It never ends one. */
void max_loss_adopt(
    struct max_loss_block *, const struct max_loss_lack *, svip_ms limit_ms, svip_ms now);

#endif
