/* SPDX-License-Identifier: BSD-2-Clause */
/* Notes each move of a VIP for `svipctl history`, whichever nodes are involved. Decides nothing. */
#ifndef NODE_MOVE_LOG_H
#define NODE_MOVE_LOG_H

#include <svip/heartbeat.h>

#include "ipc/moves.h"

void move_log_look(int instance); /* call when this node's state has changed */
void move_log_heard(int node, const struct heartbeat *); /* only accepted heartbeats */
void move_log_tick(void);                                /* with each heartbeat */

/* Notes that the local master keeps its role although it has lost data in a restart. The loss is
 * recorded with the next hold, if that is this node's. */
void move_log_restart_lost(int instance, uint64_t keys_left, uint64_t keys_before);

/* Passes an observation to the control process, with the instance's name. */
void move_log_put(int instance, const struct move *);

#endif
