/* SPDX-License-Identifier: BSD-2-Clause */
/* Turns the replies of the local Redis into events for the core. */
#ifndef MONITOR_REDIS_EVENTS_H
#define MONITOR_REDIS_EVENTS_H

/* NULL: out of memory. */
struct redis_server *redis_events_open(void);

#endif
