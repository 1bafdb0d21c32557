/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the local Redis with the master. If it is a master that the Sentinels have replaced, or
 * still follows one, it is pointed at the master that a majority reports. Sentinel does the same,
 * but sends each replica only one REPLICAOF, and then none for failover-timeout.
 */
#ifndef PROTECT_REPOINT_H
#define PROTECT_REPOINT_H

#include <stdbool.h>

/* Call it a few times a second. `replaced`: the local Redis is a master that must be demoted. */
void repoint_check(int instance, bool replaced);
void repoint_forget(int instance);

#endif
