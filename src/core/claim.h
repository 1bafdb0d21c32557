/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Claims and yields, which let a node acquire without waiting for older leases to expire
 * (PROOF.md, "Yields"). A node "claims" an epoch in its heartbeats. A peer "yields" by
 * promising that it holds nothing, and never will at that epoch or below.
 */
#ifndef CORE_CLAIM_H
#define CORE_CLAIM_H

#include <svip/core.h>

/*
 * Starts a claim at the epoch, or repeats it when due. A node claims if it is named and wants the
 * addresses, or if it holds while a Sentinel that confirms it has just started. Returns true if a
 * heartbeat must be sent now.
 */
bool claim_make(struct core *, struct instance *, uint64_t epoch, svip_ms now);
void claim_end(struct instance *);

/* Returns a random id, never 0. */
uint64_t claim_new_id(struct core *);

/* Returns true if every other node has yielded to the current claim. */
bool claim_granted(const struct core *, const struct instance *);

/* Counts a yield from a fresh heartbeat of peer p, if it matches the current claim. */
void claim_yielded(const struct core *, struct instance *, int p, uint64_t epoch, uint64_t id);

/*
 * Yields to the live peers' highest claim, which promises never to hold at that epoch or below. The
 * kernel must have confirmed that this node holds nothing. Returns true if a heartbeat must be sent
 * now.
 */
bool claim_answer(const struct core *, struct instance *, svip_ms now);

/*
 * Cancels the promise that this node made by yielding, once no other node can hold at the promised
 * epoch. For longer than peer_wait(), a majority of the Sentinels must have reported one of these:
 * - Lower epochs, because an operator has reset the Sentinels.
 * - This node at the promised epoch. A SENTINEL RESET during a failover gives the old master the
 *   new epoch, and Sentinels never switch back from it to the node that claimed.
 *
 * Returns true if the promise was cancelled. While waiting, it sets *due to the next check.
 */
bool claim_void(const struct core *, struct instance *, svip_ms now, svip_ms *due);

/*
 * Returns true if a live peer holds at exactly this epoch. That can only mean that both nodes
 * identify themselves as the same master.
 */
bool claim_twin(const struct core *, const struct instance *, svip_ms now, uint64_t epoch);

/*
 * Returns the highest epoch at which a live peer holds or claims, or 0. Peers that share no
 * configuration with this node are ignored.
 */
uint64_t claim_seen(const struct core *, const struct instance *, svip_ms now);

#endif
