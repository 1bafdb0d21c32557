/* SPDX-License-Identifier: BSD-2-Clause */
/* Watches the failovers that any node has requested, cancels those that hang, and restores the
 * leader's failover-timeout. failover/request.h decides when. */
#ifndef FAILOVER_REQUEST_WATCH_H
#define FAILOVER_REQUEST_WATCH_H

#include "cluster/dataset.h"
#include "request.h"

/* What svipd knows of a failover when it requests it. */
struct failover_request {
	int sentinel;
	uint64_t epoch;   /* of the master */
	uint64_t choices; /* as in struct request */
	bool unguarded;   /* as in struct request */
	/* The chosen replica's replication id and offset; replication id 0 if unknown. */
	struct position chosen;
};

/*
 * Tells the other nodes of a failover request. Call it right before SENTINEL FAILOVER is sent, so
 * that they know of the request even if this node dies.
 */
void request_watch_begin(int instance, const struct failover_request *);
/* Notes whether Sentinel has accepted the request. Call it only if that is certain. */
void request_watch_replied(int instance, bool accepted);

/* These two pass on a Sentinel's reply and a peer's heartbeat. */
void request_watch_view(int instance, int sentinel);
void request_watch_heard(const struct heartbeat *);

/* Returns true while a requested failover of any instance is pending. */
bool request_watch_any(void);

/*
 * Forgets the state that is indexed by Sentinel. Call it when those indexes change, or the instance
 * is removed.
 */
void request_watch_close(int instance);

#endif
