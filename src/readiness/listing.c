/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Notes what is odd about a Sentinel's list of replicas. Must not judge whether a failover would
 * work: failover/plan.c does.
 */
#include "listing.h"

#include "cluster/address.h"
#include "net/ifcache.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "vip/vip.h"

/*
 * The interval between two examinations: about as often as Sentinel asks the master for its
 * replicas.
 */
enum { LOOK_MS = 9000 };

static void
look(int instance, int sentinel, const struct survey *f)
{
	const struct survey_sentinel *a = &f->sentinel[sentinel];
	struct context *d = context_get();
	struct slot *slot = &d->slot[instance];
	struct listing *check = &slot->listing;
	const struct instance *in = &d->core.inst[instance];
	struct slot_errors *t = slot->errors;
	const struct svip_host *known = &d->core.master[sentinel][instance];
	const char *why;
	/*
	 * Count the local Redis as listed if the master is reported under an address that svipd
	 * rejects, because it may be that master. The rejected address is reported elsewhere.
	 */
	bool here = redis_is_own(instance, known, &why) || why != NULL;

	here |= f->own.port != 0;
	if (t->virtual.port != 0 && check->virtual_at == sentinel)
		t->virtual.port = 0;
	if (t->stranger.port != 0)
		t->stranger.port = 0;
	if (a->dead > check->dead || check->dead_at == sentinel ||
	    !core_fresh(&d->core, in, &in->view[check->dead_at], clock_ms())) {
		check->dead = a->dead;
		check->dead_at = sentinel;
	}
	check->other_port = 0;
	for (int i = 0; i < a->n_replicas; i++) {
		const struct replication_candidate *r = &a->replica[i];
		bool good = plan_excluded(r) == NULL;
		int node = master_view_redis_node(d->set, &slot->names, &r->host);
		struct svip_addr addr = { .family = 0 }; /* stays unset for a host name */

		if (svip_host_addr(&r->host, &addr) && ifcache_owner(&addr) != -1) {
			t->virtual = r->host;
			check->virtual_at = sentinel;
			continue;
		}
		here |= redis_is_own(instance, &r->host, &why);
		if (!r->down && node != -1 && node == d->core.conf.self)
			check->other_port = r->host.port;
		/*
		 * `known` is suggested to the operator for `announce`, so it must not be a node's
		 * or a loopback address.
		 */
		if (node != -1 || svip_host_loopback(&r->host))
			continue;
		known = &r->host;
		if (good && set_nodes_tell(slot->conf) && addr.family == d->set->node[0].family &&
		    vip_local_on(&addr) == 0)
			t->stranger = r->host;
	}
	if (!here)
		t->known = *known;
	check->absent = here ? 0 : check->absent + 1;
}

void
listing_note(int instance, const struct survey *f, svip_ms now)
{
	struct listing *l = &context_get()->slot[instance].listing;

	for (int n = 0; n < f->n_sentinels && now >= l->next; n++) {
		int k = (int)(l->turn++ % (unsigned)f->n_sentinels);

		if (!f->sentinel[k].listed)
			continue;
		look(instance, k, f);
		l->next = now + LOOK_MS;
	}
}
