/* SPDX-License-Identifier: BSD-2-Clause */
/* Moves of a VIP from one holder to the next, as the main process has observed them. Plain data;
 * the control process stores them (control/move_store.h). */
#ifndef IPC_MOVES_H
#define IPC_MOVES_H

#include <svip/types.h>

#include "failover/trigger.h"

enum { MOVES_MAX = SVIP_INSTANCES_MAX }; /* all VIPs may move at once */

/* If several apply, the last one is the root. */
enum move_why {
	MOVE_FOUND,   /* the first holder that this process has seen, which held already */
	MOVE_STARTED, /* the same, but this node has just acquired the VIP */
	MOVE_UNKNOWN,
	MOVE_SWITCHOVER,
	MOVE_NO_QUORUM,
	MOVE_MASTER_DOWN,
	MOVE_ADDRESS_LOST,
	MOVE_LINK_DOWN,
	MOVE_REDIS_DOWN,
	MOVE_SVIPD_SILENT,
	MOVE_HOST_DOWN,
	MOVE_SVIPD_STOPPED,
	MOVE_WHYS,
};

struct move {
	int64_t wall_us; /* when the new holder was seen */
	char name[SVIP_NAME_MAX];
	struct svip_addr from, to; /* family 0: not known */
	enum move_why why;
	svip_ms gap_ms; /* without a holder; -1: not known */
	/* The request of auto-failover that caused it; TRIGGER_NONE: there was none. */
	enum trigger_kind trigger;
	struct svip_addr requested_by;
};

struct moves {
	_Atomic uint64_t n;          /* so far; raised after the move has been written */
	struct move move[MOVES_MAX]; /* a ring */
};

#endif
