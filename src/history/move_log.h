/* SPDX-License-Identifier: BSD-2-Clause */
/* Notes each move of a VIP for `svipctl history`, whichever nodes are involved. Decides nothing. */
#ifndef HISTORY_MOVE_LOG_H
#define HISTORY_MOVE_LOG_H

#include <svip/heartbeat.h>

#include "ipc/moves.h"
#include "wire/replication_reply.h"

struct move_log {
	struct svip_addr holder; /* the last holder; family 0 if there was none */
	uint64_t incarnation;    /* identifies that holder's svipd process */
	uint64_t epoch;          /* the epoch at which that holder has the VIP */
	uint64_t master;         /* svip_host_id() of that epoch's master; 0: not confirmed */
	bool lost;               /* that holder no longer holds, or is silent */
	bool released;           /* that holder has reported its release */
	bool missed_heartbeats; /* another node may have held the VIP meanwhile, unseen from here */
	svip_ms since;          /* when it was first seen to hold */
	svip_ms until;          /* when it was last known to hold */
	svip_ms lease_end;      /* when a peer's lease ends at the earliest, unless it releases */
	svip_ms hung_since;     /* that holder's Redis has not replied since; 0: it has */
	svip_ms failed_since;   /* it is seen to have taken no writes since; 0: it is not */
	svip_ms unwritable_ms;  /* as in struct move, up to `until` */
	bool unwritable_longer; /* that is only a lower bound */
	svip_ms stalled_ms;     /* this node has released the VIP after so long a stall; 0: no */
	svip_ms blocked_ms;     /* the part of that stall after the end of its lease */
	enum move_why why;
	/* Data that the local Redis has lost in a restart since that holder acquired the VIP. */
	struct loss_restart restart;
	bool restarted; /* the local Redis has restarted since then */
	/* This node has acquired the VIP, and its Redis has not been seen to accept writes yet. */
	bool awaits_writes;
	svip_ms refused; /* when it was last seen to refuse them; 0: it was not */
	bool pending;    /* `move` is unpublished */
	struct move move;
};

/* Checks whether the VIP has moved. Call it when this node's state has changed. */
void move_log_look(int instance);
void move_log_heard(int node, const struct heartbeat *); /* only accepted heartbeats */
/* Checks all instances for moves. Call it with each heartbeat. */
void move_log_tick(void);

/* Notes that this process has not run for so long. Call it before the core releases the VIPs. */
void move_log_note_stall(svip_ms stalled_ms);

/* Notes that a change of the VIP's addresses or interface ends this node's hold, if it has one. */
void move_log_note_reconfiguration(int instance);

/*
 * Notes a restart of the local master, for the next acquisition of the VIP if this node makes it.
 */
void move_log_restarted(int instance);

/*
 * Notes that the local master keeps its role although it has lost data in a restart. The loss is
 * recorded with the next acquisition of the VIP, if this node makes it.
 */
void move_log_restart_lost(int instance, uint64_t keys_left, uint64_t keys_before);

/*
 * After this node has acquired the VIP, these measure for how long the local Redis refuses writes.
 * Pass it samples for as long as it wants them.
 */
bool move_log_wants_samples(int instance);
void move_log_sample(int instance, svip_ms asked, const struct replication_info *);

/* Passes a history entry to the control process, adding the instance's name. */
void move_log_put(int instance, const struct move *);

#endif
