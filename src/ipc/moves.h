/* SPDX-License-Identifier: BSD-2-Clause */
/* What the main process has observed of masters and holders. Plain data; each observation is a
 * partial record, which the control process merges with the others (control/move_list.h). */
#ifndef IPC_MOVES_H
#define IPC_MOVES_H

#include <svip/types.h>

#include "failover/loss.h"
#include "failover/trigger.h"

enum { MOVES_MAX = 4 * SVIP_INSTANCES_MAX }; /* all VIPs may move at once */

/* Why a VIP moved. If several apply, the last in this list is the root cause. */
enum move_why {
	MOVE_FOUND,   /* this process has not seen it happen */
	MOVE_STARTED, /* this node has just acquired, and knows no earlier holder */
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
	uint64_t epoch;            /* of the new master */
	bool legacy;               /* from svipd 0.3.0, which recorded no epoch */
	struct svip_addr from, to; /* family 0: not known */
	enum move_why why;
	svip_ms gap_ms; /* without a holder; -1: not known */
	/* The request of auto-failover that caused it; TRIGGER_NONE: there was none. */
	enum trigger_kind trigger;
	struct svip_addr requested_by;

	bool held;    /* `to` was seen to hold, and not only to be the master */
	bool resumed; /* the same node holds again at the same epoch */
	/*
	 * These distinguish holds at one epoch without the wall clock: the holder's incarnation (0
	 * if the start was not seen), and a time by its own clock (0 for that process's first
	 * hold).
	 */
	uint64_t process;
	svip_ms stamp_ms;

	struct position fork; /* where the new master was promoted */
	struct loss_end end;  /* where the new master's writes end; used to judge the next move */
	int64_t end_us;       /* when that was noted */
	struct loss_links links;     /* its replication histories; used to judge the next move */
	struct loss_restart restart; /* data lost in a restart just before this hold */
};

struct moves {
	_Atomic uint64_t n;          /* moves written so far; incremented after each write */
	struct move move[MOVES_MAX]; /* a ring */
};

#endif
