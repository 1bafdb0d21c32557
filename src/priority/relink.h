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
	svip_ms polled;
	/* The Redis process whose link was last reset, and where it was then. */
	uint64_t run_id;
	struct position origin;
};

/* Call it regularly while a node wants the local Redis to replace the master of this epoch. */
void relink_check(int instance, uint64_t epoch);

/* Takes where the local Redis was promoted, and returns that under the id from before any reset. */
struct position relink_origin(int instance, struct position fork);

#endif
