/* SPDX-License-Identifier: BSD-2-Clause */
/* track-script: the operator's check whether this host can serve clients. Never releases a VIP. */
#ifndef NODE_TRACK_H
#define NODE_TRACK_H

/* Starts, replaces or stops the instance's script. Call it when its settings are new or changed. */
void track_look(int instance);
void track_close(int instance); /* call before the instance is removed */

/*
 * Returns why a node's track-script makes it unfit to have the master, or NULL. The node may be
 * this one.
 *
 * When a script fails or recovers on all nodes, their verdicts change one after another. That must
 * not move the master. So while this node's script fails, a peer must also have passed its last
 * run; and the holder does not count as failing if it has passed its own last run.
 */
const char *track_failing(int instance, int node);

#endif
