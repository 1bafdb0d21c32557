/* SPDX-License-Identifier: BSD-2-Clause */
/* Receives the peers' heartbeats, and dispatches them. */
#ifndef NODE_HEARTBEAT_EVENTS_H
#define NODE_HEARTBEAT_EVENTS_H

/*
 * Opens the heartbeat socket. heard() is called after each accepted heartbeat, once the core and
 * the features have seen it. Returns 0 or -errno.
 */
int heartbeat_events_open(void (*heard)(void));

#endif
