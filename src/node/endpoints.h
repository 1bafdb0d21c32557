/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Publishes the data from which HTTP health checks are answered (ipc/endpoint.h). Does nothing
 * without metrics-listen, and does no work per HTTP request.
 */
#ifndef NODE_ENDPOINTS_H
#define NODE_ENDPOINTS_H

struct heartbeat;

/* Starts or stops publishing. Call it when the settings or instances have changed. */
void endpoints_follow(void);
void endpoints_close(int instance);

/*
 * Publishes the instance's state. It is called before each of the core's actions, so that health
 * checks show a release before a peer learns of it.
 */
void endpoints_publish(int instance);

/*
 * Send and receive the replicas' lag, so that the master knows when it must serve reads in their
 * place.
 */
void endpoints_add_to_heartbeat(struct heartbeat *);
void endpoints_heard(int node, const struct heartbeat *);

#endif
