/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What data a Redis has, what a master had before it failed, and how the two compare. Pure. An
 * offset means something only within its replication history, so offsets of different histories
 * are never compared.
 */
#ifndef FAILOVER_DATASET_H
#define FAILOVER_DATASET_H

#include <svip/types.h>

#include "wire/replication_reply.h"

/* A point in a replication stream: a replication id and an offset. */
struct position {
	uint64_t history; /* hash of the replication id; 0: unknown */
	uint64_t offset;
};

/* The state of a Redis' data, from its own INFO. */
struct dataset {
	struct position at;
	/*
	 * The previous replication id, and the offset up to which the data follows that id. The
	 * Redis was promoted at that offset, or loaded a snapshot that was taken there.
	 */
	struct position fork;
	uint64_t keys, expiring;  /* all keys, and those with a time to live */
	uint64_t partly_expiring; /* keys in which a field has a time to live */
	/* The number of changes by clients since the Redis started or last saved a snapshot. */
	uint64_t changes;
	/* The number of keys that have expired since the Redis started, also while loading. */
	uint64_t expired;
	uint64_t aof_size;
	bool master, aof, loading, syncing;
};

void dataset_read(struct dataset *, const struct replication_info *);

/* Returns true if the Redis has every write of that history up to that offset. */
bool dataset_contains(const struct dataset *, const struct position *);

/* ---- what the master had ---- */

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

/* The latest samples of the master's replication offset at one epoch. All zero: there is none. */
struct dataset_log {
	uint64_t epoch, history;
	int n;
	struct dataset_sample {
		svip_ms at; /* when the master was asked, by this node's clock */
		uint64_t offset;
	} sample[DATASET_SAMPLES]; /* the oldest first */
	int n_older;
	/* Earlier samples, thinned out; the oldest first. */
	struct dataset_sample older[DATASET_OLDER];
};

/* Adds a sample. If its epoch or history is new, all earlier samples are discarded. */
void dataset_log_add(struct dataset_log *, uint64_t epoch, const struct position *, svip_ms at);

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

/* Returns how long the master provably went on writing after the first write that a replica at this
 * offset lacks. That is a lower bound, and 0 if the samples show nothing. */
svip_ms dataset_log_lag(const struct dataset_log *, uint64_t offset);

/* Returns an offset that the master had not passed at time `at`; UINT64_MAX if none is known. */
uint64_t dataset_log_offset_at(const struct dataset_log *, svip_ms at);

/* ---- a master that has restarted ---- */

struct dataset_restart {
	struct dataset now;     /* the master's data after the restart */
	struct position needed; /* dataset_log_needed(), as of before the restart */
	uint64_t keys_before;   /* its keys before the restart; UINT64_MAX if unknown */
};

/* Returns true if the replica provably has data that the master lost in its restart. */
bool dataset_restart_lost(const struct dataset_restart *, const struct dataset *replica);

#endif
