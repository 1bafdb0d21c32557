/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What is known of the local Redis, or of a master on another host. Decisions and reports read the
 * same record, which is in the slot. Pure.
 */
#ifndef CLUSTER_REDIS_RECORD_H
#define CLUSTER_REDIS_RECORD_H

#include "durability.h"

enum redis_fact { FACT_REFUSED, FACT_ROLE, FACT_RUN_ID, FACT_AOF, FACT_SAVE, REDIS_FACTS };

/* A master is ROLE_LOADING until it serves clients. */
enum redis_role { ROLE_UNKNOWN, ROLE_LOADING, ROLE_MASTER, ROLE_REPLICA };

/* A fact is 0 while it is unknown. */
struct redis_record {
	/*
	 * The local Redis tells these only on svipd's permanent connection. They end with that,
	 * because the next one may reach another process.
	 */
	bool refused; /* nothing listens at its port */
	enum redis_role role;
	uint64_t run_id; /* as replication_run_id() */
	/* Any connection tells these. They outlast a crash, because they matter most after one. */
	enum reply_aof aof;
	enum durability save; /* what its save points alone would keep */

	svip_ms asked[REDIS_FACTS]; /* when the query was sent that has told each fact */
};

/*
 * The only writer. A reply that a later query has overtaken changes nothing. If Redis no longer
 * shows how it persists, only a "no" is forgotten: an outdated one could make svipd discard data.
 */
void redis_record_note(struct redis_record *, enum redis_fact, uint64_t value, svip_ms asked);

/*
 * Returns what a master is at least set up to keep. Its append-only file counts as complete,
 * because a restart shows whether it was: see durability_restored_aof().
 */
enum durability redis_record_durability(const struct redis_record *);

#endif
