/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the local Redis with the master. If it is a master that the Sentinels have replaced, or
 * still follows one, it is pointed at the master that a majority reports. Sentinel does the same,
 * but sends each replica only one REPLICAOF, and then none for failover-timeout.
 *
 * Sentinel needs about 10 s to demote the old master. Doing it at once usually saves a full
 * resynchronisation after a handover.
 */
#ifndef PROTECT_REPOINT_H
#define PROTECT_REPOINT_H

#include "cluster/master_view.h"
#include "svip/types.h"
#include "wire/replication_reply.h"

struct repoint {
	/* The last sample of the local Redis, and how it came to follow that master. */
	uint64_t run_id, follows;
	enum { ORIGIN_UNKNOWN, ORIGIN_SENTINEL, ORIGIN_OPERATOR } origin;
	uint64_t named; /* the master that a majority reports */
	/* One that a Sentinel has named before; 0 once the local Redis follows the present one. */
	uint64_t former;
	svip_ms next_demotion; /* for a block by max-data-loss, none is sent before this */
	/* The attempts to point it at the master of one epoch. All zero: none is needed. */
	struct repair {
		uint64_t epoch;
		bool demotes;
		bool elsewhere; /* it follows a working replica, or a Redis outside the cluster */
		bool asked;     /* INFO has been sent to the local Redis in this attempt */
		svip_ms since, began, attempt_ms;
		svip_ms slot_free; /* since when no replica is seen in a full resynchronisation */
	} repair;
};

/* Call it a few times a second. `replaced`: the local Redis is a master that must be demoted. */
void repoint_check(const struct master_view *, bool replaced);

/* Returns true if these INFOs allow the demotion of a former master. `master` may be NULL. */
bool repoint_may_demote(
    const struct replication_info *former, const struct replication_info *master);

/* The local replica is not known to follow the master; and svipd would then repoint it. */
bool repoint_is_unsure(int instance);
bool repoint_is_likely(int instance);

#endif
