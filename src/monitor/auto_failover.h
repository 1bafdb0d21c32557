/* SPDX-License-Identifier: BSD-2-Clause */
/* auto-failover: gathers the evidence for failover/trigger.c, and starts the failover that it
 * calls for. */
#ifndef MONITOR_AUTO_FAILOVER_H
#define MONITOR_AUTO_FAILOVER_H

/* This node has the instance's master, but clients cannot reach it, for a reason that another node
 * may not have. why: for the log; NULL: they can again. A report that stands for
 * auto-failover-after leads to a handover. It ends by itself when the master moves. */
void auto_failover_report(int instance, const char *why);

void auto_failover_tick(void);            /* with each heartbeat */
void auto_failover_soon(void);            /* there is new evidence */
void auto_failover_refused(int instance); /* the local Redis has refused a connection */
void auto_failover_forget(int instance);

#endif
