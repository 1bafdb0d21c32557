/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether a master that Sentinel reports by a host name is the local Redis. PROOF.md, "Host
 * names", has the argument. */
#ifndef CLUSTER_NAMED_MASTER_H
#define CLUSTER_NAMED_MASTER_H

#include <svip/types.h>

/*
 * Returns true if a Sentinel that reports this host name and run id means the local Redis, and
 * notes a conflict for `svipctl status`. run_id is as in struct sentinel_ping. Call it only if
 * redis_goes_by_name() is true for the host. Never blocks.
 */
bool named_master_is_own(int instance, const struct svip_host *, uint64_t run_id);

/* Notes that the connection to the local Redis is new or lost: it may be another process now. */
void named_master_connection(int instance);

#endif
