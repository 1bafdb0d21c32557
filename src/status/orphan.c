/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tells the main and the control process alike whether a master has lost its svipd. Must not say so
 * while some node reaches the VIP: then only heartbeats are lost.
 */
#include "orphan.h"

#include "cluster/liveness.h"

bool
orphan_is_master(const struct core *c, const struct settings *set, const struct slot *slot,
    int instance, svip_ms now)
{
	struct master_view m = master_view_read(c, set, instance, &slot->names, slot->ping, now);
	struct clients_verdict clients;

	if (m.node == -1 || m.node == c->conf.self || c->conf.observe || m.up < core_majority(c) ||
	    core_holder(c, instance, now) != -1)
		return false;
	clients_verdict(c, &slot->clients, now, &clients);
	return liveness_has_left(c, m.node, now) ||
	       (core_peer_state(c, m.node, now) == PEER_SILENT && clients.fine == 0);
}
