/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares the addresses of the replicas that Sentinel lists with `nodes`, the virtual addresses
 * and the local Redis, for the diagnoses. */
#ifndef MONITOR_LISTING_H
#define MONITOR_LISTING_H

#include "failover/facts.h"

/* With each periodic survey. Every 10 s it looks at another Sentinel's list. */
void listing_note(int instance, const struct survey *, svip_ms now);

#endif
