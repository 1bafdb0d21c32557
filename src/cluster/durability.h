/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What a Redis would find on its disk after a crash. Pure.
 *
 * A full resynchronisation, like CONFIG SET appendonly yes, makes Redis write a first append-only
 * file. Until that is complete, a restart loads the file from before, and ignores the snapshot
 * (AOF_WAIT_REWRITE in aof.c). Valkey 9.1 needs no such rewrite if it has received the data on its
 * disk. INFO shows it just like a routine rewrite, during which the old file stays valid. So a
 * rewrite counts as routine only if an earlier INFO has shown a complete file for the same data.
 */
#ifndef CLUSTER_DURABILITY_H
#define CLUSTER_DURABILITY_H

#include "wire/replication_reply.h"

/* After DURABILITY_UNKNOWN, from the poorest to the best. */
enum durability {
	DURABILITY_UNKNOWN,
	DURABILITY_NOTHING,        /* at most the dump of an earlier full resynchronisation */
	DURABILITY_UNFINISHED_AOF, /* or one that is not known to be complete */
	DURABILITY_SNAPSHOT,
	DURABILITY_AOF,
};

/* What the INFOs of one Redis have shown so far. All zero: there was none. */
struct durability_watch {
	bool complete;       /* its append-only file has its data */
	uint64_t least_size; /* of a file that has its data; UINT64_MAX if there is none */
	/* From the last INFO: */
	bool aof, unlinked;
	int rewrite_s;
	uint64_t run_id, replid, keys_loaded, backlog_from;
};

/* Adds an INFO that has the sections on persistence and replication. */
void durability_observe(struct durability_watch *, const struct replication_info *);

/* Returns true if only the setting `appendonly` tells whether this replica keeps such a file. */
bool durability_needs_appendonly(const struct replication_info *);

/*
 * Judges a replica by the INFO that was last observed, and by the values of these settings. A
 * setting that is unknown is NULL, and gets the benefit of the doubt.
 */
enum durability durability_judge_replica(const struct durability_watch *,
    const struct replication_info *, const char *appendonly, const char *save);

/* Judges the setting `save` alone. It is NULL if unknown. */
enum durability durability_judge_save(const char *save);

/* Returns true if that Redis is known to have no append-only file, not even an unfinished one. */
bool durability_lacks_aof(enum durability);

/* A master that has not been surveyed yet is better only than an unfinished file. */
bool durability_is_poorer(enum durability replica, enum durability master);

/*
 * Returns false if a Redis that has restarted has provably not loaded all its data from an
 * append-only file. The watch is that of the previous process.
 */
bool durability_restored_aof(const struct durability_watch *, const struct replication_info *);

#endif
