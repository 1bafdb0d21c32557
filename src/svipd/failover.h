/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks Sentinel for failovers: to hand a living master over to another node, with the steps of
 * handover.c, and early when the local Redis is gone (expedite.c). Sentinel decides who is
 * promoted, and the core who holds the addresses. */
#ifndef SVIPD_FAILOVER_H
#define SVIPD_FAILOVER_H

#include <svip/core.h>

#include "failover/handover.h"
#include "failover/trigger.h"

/* Begins to hand the instance's master over, within limit_ms. False: a handover of it is under way
 * already, or no memory. */
bool failover_hand_over(int instance, svip_ms limit_ms, enum handover_haste);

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
/* This node has asked Sentinel to replace the local Redis, and that can still happen. */
bool failover_requested(int instance);
bool failover_pauses(int instance); /* a handover has paused the local Redis, and will demote it */
bool failover_is_remote(int instance); /* a handover of another node's Redis is active */

/* Why that node could not acquire the instance's addresses; NULL: it could. */
const char *failover_peer_unfit(
    const struct core *, const struct instance *, int peer, svip_ms now);
/* This node holds, or a majority confirms its Redis: there is something to hand over. */
bool failover_is_master(int instance);
/* Some Sentinel is moving the master away from this node, or trying to. */
bool failover_under_way(int instance);

bool failover_runs(void);   /* a handover is under way */
void failover_cancel(void); /* all that run */
void failover_forget(int instance);

/* ---- replica_names.c: replicas that Sentinel or their master knows by host name ---- */

/* Puts the address in place of a name, once it is known. False: it is being looked up. A name
 * without an address stays, and is retried in the background. Never waits for a name server. */
bool replica_names_resolve(struct svip_host *);

void replica_names_forget(void); /* all: an address may have changed */

/* ---- failover_check.c: looks now and then at what a failover would meet: whether the local Redis
 * and the Sentinels let this node in anew, and whom Sentinel could promote ---- */

void failover_check_tick(void); /* with each heartbeat */
void failover_check_soon(void); /* all are looked at anew, as after a reload */
void failover_check_answer(int instance, int sentinel, const struct sentinel_answer *);

/* ---- what is heard ---- */

void failover_answer(int instance, int sentinel, const struct sentinel_answer *);
void failover_news(int instance, int sentinel, enum sentinel_news);
/* true: the answer was for a handover, which tells people of it */
bool failover_writes(int instance, bool wait, const char *text);
void failover_demoted(int instance); /* REPLICAOF has been answered */
/* an attempt to connect to the local Redis has ended */
void failover_refused(int instance, bool refused);

#endif
