/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Compares a replica's data with the point at which its master's began to differ. Must find nothing
 * in a replica that merely lags, or whose master has restarted from a complete append-only file.
 */
#include "surplus.h"

/* Redis counts both times in whole seconds, and a replica needs a moment to notice a crash. */
enum { RESTART_SLACK_MS = 2000 };

/* Returns true if the replica has had a link, but none since the master's process has started. */
static bool
has_outlived_master(const struct dataset *master, const struct dataset *replica, svip_ms age_ms)
{
	svip_ms unlinked_ms = (svip_ms)replica->unlinked_s * 1000 + age_ms;

	return !replica->master && replica->unlinked_s != INT32_MAX && master->uptime_s >= 0 &&
	       (svip_ms)master->uptime_s * 1000 <= unlinked_ms + RESTART_SLACK_MS;
}

enum surplus_kind
surplus_judge(const struct dataset *master, const struct dataset *replica, svip_ms age_ms)
{
	bool has_fork = master->fork.replid != 0;
	bool further = dataset_reach(replica, master->fork.replid) > master->fork.offset;

	if (master->at.replid == 0 || replica->loading || replica->keys == 0 ||
	    dataset_reach(replica, master->at.replid) != 0)
		return SURPLUS_NONE;
	if (has_outlived_master(master, replica, age_ms))
		return further || (!has_fork && master->started_empty) ? SURPLUS_RESTART
		                                                       : SURPLUS_NONE;
	if (further)
		return SURPLUS_STREAM;
	/* Offsets continue across promotions, but a Redis remembers only its last two ids. */
	if (replica->at.offset > (has_fork ? master->fork.offset : master->at.offset))
		return SURPLUS_OFFSET;
	/*
	 * A Redis that is promoted before its first link has no backlog. It then forgets its
	 * previous id as soon as a replica asks for data (syncCommand() in Redis' replication.c).
	 */
	return !has_fork && replica->at.offset > 0 ? SURPLUS_UNRELATED : SURPLUS_NONE;
}

void
surplus_choose(struct surplus *best, const struct surplus *other)
{
	if (other->kind > best->kind || (other->kind == best->kind && other->kind != SURPLUS_NONE &&
	                                    other->offset > best->offset))
		*best = *other;
}
