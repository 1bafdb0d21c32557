/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sentinel never chooses a replica whose link broke more than ten times down-after-milliseconds
 * before the master failed. This module makes the local replica forget that time.
 */
#ifndef PRIORITY_RELINK_H
#define PRIORITY_RELINK_H

#include "cluster/dataset.h"

struct relink {
	uint64_t epoch;
	bool wanted;
	/* The Redis process whose link was last reset, and where it was then. */
	uint64_t run_id;
	struct position origin;
};

/* Notes whether a node wants the local Redis to replace the master of this epoch. */
void relink_want(int instance, bool wanted, uint64_t epoch);
bool relink_is_wanted(int instance);
/* Resets the link if that is wanted, and this INFO shows that it is needed. */
void relink_sample(int instance, svip_ms asked, const struct replication_info *);

/* Takes where the local Redis was promoted, and returns that under the id from before any reset. */
struct position relink_origin(int instance, struct position fork);

#endif
