/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a peer's svipd is there, judged by its heartbeats. Does no I/O. The answers differ in
 * their time limits and in how they treat a node that is unknown, so none can replace another.
 */
#ifndef CLUSTER_LIVENESS_H
#define CLUSTER_LIVENESS_H

#include <svip/core.h>

/* A heartbeat counts as missed once it is this late. */
enum { LIVENESS_LATE_MS = 250 };

/* Returns true for a peer that the core considers alive, and false for this node. */
bool liveness_is_live_peer(const struct core *, int node, svip_ms now);

/* Returns true for this node, and for a peer that the core considers alive. */
bool liveness_is_alive(const struct core *, int node, svip_ms now);

/*
 * Returns false only if the node's svipd is known to be gone: it has left, or the core considers it
 * silent. So it returns true for a peer that this process has not had the time to hear.
 */
bool liveness_may_run(const struct core *, int node, svip_ms now);

/*
 * Returns true if the node's last heartbeat announced a clean stop, and no rejected heartbeats show
 * a new svipd there, which might hold the VIP. `node` may be -1.
 */
bool liveness_has_left(const struct core *, int node, svip_ms now);

/*
 * Returns true for a live peer that was heard within TIMING_NO_REPLY_MS and is not stopping. With a
 * long lease, the core considers a peer alive for much longer. `node` may be -1.
 */
bool liveness_is_heard(const struct core *, int node, svip_ms now);

/*
 * Returns true if a Redis may be on a peer that is not heard. `node` is -1 if its address
 * identifies no node, as behind NAT. It may then be on any of them.
 */
bool liveness_is_unattended(const struct core *, int node, svip_ms now);

/* Returns true for a peer that was not heard within TIMING_NO_REPLY_MS, and announced no stop. */
bool liveness_is_missing(const struct core *, int node, svip_ms now);

/* Returns when heartbeats last passed both ways with that node. */
svip_ms liveness_get_last_exchange(const struct core *, int node);

/*
 * Returns true if the node has not echoed this node's heartbeats recently, for example behind a
 * one-way link. `node` may be -1.
 */
bool liveness_is_deaf(const struct core *, int node, svip_ms now);

/* Returns the interval at which a peer's heartbeats are expected. */
svip_ms liveness_get_heartbeat_ms(const struct core *);

#endif
