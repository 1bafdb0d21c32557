/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps each instance's readiness verdict up to date, for status, health and the metrics. Changes
 * nothing, and the core never uses the verdict. */
#ifndef READINESS_READINESS_WATCH_H
#define READINESS_READINESS_WATCH_H

#include "readiness.h"
#include "roster.h"

void readiness_watch_tick(void);    /* call it with each heartbeat */
void readiness_watch_restart(void); /* call it when the settings have changed */

/*
 * Judges this host's readiness from the replies so far. `svipctl wait-ready` causes repeated calls.
 * `afresh` discards the earlier replies.
 */
void readiness_watch_poll(int instance, bool afresh, struct readiness *);

/* Copies the replicas as of the last check. Returns false if there has been none. */
bool readiness_watch_roster(int instance, struct roster *);

void readiness_watch_redis_connected(int instance);
void readiness_watch_failover_tried(int instance);

#endif
