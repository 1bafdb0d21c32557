/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a master that has died would come back with data. A survey reads the settings only every
 * 10 s, and a master may be restarted sooner after CONFIG SET. So its own node follows them with
 * each sample.
 */
#ifndef CLUSTER_MASTER_DISK_H
#define CLUSTER_MASTER_DISK_H

#include "durability.h"

/* All zero: the local Redis has not been asked. */
struct master_disk {
	enum durability without_aof; /* what it keeps, apart from an append-only file */
	svip_ms denied_until;
};

/*
 * Queues the query for the local Redis' save points, which sets `without_aof`. It is sent with
 * the next command. Returns 0, -ENOTCONN or -ENOBUFS.
 */
int master_disk_ask(int instance);

/* Does the same if the answer matters, and svipd may ask. Call it before a master is sampled. */
void master_disk_poll(int instance, svip_ms now);

/* Returns false if the master is known to persist nothing. `local`: it is this node's Redis. */
bool master_disk_may_persist(int instance, bool local);

#endif
