/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds and reads rtnetlink messages. Must not trust a length that it has not checked. */
#include "rtnl_msg.h"

#include <libmnl/libmnl.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/ip.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if_arp.h>
#include <string.h>

#include "nl_msg.h"

/*
 * A subnet's IPv6 route outlives its address by this many seconds, because the kernel may remove an
 * expired address that late.
 */
enum { LATE_S = 2 };

/* BOND_MODE_ALB. Its header, linux/if_bonding.h, can clash with the C library's net/if.h. */
enum { MODE_BALANCE_ALB = 6 };

/*
 * Returns a metric above those of normal routes. It differs between neighbouring addresses, so that
 * removing one does not remove the other's route to their subnet.
 */
static uint32_t
metric(const struct svip_addr *a)
{
	const uint8_t *end = a->bytes + svip_addr_len(a);

	return INT32_MAX - (uint32_t)(end[-2] << 8 | end[-1]);
}

static struct nlmsghdr *
put_ifaddr(void *out, uint16_t type, uint16_t flags, uint32_t seq, const struct rtnl_address *a)
{
	const struct ifaddrmsg ifa = { .ifa_family = a->addr.family == 4 ? AF_INET : AF_INET6,
		.ifa_prefixlen = a->addr.prefix,
		.ifa_index = (uint32_t)a->ifindex,
		.ifa_scope = a->scope };
	struct nlmsghdr *nlh = nl_put(out, type, NLM_F_ACK | flags, seq, &ifa, sizeof(ifa));
	const struct svip_addr *end = a->has_end ? &a->end : &a->addr;

	mnl_attr_put(nlh, IFA_LOCAL, svip_addr_len(&a->addr), a->addr.bytes);
	mnl_attr_put(nlh, IFA_ADDRESS, svip_addr_len(end), end->bytes);
	return nlh;
}

size_t
rtnl_put_address(void *out, uint32_t seq, const struct rtnl_address *a, uint32_t valid_s)
{
	struct nlmsghdr *nlh = put_ifaddr(out, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, seq, a);
	struct ifa_cacheinfo life = { .ifa_valid = valid_s };
	bool alone = a->addr.prefix == 128;

	if (a->addr.family == 4) {
		life.ifa_prefered = valid_s; /* a preferred lifetime of 0 has no use in IPv4 */
	} else {
		mnl_attr_put_u32(nlh, IFA_FLAGS, IFA_F_NODAD | (alone ? IFA_F_NOPREFIXROUTE : 0));
		/*
		 * Give the address's subnet route its own metric. With the metric of an existing
		 * route, the address would share that route, and remove it when the address
		 * expires.
		 */
		if (!alone)
			mnl_attr_put_u32(nlh, IFA_RT_PRIORITY, metric(&a->addr));
	}
	mnl_attr_put(nlh, IFA_CACHEINFO, sizeof(life), &life);
	return nlh->nlmsg_len;
}

/*
 * Builds a request to delete an address. It includes IFA_ADDRESS (the peer address, if there is
 * one), because only then does the kernel compare the prefix length (inet_rtm_deladdr() in
 * net/ipv4/devinet.c).
 */
size_t
rtnl_put_delete(void *out, uint32_t seq, const struct rtnl_address *a)
{
	return put_ifaddr(out, RTM_DELADDR, 0, seq, a)->nlmsg_len;
}

/*
 * Builds the same subnet route that the kernel would create for an address with this prefix
 * (fib_add_ifaddr() in net/ipv4/fib_frontend.c, addrconf_prefix_route() in net/ipv6/addrconf.c). An
 * IPv4 route needs no lifetime, because it is removed with its source address.
 */
