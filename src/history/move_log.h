/* SPDX-License-Identifier: BSD-2-Clause */
/* Notes each move of a VIP for `svipctl history`, whichever nodes are involved. Decides nothing. */
#ifndef HISTORY_MOVE_LOG_H
#define HISTORY_MOVE_LOG_H

#include <svip/heartbeat.h>

#include "ipc/moves.h"

/* Checks whether the VIP has moved. Call it when this node's state has changed. */
void move_log_look(int instance);
void move_log_heard(int node, const struct heartbeat *); /* only accepted heartbeats */
/* Checks all instances for moves. Call it with each heartbeat. */
void move_log_tick(void);

/*
 * Notes that the local master keeps its role although it has lost data in a restart. The loss is
 * recorded with the next acquisition of the VIP, if this node makes it.
 */
void move_log_restart_lost(int instance, uint64_t keys_left, uint64_t keys_before);

/* Passes a history entry to the control process, adding the instance's name. */
void move_log_put(int instance, const struct move *);

#endif
