/* SPDX-License-Identifier: BSD-2-Clause */
/* Measures how far the local Redis is behind the master that a majority of the Sentinels names. For
 * HTTP health checks; the core never uses it. */
#ifndef READINESS_REPLICA_LAG_H
#define READINESS_REPLICA_LAG_H

#include "ipc/endpoint.h"

/* Begins the next measurement. changed() is called from the loop when there is a result. */
void replica_lag_measure(int instance, void (*changed)(int instance));

/* Fills in role and lag. */
void replica_lag_get(int instance, struct endpoint *);

/* Closes the instance's connections, and forgets what was measured. */
void replica_lag_forget(int instance);

#endif
