/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends this node's heartbeats. Changes are collected, so that they can share a datagram. */
#ifndef NODE_HEARTBEAT_SEND_H
#define NODE_HEARTBEAT_SEND_H

#include <stdbool.h>

/*
 * Sends heartbeats for all instances if `all` is set. Otherwise sends only those that are marked,
 * plus whatever fits in the same datagrams.
 */
void heartbeat_send(bool all);

/* Sends the marked instances if there are enough of them to fill a datagram. */
void heartbeat_send_if_full(void);

/* Mark one instance, or those that this node holds, for the next heartbeat_send(). */
void heartbeat_send_mark(int instance);
void heartbeat_send_mark_held(void);

#endif
