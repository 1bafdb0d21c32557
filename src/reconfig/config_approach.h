/* SPDX-License-Identifier: BSD-2-Clause */
/* Brings this node to the pending file (pending.h), in step with its peers. */
#ifndef RECONFIG_CONFIG_APPROACH_H
#define RECONFIG_CONFIG_APPROACH_H

#include "node/context.h"

/* Takes the next step towards the pending file, which must exist. Stores at most one file. */
void config_approach_step(struct context *);

/*
 * Raises this node's serial where peers wait for that. It adopts the serial of peers that are
 * changing to its configuration, and exceeds the serial of peers that want to abandon a change.
 */
void config_approach_serial(struct context *);

#endif
