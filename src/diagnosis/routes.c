/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Diagnoses routes: those that the kernel would delete when a VIP is released, and configured ones
 * that it refuses. Changes none.
 */
#include "routes.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "cause_in.h"
#include "net/rtnl.h"
#include "util/route.h"

/* The state of a search. It is static because rtnl_dump_on() passes no context to its callback. */
static struct {
	const struct settings *set;
	int ifindex[SVIP_INSTANCES_MAX];
	/* Per instance: true if its interface has no IPv4 address other than virtual ones. */
	bool alone[SVIP_INSTANCES_MAX];
	int n_found;
	struct routes_at_risk *found;
} search;

static bool
is_virtual(const struct svip_addr *a)
{
	for (int i = 0; i < search.set->n_instances; i++) {
		const struct set_instance *in = &search.set->instance[i];

		if (svip_addr_find(a, in->address, in->n_addresses) != -1)
			return true;
	}
	return false;
}

static void
find_alone(const struct ifaddrs *all)
{
	const struct settings *set = search.set;

	for (int i = 0; i < set->n_instances; i++) {
		search.ifindex[i] = (int)if_nametoindex(set->instance[i].interface);
		search.alone[i] =
		    set->instance[i].address[0].family == 4; /* IPv4 is sorted first */
	}
	for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
		struct svip_addr own;
		int ifindex;

		if (a->ifa_addr == NULL || !svip_addr_from(a->ifa_addr, &own) || own.family != 4 ||
		    is_virtual(&own))
			continue;
		ifindex = (int)if_nametoindex(a->ifa_name);
		for (int i = 0; i < set->n_instances; i++)
			search.alone[i] &= search.ifindex[i] != ifindex;
	}
}

static bool
is_configured(const struct set_instance *in, const struct svip_route *r)
{
	for (int k = 0; k < in->n_routes; k++) {
		if (route_same_target(r, &in->route[k]))
			return true;
	}
	return false;
}

/*
 * Records a route if releasing a VIP would delete it. The kernel deletes an interface's IPv4 routes
 * with its last IPv4 address, and a route with its source address (fib_inetaddr_event() in
 * net/ipv4/fib_frontend.c). Only routes that were added manually or at boot count, because the
 * kernel and routing daemons restore theirs.
 */
static void
on_route(const struct rtnl_info *info)
{
	const struct rtnl_route *told = &info->route;
	const struct svip_route *r = &told->route;

	if (info->kind != RTNL_ROUTE || !told->unicast || r->to.family != 4 ||
	    (told->protocol != RTPROT_BOOT && told->protocol != RTPROT_STATIC))
		return;
	for (int i = 0; i < search.set->n_instances && search.n_found < ROUTES_AT_RISK_MAX; i++) {
		const struct set_instance *in = &search.set->instance[i];
		bool by_source = svip_addr_find(&r->src, in->address, in->n_addresses) != -1,
		     on_interface = told->ifindex != 0 && told->ifindex == search.ifindex[i];
		struct routes_at_risk *to = &search.found[search.n_found];

		if (!(by_source || (on_interface && search.alone[i])) || is_configured(in, r))
			continue;
		*to =
		    (struct routes_at_risk){ .instance = in, .route = *r, .by_source = by_source };
		if (!on_interface)
			(void)if_indextoname((unsigned)told->ifindex, to->route.dev);
		search.n_found++;
	}
}

int
routes_at_risk(const struct settings *set, struct routes_at_risk found[ROUTES_AT_RISK_MAX])
{
	struct ifaddrs *all;

	if (getifaddrs(&all) != 0)
		return 0;
	search.set = set;
	search.found = found;
	search.n_found = 0;
	find_alone(all);
	freeifaddrs(all);
	(void)rtnl_dump_on(RTM_GETROUTE, 4, 0, on_route);
	return search.n_found;
}

bool
cause_route(struct cause *c)
{
	int error = c->slot->snapshot.route_error;

	if (error == 0 || c->slot->snapshot.route >= c->conf->n_routes)
		return false;
	c->local = true;
	cause_next(c, "%s",
	    error == ENETUNREACH || error == EHOSTUNREACH
	        ? "its gateway must be in a subnet of this host: give the virtual address its subnet's prefix, or add onlink to the route"
	    : error == ENODEV || error == ENETDOWN
	        ? "bring up its interface, or correct dev in the route"
	        : "correct the route in svipd.conf: src must be an address of this host, and via a neighbour");
	return cause_say(c, "%s: the route \"%s\" can't be added: %s", c->conf->name,
	    route_text(&c->conf->route[c->slot->snapshot.route]), strerror(error));
}
