/* SPDX-License-Identifier: BSD-2-Clause */
/* Conducts the failovers that svipd requests, with the steps of failover/handover.h: for an
 * operator, for a stop, and for auto-failover. The core decides who holds the addresses. */
#ifndef MONITOR_FAILOVER_H
#define MONITOR_FAILOVER_H

#include "failover/handover.h"
#include "failover/trigger.h"

/* Begins to hand the local master over. False: a handover of it is under way already, or no
 * memory. */
bool failover_hand_over(int instance, const struct handover_options *);

/* Of an automatic failover. */
struct failover_owner {
	/* Asked right before the request: why it is no longer wanted; NULL: it still is. */
	const char *(*withdrawn)(int instance);
	void (*requested)(int instance, enum trigger_kind, uint64_t epoch); /* Sentinel accepts */
	void (*failed)(int instance, const char *why, bool paused); /* paused: it paused writes */
};

/* Begins the failover that the trigger calls for. For a live master on another node,
 * remote_master_open() must have been called. False: no memory. */
bool failover_automatic(int instance, const struct trigger *, const struct failover_owner *);
/* Ends an automatic failover, unless Sentinel has been asked already. */
void failover_abandon(int instance, const char *why);

/* A handover or a failover of the trigger's master is under way, and does not hang. */
bool failover_busy(int instance, const struct trigger *);
/* This node has asked Sentinel to replace a master that it could not pause, and that can still
 * happen. */
bool failover_requested(int instance);
bool failover_pauses(int instance); /* a handover has paused the local Redis, and will demote it */
bool failover_is_remote(int instance); /* a handover of another node's Redis is active */
bool failover_runs(void);              /* a handover is under way */

void failover_cancel(void); /* all that run */
void failover_forget(int instance);

/* ---- what is heard ---- */

void failover_news(int instance, int sentinel, enum sentinel_news, bool me);
/* true: the answer was for a handover, which tells people of it */
bool failover_writes(int instance, bool wait, const char *text);
void failover_demoted(int instance); /* REPLICAOF has been answered */

#endif
