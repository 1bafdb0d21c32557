/* SPDX-License-Identifier: BSD-2-Clause */
/* track-script: the operator's check whether this host can serve clients. Never releases a VIP. */
#ifndef NODE_TRACK_H
#define NODE_TRACK_H

void track_look(int instance);   /* call when it is new, or its settings may have changed */
void track_forget(int instance); /* call before the instance is removed */

/*
 * Returns why its track-script makes that node, which may be this one, ineligible; or NULL.
 *
 * When a script fails or recovers on all nodes, their verdicts change one after another. That must
 * not move the master. So while this node's script fails, a peer must also have passed its last
 * run; and the holder does not count as failing if it has passed its own last run.
 */
const char *track_failing(int instance, int node);

#endif
