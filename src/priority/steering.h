/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Makes Sentinel promote a chosen replica. The node that conducts the failover asks for it in
 * heartbeats; the replica's own node gives it replica-priority 1, and restores the old value
 * (priority/priority.h). In the same way a node sets replica-priority 0 while its replica lacks
 * more than max-data-loss allows.
 */
#ifndef PRIORITY_STEERING_H
#define PRIORITY_STEERING_H

#include "os/log.h"
#include "priority.h"
#include <svip/heartbeat.h>

struct steering {
	struct priority priority;
	/*
	 * FILE.priorities has been searched for a replica-priority that the previous svipd process
	 * changed and did not restore.
	 */
	bool begun;
	bool changed; /* a change of replica-priority was logged, but not yet its end */
	/* svipd no longer maintains a block, and has warned of that. */
	bool warned;
	svip_ms listed_until;      /* the Sentinels may list the 0 of a block until then */
	svip_ms last_sample_until; /* a stop waits for its last INFO until then; 0: none was sent */
	struct log_limit limit;
	/* The local Redis when this process last set priority 0. All zero: it has not. */
	struct steering_baseline {
		uint64_t run_id, upstream;
		int rewrites;   /* of redis.conf; -1: unknown */
		bool starting;  /* it had not been linked since its start */
		bool connected; /* svipd has kept its connection since */
	} baseline;
};

/* ---- for the node that requests the failover ---- */

/*
 * Asks the node whose Redis has this run id, as replication_run_id() hashes it, to give that
 * Redis replica-priority 1 for the failover of the master at this epoch. That node may be this one.
 * The request is repeated until run_id 0 withdraws it. There is no acknowledgement: the replica's
 * INFO shows the effect. A master and a replica with priority 0 are left alone, unless svipd set
 * that 0 for max-data-loss: the request overrides that.
 */
void steering_request(int instance, uint64_t epoch, uint64_t run_id);

/*
 * Returns why that node, which may be this one, cannot change its replica's priority, and what
 * would help; NULL if it can. The result may change during a request, because CONFIG REWRITE can be
 * tested only by running it.
 */
const char *steering_unable(int instance, int node);

/* ---- for the daemon ---- */

/*
 * Starts managing replica-priority. Call it after the instances have been added. The paths are
 * those of FILE.priorities, where the original values are saved, and of FILE.stale. Each is NULL if
 * that file does not exist.
 */
void steering_start(const char *priorities_path, const char *doubts_path);
/* Takes the steps that are due. Call it with each heartbeat, and when svipd begins to stop. */
void steering_tick(void);
void steering_soon(void); /* has the event loop do that at once */
/* Call it before the instance is removed. Its saved priority stays in FILE.priorities. */
void steering_close(int instance);
/* Call it when the connection to the local Redis has opened or closed. */
void steering_connection(int instance);
void steering_heard(int node, const struct heartbeat *); /* only accepted heartbeats */
/* Returns true once a stopping svipd has restored every replica-priority that it can. */
bool steering_idle(void);

#endif
