/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The rules of max-data-loss: which replicas may replace a dead master, and which ones are kept
 * from Sentinel with replica-priority 0. Such a replica is called blocked. Pure.
 *
 * Both rules need proof. A replica for which neither can be shown is left to Sentinel.
 */
#ifndef FAILOVER_MAX_LOSS_H
#define FAILOVER_MAX_LOSS_H

#include <svip/core.h>

#include "dataset_log.h"

/* ---- the master ---- */

/* How the master that a majority names answers the Sentinels. */
struct max_loss_master {
	bool named; /* a majority reports a master; otherwise all fields are zero */
	uint64_t epoch;
	int sentinel;  /* a Sentinel that reports it */
	bool down;     /* a quorum of the Sentinels has had no answer for a while */
	bool well;     /* it answers a majority */
	svip_ms alive; /* when it last answered any Sentinel */
};

/*
 * Returns how the master answers, from the Sentinels' views. `ping` has an entry for each Sentinel.
 */
struct max_loss_master max_loss_master(
    const struct core *, const struct instance *, const struct sentinel_ping *ping, svip_ms now);

/*
 * Returns the replication id and offset that a replica needs to lose at most bound_ms of writes,
 * like dataset_log_needed(). The history is 0 if they are unknown, or if bound_ms is 0.
 */
struct position max_loss_needed(
    const struct dataset_log *, uint64_t epoch, svip_ms alive, svip_ms bound_ms);

/* ---- a node's own Redis ---- */

struct max_loss_replica {
	struct dataset data;
	/*
	 * The replica reports its link as up. It may do so for a minute after the master's host
	 * died.
	 */
	bool linked;
	/* A time by which the Redis process had started; SVIP_NEVER if unknown. */
	svip_ms started;
};

struct max_loss_lack {
	enum { LACK_UNKNOWN, LACK_WITHIN, LACK_BEYOND } verdict;
	bool everything; /* it has never synchronised, and is empty */
	svip_ms ms;      /* a lower bound on the time span of the writes that it lacks */
	bool master;     /* the local Redis is a master */
	bool linked;     /* its link is up, and the samples do not show that to be stale */
};

/* Compares a replica with the samples of its master. Returns what it provably lacks. */
struct max_loss_lack max_loss_judge(const struct dataset_log *, const struct max_loss_master *,
    const struct max_loss_replica *, svip_ms bound_ms);

/* What is remembered about a replica. All zero: nothing. */
struct max_loss_memory {
	/*
	 * The replica lacked more than max-data-loss allows while the master was down, and has not
	 * caught up since. This is remembered because a restart of svipd or of either Redis
	 * destroys the evidence.
	 */
	bool behind;
	uint64_t epoch; /* of that master */
	/* Since when the master answers a majority of the Sentinels; 0 if it does not. */
	svip_ms well_since;
};

/*
 * A replica that got replica-priority 0 for max-data-loss gets its priority back once the master
 * has answered the Sentinels for this long.
 */
enum { MAX_LOSS_WELL_MS = 10000 };

/*
 * Returns true if the replica is to have replica-priority 0 now, because it exceeds max-data-loss.
 * `blocked` tells whether svipd has set that priority already.
 */
bool max_loss_blocks(struct max_loss_memory *, const struct max_loss_master *,
    const struct max_loss_lack *, bool blocked, svip_ms now);

#endif
