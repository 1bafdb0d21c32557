/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Activates a changed configuration file that waits for the other nodes (pending.h), in step with
 * those nodes.
 */
#ifndef RECONFIG_CONFIG_APPROACH_H
#define RECONFIG_CONFIG_APPROACH_H

#include "runtime/context.h"

/* Takes the next step towards the pending file, which must exist. Stores at most one file. */
void config_approach_step(struct context *);

/*
 * Raises the serial number of this node's configuration if peers are waiting for that. This node
 * adopts the serial of peers that are changing to its configuration, and exceeds the serial of
 * peers that want to abandon a change.
 */
void config_approach_serial(struct context *);

#endif
