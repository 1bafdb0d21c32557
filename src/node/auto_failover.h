/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * auto-failover: gathers the evidence for failover/trigger.c, and starts a failover when that
 * module calls for one.
 */
#ifndef NODE_AUTO_FAILOVER_H
#define NODE_AUTO_FAILOVER_H

/*
 * Reports that clients cannot reach the master on this node, for a reason that may not apply on
 * another node. `why` is for the log; NULL withdraws the report. A report that lasts for
 * auto-failover-after leads to a handover. It ends by itself when the master moves.
 */
void auto_failover_report(int instance, const char *why);

void auto_failover_tick(void);            /* call it with each heartbeat */
void auto_failover_soon(void);            /* evaluates at once, for new evidence */
void auto_failover_refused(int instance); /* the local Redis has refused a connection */
void auto_failover_close(int instance);

#endif
