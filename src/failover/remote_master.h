/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A connection to the master on another node, for a handover or a check that this node conducts in
 * place of the svipd there. The connection uses this node's Redis credentials.
 */
#ifndef FAILOVER_REMOTE_MASTER_H
#define FAILOVER_REMOTE_MASTER_H

#include "handover.h"
#include "redis/redis_server.h"

struct remote_master {
	bool open, answered, master, may_demote;
	bool is_checked; /* protect/restart_remote.c needs the connection, so it stays open */
};

/*
 * Connects to the host, which must be numeric, unless it is already connected. Returns true once
 * the first answer or error has arrived.
 */
bool remote_master_open(int instance, const struct svip_host *);
void remote_master_close(int instance);
/* Applies new settings to the connections, like redis_server_follow(). */
void remote_master_follow(const struct settings *);

/* Returns the handle for commands to the instance's remote master, or NULL if it is not open. */
struct redis_server *remote_master(int instance);

/* Fills in the remote master's connection error, its role, and whether it permits REPLICAOF. */
void remote_master_facts(int instance, struct handover_master *);

#endif
