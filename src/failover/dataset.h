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

/* ---- a master that has restarted ---- */

struct dataset_restart {
	struct dataset now;     /* the master's data after the restart */
	struct position needed; /* dataset_log_needed(), as of before the restart */
	uint64_t keys_before;   /* its keys before the restart; UINT64_MAX if unknown */
};

/* Returns true if the replica provably has data that the master lost in its restart. */
bool dataset_restart_lost(const struct dataset_restart *, const struct dataset *replica);

#endif
