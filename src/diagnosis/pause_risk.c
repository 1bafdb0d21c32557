/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds a blocked replica that depends on the guard. Must not object on the master's own host,
 * where a restore needs the pause.
 */
#include "pause_risk.h"

#include "cluster/liveness.h"
#include "util/text.h"

/* Returns true if the master may return on a host whose svipd is not heard. */
static bool
is_master_unattended(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	bool has_silent_node = false;

	if (slot->trigger.node != -1)
		return liveness_is_unattended(r->core, slot->trigger.node, r->now);
	/* While the Sentinels are stopped, as in a restore, the master may be on this host. */
	if (!report_master(r, instance).majority && slot->redis.role != ROLE_REPLICA)
		return false;
	for (int p = 0; p < r->set->n_nodes; p++)
		has_silent_node |= liveness_is_unattended(r->core, p, r->now);
	return has_silent_node;
}

static int
find_blocked_node(const struct report *r, int instance)
{
	for (int p = 0; p < r->set->n_nodes; p++) {
		if (r->slot[instance].max_loss.node[p].blocked)
			return p;
	}
	return -1;
}

const char *
pause_risk_find(const struct report *r)
{
	if (report_auto_failover_paused(r))
		return NULL;
	CORE_EACH(i, r->core) {
		int node = find_blocked_node(r, i);

		if (node != -1 && is_master_unattended(r, i))
			return text_of(
			    "auto-failover was not paused, because all data of %s could be lost: the replica on %s is blocked, and svipd on the master's host is not heard. During a pause, nobody would keep the replicas from copying a master that returns empty. Bring that host back first, or see svipctl status. To pause anyway, add --force",
			    r->slot[i].name, text_addr(&r->set->node[node]));
	}
	return NULL;
}