size_t
rtnl_put_subnet(
    void *out, uint32_t seq, uint16_t type, const struct rtnl_address *a, uint32_t valid_s)
{
	const bool adds = type == RTM_NEWROUTE;
	const struct rtmsg rt = { .rtm_family = a->addr.family == 4 ? AF_INET : AF_INET6,
		.rtm_dst_len = a->net,
		.rtm_table = RT_TABLE_MAIN,
		.rtm_protocol = RTPROT_KERNEL,
		.rtm_scope = a->addr.family == 4 ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
		.rtm_type = RTN_UNICAST };
	struct nlmsghdr *nlh = nl_put(
	    out, type, NLM_F_ACK | (adds ? NLM_F_CREATE | NLM_F_REPLACE : 0), seq, &rt, sizeof(rt));
	struct svip_addr subnet = a->addr;

	for (size_t i = 0; i < svip_addr_len(&subnet); i++) {
		int bits = a->net - 8 * (int)i;

		subnet.bytes[i] &= bits >= 8 ? 0xff : bits <= 0 ? 0 : (uint8_t)(0xff << (8 - bits));
	}
	mnl_attr_put(nlh, RTA_DST, svip_addr_len(&subnet), subnet.bytes);
	mnl_attr_put_u32(nlh, RTA_OIF, (uint32_t)a->ifindex);
	mnl_attr_put_u32(nlh, RTA_PRIORITY, metric(&a->addr));
	if (a->addr.family == 4)
		mnl_attr_put(nlh, RTA_PREFSRC, svip_addr_len(&a->addr), a->addr.bytes);
	else if (adds)
		mnl_attr_put_u32(nlh, RTA_EXPIRES, valid_s + LATE_S);
	return nlh->nlmsg_len;
}

/*
 * Builds a request to add or delete a route. For the effect of the flags, see fib_table_insert() in
 * net/ipv4/fib_trie.c and fib6_add_rt2node() in net/ipv6/ip6_fib.c.
 */
size_t
rtnl_put_route(void *out, uint32_t seq, bool add, const struct svip_route *r, int ifindex)
{
	const bool ipv4 = r->to.family == 4;
	const struct rtmsg rt = { .rtm_family = ipv4 ? AF_INET : AF_INET6,
		.rtm_dst_len = r->to.prefix,
		.rtm_protocol = RTNL_PROTOCOL,
		.rtm_scope = ipv4 && r->via.family == 0 ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
		.rtm_type = RTN_UNICAST,
		.rtm_flags = r->onlink ? RTNH_F_ONLINK : 0 };
	const uint16_t flags = !add ? 0 : ipv4 ? NLM_F_CREATE : NLM_F_CREATE | NLM_F_EXCL;
	struct nlmsghdr *nlh =
	    nl_put(out, add ? RTM_NEWROUTE : RTM_DELROUTE, NLM_F_ACK | flags, seq, &rt, sizeof(rt));

	mnl_attr_put(nlh, RTA_DST, svip_addr_len(&r->to), r->to.bytes);
	mnl_attr_put_u32(nlh, RTA_TABLE, r->table);
	if (r->via.family != 0)
		mnl_attr_put(nlh, RTA_GATEWAY, svip_addr_len(&r->via), r->via.bytes);
	if (r->src.family != 0)
		mnl_attr_put(nlh, RTA_PREFSRC, svip_addr_len(&r->src), r->src.bytes);
	if (r->metric != 0)
		mnl_attr_put_u32(nlh, RTA_PRIORITY, r->metric);
	if (ifindex != 0)
		mnl_attr_put_u32(nlh, RTA_OIF, (uint32_t)ifindex);
	return nlh->nlmsg_len;
}

/*
 * Sets promote_secondaries through netlink (inet_set_link_af() in net/ipv4/devinet.c), because
 * svipd may not write to /proc/sys/net/ipv4/conf.
 */
size_t
rtnl_put_promotes(void *out, uint32_t seq, int ifindex, bool promotes)
{
	const struct ifinfomsg ifi = { .ifi_family = AF_UNSPEC, .ifi_index = ifindex };
	struct nlmsghdr *nlh = nl_put(out, RTM_SETLINK, NLM_F_ACK, seq, &ifi, sizeof(ifi));
	struct nlattr *spec = mnl_attr_nest_start(nlh, IFLA_AF_SPEC),
	              *inet = mnl_attr_nest_start(nlh, AF_INET),
	              *conf = mnl_attr_nest_start(nlh, IFLA_INET_CONF);

	mnl_attr_put_u32(nlh, IPV4_DEVCONF_PROMOTE_SECONDARIES, promotes);
	mnl_attr_nest_end(nlh, conf);
	mnl_attr_nest_end(nlh, inet);
	mnl_attr_nest_end(nlh, spec);
	return nlh->nlmsg_len;
}

