/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A master is orphaned if no svipd runs on its host. Its handover cannot be forwarded there, so the
 * node that the operator asks conducts it.
 */
#ifndef STATUS_ORPHAN_H
#define STATUS_ORPHAN_H

#include "slot.h"

/* Returns true if a majority of the Sentinels confirms an orphaned master on another node. */
bool orphan_is_master(
    const struct core *, const struct settings *, const struct slot *, int instance, svip_ms now);

#endif
