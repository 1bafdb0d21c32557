/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The rules that apply while two configurations are active (PROOF.md, "Changes"). Whatever
 * needs a majority then needs a majority of each list of Sentinels.
 */
#ifndef CORE_JOINT_H
#define CORE_JOINT_H

#include <svip/core.h>

/*
 * Sets up the state for a single configuration, with all Sentinels and nodes. This node is left out
 * if conf.joining is set.
 */
void joint_init(struct core *);

/* Returns true if the Sentinels in this bit mask are a majority of every active list. */
bool joint_majority(const struct core *, uint32_t sentinels);

/* Returns the number of Sentinels in a bit mask. */
int joint_size(uint32_t sentinels);

/* Returns a bit mask of the Sentinels whose view is fresh; see core_fresh(). */
uint32_t joint_fresh(const struct core *, const struct instance *, svip_ms now);

/*
 * Returns when the lease at the epoch ends, taking the earliest end among the active lists. Returns
 * SVIP_LONG_AGO if a list has no confirming majority.
 */
svip_ms joint_lease_end(const struct core *, const struct instance *, uint64_t epoch);

/*
 * Finds the epoch at which a majority of every list confirms this node, and returns the end of its
 * lease as if Sentinels that have just started counted, too. Returns SVIP_LONG_AGO if there is no
 * such epoch.
 */
svip_ms joint_named_until(const struct core *, const struct instance *, uint64_t *epoch);

/*
 * Returns true if this node is in every active configuration and has not withdrawn
 * (core_withdraw()). Only such a node may hold.
 */
bool joint_member(const struct core *);

/*
 * Returns true if the peer shares a configuration with this node, or has withdrawn and so holds
 * nothing.
 */
bool joint_shared(const struct core *, const struct peer *);

/* Returns true if the peer has exactly the same active configurations as this node. */
bool joint_same(const struct core *, const struct peer *);

/*
 * Returns true if the peer can no longer have the old configuration alone: it is changing to this
 * node's next configuration, or already has it.
 */
bool joint_follows(const struct core *, const struct peer *);

/* Returns true if the peer advertises that it has withdrawn, and so holds nothing. */
bool joint_withdrawn(const struct peer *);

/* Returns true if one of the peer's active configurations is this node's next one. */
bool joint_has_next(const struct core *, const struct peer *);

/*
 * If this node has withdrawn (core_withdraw()), changes the heartbeat's configuration digests to
 * show that.
 */
void joint_tell(const struct core *, struct heartbeat *);

#endif
