/* SPDX-License-Identifier: BSD-2-Clause */
/* The steering record of heartbeats (doc/PROTOCOL.md): for each instance, what a node says about
 * itself as a target of failovers, and which Redis it wants promoted. */
#ifndef NODE_STEERING_SHARE_H
#define NODE_STEERING_SHARE_H

#include <svip/heartbeat.h>

/* As on the wire. */
enum steering_flag {
	STEERING_PRESENT = 1 << 0, /* always set */
	STEERING_DENIED = 1 << 1,  /* an ACL denies CONFIG GET, SET or REWRITE */
	STEERING_RENAMED = 1 << 2, /* CONFIG is */
	STEERING_NO_STORE = 1 << 3,
	STEERING_TRACK_FAILS = 1 << 4,
	STEERING_TRACK_UNSURE = 1 << 5, /* its last run has failed, or none has ended yet */
	/* max-data-loss: */
	STEERING_BOUNDED = 1 << 6, /* the node applies it */
	STEERING_BEYOND = 1 << 7,  /* its Redis provably lacks more, ... */
	STEERING_EMPTY = 1 << 8,   /* ... as it has never synchronised */
	STEERING_BLOCKED = 1 << 9,
};

enum { STEERING_LAG_SHIFT = 16 };  /* from this bit on: the seconds that its Redis lacks */
enum { STEERING_REPEAT_MS = 250 }; /* of a request */

/* ---- this node's record; a change is sent in this turn of the loop ---- */

void steering_share_flag(int instance, enum steering_flag, bool set);
void steering_share_lag(int instance, svip_ms ms);
void steering_share_request(int instance, uint64_t epoch, uint64_t run_id); /* run_id 0: none */
void steering_share_forget(int instance); /* with what the peers said; it is being removed */

/* Has the records repeated that are due. Call it with each heartbeat, and every STEERING_REPEAT_MS
 * while it returns true: this node has a request. */
bool steering_share_repeat(svip_ms now);

/* ---- any node's, this one included ---- */

/* A heartbeat that the core has accepted. True: it begins, repeats or withdraws a request. */
bool steering_share_heard(int node, const struct heartbeat *);

/* 0: its present process has sent no record, or is not heard any more. */
unsigned steering_share_flags(int instance, int node);
/* The run id of its request, and *epoch; 0: it has none. */
uint64_t steering_share_requested(int instance, int node, uint64_t *epoch);

#endif
