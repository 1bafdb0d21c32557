/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * When clients wrote to the master, and what a replica therefore needs to replace it. Pure.
 *
 * The replication offset alone does not show writes. Pings and Sentinel's hello messages advance
 * it, and it stands still on a master without a backlog. So writes are recognised by Redis'
 * counter of changes.
 */
#ifndef FAILOVER_DATASET_LOG_H
#define FAILOVER_DATASET_LOG_H

#include "dataset.h"

enum {
	DATASET_POLL_MS = 400, /* interval between two samples of the master's offset */
	/*
	 * A requested failover may lose the writes of this span before the master's last sign of
	 * life: one second, plus 250 ms for a late sample.
	 */
	DATASET_LAG_MS = 1250,
	DATASET_SAMPLES = 4,
	/* Earlier samples are thinned out: two neighbours are at most about a sixth of their age
	 * apart. They reach back as far as the largest max-data-loss. */
	DATASET_OLDER = 96,
	DATASET_SPAN_MS = 3600000,
};

struct dataset_sample {
	svip_ms at; /* when the master was asked, by this node's clock */
	uint64_t history, offset;
	uint64_t end;    /* a replica with this offset has all writes so far */
	svip_ms written; /* a client has written after this time; SVIP_LONG_AGO if none is known */
};

/* The samples of the present master, and of those before it. All zero: there is none. */
struct dataset_log {
	/* The latest sample's epoch and history, and the time of the first sample that has them. */
	uint64_t epoch, history;
	svip_ms since;
	uint64_t keys;           /* see dataset_log_keys() */
	svip_ms counted;         /* the time of the last sample whose writes were counted */
	uint64_t changes, saves; /* of the latest sample; 0 if it came from a peer */
	bool no_aof;             /* that sample is of the local Redis, which had no working AOF */
	svip_ms lost_from, lost_to; /* a failover has discarded the writes between these times */
	int n, n_older;
	/* The latest samples of this epoch and history, and all earlier ones; the oldest first. */
	struct dataset_sample sample[DATASET_SAMPLES], older[DATASET_OLDER];
};

/* Adds a sample from the master's own INFO. */
void dataset_log_read(
    struct dataset_log *, uint64_t epoch, const struct replication_info *, svip_ms at);

/*
 * Adds a sample of which only the offset is known. If dataset_log_amend() never follows, as with a
 * peer that runs 0.5.0, every advance of the offset counts as a write.
 */
void dataset_log_add(struct dataset_log *, uint64_t epoch, const struct position *, svip_ms at);

/* Completes the latest sample with what dataset_log_read() has found on the master's node. */
void dataset_log_amend(struct dataset_log *, uint64_t end, svip_ms written, uint64_t keys);

/* Returns the latest sample, or NULL. */
const struct dataset_sample *dataset_log_last(const struct dataset_log *);

/* Returns the number of keys that the master last had, or UINT64_MAX if that is unknown. */
uint64_t dataset_log_keys(const struct dataset_log *);

/*
 * Returns the replication id and offset that a replica needs to replace the master of this epoch.
 * `alive` is the time of that master's last sign of life. The result's history is 0 if no sample is
 * recent enough.
 */
struct position dataset_log_needed(const struct dataset_log *, uint64_t epoch, svip_ms alive);

/*
 * Like dataset_log_needed(), but the replica may lack the writes of lag_ms before the last sign of
 * life.
 */
struct position dataset_log_within(
    const struct dataset_log *, uint64_t epoch, svip_ms alive, svip_ms lag_ms);

/* Where the writes that a replica has end, in time. */
struct dataset_cutoff {
	svip_ms until;   /* it has no write that was made after this time */
	svip_ms missing; /* it lacks one that was made by this time; SVIP_NEVER if none is known */
};

/*
 * Finds the cutoff of a replica that is at this position now. Returns false, and leaves the cutoff
 * alone, if no sample has that history.
 */
bool dataset_log_locate(
    const struct dataset_log *, const struct position *, svip_ms now, struct dataset_cutoff *);

/* Returns true if the samples reach back to before the first write that a replica lacks. */
bool dataset_log_covers(const struct dataset_log *, const struct dataset_cutoff *);

/* Notes that the present master had this cutoff as a replica, so nobody lacks what it has lost. */
void dataset_log_discard(struct dataset_log *, const struct dataset_cutoff *);

/*
 * Returns a lower bound on the time from the first write that a replica lacks to the last write,
 * less the time that was last discarded.
 */
svip_ms dataset_log_lack(const struct dataset_log *, const struct dataset_cutoff *);

#endif
