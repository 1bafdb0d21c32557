/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether a master that Sentinel reports by a host name is the local Redis. doc/SAFETY.md, "Host
 * names", has the argument. */
#ifndef MONITOR_NAMED_MASTER_H
#define MONITOR_NAMED_MASTER_H

#include <svip/types.h>

/* Decides whether a Sentinel means the local Redis, and notes a conflict for `svipctl status`.
 * run_id: the one that it reports with the name, as in struct sentinel_ping. Never waits. Only for
 * a host of which redis_goes_by_name() is true. */
bool named_master_is_own(int instance, const struct svip_host *, uint64_t run_id);

/* Notes that the connection to the local Redis is new or lost: it may be another process now. */
void named_master_connection(int instance);

#endif
