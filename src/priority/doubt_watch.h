/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the doubt of the local Redis (doubt.h), and what the nodes and Sentinels say of the other
 * copies. priority/max_loss_watch.c turns the doubt into a block.
 */
#ifndef PRIORITY_DOUBT_WATCH_H
#define PRIORITY_DOUBT_WATCH_H

#include "cluster/facts.h"
#include "doubt.h"
#include "max_loss_status.h"
#include "wire/record.h"

struct doubt_watch {
	struct doubt doubt;
	struct dataset_past at_start; /* as the note of the previous process has it */
	bool is_waived;
	/* What each node has last said of its Redis. The last element is for one on no node. */
	struct doubt_peer {
		struct record_replica said;
		svip_ms said_at;
		bool promotable;       /* by Sentinel's list, at the last readiness check */
		struct dataset listed; /* `keys` is 0 if it has answered that it is empty */
	} peer[SVIP_NODES_MAX + 1];
};

/* Continues with the note that an earlier svipd process has stored. */
void doubt_watch_resume(int instance, const struct doubt_note *);
/* Ends the doubt without a proof, because the limit is off. */
void doubt_watch_clear(int instance);

/* Returns true if some peer has a doubt, or holds back a copy that lacks too many writes. */
bool doubt_watch_peer_waits(int instance);

/*
 * Judges a new sample_of(). `own` is what the peers are told of it, and `within` is as in struct
 * doubt_facts. Returns true if the doubt calls for a block.
 */
bool doubt_watch_sample(
    int instance, const struct replication_info *, const struct record_replica *own, bool within);

/* These take a node's record, and the survey of a readiness check. */
void doubt_watch_hear_replica(int instance, int node, const struct record_replica *);
void doubt_watch_listed(int instance, const struct survey *);

/*
 * Returns true if only a shared doubt calls for a block, and the remote check is needed but does
 * not work.
 */
bool doubt_watch_is_suspended(int instance);

/* Sets `is_waived`. A block that `is_proven` by samples is no mere doubt, and is never waived. */
void doubt_watch_update_waiver(int instance, bool is_proven);

/* Fills in which copy is the best, and what is known of each. */
void doubt_watch_report(int instance, struct max_loss_status *);

#endif
