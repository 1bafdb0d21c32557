/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Conducts the failovers that svipd requests, with the steps of failover/handover.h: for an
 * operator, when svipd stops, and for auto-failover. The core decides who holds the addresses.
 */
#ifndef FAILOVER_FAILOVER_H
#define FAILOVER_FAILOVER_H

#include "handover.h"
#include "trigger.h"

/*
 * Starts a handover of the local master. Returns false if one is already running, or out of memory.
 */
bool failover_hand_over(int instance, const struct handover_options *);

/* The callbacks by which an automatic failover reports to auto_failover.c. */
struct failover_owner {
	/* Called until Sentinel is asked. Returns why the failover is no longer wanted, or NULL. */
	const char *(*withdrawn)(int instance);
	/* Called when Sentinel has accepted the request, or its reply was lost. */
	void (*requested)(int instance, enum trigger_kind, uint64_t epoch);
	void (*failed)(int instance, const char *why, bool paused); /* paused: writes were paused */
};

/*
 * Begins the failover that the trigger calls for. For a live master on another node,
 * remote_master_open() must have been called. Returns false if out of memory.
 */
bool failover_automatic(int instance, const struct trigger *, const struct failover_owner *);
/* Ends an automatic failover, unless Sentinel has been asked already. */
void failover_abandon(int instance, const char *why);

/*
 * Returns true if a handover or failover of this epoch's master is under way, and does not hang.
 */
bool failover_busy(const struct master_view *, uint64_t epoch);
bool failover_pauses(int instance); /* a handover has paused the local Redis, and will demote it */
bool failover_is_remote(int instance); /* a handover of another node's Redis is active */
bool failover_runs(void);              /* a handover is under way */

void failover_cancel(void); /* cancels every running handover */
void failover_close(int instance);

/* ---- replies and events ---- */

void failover_news(int instance, int sentinel, enum sentinel_news);
/*
 * Passes the reply to CLIENT PAUSE on to the instance's handover. Returns true if one is active;
 * that handover then logs the reply.
 */
bool failover_writes(int instance, enum reply_fault, const char *text);
void failover_demoted(int instance); /* REPLICAOF has been answered */

#endif