size_t
rtnl_put_neighbour_probe(void *out, uint32_t seq, const struct rtnl_neighbour *n)
{
	/* Without NLM_F_REPLACE, the kernel leaves the flag NTF_ROUTER alone (neigh_add()). */
	const struct ndmsg nd = { .ndm_family = n->addr.family == 4 ? AF_INET : AF_INET6,
		.ndm_ifindex = n->ifindex,
		.ndm_state = NUD_PROBE };
	struct nlmsghdr *nlh = nl_put(out, RTM_NEWNEIGH, NLM_F_ACK, seq, &nd, sizeof(nd));

	mnl_attr_put(nlh, NDA_DST, svip_addr_len(&n->addr), n->addr.bytes);
	return nlh->nlmsg_len;
}

size_t
rtnl_put_dump(void *out, uint32_t seq, uint16_t type)
{
	const struct rtgenmsg all = { .rtgen_family = AF_UNSPEC };

	return nl_put(out, type, NLM_F_DUMP, seq, &all, sizeof(all))->nlmsg_len;
}

size_t
rtnl_put_dump_on(void *out, uint32_t seq, uint16_t type, int family, int ifindex)
{
	const struct rtmsg all = { .rtm_family = family == 4 ? AF_INET : AF_INET6 };
	struct nlmsghdr *nlh = nl_put(out, type, NLM_F_DUMP, seq, &all, sizeof(all));

	/* The interface is an attribute, as the kernel refuses one in the header of a request for
	 * neighbours (neigh_valid_dump_req() in net/core/neighbour.c). */
	if (ifindex != 0)
		mnl_attr_put_u32(
		    nlh, type == RTM_GETNEIGH ? NDA_IFINDEX : RTA_OIF, (uint32_t)ifindex);
	return nlh->nlmsg_len;
}

/* ---- reading ---- */

/* Converts AF_INET and AF_INET6 to 4 and 6, and any other family to 0. */
static uint8_t
family_of(uint8_t told)
{
	return told == AF_INET ? 4 : told == AF_INET6 ? 6 : 0;
}

static bool
read_address(const struct nlmsghdr *nlh, struct rtnl_address *a)
{
	const struct nlattr *attr[NL_TYPES], *local;
	const struct ifaddrmsg *ifa = nl_read(nlh, sizeof(*ifa), attr);
	struct ifa_cacheinfo life = { .ifa_valid = UINT32_MAX };

	if (ifa == NULL)
		return false;
	a->addr.family = family_of(ifa->ifa_family);
	if (a->addr.family == 0)
		return true;
	a->ifindex = (int)ifa->ifa_index;
	a->addr.prefix = ifa->ifa_prefixlen;
	a->scope = ifa->ifa_scope;
	a->flags = ifa->ifa_flags;
	nl_get(attr[IFA_FLAGS], &a->flags, sizeof(a->flags));
	nl_get(attr[IFA_CACHEINFO], &life, sizeof(life));
	a->valid_s = life.ifa_valid;
	/*
	 * Prefer IFA_LOCAL, because on a point-to-point link IFA_ADDRESS is the peer's address
	 * (linux/if_addr.h).
	 */
	local = attr[IFA_LOCAL] != NULL ? attr[IFA_LOCAL] : attr[IFA_ADDRESS];
	nl_get(local, a->addr.bytes, svip_addr_len(&a->addr));
	a->end.family = a->addr.family;
	a->has_end = local != attr[IFA_ADDRESS] &&
	             nl_get(attr[IFA_ADDRESS], a->end.bytes, svip_addr_len(&a->end)) &&
	             !svip_addr_same(&a->end, &a->addr);
	return true;
}

static bool
is_kind(const struct nlattr *kind, const char *name)
{
	return kind != NULL && mnl_attr_get_payload_len(kind) == strlen(name) + 1 &&
	       memcmp(mnl_attr_get_payload(kind), name, strlen(name) + 1) == 0;
}

