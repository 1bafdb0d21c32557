/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Which changes svipd may make to Redis and Sentinel now, by `observe`, the keys, and the pause of
 * auto-failover. Whoever begins a change asks here. doc/FAILOVER.md has the same table.
 */
#ifndef RUNTIME_PERMIT_H
#define RUNTIME_PERMIT_H

#include "svip/heartbeat.h"

enum permit {
	/* Replace, protect or repoint a Redis without being asked, or end a leader's wait. */
	PERMIT_AUTOMATIC,
	PERMIT_EXPEDITE, /* request a failover without auto-failover */
	/*
	 * Conduct a handover, complete or cancel a requested failover, restore a setting, or close
	 * the connections to a VIP that is released.
	 */
	PERMIT_REQUESTED,
	PERMIT_HOLD_WRITES,
	PERMIT_BLOCK, /* enforce max-data-loss */
};

bool permit_allows(enum permit);

/* Pauses or resumes auto-failover on all nodes; the next heartbeat tells the peers. */
void permit_pause(bool);
bool permit_paused(void);
/*
 * Returns false until a peer has said whether auto-failover is paused, but only for a moment after
 * the first call. So call it only while the Sentinels answer, which shows that the network is up.
 */
bool permit_pause_known(void);

/* Call it before and after the other fields. That there has never been a pause is least urgent. */
void permit_say(struct heartbeat *, bool last);
void permit_heard(const struct heartbeat *); /* only accepted heartbeats */

#endif
