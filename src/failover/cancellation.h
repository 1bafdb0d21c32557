/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The commands that cancel a failover, and that clean up afterwards. failover/request.h says when.
 */
#ifndef FAILOVER_CANCELLATION_H
#define FAILOVER_CANCELLATION_H

#include <svip/types.h>

/* Tells the leader to abort the requested failover. Returns true if the command was sent. */
bool cancellation_send(int instance, int sentinel);
/* Ends a leader's wait for a replica, after a few seconds or when a handover needs that. */
void cancellation_end_wait(int instance, int sentinel, svip_ms now);
/*
 * Reads the Sentinel's failover-timeout from its latest reply, and restores it when that is due.
 * Returns true while the timeout is still lowered and the Sentinel is worth polling.
 */
bool cancellation_restore(int instance, int sentinel, svip_ms now);
bool cancellation_lowered(int instance, int sentinel); /* as of the last cancellation_restore() */
/* Returns false while this node has still to restore a failover-timeout that it has lowered. */
bool cancellation_idle(void);

/* Tests whether each Sentinel permits SENTINEL SET, if that is due. Call it with each heartbeat. */
void cancellation_tick(void);
void cancellation_recheck(void); /* makes those tests due for all Sentinels */

void cancellation_renumber(int instance); /* the Sentinels' indexes are about to change */

#endif
