/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether the remote check works. That is the check of a restarted master that a replica's node
 * makes while the master's own svipd is not heard (protect/restart_remote.h). A shared doubt relies
 * on it (priority/doubt.h), so both ask remote_check_judge().
 */
#ifndef CLUSTER_REMOTE_CHECK_H
#define CLUSTER_REMOTE_CHECK_H

#include <svip/types.h>

enum remote_check_state {
	REMOTE_CHECK_OFF,
	REMOTE_CHECK_WEAK, /* it tries, but may come too late, or be unable to log in */
	REMOTE_CHECK_WORKS,
};

/* Whether the local Redis would send its data without a disk, and only after a delay. */
struct remote_check_settings {
	bool syncs_diskless, delays_sync;
	svip_ms due;
};

/* Returns what this node would do about a master that returns empty, and without its svipd. */
enum remote_check_state remote_check_judge(int instance);

/* Reads those settings, at most every few seconds. Until then, the remote check is at best weak. */
void remote_check_read_settings(int instance, svip_ms now);

/* Takes over what an earlier svipd process has found, under which the remote check has worked. */
void remote_check_resume(int instance);

#endif
