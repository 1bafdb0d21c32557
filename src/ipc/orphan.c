/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tells the main and the control process alike whether a master has lost its svipd. Must not say so
 * while some node reaches the VIP: then only heartbeats are lost.
 */
#include "orphan.h"

#include "tally.h"

bool
orphan_is_master(const struct core *c, const struct settings *set, const struct slot *slot,
    int instance, svip_ms now)
{
	int node = tally_master_node(c, set, instance, now);
	struct clients_verdict clients;
	struct tally named;

	tally_most(c, instance, now, &named);
	if (node == -1 && named.count > 0 && slot->names.master == svip_host_id(named.master))
		node = svip_addr_find(&slot->names.node, set->node, set->n_nodes);
	if (node == -1 || node == c->conf.self || c->conf.observe || named.up < core_majority(c) ||
	    core_holder(c, instance, now) != -1)
		return false;
	clients_verdict(c, &slot->clients, now, &clients);
	return trigger_has_left(c, node, now) ||
	       (core_peer_state(c, node, now) == PEER_SILENT && clients.fine == 0);
}
