/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds a blocked replica that depends on the remote check. Must not object on the master's own
 * host, where a restore needs the pause.
 */
#include "pause_risk.h"

#include "cluster/liveness.h"
#include "util/text.h"

/* Returns true if the master may return on a host whose svipd is not heard. */
static bool
is_master_unattended(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	int node = slot->trigger.node;

	/* While the Sentinels are stopped, as in a restore, the master may be on this host. */
	if (node == -1 && !report_master(r, instance).majority && slot->redis.role != ROLE_REPLICA)
		return false;
	return liveness_is_unattended(r->core, node, r->now);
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
			    "auto-failover was not paused, because all data of %s could be lost: the replica on %s is blocked, and this node does not hear from the master's svipd. During a pause, nobody would keep the replicas from copying a master that returns empty, and Sentinel might promote an older copy. Follow the advice of svipctl status first. To pause anyway, add --force",
			    r->slot[i].name, text_addr(&r->set->node[node]));
	}
	return NULL;
}