/* Reads IFLA_LINKINFO, whose data depends on the kind of the link and on that of its master. */
static void
read_link_info(struct rtnl_link *l, const struct nlattr *info, const struct nlattr *master)
{
	const struct nlattr *kind = nl_inside(info, IFLA_INFO_KIND);
	const struct nlattr *master_kind = nl_inside(info, IFLA_INFO_SLAVE_KIND);
	uint8_t mode = 0;

	if (is_kind(kind, "bond"))
		nl_get(nl_inside(nl_inside(info, IFLA_INFO_DATA), IFLA_BOND_MODE), &mode,
		    sizeof(mode));
	l->alb = mode == MODE_BALANCE_ALB;
	if (is_kind(master_kind, "bond")) {
		nl_get(master, &l->bond, sizeof(l->bond));
		nl_get(nl_inside(nl_inside(info, IFLA_INFO_SLAVE_DATA), IFLA_BOND_SLAVE_MII_STATUS),
		    &l->bond_link, sizeof(l->bond_link));
	}
	if (is_kind(kind, "vrf"))
		l->vrf = l->ifindex;
	else if (is_kind(master_kind, "vrf"))
		nl_get(master, &l->vrf, sizeof(l->vrf));
}

static bool
read_link(const struct nlmsghdr *nlh, struct rtnl_info *info)
{
	const struct nlattr *attr[NL_TYPES];
	const struct ifinfomsg *ifi = nl_read(nlh, sizeof(*ifi), attr);
	struct rtnl_link *l = &info->link;

	if (ifi == NULL)
		return false;
	/*
	 * Ignore messages about a bridge port, where RTM_DELLINK only means that it has left the
	 * bridge. Also ignore wireless events, which carry no MAC.
	 */
	if (ifi->ifi_family != AF_UNSPEC || attr[IFLA_WIRELESS] != NULL) {
		info->kind = RTNL_OTHER;
		return true;
	}
	l->ifindex = ifi->ifi_index;
	l->up = (ifi->ifi_flags & IFF_UP) && (ifi->ifi_flags & IFF_RUNNING);
	l->ethernet = ifi->ifi_type == ARPHRD_ETHER;
	if (attr[IFLA_IFNAME] != NULL) {
		size_t len = mnl_attr_get_payload_len(attr[IFLA_IFNAME]);

		memcpy(l->name, mnl_attr_get_payload(attr[IFLA_IFNAME]),
		    len < IFNAMSIZ ? len : IFNAMSIZ - 1);
	}
	nl_get(attr[IFLA_ADDRESS], l->mac, sizeof(l->mac));
	read_link_info(l, attr[IFLA_LINKINFO], attr[IFLA_MASTER]);
	return true;
}

/* The attributes are NDA_PROTOCOL and NDA_FLAGS_EXT, which older headers lack. */
static bool
is_managed(const struct ndmsg *nd, const struct nlattr *const *attr)
{
	enum { ATTR_PROTOCOL = 12, ATTR_FLAGS_EXT = 15 };

	return (nd->ndm_flags & NTF_EXT_LEARNED) != 0 || attr[ATTR_PROTOCOL] != NULL ||
	       attr[ATTR_FLAGS_EXT] != NULL;
}

static bool
read_neighbour(const struct nlmsghdr *nlh, struct rtnl_neighbour *n)
{
	const struct nlattr *attr[NL_TYPES];
	const struct ndmsg *nd = nl_read(nlh, sizeof(*nd), attr);

	if (nd == NULL)
		return false;
	n->ifindex = nd->ndm_ifindex;
	n->state = nd->ndm_state;
	n->is_managed = is_managed(nd, attr);
	n->addr.family = family_of(nd->ndm_family); /* 0 for AF_BRIDGE entries */
	if (n->addr.family != 0)
		nl_get(attr[NDA_DST], n->addr.bytes, svip_addr_len(&n->addr));
	n->has_mac = nl_get(attr[NDA_LLADDR], n->mac, sizeof(n->mac));
	return true;
}

static void
add_hop(struct rtnl_route *r, uint8_t family, int ifindex, const struct nlattr *gateway)
{
	struct svip_addr a = { .family = family, .prefix = family == 4 ? 32 : 128 };

	if (r->n_hops == RTNL_HOPS_MAX || !nl_get(gateway, a.bytes, svip_addr_len(&a)))
		return;
	r->hop[r->n_hops].addr = a;
	r->hop[r->n_hops++].ifindex = ifindex;
}

