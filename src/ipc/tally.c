/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Counts the Sentinels' reports for each master. The result need not be a majority, so a caller
 * that acts on it must check the count.
 */
#include "tally.h"

#include <string.h>

void
tally_most(const struct core *c, int instance, svip_ms now, struct tally *best)
{
	const struct instance *in = &c->inst[instance];

	memset(best, 0, sizeof(*best));
	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];
		struct tally n = {
			.me = v->me, .epoch = v->epoch, .master = &c->master[s][instance]
		};

		if (!core_fresh(c, in, v, now))
			continue;
		for (int t = 0; t < c->conf.n_sentinels; t++) {
			const struct view *w = &in->view[t];

			if (!core_fresh(c, in, w, now) || w->epoch != v->epoch ||
			    w->master != v->master)
				continue;
			n.count++;
			n.up += !w->down;
		}
		if (n.count > best->count || (n.count == best->count && n.epoch > best->epoch))
			*best = n;
	}
}

int
tally_node(const struct settings *set, const struct svip_host *h)
{
	struct svip_addr a;

	return svip_host_addr(h, &a) ? svip_addr_find(&a, set->node, set->n_nodes) : -1;
}

int
tally_master_node(const struct core *c, const struct settings *set, int instance, svip_ms now)
{
	const struct instance *in = &c->inst[instance];
	struct tally named;
	int node;

	tally_most(c, instance, now, &named);
	if (named.count == 0)
		return -1;
	node = named.me ? c->conf.self : tally_node(set, named.master);
	/*
	 * If the master's address is no node's (a host name, or NAT), assume the node that last
	 * held the VIP at this epoch.
	 */
	for (int p = 0; node == -1 && p < c->conf.n_nodes; p++) {
		if (in->peer[p].known && in->peer[p].holding &&
		    in->peer[p].hold_epoch == named.epoch)
			node = p;
	}
	return node;
}
