/* SPDX-License-Identifier: BSD-2-Clause */
/* Publishes what HTTP health checks are answered from (ipc/endpoint.h). Does nothing without
 * metrics-listen, and nothing per request. */
#ifndef NODE_ENDPOINTS_H
#define NODE_ENDPOINTS_H

struct heartbeat;

void endpoints_follow(void); /* call when the settings or instances have changed */
void endpoints_forget(int instance);

/*
 * Publishes the instance's state. It is called before each of the core's actions, so that health
 * checks show a release before a peer learns of it.
 */
void endpoints_publish(int instance);

/*
 * Send and receive the replicas' lag, so that the master knows when it must serve reads in their
 * place.
 */
void endpoints_say(struct heartbeat *);
void endpoints_heard(int node, const struct heartbeat *);

#endif
