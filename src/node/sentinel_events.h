/* SPDX-License-Identifier: BSD-2-Clause */
/* Turns the Sentinels' replies into events for the core. */
#ifndef NODE_SENTINEL_EVENTS_H
#define NODE_SENTINEL_EVENTS_H

/* Opens the connections to all Sentinels. Returns NULL if out of memory. */
struct sentinels *sentinel_events_open(void);

#endif
