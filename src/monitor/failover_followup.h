/* SPDX-License-Identifier: BSD-2-Clause */
/* Watches the failovers that any node has requested, cancels those that hang, and restores the
 * leader's failover-timeout. failover/followup.h decides when. */
#ifndef MONITOR_FAILOVER_FOLLOWUP_H
#define MONITOR_FAILOVER_FOLLOWUP_H

#include "failover/dataset.h"
#include "failover/followup.h"

/* What svipd knows of a failover when it requests it. */
struct failover_request {
	int sentinel;
	uint64_t epoch;   /* of the master */
	uint64_t choices; /* as in struct followup */
	bool beside;      /* as in struct followup */
	/* The chosen replica's replication id and offset; history 0 if unknown. */
	struct position chosen;
};

/*
 * Tells the other nodes of a failover request. Call it right before SENTINEL FAILOVER is sent, so
 * that they know of the request even if this node dies.
 */
void failover_followup_begin(int instance, const struct failover_request *);
/* Notes whether Sentinel has accepted the request. Call it only if that is certain. */
void failover_followup_replied(int instance, bool accepted);

/* These three pass on a Sentinel's reply, a Sentinel's event, and a peer's heartbeat. */
void failover_followup_view(int instance, int sentinel);
void failover_followup_news(int instance, int sentinel, enum sentinel_news);
void failover_followup_heard(const struct heartbeat *);

/* Returns true while a requested failover of any instance is pending. */
bool failover_followup_any(void);

/*
 * Forgets the state that is indexed by Sentinel. Call it when those indexes change, or the instance
 * is removed.
 */
void failover_followup_forget(int instance);

#endif
