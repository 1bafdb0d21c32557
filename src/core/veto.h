/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Conditions that forbid holding or acquiring. Each has a reason code that users see.
 */
#ifndef CORE_VETO_H
#define CORE_VETO_H

#include <svip/core.h>

/* Returns true if some Sentinel's latest view does not confirm this node at hold_epoch. */
bool veto_word(const struct core *, const struct instance *);

/* Returns true if a Sentinel has recently begun to report an epoch above hold_epoch. */
bool veto_epoch(const struct core *, const struct instance *, svip_ms now);

/* Returns true and sets *why if a hold must end now, whether by lease or by consent. */
bool veto_hold(const struct core *, const struct instance *, svip_ms now, enum core_reason *why);

/* Like veto_hold(), but also checks for a newer epoch and for the lease's expiry at `end`. */
bool veto_lease(
    const struct core *, const struct instance *, svip_ms end, svip_ms now, enum core_reason *why);

/*
 * Returns true and sets *why if this node must not acquire at the epoch. Sets *until to when that
 * reason expires, or to SVIP_NEVER if it has no fixed end.
 */
bool veto_take(const struct core *, const struct instance *, uint64_t epoch, svip_ms now,
    svip_ms *until, enum core_reason *why);

/* Returns the reason why no majority confirms this node. Call it only when none does. */
enum core_reason veto_claim(const struct core *, const struct instance *, svip_ms now);

#endif
