/* SPDX-License-Identifier: BSD-2-Clause */
/* Condenses this node's state into its report, and reads those of peers. Must not trust the bytes
 * that a peer has sent. */
#include "node_report.h"

#include <errno.h>

/*
 * A peer's report is valid for this long, because with many instances not every heartbeat has it.
 */
enum { RECENT_MS = 10000 };

static enum node_redis
own_redis(const struct instance *in, const struct slot *slot, svip_ms now)
{
	if (slot->redis.refused)
		return NODE_REDIS_STOPPED;
	if (in->role_refused)
		return NODE_REDIS_UNKNOWN;
	if (slot->redis.role == ROLE_LOADING)
		return NODE_REDIS_LOADING;
	if (slot->errors->redis_error[0] != '\0')
		return slot_may_be_reconnecting(slot, now) &&
		               slot->errors->redis_error_code == CONN_ERROR_NONE
		           ? NODE_REDIS_UNKNOWN
		           : NODE_REDIS_SILENT;
	return in->role_master  ? NODE_REDIS_MASTER
	       : in->role_other ? NODE_REDIS_REPLICA
	                        : NODE_REDIS_UNKNOWN;
}

static enum node_obstacle
own_obstacle(const struct instance *in, const struct slot *slot)
{
	if (in->reason == WHY_LINK_DOWN)
		return NODE_LINK_DOWN;
	/* The kernel answers EACCES under disable_ipv6, and EPERM if a capability is missing. */
	if (in->reason == WHY_ADDRESS_REFUSED)
		return in->error == EACCES && node_needs_ipv6(slot->conf) ? NODE_IPV6_DISABLED
		                                                          : NODE_ADDRESS_REFUSED;
	if (in->reason == WHY_NO_QUORUM)
		return NODE_NO_QUORUM;
	return in->reason == WHY_CONFLICT ? NODE_CONFLICT : NODE_FREE;
}

struct node_report
node_report_of(
    const struct core *core, const struct slot *slot, int instance, int node, svip_ms now)
{
	const struct instance *in = &core->inst[instance];
	const struct clients_found *f = &slot->clients.peer[node];

	if (node == core->conf.self)
		return (struct node_report){ own_redis(in, slot, now), own_obstacle(in, slot) };
	if (f->at == 0 || now - f->at > RECENT_MS || core_peer_state(core, node, now) != PEER_ALIVE)
		return (struct node_report){ NODE_REDIS_UNKNOWN, NODE_FREE };
	return (struct node_report){ f->redis < NODE_REDIS_WORDS ? f->redis : NODE_REDIS_UNKNOWN,
		f->obstacle < NODE_OBSTACLES ? f->obstacle : NODE_FREE };
}

bool
node_needs_ipv6(const struct set_instance *conf)
{
	for (int i = 0; i < conf->n_addresses; i++) {
		if (conf->address[i].family == 6)
			return true;
	}
	return false;
}
