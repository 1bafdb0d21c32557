/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends the other nodes a list of the client connections that this node's VIPs have. If this host
 * dies, the VIP's next holder can then make those clients reconnect (tickler.h).
 */
#ifndef CONTROL_CONN_SHARE_H
#define CONTROL_CONN_SHARE_H

#include <stdbool.h>

/* To be called at least once a second. Lists the connections once a second, and starts a job for
 * each node whose list is out of date. */
void conn_share_tick(void);

/* Returns true while a list is being sent to that node. */
bool conn_share_busy(int node);

#endif
