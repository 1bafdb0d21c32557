/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The steering record of heartbeats (doc/PROTOCOL.md). For each instance, a node reports in it
 * whether its own Redis can be promoted, and which Redis it wants Sentinel to promote.
 */
#ifndef PRIORITY_STEERING_SHARE_H
#define PRIORITY_STEERING_SHARE_H

#include <svip/heartbeat.h>

struct steering_report {
	uint64_t epoch, run_id;
	unsigned flags;
	/* Identifies the sender's process. A mismatch shows a restart, or changed node indexes. */
	uint64_t incarnation;
	svip_ms at;      /* when it was heard, or sent */
	svip_ms changed; /* when this node's flags last changed */
};

/* The values are part of the protocol. */
enum steering_flag {
	STEERING_PRESENT = 1 << 0, /* always set */
	STEERING_DENIED = 1 << 1,  /* an ACL denies CONFIG GET, SET or REWRITE */
	STEERING_RENAMED = 1 << 2, /* CONFIG is renamed */
	STEERING_NO_STORE = 1 << 3,
	STEERING_TRACK_FAILS = 1 << 4,
	STEERING_TRACK_UNSURE = 1 << 5, /* the track-script's last run failed, or none has ended */
	/* The next four flags are about max-data-loss. */
	STEERING_ENFORCES = 1 << 6, /* the node enforces max-data-loss */
	STEERING_BEYOND = 1 << 7,   /* its Redis provably lacks more than max-data-loss */
	STEERING_EMPTY = 1 << 8,    /* its Redis is empty */
	STEERING_BLOCKED = 1 << 9,
	/* Its Redis has masterauth, or has none. Neither: that is unknown. */
	STEERING_MASTERAUTH = 1 << 10,
	STEERING_NO_MASTERAUTH = 1 << 11,
	STEERING_DISABLED = 1 << 12, /* a command that Sentinel needs is disabled in its Redis */
};

/* The flags' bits from this one up hold the seconds of writes that the node's Redis lacks. */
enum { STEERING_LAG_SHIFT = 16 };
/* The interval for repeating a request to promote a replica. */
enum { STEERING_REPEAT_MS = 250 };

/* ---- this node's record; a change is sent in the same event loop iteration ---- */

void steering_share_flag(int instance, enum steering_flag, bool set);
void steering_share_lag(int instance, svip_ms ms);
void steering_share_request(int instance, uint64_t epoch, uint64_t run_id); /* run_id 0: none */

/*
 * Queues the records whose repetition is due. Call it with each heartbeat. Returns true while this
 * node requests a promotion; then call it every STEERING_REPEAT_MS, too.
 */
bool steering_share_repeat(svip_ms now);

/* ---- the records of any node, including this one ---- */

/*
 * Stores the records of an accepted heartbeat. Returns true if one begins, repeats or withdraws a
 * request to promote a replica.
 */
bool steering_share_heard(int node, const struct heartbeat *);

/* Returns the node's flags, or 0 if it is silent or its present process has sent no record. */
unsigned steering_share_flags(int instance, int node);
/*
 * Returns the run id that the node wants promoted, and sets *epoch. Returns 0 if it has no request.
 */
uint64_t steering_share_requested(int instance, int node, uint64_t *epoch);

#endif
