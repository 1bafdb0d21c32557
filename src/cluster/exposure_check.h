/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the servers on this host that listen at all addresses and answer without a password. It is
 * a part of setup_check.h, and sets `exposed` in that one's results.
 */
#ifndef CLUSTER_EXPOSURE_CHECK_H
#define CLUSTER_EXPOSURE_CHECK_H

#include <stdbool.h>

void exposure_check_start(void);
void exposure_check_step(void); /* goes on to the next server, unless a probe is under way */
bool exposure_check_runs(void);
void exposure_check_stop(void);

#endif
