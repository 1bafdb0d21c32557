/* SPDX-License-Identifier: BSD-2-Clause */
/* Copies the main process's state to shared memory, for the control process. */
#ifndef SVIPD_SNAPSHOT_H
#define SVIPD_SNAPSHOT_H

#include "ipc/ipc.h"

/*
 * Updates the nodes' status, which the control process reads without a request. Call it with each
 * heartbeat.
 */
void snapshot_nodes(struct snapshot *);

/*
 * Copies up to SNAPSHOT_AT_ONCE instances, starting at `from`. At 0 it also copies the node-wide
 * state. It restarts at 0 if the instances or settings have changed. Returns the next `from`.
 */
int snapshot_instances(struct snapshot *, int from);

#endif
