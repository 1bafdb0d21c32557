/* SPDX-License-Identifier: BSD-2-Clause */
/* Turns the replies of the local Redis into events for the core. */
#ifndef NODE_REDIS_EVENTS_H
#define NODE_REDIS_EVENTS_H

/* Opens the connections to the local Redis servers. Returns NULL if out of memory. */
struct redis_server *redis_events_open(void);

#endif
