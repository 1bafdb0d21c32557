/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tracks which Sentinel each entry of `sentinels` reaches. A DNS name, a load balancer or a
 * forwarded port may lead each node to a different one, and then two majorities need not overlap.
 * So an entry's replies count only while all nodes reach the same Sentinel there (PROOF.md,
 * "Sentinel identity").
 */
#ifndef CORE_IDENTITY_H
#define CORE_IDENTITY_H

#include <svip/core.h>

void identity_init(struct identity *, uint64_t entry);

/*
 * Pins the id of the Sentinel that answers at this entry. Returns true if the entry's earlier views
 * were discarded.
 */
bool identity_seen(struct core *, int sentinel, uint64_t id, svip_ms now);

/*
 * Records that the Sentinel id is on disk. Heartbeats may now advertise it, because svipd will
 * still use it after a restart.
 */
void identity_stored(struct core *, int sentinel, uint64_t id, svip_ms now);

/*
 * Records the Sentinel ids in a peer's heartbeat, which must echo a recent heartbeat of this node.
 * Returns true if the replies of an entry of `sentinels` have stopped counting.
 */
bool identity_told(struct core *, int peer, const struct heartbeat *, svip_ms now);

/* Re-evaluates all entries after core_absent(). Returns true if one has stopped counting. */
bool identity_judge(struct core *, svip_ms now);

#endif
