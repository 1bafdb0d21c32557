/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the local Redis with the master. If it is a master that the Sentinels have replaced, or
 * still follows one, it is pointed at the master that a majority reports. Sentinel does the same,
 * but sends each replica only one REPLICAOF, and then none for failover-timeout.
 */
#ifndef MONITOR_UPSTREAM_H
#define MONITOR_UPSTREAM_H

#include <stdbool.h>

/* Call it a few times a second. `replaced`: the local Redis is a master that must be demoted. */
void upstream_check(int instance, bool replaced);
void upstream_forget(int instance);

#endif
