/* SPDX-License-Identifier: BSD-2-Clause */
/* A connection to the master on another node, for a handover that its own svipd does not conduct.
 * It uses this node's Redis credentials. */
#ifndef MONITOR_REMOTE_MASTER_H
#define MONITOR_REMOTE_MASTER_H

#include "failover/handover.h"
#include "redis/redis_server.h"

/* Connects, unless it is connected to this host already. The host is numeric. True: the first
 * answer, or the first error, has arrived. */
bool remote_master_open(int instance, const struct svip_host *);
void remote_master_close(int instance);
void remote_master_follow(const struct settings *); /* as redis_server_follow() */

/* For commands, with the instance's number; NULL: it is not open. */
struct redis_server *remote_master(int instance);

/* Sets what the connection knows. */
void remote_master_facts(int instance, struct handover_master *);

#endif
