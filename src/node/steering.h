/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Makes Sentinel promote a chosen replica. The node that conducts the failover asks for it in
 * heartbeats; the replica's own node gives it replica-priority 1, and restores the old value
 * (steering/priority.h). In the same way a node blocks its replica for max-data-loss.
 */
#ifndef NODE_STEERING_H
#define NODE_STEERING_H

#include <svip/heartbeat.h>

/* ---- for the node that requests the failover ---- */

/*
 * Asks the node whose Redis has this run id, svip_hash(run_id, strlen(run_id)) | 1, to give it
 * priority 1 for the failover of the master at this epoch. That may be this node. The request is
 * repeated until run_id 0 withdraws it. There is no acknowledgement: the replica's INFO shows the
 * effect. A master and a replica with priority 0 are left alone, unless that 0 is a block: the
 * request ends it.
 */
void steering_request(int instance, uint64_t epoch, uint64_t run_id);

/*
 * Returns why that node, which may be this one, cannot change its replica's priority, and what
 * would help; NULL if it can. The result may change during a request, because CONFIG REWRITE can be
 * tested only by running it.
 */
const char *steering_unable(int instance, int node);

/* Returns true if that node says that it has given its Redis priority 0 for max-data-loss. */
bool steering_blocks(int instance, int node);

/* ---- for the daemon ---- */

/* Starts steering, after the instances have been added. `path` is FILE.priorities, or NULL. */
void steering_start(const char *path);
void steering_tick(void);               /* with each heartbeat, and when svipd begins to stop */
void steering_forget(int instance);     /* before its removal; the record on disk stays */
void steering_connection(int instance); /* the local Redis was connected or lost */
void steering_heard(int node, const struct heartbeat *); /* only accepted heartbeats */
bool steering_idle(void); /* true once a stopping svipd has restored all that it can */

#endif
