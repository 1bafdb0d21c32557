/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a write error may have left a hole in the local Redis' append-only file. Pure.
 *
 * Since 7.0, Redis opens the file after a rewrite without O_APPEND (openNewIncrAofForAppend()
 * in aof.c). After a short write it truncates the file, but keeps the offset, so the next write
 * leaves zero bytes, which a start rejects. INFO shows nothing of that once the error has ended.
 */
#ifndef CLUSTER_AOF_DAMAGE_H
#define CLUSTER_AOF_DAMAGE_H

#include <svip/types.h>

#include "wire/replication_reply.h"

/* All zero: no error has been seen. */
struct aof_damage {
	bool suspected;     /* there was an error, and no proof of a new file since */
	bool turned_off;    /* appendonly is no, so a start would not read the file */
	bool rewrite_began; /* after the last INFO that showed the error */
	svip_ms error_at;   /* when that INFO was sent */
	/* From the last INFO: */
	svip_ms asked;
	uint64_t run_id;
	/* From the last INFO with aof_enabled:1: */
	bool rewriting;
	uint64_t rewrites, base_size, size;
};

/* Adds an INFO that has the run id and the section on persistence, and that was sent at `asked`. */
void aof_damage_observe(struct aof_damage *, const struct replication_info *, svip_ms asked);

/* Returns true if Redis may be unable to start from its append-only file. */
bool aof_damage_threatens_start(const struct aof_damage *);

#endif
