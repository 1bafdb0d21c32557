/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Carries what each node reports about the target of a failover: its own flags, and which Redis it
 * wants promoted. In heartbeats that is the steering record (PROTOCOL.md). Each feature sets
 * and interprets its own part.
 */
#ifndef CLUSTER_TARGET_SHARE_H
#define CLUSTER_TARGET_SHARE_H

#include <svip/heartbeat.h>

#include "wire/target_flags.h"

struct target_report {
	uint64_t epoch, run_id;
	unsigned flags;
	uint64_t redis; /* a peer's Redis, from master_view_pack_address(); 0: `nodes` shows it */
	/* Identifies the sender's process. A mismatch shows a restart, or changed node indexes. */
	uint64_t incarnation;
	svip_ms at;      /* when it was heard, or sent */
	svip_ms changed; /* when this node's flags last changed */
};

/* The interval for repeating a report that has a request to promote a replica. */
enum { TARGET_REQUEST_REPEAT_MS = 250 };

/* ---- this node's report; a change is sent in the same event loop iteration ---- */

void target_share_flag(int instance, enum target_flag, bool set);
void target_share_loss_seconds(int instance, uint16_t seconds);
void target_share_request(int instance, uint64_t epoch, uint64_t run_id); /* run_id 0: none */

/*
 * Queues the records whose repetition is due. Call it with each heartbeat. Returns true while this
 * node requests a promotion; then call it every TARGET_REQUEST_REPEAT_MS, too.
 */
bool target_share_repeat(svip_ms now);

/* ---- the reports of any node, including this one ---- */

/*
 * Stores the records of an accepted heartbeat. Returns true if one begins, repeats or withdraws a
 * request to promote a replica.
 */
bool target_share_heard(int node, const struct heartbeat *);

/* Copies the told addresses into the slots. Call it when the nodes' indexes may have changed. */
void target_share_update_addresses(void);

/* Returns the node's flags, or 0 if it is silent or its present process has sent no record. */
unsigned target_share_flags(int instance, int node);
/* Returns the node's last report, or NULL if the node is silent or has restarted since. */
const struct target_report *target_share_report(int instance, int node);

#endif
