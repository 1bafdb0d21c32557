/* SPDX-License-Identifier: BSD-2-Clause */
/* Connects the modules that watch and change the local Redis to the rest of the main process. */
#ifndef CLUSTER_LOCAL_H
#define CLUSTER_LOCAL_H

void local_start(void);          /* call it before any event is posted */
void local_tick(void);           /* call it with each heartbeat */
void local_forget(int instance); /* call it before the instance is removed */

/*
 * Decides whether to reconnect to the local Redis at a high rate. With `expedite-failover` that
 * applies while this node holds the VIP, and after it has released the VIP because Redis was gone,
 * until the Sentinels report another master. It also applies while the write guard watches a recent
 * master.
 */
void local_choose_reconnect(int instance);

#endif
