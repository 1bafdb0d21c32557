/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the facts of copies.h from what surveys have left. Must send and change nothing. */
#include "copies.h"

#include "cluster/master.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "status/node_report.h"

/* Sentinel also considers a replica down that merely cannot save, so its node is asked too. */
static bool
is_running(int instance, const struct member_replica *r, const struct svip_host *host, svip_ms now)
{
	const struct context *d = context_get();
	int node = r->down ? master_view_redis_node(d->set, &d->slot[instance].names, host) : -1;

	if (node == -1)
		return !r->down;
	return node_report_of(&d->core, &d->slot[instance], instance, node, now).redis ==
	       NODE_REDIS_REPLICA;
}

static struct surplus
read_surplus(int instance, const struct member_replica *r)
{
	const struct roster *roster = &master_of(instance)->roster;
	struct surplus found = { .kind = SURPLUS_NONE };
	struct svip_host host = r->row.listed.host;
	const struct roster_entry *e;
	svip_ms now;

	/* Its own answer may be some seconds old, so the master's list of replicas goes first. */
	if (r->link == OBSTACLE_NONE || r->link == OBSTACLE_BEHIND)
		return found;
	now = clock_ms();
	host_names_recall(&host);
	e = roster_find(roster, &host);
	if (e == NULL || !e->answer.answered || !is_running(instance, r, &host, now) ||
	    !svip_host_addr(&host, &found.addr))
		return found;
	found.kind =
	    surplus_judge(&roster->master.answer.data, &e->answer.data, now - e->asked.finished);
	found.port = host.port;
	found.offset = e->answer.data.at.offset;
	return found;
}

/*
 * Returns true if the replica has had a link to the master since its start. A former master that
 * has booted as one has none, and nor has a replica that still follows that Redis.
 */
static bool
is_listed_as_linked(const struct member_list *all, const struct replication_candidate *c)
{
	for (const struct member_replica *r = all->replica; r < all->replica + all->n; r++) {
		if (c->follows.id == svip_host_id(&r->row.listed.host))
			return false;
	}
	return !c->never_linked && !c->master;
}

struct copies
copies_read(int instance, const struct member_list *all)
{
	struct copies found = { .replicas = REPLICAS_UNCHECKED };

	for (const struct member_replica *r = all->replica; r < all->replica + all->n; r++) {
		struct surplus surplus = read_surplus(instance, r);

		surplus_choose(&found.surplus, &surplus);
		if (r->down)
			continue;
		if (r->link != OBSTACLE_UNKNOWN || is_listed_as_linked(all, &r->row.listed))
			found.replicas = REPLICAS_KEPT_RUNNING;
		else if (found.replicas == REPLICAS_UNCHECKED)
			found.replicas = REPLICAS_RESTARTED;
	}
	return found;
}
