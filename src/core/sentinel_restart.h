/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A Sentinel may start with old state. Its replies therefore count only once every lease based on
 * its earlier replies has expired. That is W after its start, where W is the result of lease_wait()
 * (PROOF.md, "A Sentinel's start").
 *
 * The price: if so many Sentinels start within W that the rest are no majority, and some node does
 * not answer claims, then no node holds for about W.
 */
#ifndef CORE_SENTINEL_RESTART_H
#define CORE_SENTINEL_RESTART_H

#include <svip/core.h>

/*
 * Detects a Sentinel's restart by comparing a new view with the previous one, `old`, and updates
 * the new view's `alive`. wait_ms is the result of peer_wait(). Returns true if the Sentinel may
 * have restarted or lost its state, so that its earlier replies must be discarded.
 */
bool sentinel_restart_fold(const struct view *old, struct view *, svip_ms wait_ms);

/* Returns true if the view's query was sent at least peer_wait() after the Sentinel started. */
bool sentinel_restart_old(const struct view *);

/*
 * Returns true if the view counts towards a lease. It does if sentinel_restart_old() is true, or if
 * the Sentinel started no later than `agreed`, the time of a claim to which all peers yielded.
 */
bool sentinel_restart_count(const struct view *, svip_ms agreed);

/*
 * Returns the latest start time among the Sentinels that confirm this node at the epoch but do not
 * count yet, or SVIP_LONG_AGO if there is none.
 */
svip_ms sentinel_restart_youngest(const struct core *, const struct instance *, uint64_t epoch);

/*
 * An alternative to lease_free_at() that also uses Sentinels that have just started. With k =
 * lease_blocking() and W = peer_wait(), all older leases have expired if k Sentinels of the list
 * have named this node at the epoch since a time D, and each has done so again for a query sent at
 * D + W or later. Returns D + W, which is then in the past, or SVIP_NEVER.
 */
svip_ms sentinel_restart_free_at(
    const struct core *, const struct instance *, uint32_t list, uint64_t epoch, svip_ms now);

#endif
