/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends the list of client connections to this node's VIPs to the other nodes, so that the next
 * holder can tell those clients if this host dies (tickler.h). */
#ifndef CONTROL_CONN_SHARE_H
#define CONTROL_CONN_SHARE_H

#include <stdbool.h>

/* To be called at least once a second. Lists the connections once a second, and starts a job for
 * each node whose list is out of date. */
void conn_share_tick(void);

bool conn_share_busy(int node); /* a list is being sent to it */

#endif
