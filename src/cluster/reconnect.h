/* SPDX-License-Identifier: BSD-2-Clause */
/* How eagerly svipd reconnects to the local Redis. */
#ifndef CLUSTER_RECONNECT_H
#define CLUSTER_RECONNECT_H

/*
 * Decides whether to reconnect to the local Redis at a high rate. With `expedite-failover` that
 * applies while this node holds the VIP, and after it has released the VIP because Redis was gone,
 * until the Sentinels report another master. It also applies while protect.h watches a recent
 * master.
 */
void reconnect_choose(int instance);

#endif
