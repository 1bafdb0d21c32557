/* SPDX-License-Identifier: BSD-2-Clause */
/* Brings this node to the pending file (pending.h), in step with its peers. */
#ifndef RECONFIG_CONFIG_APPROACH_H
#define RECONFIG_CONFIG_APPROACH_H

#include "node/context.h"

/* Takes the next step towards the pending file, which must exist. Stores at most one file. */
void config_approach_step(struct context *);

/* Peers count this node only at their serial or a greater one. So it takes the serial of those who
 * are changing to its configuration, and exceeds that of those who want to abandon another one. */
void config_approach_serial(struct context *);

#endif
