/* SPDX-License-Identifier: BSD-2-Clause */
/* Lets the failovers of many masters proceed no faster than the Sentinels can carry them out. */
#ifndef FAILOVER_FAILOVER_PACE_H
#define FAILOVER_FAILOVER_PACE_H

#include "handover.h"

enum pace_stage {
	STAGE_NONE, /* also after Sentinel has moved the master, while the VIP has yet to follow */
	STAGE_CHECKING,
	STAGE_QUEUED,
	STAGE_RUNNING,
	STAGES
};

/*
 * Returns true if another handover may begin its checks. Enough of them are checked ahead to use
 * every turn, but no more, because each keeps querying the Sentinels and replicas.
 */
bool failover_pace_has_room(void);

/* Returns true if a handover that has passed its checks may proceed now. */
bool failover_pace_allows(void);

/*
 * Returns true while many failovers run. Masters that wait for their turn are then watched less
 * closely, which leaves the CPU to the Sentinels.
 */
bool failover_pace_is_active(void);

/* Records how far the instance's handover is. Call it after each of its steps. */
void failover_pace_note(int instance, const struct handover *, bool surveying);

#endif
