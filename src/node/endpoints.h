/* SPDX-License-Identifier: BSD-2-Clause */
/* Publishes what HTTP health checks are answered from (ipc/endpoint.h). Does nothing without
 * metrics-listen, and nothing per request. */
#ifndef NODE_ENDPOINTS_H
#define NODE_ENDPOINTS_H

struct heartbeat;

void endpoints_follow(void); /* the settings or the instances have changed */
void endpoints_forget(int instance);

/* Before each of the core's actions is carried out: a release shows here before a peer hears of
 * it. */
void endpoints_publish(int instance);

/* Nodes tell each other their replicas' lag, so that the master knows when to be the fallback. */
void endpoints_say(struct heartbeat *);
void endpoints_heard(int node, const struct heartbeat *);

#endif
