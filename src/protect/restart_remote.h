/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The check of a restarted master (restart_check.h), made by a replica's node while the master's
 * own svipd is not there. A block keeps Sentinel from replacing a master that is away, so that
 * master may return at any time, and with any data.
 *
 * The replicas must be disconnected before the master sends its data. That is in time only because
 * the master waits for repl-diskless-sync-delay.
 */
#ifndef PROTECT_RESTART_REMOTE_H
#define PROTECT_RESTART_REMOTE_H

#include "svip/types.h"

/*
 * Begins, continues or ends the check. Call it several times a second. `host` is the master's
 * numeric address if that accepts connections while the VIP does not, and otherwise NULL.
 */
void restart_remote_watch(int instance, const struct svip_host *host);
void restart_remote_stop(int instance);

/* Returns true if that master has lost data, and its own svipd has had the time to start. */
bool restart_remote_is_due(int instance, svip_ms now);

#endif