static void
read_hops(struct rtnl_route *r, uint8_t family, const struct nlattr *hops)
{
	const struct rtnexthop *hop = mnl_attr_get_payload(hops);
	int left = mnl_attr_get_payload_len(hops);

	while (left >= (int)sizeof(*hop) && RTNH_OK(hop, left)) {
		const struct nlattr *attr[NL_TYPES];

		nl_attrs(RTNH_DATA(hop), hop->rtnh_len - sizeof(*hop), attr);
		add_hop(r, family, hop->rtnh_ifindex, attr[RTA_GATEWAY]);
		left -= (int)RTNH_ALIGN(hop->rtnh_len);
		hop = RTNH_NEXT(hop);
	}
}

static bool
read_route(const struct nlmsghdr *nlh, struct rtnl_route *r)
{
	const struct nlattr *attr[NL_TYPES];
	const struct rtmsg *rt = nl_read(nlh, sizeof(*rt), attr);
	uint8_t family;
	uint32_t oif = 0;

	if (rt == NULL)
		return false;
	family = family_of(rt->rtm_family);
	if (family == 0)
		return true;
	r->is_default = rt->rtm_dst_len == 0 && rt->rtm_src_len == 0 &&
	                rt->rtm_table == RT_TABLE_MAIN && rt->rtm_type == RTN_UNICAST &&
	                (rt->rtm_flags & RTM_F_CLONED) == 0;
	if (nl_get(attr[RTA_OIF], &oif, sizeof(oif)))
		add_hop(r, family, (int)oif, attr[RTA_GATEWAY]);
	r->ifindex = (int)oif;
	r->protocol = rt->rtm_protocol;
	r->unicast = rt->rtm_type == RTN_UNICAST;
	r->route = (struct svip_route){ .to = { .family = family, .prefix = rt->rtm_dst_len },
		.table = rt->rtm_table,
		.onlink = (rt->rtm_flags & RTNH_F_ONLINK) != 0 };
	nl_get(attr[RTA_DST], r->route.to.bytes, svip_addr_len(&r->route.to));
	nl_get_addr(attr[RTA_GATEWAY], &r->route.via);
	nl_get_addr(attr[RTA_PREFSRC], &r->route.src);
	nl_get(attr[RTA_PRIORITY], &r->route.metric, sizeof(r->route.metric));
	nl_get(attr[RTA_TABLE], &r->route.table, sizeof(r->route.table));
	if (attr[RTA_MULTIPATH] != NULL)
		read_hops(r, family, attr[RTA_MULTIPATH]);
	return true;
}

static bool
read_message(const struct nlmsghdr *nlh, struct rtnl_info *info)
{
	switch (nlh->nlmsg_type) {
	case RTM_NEWADDR:
	case RTM_DELADDR:
		info->kind = nlh->nlmsg_type == RTM_NEWADDR ? RTNL_ADDRESS : RTNL_ADDRESS_GONE;
		return read_address(nlh, &info->address);
	case RTM_NEWLINK:
	case RTM_DELLINK:
		info->kind = nlh->nlmsg_type == RTM_NEWLINK ? RTNL_LINK : RTNL_LINK_GONE;
		return read_link(nlh, info);
	case RTM_NEWNEIGH:
		info->kind = RTNL_NEIGHBOUR;
		return read_neighbour(nlh, &info->neighbour);
	case RTM_NEWROUTE:
		info->kind = RTNL_ROUTE;
		return read_route(nlh, &info->route);
	case NLMSG_ERROR:
	case NLMSG_DONE:
		info->kind = RTNL_END;
		return nl_error(nlh, &info->error);
	default:
		return true;
	}
}

bool
rtnl_parse(const void *in, size_t len, void (*each)(void *, const struct rtnl_info *), void *ctx)
{
	const struct nlmsghdr *nlh;

	while ((nlh = nl_next(&in, &len)) != NULL) {
		struct rtnl_info info = { .kind = RTNL_OTHER,
			.seq = nlh->nlmsg_seq,
			.interrupted = (nlh->nlmsg_flags & NLM_F_DUMP_INTR) != 0 };

		if (!read_message(nlh, &info))
			return false;
		each(ctx, &info);
	}
	return len == 0;
}
