/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares the addresses of the replicas that Sentinel lists with `nodes`, the virtual addresses
 * and the local Redis, for the diagnoses. */
#ifndef READINESS_LISTING_H
#define READINESS_LISTING_H

#include "cluster/facts.h"

/*
 * Examines one Sentinel's list of replicas from the periodic readiness check. Does so about every
 * 10 s, taking the Sentinels in turn.
 */
void listing_note(int instance, const struct survey *, svip_ms now);

#endif
