/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads the servers' settings for `svipctl check`, into the snapshot's `setup`. */
#ifndef CLUSTER_SETUP_CHECK_H
#define CLUSTER_SETUP_CHECK_H

#include <stdbool.h>

void setup_check_start(void); /* does nothing while it runs */
bool setup_check_runs(void);
/* Closes the connections and forgets the results. Call it when the settings change. */
void setup_check_stop(void);

#endif
