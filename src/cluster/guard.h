/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether the guard works. The guard is the check of a restarted master that a replica's node makes
 * while the master's own svipd is not heard (protect/restart_remote.h). A shared doubt relies on it
 * (priority/doubt.h), so both ask guard_judge().
 */
#ifndef CLUSTER_GUARD_H
#define CLUSTER_GUARD_H

#include <svip/types.h>

enum guard_state {
	GUARD_OFF,
	GUARD_WEAK, /* it tries, but may come too late, or be unable to log in */
	GUARD_WORKS,
};

/* Whether the local Redis would send its data without a disk, and only after a delay. */
struct guard_settings {
	bool syncs_diskless, delays_sync;
	svip_ms due;
};

/* Returns what this node would do about a master that returns empty, and without its svipd. */
enum guard_state guard_judge(int instance);

/* Reads those settings, at most every few seconds. Until then, the guard is at best weak. */
void guard_read_settings(int instance, svip_ms now);

/* Takes over what an earlier svipd process has found, under which the guard has worked. */
void guard_resume(int instance);

#endif
