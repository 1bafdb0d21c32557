/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads the kernel's neighbour cache and default routes for one link at a time. Must not keep the
 * loop waiting. */
#include "neighbours.h"

#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <string.h>

#include "os/clock.h"
#include "os/log.h"
#include "rtnl.h"

enum { LOG_EVERY_MS = 60000 };

static struct {
	/*
	 * While this work is under way, only the worker thread may touch the list and its counts.
	 */
	struct rtnl_work work;
	int ifindex, family; /* the link and family that were dumped */
	int n, n_gateways;   /* the gateways come first */
	struct rtnl_neighbour list[NEIGHBOURS_MAX];
	struct log_limit limit;
} nb;

static svip_ms listed_at = SVIP_LONG_AGO; /* when the last dump ended */

/* Returns true for a unicast MAC that is not all zeros. */
static bool
is_somebodys(const uint8_t mac[6])
{
	static const uint8_t nobody[6];

	return (mac[0] & 1) == 0 && memcmp(mac, nobody, sizeof(nobody)) != 0;
}

/* Returns the address's index among the gateways, or n_gateways if it is not one. */
static int
find_gateway(const struct svip_addr *a)
{
	int at = 0;

	while (at < nb.n_gateways && !svip_addr_same(&nb.list[at].addr, a))
		at++;
	return at;
}

static void
on_route(const struct rtnl_info *info)
{
	const struct rtnl_route *r = &info->route;

	for (int i = 0; i < r->n_hops && r->is_default; i++) {
		const struct svip_addr *a = &r->hop[i].addr;

		if (r->hop[i].ifindex == nb.ifindex && a->family == nb.family &&
		    find_gateway(a) == nb.n_gateways && nb.n_gateways < NEIGHBOURS_MAX)
			nb.list[nb.n_gateways++] = (struct rtnl_neighbour){ .addr = *a };
	}
}

static void
on_neighbour(const struct rtnl_info *info)
{
	const struct rtnl_neighbour *told = &info->neighbour;
	const uint16_t good = NUD_REACHABLE | NUD_STALE | NUD_DELAY | NUD_PROBE | NUD_PERMANENT;
	int at = find_gateway(&told->addr);

	if (told->ifindex != nb.ifindex || told->addr.family != nb.family ||
	    (told->state & good) == 0 || !told->has_mac || !is_somebodys(told->mac))
		return;
	if (at < nb.n_gateways)
		nb.list[at] = *told;
	else if (nb.n < NEIGHBOURS_MAX)
		nb.list[nb.n++] = *told;
}

/* ---- dumping ---- */

/* Dumps the link's gateways and neighbours into nb.list. Runs in the rtnl worker thread. */
static int
look(void *ctx)
{
	int rc, routes;

	nb.n_gateways = 0;
	routes = rtnl_dump_on(RTM_GETROUTE, nb.family, nb.ifindex, on_route);
	nb.n = nb.n_gateways;
	rc = rtnl_dump_on(RTM_GETNEIGH, nb.family, nb.ifindex, on_neighbour);
	return rc != 0 ? rc : routes;
}

/* Finishes a dump. Even an incomplete list is used. */
static void
on_looked(void *ctx, int rc)
{
	listed_at = clock_ms();
	if (rc != 0)
		log_seldom(&nb.limit, LOG_EVERY_MS,
		    "netlink: the neighbour table can't be read completely: %s", strerror(-rc));
}

const struct rtnl_neighbour *
neighbours_on(int ifindex, int family, svip_ms max_age_ms, int *n)
{
	if (!nb.work.under_way &&
	    (nb.ifindex != ifindex || nb.family != family || clock_ms() - listed_at > max_age_ms)) {
		nb.ifindex = ifindex;
		nb.family = family;
		nb.work = (struct rtnl_work){ .work = look, .ended = on_looked };
		rtnl_do(&nb.work);
	}
	*n = nb.work.under_way ? 0 : nb.n;
	return nb.work.under_way ? NULL : nb.list;
}
