/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides when to pause writes on the local Redis: while it is still a master and a failover away
 * from it is running. Writes that it acknowledged after a replica's promotion would be lost. The
 * guarantee of a single holder does not depend on this, and each pause has a time limit.
 */
#ifndef CORE_WRITES_H
#define CORE_WRITES_H

#include <svip/core.h>

/* Starts, extends or ends the pause after a Sentinel's event. May append ACT_WRITES. */
void writes_news(struct core *, int instance, int sentinel, enum sentinel_news, svip_ms now,
    struct core_actions *);

/* Returns true if Redis has writes paused now. Sets *until to the planned end of the pause. */
bool writes_wait(const struct instance *, svip_ms now, svip_ms *until);

/*
 * Updates the pause after the local Redis has reported its role, or the addresses have been added.
 * The pause ends if Redis is not a master, because a replica refuses writes anyway.
 */
void writes_role(struct core *, int instance, svip_ms now, struct core_actions *);

#endif
