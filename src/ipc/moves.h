/* SPDX-License-Identifier: BSD-2-Clause */
/* What the main process has observed of masters and holders. Plain data; each observation is a
 * partial record, which the control process merges with the others (control/move_list.h). */
#ifndef IPC_MOVES_H
#define IPC_MOVES_H

#include <svip/types.h>

#include "failover/trigger.h"
#include "history/loss.h"

/* The size of the ring of observations, which leaves room for all VIPs to move at once. */
enum { MOVES_MAX = 4 * SVIP_INSTANCES_MAX };

/* Why a VIP moved. If several apply, the last in this list is the root cause. */
enum move_why {
	/* This process found the result of the move, but did not see it happen. */
	MOVE_FOUND,
	MOVE_OBSERVED, /* shown for a record with `observed` */
	/* This node has just acquired the VIP, and knows of no earlier holder. */
	MOVE_STARTED,
	MOVE_UNKNOWN,
	MOVE_SWITCHOVER,
	MOVE_NO_QUORUM,
	/* The holder forgets the Sentinels' answers then, which looks like MOVE_NO_QUORUM. */
	MOVE_RECONFIGURED,
	MOVE_MASTER_DOWN,
	MOVE_SENTINELS_RESET,
	MOVE_ADDRESS_LOST,
	MOVE_LINK_DOWN,
	MOVE_REDIS_DOWN,
	MOVE_SVIPD_SILENT,
	MOVE_HOST_DOWN,
	MOVE_SVIPD_STOPPED,
	MOVE_WHYS,
};

/* The kind of handover that has moved a master. If the nodes differ, the last one counts. */
enum move_handover {
	MOVE_NO_HANDOVER,
	MOVE_BY_STOP,
	MOVE_BY_OPERATOR,
	MOVE_BY_FORCE,
	MOVE_HANDOVERS
};

struct move {
	int64_t wall_us; /* when the new holder was seen */
	char name[SVIP_NAME_MAX];
	/* The Sentinel epoch of the new master. */
	uint64_t epoch;
	bool legacy; /* a stored record of the first format, which has no epoch */
	/* The nodes that the VIP moved from and to; family 0 if unknown. */
	struct svip_addr from, to;
	enum move_why why;
	/* How long no node held the VIP; -1 if unknown. */
	svip_ms gap_ms;
	/*
	 * An upper bound of that, from a node that was cut off or not running meanwhile; 0: none.
	 */
	svip_ms gap_max_ms;
	/* For how long before that the old master had not replied; 0: it did not hang. */
	svip_ms hung_ms;
	/*
	 * For how long before the gap the old master took no writes: it hung, was paused, refused
	 * them or was unreachable. Only the old holder may see all of that, so this is a lower
	 * bound unless it is `measured`.
	 */
	svip_ms unwritable_ms;
	bool measured;
	/* For how long after that the new holder was seen to take no writes. */
	svip_ms refused_ms;
	/*
	 * Why auto-failover requested the failover that caused this move; TRIGGER_NONE if it did
	 * not.
	 */
	enum trigger_kind trigger;
	struct svip_addr requested_by;
	enum move_handover handover;
	/* When the Sentinels went back to this epoch, having lost their state; 0: they did not. */
	int64_t reset_us;

	/* It was seen in observe mode, so another program has moved the VIP, if any. */
	bool observed;
	/* The node `to` was seen to hold the VIP, and not only to run the master. */
	bool held;
	/* The same node has acquired the VIP again at the same epoch. */
	bool resumed;
	/*
	 * These two tell repeated acquisitions of the VIP at one epoch apart, without the wall
	 * clock. `process` is the id of the holder's svipd process, or 0 if the acquisition was not
	 * seen. `stamp_ms` is the time by that process's clock, or 0 for its first acquisition.
	 */
	uint64_t process;
	svip_ms stamp_ms;

	/* The replication id and offset at which the new master was promoted. */
	struct position fork;
	bool has_keys; /* not dataset_emptied() then; false if a stored record lacks the field */
	bool rejected; /* it had rejected replicated commands, which its offset does not show */
	/* The writes that it lacked then, as max-data-loss measured; 0: unknown. */
	svip_ms lacked_ms;
	/*
	 * The last known replication offset of the new master, from which the data loss of the next
	 * move is computed.
	 */
	struct loss_end end;
	/* The wall clock time at which `end` was recorded. */
	int64_t end_us;
	/* The latest `end` that had a write, and its time. A restart gives `end` none. */
	struct loss_end written;
	int64_t written_us;
	/* The new master's replicas as in struct loss_track, and when they last changed. */
	uint64_t in_sync;
	int64_t in_sync_us;
	/*
	 * The new master's replication ids and their ancestry, also used for the next move's data
	 * loss.
	 */
	struct loss_links links;
	/* The data that Redis lost in a restart just before the VIP was acquired. */
	struct loss_restart restart;
	/* Redis has restarted since the previous acquisition, with or without a loss. */
	bool restarted;
};

/* The last time at which this node knew a VIP to have a holder, by its own wall clock. */
struct last_held {
	char name[SVIP_NAME_MAX];
	int64_t wall_us; /* 0: never */
};

struct moves {
	_Atomic uint64_t n;          /* moves written so far; incremented after each write */
	struct move move[MOVES_MAX]; /* a ring */
	/* By instance. A hold counts here only after its move has been written. */
	struct last_held last_held[SVIP_INSTANCES_MAX];
	bool stopped; /* svipd exits, and no successor is waiting to resume its leases */
};

#endif
