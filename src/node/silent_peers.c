/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Has the kernel probe the neighbour entries of peers that have fallen silent. Must change only
 * entries that the kernel has learnt by itself.
 */
#include "silent_peers.h"

#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "cluster/liveness.h"
#include "net/rtnl.h"
#include "os/clock.h"
#include "os/log.h"
#include "runtime/context.h"

enum {
	SILENT_MS = 3000,
	LOG_EVERY_MS = 60000,
	ENTRIES_MAX = 2 * SVIP_NODES_MAX, /* a peer can have one on each interface */
};

static struct {
	/* While this work is under way, only the worker thread may touch the two lists. */
	struct rtnl_work work;
	int n_peers, n_entries;
	struct svip_addr peer[SVIP_NODES_MAX];
	struct rtnl_neighbour entry[ENTRIES_MAX];
	svip_ms
	    looked; /* a peer that had been silent for long enough by then is not probed again */
	struct log_limit limit;
} silent;

/* An entry in any other state is permanent, needs no resolution, or is being resolved already. */
static bool
may_probe(const struct rtnl_neighbour *n)
{
	return (n->state & (NUD_REACHABLE | NUD_STALE | NUD_DELAY)) != 0 && !n->is_managed;
}

static void
on_neighbour(const struct rtnl_info *info)
{
	const struct rtnl_neighbour *n = &info->neighbour;

	if (may_probe(n) && svip_addr_find(&n->addr, silent.peer, silent.n_peers) != -1 &&
	    silent.n_entries < ENTRIES_MAX)
		silent.entry[silent.n_entries++] = *n;
}

/* Runs in the rtnl worker thread. All nodes have addresses of one family. */
static int
probe_entries(void *ctx)
{
	int rc;

	silent.n_entries = 0;
	rc = rtnl_dump_on(RTM_GETNEIGH, silent.peer[0].family, 0, on_neighbour);
	for (int i = 0; i < silent.n_entries; i++) {
		int result = rtnl_probe_neighbour(&silent.entry[i]);

		if (rc == 0)
			rc = result;
	}
	return rc;
}

static void
on_probed(void *ctx, int rc)
{
	if (rc != 0)
		log_seldom(&silent.limit, LOG_EVERY_MS,
		    "netlink: cannot probe the neighbour entry of a silent peer: %s; after a network outage, replication may resume late",
		    strerror(-rc));
}

void
silent_peers_tick(void)
{
	const struct context *d = context_get();
	svip_ms now = clock_ms();

	if (silent.work.under_way)
		return;
	silent.n_peers = 0;
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		svip_ms due = d->core.peer[p].heard + SILENT_MS;

		if (liveness_is_missing(&d->core, p, now) && silent.looked < due && due <= now)
			silent.peer[silent.n_peers++] = d->set->node[p];
	}
	silent.looked = now;
	if (silent.n_peers == 0 || d->set->observe)
		return;
	silent.work = (struct rtnl_work){ .work = probe_entries, .ended = on_probed };
	rtnl_do_later(&silent.work);
}
