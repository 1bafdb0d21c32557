/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a replica has data that its master lacks. That is the case after the promotion of a stale
 * replica, or a restart of the master with old data, until the replica has copied that master.
 * Pure, and only for reports and advice.
 */
#ifndef READINESS_SURPLUS_H
#define READINESS_SURPLUS_H

#include "cluster/dataset.h"

/*
 * From the weakest evidence to the strongest. Sentinel's messages advance an offset too, so except
 * after a restart, only the history of moves can tell whether the difference is one of writes.
 */
enum surplus_kind {
	SURPLUS_NONE,
	SURPLUS_UNRELATED, /* it has another replication id, and the offsets prove nothing */
	SURPLUS_OFFSET,    /* it has another replication id, and a greater offset */
	SURPLUS_STREAM,    /* it has more of the very stream from which the master was promoted */
	SURPLUS_RESTART, /* the master has restarted empty, or from a snapshot that is behind it */
};

/* The replica with the strongest evidence. All zero: there is none. */
struct surplus {
	enum surplus_kind kind;
	struct svip_addr addr;
	uint16_t port;
	uint64_t offset;
};

/* Compares a replica, which is not in sync, with its master. `age_ms` is that of its answer. */
enum surplus_kind surplus_judge(
    const struct dataset *master, const struct dataset *replica, svip_ms age_ms);

/* Keeps the stronger of two findings in *best, or else the one with the greater offset. */
void surplus_choose(struct surplus *best, const struct surplus *other);

#endif
