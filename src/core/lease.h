/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * All of the lease arithmetic. lease.c and PROOF.md explain why it is safe.
 */
#ifndef CORE_LEASE_H
#define CORE_LEASE_H

#include <svip/core.h>

/* Returns m, the size of a majority of n Sentinels. */
int lease_majority(int n);

/* Returns k, the smallest number of n Sentinels that overlaps every majority. */
int lease_blocking(int n);

/*
 * Returns W, the longest time by this host's clock that another host's lease L and guard G can
 * last. With rho as the clock drift, W = L(1 + rho)/(1 - rho) + G, rounded up.
 */
svip_ms lease_wait(svip_ms lease_ms, svip_ms guard_ms, int drift_ppm);

/*
 * Returns true if the view confirms this node at the epoch, from a query sent at not_before or
 * later.
 */
bool lease_confirms(const struct view *, uint64_t epoch, svip_ms not_before);

/*
 * Returns when the lease at the epoch ends: lease_ms after the latest time since which a majority
 * of the Sentinels was queried and confirmed this node. Returns SVIP_LONG_AGO if no majority
 * confirms.
 */
svip_ms lease_end(const struct view *, int n, uint64_t epoch, svip_ms not_before, svip_ms lease_ms);

/*
 * Returns when all leases of earlier epochs will have expired: wait_ms after the k-th smallest
 * cut-off time (evidence.h) of the Sentinels that name this node at the epoch, where k is
 * lease_blocking(n). Returns SVIP_NEVER if fewer than k name this node.
 */
svip_ms lease_free_at(const struct evidence *, int n, uint64_t epoch, svip_ms wait_ms);

#endif
