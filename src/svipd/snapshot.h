/* SPDX-License-Identifier: BSD-2-Clause */
/* Copies the main process's state to shared memory, for the control process. */
#ifndef SVIPD_SNAPSHOT_H
#define SVIPD_SNAPSHOT_H

#include "ipc/ipc.h"

/* With each heartbeat: what the control process sees of the nodes without asking. */
void snapshot_nodes(struct snapshot *);

/* Copies up to SNAPSHOT_AT_ONCE instances from this one on, and together with number 0 all that
 * isn't about instances. Begins at 0 anyway if instances or settings have changed since. Returns
 * the number to go on from. */
int snapshot_instances(struct snapshot *, int from);

#endif
