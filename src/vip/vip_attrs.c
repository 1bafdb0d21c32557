/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * How a virtual address stands among the interface's others. Nobody may take it for the host's own,
 * neither the kernel when it chooses a source nor a program that reads an interface's first
 * address; and none of the host's own may go with it. Requests nothing.
 */
#include <linux/rtnetlink.h>

#include "os/sysctl.h"
#include "vip_in.h"

enum { LOOPBACK = 1 }; /* the index of lo in every namespace (include/net/flow.h) */

const struct svip_addr *
vip_ours(const struct vip *p, const struct rtnl_address *a)
{
	int k = svip_addr_find(&a->addr, p->addr, p->n);

	if (k == -1 || a->ifindex != p->ifindex || a->has_end ||
	    (a->addr.prefix != p->addr[k].prefix && a->addr.prefix != 8 * svip_addr_len(&a->addr)))
		return NULL;
	return &p->addr[k];
}

static bool as_before = true; /* until vip_as_before() says otherwise */

/* Places the address so that svipd 0.1.0 can take it over. But an IPv4 address never becomes the
 * first of its subnet. If no successor prolonged it, it would expire, and the kernel would remove
 * the subnet's later addresses with it. */
static void
place_as_before(struct rtnl_address *a, const struct svip_addr *addr)
{
	const struct rtnl_address *own = a->net != 0 ? ifcache_neighbour(a->ifindex, addr) : NULL;

	if (a->net == 0)
		a->scope = addr->family == 4 ? RT_SCOPE_HOST : a->scope;
	else if (addr->family == 6 ||
	         (own != NULL && own->addr.prefix == a->net && own->scope == a->scope))
		a->addr.prefix = a->net;
}

static uint8_t
prefix_now(const struct rtnl_address *a)
{
	const struct rtnl_address *t = ifcache_first(ifcache_owner(&a->addr));

	while (t != NULL &&
	       (t->ifindex != a->ifindex || t->has_end || t->addr.prefix == a->addr.prefix ||
	           !svip_addr_same(&t->addr, &a->addr)))
		t = ifcache_next(t);
	return t != NULL ? t->addr.prefix : a->addr.prefix;
}

/*
 * The address gets the prefix /32 or /128. With its subnet's prefix an IPv4 address might be the
 * first of the subnet, and would take the others with it when it goes. An IPv6 address would share
 * the route to the subnet, and take that with it.
 *
 * An IPv4 address has the scope of the interface's own addresses and comes after them: the kernel
 * lists narrower scopes first, and takes the first address that will do for a source. Where the
 * interface has no others, scope host keeps this one from being a source, unless ARP requests for
 * it would then stay unanswered. The same goes for lo, where nobody looks for the host's first
 * address: there the scope stays the same across a restart, and a routing daemon sees no change.
 *
 * The address brings the route to its subnet only where the host has no other address there.
 */
static void
place(struct rtnl_address *a, const struct vip *p, const struct svip_addr *addr, bool old_way)
{
	uint8_t alone = addr->family == 4 ? 32 : 128;

	*a = (struct rtnl_address){ .ifindex = p->ifindex, .addr = *addr };
	a->addr.prefix = alone;
	a->net = addr->prefix < alone ? addr->prefix : 0;
	a->routed = a->net != 0 && ifcache_neighbour(p->ifindex, addr) == NULL;
	if (addr->family == 4 && (p->ifindex == LOOPBACK || ifcache_own(p->ifindex) == NULL) &&
	    p->arp_ignore != ARP_IGNORE_HOST)
		a->scope = RT_SCOPE_HOST;
	if (old_way)
		place_as_before(a, addr);
	a->was = a->net != 0 ? prefix_now(a) : alone;
	if (addr->family == 6) /* with another prefix it would be away for a moment */
		a->addr.prefix = a->was;
}

void
vip_place(struct rtnl_address *a, const struct vip *p, const struct svip_addr *addr)
{
	place(a, p, addr, as_before);
}

bool
vip_place_varies(const struct vip *p)
{
	for (int k = 0; k < p->n; k++) {
		struct rtnl_address old, new;

		place(&old, p, &p->addr[k], true);
		place(&new, p, &p->addr[k], false);
		if (old.scope != new.scope || old.addr.prefix != new.addr.prefix)
			return true;
	}
	return false;
}

/* Whether an address that vip_ours() knows stands as vip_place() would have it, by the last look.
 * IPv6 ones always do: the kernel lists the newest first, but chooses no source by that. */
bool
vip_placed(const struct rtnl_address *a, const struct vip *p, const struct svip_addr *addr)
{
	const struct rtnl_address *own = ifcache_own(a->ifindex);
	struct rtnl_address right;

	if (a->addr.family == 6)
		return true;
	vip_place(&right, p, addr);
	return a->addr.prefix == right.addr.prefix && a->scope == right.scope &&
	       (own == NULL || own < a || a->scope == RT_SCOPE_HOST);
}

void
vip_as_before(bool yes)
{
	vip_all()->dirty |= yes != as_before;
	as_before = yes;
}
