/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tracks the other nodes, and decides which of their heartbeats count (PROTOCOL.md,
 * "Acceptance").
 */
#ifndef CORE_PEER_H
#define CORE_PEER_H

#include <svip/core.h>

void peer_init(struct peer *);

enum peer_verdict {
	PEER_REFUSED, /* a replay, a duplicate, out of order, or not a node */
	PEER_NEW, /* from a new peer process that has not echoed our heartbeats yet; reply to it */
	PEER_KNOWN, /* valid for status and for releasing, but echoes no recent heartbeat of ours */
	PEER_FRESH, /* also echoes a recent heartbeat of ours, so its yields and grants count */
};

/*
 * Checks a heartbeat, and records its node-wide fields if it is accepted. Sets *p to the sender's
 * index, or -1. Returns how far the heartbeat can be trusted.
 */
enum peer_verdict peer_hear(
    struct core *, const struct heartbeat *, svip_ms now, uint64_t now_us, int *p);

/* Compares the peer's configuration with this node's, and updates its `config` and `joined`. */
void peer_compare(const struct core *, struct peer *);

/* Returns true if a heartbeat from peer p was accepted within the last few intervals. */
bool peer_alive(const struct core *, int p, svip_ms now);

/* Returns a bit mask of the peers that are not in the bit mask `nodes`. */
uint32_t peer_missing(const struct core *, uint32_t nodes);

/* Returns the longest lease that this node or any established peer uses. */
svip_ms peer_lease_max(const struct core *);

/* Returns W: how long, by this node's clock, another node can hold without a new confirmation. */
svip_ms peer_wait(const struct core *);

/*
 * A guard is how long a node's addresses may outlast its lease. peer_guard_max() returns the
 * largest guard that any peer may have. peer_guard_known() returns true if every peer allows for
 * this node's guard.
 */
svip_ms peer_guard_max(const struct core *);
bool peer_guard_known(const struct core *);

/*
 * Returns true if an established peer's safety-relevant settings differ from this node's. That
 * stays true when the peer stops responding.
 */
bool peer_config_unsafe(const struct core *, svip_ms now);

#endif
