/* SPDX-License-Identifier: BSD-2-Clause */
/* rtnetlink messages: what is built reads back, and no length is trusted. */
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if_addr.h>
#include <linux/ip.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "wire/rtnl_msg.h"

static struct rtnl_info seen;
static int n_seen;

static void
see(void *ctx, const struct rtnl_info *info)
{
	seen = *info;
	n_seen++;
}

static struct rtnl_address
make(const char *text)
{
	struct rtnl_address a = { .ifindex = 7 };

	assert_true(svip_addr_parse(text, &a.addr));
	return a;
}

static void
an_address_reads_back(void **state)
{
	static const char *const texts[] = { "10.0.0.50/32", "10.0.0.50/24", "2001:db8::50/128",
		"2001:db8::50/64" };
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct rtnl_address a = make(texts[i]);
		size_t len = rtnl_put_address(buf, 42, &a, 3);

		assert_true(len > 0 && len <= sizeof(buf));
		n_seen = 0;
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(n_seen, 1);
		assert_int_equal(seen.kind, RTNL_ADDRESS);
		assert_int_equal(seen.seq, 42);
		assert_int_equal(seen.address.ifindex, 7);
		assert_true(svip_addr_same(&seen.address.addr, &a.addr));
		assert_int_equal(seen.address.addr.prefix, a.addr.prefix);
		if (a.addr.family == 4)
			continue;
		assert_true(seen.address.flags & IFA_F_NODAD);
		assert_int_equal(
		    (seen.address.flags & IFA_F_NOPREFIXROUTE) != 0, a.addr.prefix == 128);
	}
}

/* The attribute of a type in a message that this program has built, with a header of so many
 * bytes. */
static const void *
find_behind(size_t head, const char *buf, size_t len, unsigned short type, size_t want)
{
	size_t at = NLMSG_HDRLEN + NLMSG_ALIGN(head);

	while (at + RTA_LENGTH(0) <= len) {
		const struct rtattr *rta = (const void *)(buf + at);

		if (rta->rta_type == type) {
			assert_int_equal(RTA_PAYLOAD(rta), want);
			return RTA_DATA(rta);
		}
		at += RTA_ALIGN(rta->rta_len);
	}
	return NULL;
}

static const void *
find(const char *buf, size_t len, unsigned short type, size_t want)
{
	return find_behind(sizeof(struct ifaddrmsg), buf, len, type, want);
}

static void
a_virtual_address_is_never_chosen_as_source(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct rtnl_address v4 = make("10.0.0.50/32"), v6 = make("2001:db8::50/128");
	const struct ifaddrmsg *ifa = (const void *)(buf + NLMSG_HDRLEN);
	const struct ifa_cacheinfo *life;
	size_t len;

	v4.scope = RT_SCOPE_HOST;
	len = rtnl_put_address(buf, 1, &v4, 3);
	assert_int_equal(ifa->ifa_scope, RT_SCOPE_HOST);
	life = find(buf, len, IFA_CACHEINFO, sizeof(*life));
	assert_int_equal(life->ifa_valid, 3);
	len = rtnl_put_address(buf, 1, &v6, 3);
	life = find(buf, len, IFA_CACHEINFO, sizeof(*life));
	assert_int_equal(life->ifa_valid, 3);
	assert_int_equal(life->ifa_prefered, 0);
}

static void
scope_other_end_and_lifetime_read_back(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct rtnl_address a = make("10.0.0.50/32");
	size_t len;

	a.scope = RT_SCOPE_LINK;
	len = rtnl_put_address(buf, 1, &a, 3);
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.address.scope, RT_SCOPE_LINK);
	assert_int_equal(seen.address.valid_s, 3);
	assert_false(seen.address.has_end);
	assert_true(svip_addr_parse("10.99.0.1", &a.end));
	a.has_end = true;
	len = rtnl_put_delete(buf, 1, &a);
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.kind, RTNL_ADDRESS_GONE);
	assert_int_equal(seen.address.valid_s, UINT32_MAX);
	assert_true(seen.address.has_end && svip_addr_same(&seen.address.end, &a.end));
}

static void
the_route_to_a_subnet_is_the_last_choice_and_ends_by_itself(void **state)
{
	static const struct {
		const char *addr, *subnet;
	} cases[] = {
		{ "10.0.0.50/24", "10.0.0.0" },
		{ "10.0.0.50/1", "0.0.0.0" },
		{ "10.0.0.51/31", "10.0.0.50" },
		{ "2001:db8:1:2:3::50/64", "2001:db8:1:2::" },
		{ "2001:db8:1:2:3::50/57", "2001:db8:1::" },
	};
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	const struct rtmsg *rt = (const void *)(buf + NLMSG_HDRLEN);
	const struct nlmsghdr *nlh = (const void *)buf;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct rtnl_address a = make(cases[i].addr), subnet = make(cases[i].subnet);
		size_t size = svip_addr_len(&a.addr), len;

		a.net = a.addr.prefix;
		rtnl_put_subnet(buf, 1, RTM_DELROUTE, &a, 0);
		assert_int_equal(nlh->nlmsg_type, RTM_DELROUTE);
		len = rtnl_put_subnet(buf, 1, RTM_NEWROUTE, &a, 3);
		assert_int_equal(nlh->nlmsg_type, RTM_NEWROUTE);
		assert_int_equal(rt->rtm_dst_len, a.net);
		assert_memory_equal(
		    find_behind(sizeof(*rt), buf, len, RTA_DST, size), subnet.addr.bytes, size);
		assert_true(*(const uint32_t *)find_behind(sizeof(*rt), buf, len, RTA_PRIORITY, 4) >
		            100000);
		if (a.addr.family == 4) /* the kernel ends it with the address */
			assert_memory_equal(
			    find_behind(sizeof(*rt), buf, len, RTA_PREFSRC, 4), a.addr.bytes, 4);
		else
			assert_int_equal(
			    *(const uint32_t *)find_behind(sizeof(*rt), buf, len, RTA_EXPIRES, 4),
			    5);
	}
}

static uint32_t
metric_of(const char *addr)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct rtnl_address a = make(addr);
	uint32_t route, own;
	size_t len;

	a.net = a.addr.prefix;
	len = rtnl_put_subnet(buf, 1, RTM_NEWROUTE, &a, 3);
	route = *(const uint32_t *)find_behind(sizeof(struct rtmsg), buf, len, RTA_PRIORITY, 4);
	len = rtnl_put_address(buf, 1, &a, 3);
	own = a.addr.family == 4 ? route : *(const uint32_t *)find(buf, len, IFA_RT_PRIORITY, 4);
	assert_int_equal(route, own);
	return route;
}

static void
an_address_that_goes_takes_no_other_ones_route(void **state)
{
	assert_int_not_equal(metric_of("10.0.0.50/24"), metric_of("10.0.0.51/24"));
	assert_int_not_equal(metric_of("10.0.1.50/16"), metric_of("10.0.2.50/16"));
	assert_int_not_equal(metric_of("2001:db8::50/64"), metric_of("2001:db8::51/64"));
}

static void
a_port_that_leaves_a_bridge_is_no_link_that_goes(void **state)
{
	struct {
		struct nlmsghdr nlh;
		struct ifinfomsg ifi;
	} m = { { .nlmsg_len = sizeof(m), .nlmsg_type = RTM_DELLINK }, { .ifi_index = 3 } };

	assert_true(rtnl_parse(&m, sizeof(m), see, NULL));
	assert_int_equal(seen.kind, RTNL_LINK_GONE);
	assert_int_equal(seen.link.ifindex, 3);
	m.ifi.ifi_family = AF_BRIDGE;
	assert_true(rtnl_parse(&m, sizeof(m), see, NULL));
	assert_int_equal(seen.kind, RTNL_OTHER);
}

/* Reads link 3, whose master is link 9. Its data has `value` as a bond's mode and slave state. */
static struct rtnl_link
read_link_of_kind(const char *kind, const char *master_kind, uint8_t value)
{
	_Alignas(8) char buf[256] = "";
	struct nlmsghdr *m = mnl_nlmsg_put_header(buf);
	struct ifinfomsg *ifi = mnl_nlmsg_put_extra_header(m, sizeof(*ifi));
	struct nlattr *info, *data;

	m->nlmsg_type = RTM_NEWLINK;
	ifi->ifi_index = 3;
	mnl_attr_put_u32(m, IFLA_MASTER, 9);
	info = mnl_attr_nest_start(m, IFLA_LINKINFO);
	mnl_attr_put_strz(m, IFLA_INFO_KIND, kind);
	data = mnl_attr_nest_start(m, IFLA_INFO_DATA);
	mnl_attr_put_u8(m, IFLA_BOND_MODE, value);
	mnl_attr_nest_end(m, data);
	mnl_attr_put_strz(m, IFLA_INFO_SLAVE_KIND, master_kind);
	data = mnl_attr_nest_start(m, IFLA_INFO_SLAVE_DATA);
	mnl_attr_put_u8(m, IFLA_BOND_SLAVE_MII_STATUS, value);
	mnl_attr_nest_end(m, data);
	mnl_attr_nest_end(m, info);
	assert_true(rtnl_parse(buf, m->nlmsg_len, see, NULL));
	return seen.link;
}

static void
a_bond_and_its_slaves_are_recognised_by_their_kind(void **state)
{
	assert_true(read_link_of_kind("bond", "bridge", 6).alb);
	assert_false(read_link_of_kind("bond", "bridge", 5).alb);
	assert_false(read_link_of_kind("vlan", "bond", 6).alb);
	assert_int_equal(read_link_of_kind("veth", "bond", 2).bond, 9);
	assert_int_equal(read_link_of_kind("veth", "bond", 2).bond_link, 2);
	assert_int_equal(read_link_of_kind("bond", "bridge", 2).bond, 0);
}

static void
a_link_has_the_vrf_that_it_is_or_is_in(void **state)
{
	assert_int_equal(read_link_of_kind("vlan", "vrf", 0).vrf, 9);
	assert_int_equal(read_link_of_kind("vrf", "", 0).vrf, 3);
	assert_int_equal(read_link_of_kind("vlan", "bridge", 0).vrf, 0);
}

static void
an_error_keeps_its_number(void **state)
{
	struct {
		struct nlmsghdr nlh;
		struct nlmsgerr err;
	} m = { { .nlmsg_len = sizeof(m), .nlmsg_type = NLMSG_ERROR, .nlmsg_seq = 9 },
		{ .error = -EADDRNOTAVAIL } };

	assert_true(rtnl_parse(&m, sizeof(m), see, NULL));
	assert_int_equal(seen.kind, RTNL_END);
	assert_int_equal(seen.error, EADDRNOTAVAIL);
	m.err.error = 0;
	assert_true(rtnl_parse(&m, sizeof(m), see, NULL));
	assert_int_equal(seen.error, 0);
	m.err.error = 1; /* no errno is positive there */
	assert_false(rtnl_parse(&m, sizeof(m), see, NULL));
	m.err.error = INT32_MIN; /* nor as large as that */
	assert_false(rtnl_parse(&m, sizeof(m), see, NULL));
	m.err.error = -ENOENT;
	m.nlh.nlmsg_len = NLMSG_LENGTH(0);
	assert_false(rtnl_parse(&m, sizeof(m), see, NULL));
}

static void
the_end_of_a_dump_says_whether_it_went_well(void **state)
{
	struct {
		struct nlmsghdr nlh;
		int error;
	} m = { { .nlmsg_type = NLMSG_DONE, .nlmsg_seq = 5 }, 0 };
	static const struct {
		uint32_t len;
		int told, error;
	} cases[] = {
		{ NLMSG_LENGTH(sizeof(int)), 0, 0 }, { NLMSG_LENGTH(sizeof(int)), -EBUSY, EBUSY },
		{ NLMSG_LENGTH(0), 0, -1 }, { NLMSG_LENGTH(sizeof(int)), 3, -1 },
		{ NLMSG_LENGTH(sizeof(int)), INT32_MIN, -1 }, /* -1: refused */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		m.nlh.nlmsg_len = cases[i].len;
		m.error = cases[i].told;
		assert_int_equal(rtnl_parse(&m, cases[i].len, see, NULL), cases[i].error >= 0);
		if (cases[i].error < 0)
			continue;
		assert_int_equal(seen.kind, RTNL_END);
		assert_int_equal(seen.seq, 5);
		assert_int_equal(seen.error, cases[i].error);
	}
}

/* A message with a header of so many zeros; returns its length. */
static size_t
message(char *buf, uint16_t type, size_t head)
{
	const size_t len = NLMSG_SPACE(head);

	memset(buf, 0, len);
	*(struct nlmsghdr *)buf =
	    (struct nlmsghdr){ .nlmsg_len = (uint32_t)len, .nlmsg_type = type };
	return len;
}

static void
dumps_are_asked_for_and_told_apart_when_they_are_not_consistent(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct nlmsghdr *nlh = (struct nlmsghdr *)buf;
	size_t len;

	len = rtnl_put_dump(buf, 8, RTM_GETLINK);
	assert_int_equal(len, NLMSG_SPACE(sizeof(struct rtgenmsg)));
	assert_int_equal(nlh->nlmsg_type, RTM_GETLINK);
	assert_int_equal(nlh->nlmsg_flags, NLM_F_REQUEST | NLM_F_DUMP);
	assert_int_equal(nlh->nlmsg_seq, 8);
	len = message(buf, RTM_NEWLINK, sizeof(struct ifinfomsg)); /* as an answer would be */
	nlh->nlmsg_flags = NLM_F_MULTI;
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_false(seen.interrupted);
	nlh->nlmsg_flags |= NLM_F_DUMP_INTR;
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_true(seen.interrupted);
}

/* One attribute behind what is there; returns the new length. */
static size_t
add_attr(char *buf, size_t len, unsigned short type, const void *payload, size_t size)
{
	struct rtattr *rta = (void *)(buf + len);

	rta->rta_type = type;
	rta->rta_len = (unsigned short)RTA_LENGTH(size);
	memcpy(RTA_DATA(rta), payload, size);
	len += RTA_SPACE(size);
	((struct nlmsghdr *)buf)->nlmsg_len = (uint32_t)len;
	return len;
}

static void
a_link_is_ordered_to_promote_secondary_addresses_or_not(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));

	for (uint32_t on = 0; on < 2; on++) {
		size_t len = rtnl_put_promotes(buf, 1, 4, on);

		assert_int_equal(((struct nlmsghdr *)buf)->nlmsg_type, RTM_SETLINK);
		assert_memory_equal(buf + len - sizeof(on), &on, sizeof(on));
	}
}

static void
a_link_has_a_name_a_state_and_perhaps_a_mac(void **state)
{
	static const uint8_t mac[20] = { 2, 0, 0, 0, 0, 9 };
	static const struct {
		unsigned flags;
		unsigned short type;
		const char *name;
		size_t mac_len;
		bool up, ethernet, has_mac;
		const char *read;
	} cases[] = {
		{ IFF_UP | IFF_RUNNING, ARPHRD_ETHER, "eth0", 6, true, true, true, "eth0" },
		{ IFF_UP, ARPHRD_ETHER, "eth0", 6, false, true, true, "eth0" }, /* no carrier */
		{ IFF_RUNNING, ARPHRD_ETHER, "eth0", 6, false, true, true, "eth0" },
		{ 0, ARPHRD_ETHER, "eth0", 6, false, true, true, "eth0" },
		{ IFF_UP | IFF_RUNNING, ARPHRD_INFINIBAND, "ib0", 20, true, false, false, "ib0" },
		{ IFF_UP | IFF_RUNNING, ARPHRD_NONE, "tun0", 0, true, false, false, "tun0" },
		{ IFF_UP, ARPHRD_ETHER, "a-name-longer-than-the-kernel-has", 6, false, true, true,
		    "a-name-longer-t" },
		{ IFF_UP, ARPHRD_ETHER, NULL, 6, false, true, true, "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = message(buf, RTM_NEWLINK, sizeof(struct ifinfomsg));
		struct ifinfomsg *ifi = (void *)(buf + NLMSG_HDRLEN);
		uint32_t mtu = 1500;

		ifi->ifi_index = 4;
		ifi->ifi_flags = cases[i].flags;
		ifi->ifi_type = cases[i].type;
		len = add_attr(buf, len, IFLA_MTU, &mtu, sizeof(mtu));
		if (cases[i].name != NULL)
			len = add_attr(
			    buf, len, IFLA_IFNAME, cases[i].name, strlen(cases[i].name) + 1);
		if (cases[i].mac_len != 0)
			len = add_attr(buf, len, IFLA_ADDRESS, mac, cases[i].mac_len);
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.kind, RTNL_LINK);
		assert_int_equal(seen.link.ifindex, 4);
		assert_string_equal(seen.link.name, cases[i].read);
		assert_int_equal(seen.link.up, cases[i].up);
		assert_int_equal(seen.link.ethernet, cases[i].ethernet);
		assert_int_equal(memcmp(seen.link.mac, mac, 6) == 0, cases[i].has_mac);
	}
}

/* IPv6 is told by IFA_ADDRESS alone, IPv4 by both; on a point-to-point link IFA_ADDRESS is the
 * other end. */
static void
an_address_is_read_from_what_is_told_of_it(void **state)
{
	static const uint8_t one[16] = { 10, 0, 0, 1 }, two[16] = { 10, 0, 0, 2 };
	static const struct {
		uint8_t family;
		size_t local, address, flags; /* lengths; 0: not told */
		uint8_t read[4];
		bool has_end, wide_flags;
	} cases[] = {
		{ AF_INET, 4, 4, 4, { 10, 0, 0, 1 }, true, true },
		{ AF_INET, 4, 0, 4, { 10, 0, 0, 1 }, false, true },
		{ AF_INET, 0, 4, 4, { 10, 0, 0, 2 }, false, true },
		{ AF_INET, 0, 0, 4, { 0, 0, 0, 0 }, false, true },
		{ AF_INET, 4, 0, 0, { 10, 0, 0, 1 }, false, false }, /* the header's eight flags */
		{ AF_INET, 4, 0, 2, { 10, 0, 0, 1 }, false, false },
		{ AF_INET, 16, 0, 4, { 0, 0, 0, 0 }, false, true }, /* no length of this family's */
		{ AF_INET6, 0, 16, 4, { 10, 0, 0, 2 }, false, true },
		{ AF_INET6, 0, 4, 4, { 0, 0, 0, 0 }, false, true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = message(buf, RTM_NEWADDR, sizeof(struct ifaddrmsg));
		struct ifaddrmsg *ifa = (void *)(buf + NLMSG_HDRLEN);
		uint32_t flags = IFA_F_NOPREFIXROUTE;

		ifa->ifa_family = cases[i].family;
		ifa->ifa_flags = IFA_F_PERMANENT;
		if (cases[i].local != 0)
			len = add_attr(buf, len, IFA_LOCAL, one, cases[i].local);
		if (cases[i].address != 0)
			len = add_attr(buf, len, IFA_ADDRESS, two, cases[i].address);
		if (cases[i].flags != 0)
			len = add_attr(buf, len, IFA_FLAGS, &flags, cases[i].flags);
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.kind, RTNL_ADDRESS);
		assert_int_equal(seen.address.addr.family, cases[i].family == AF_INET ? 4 : 6);
		assert_memory_equal(seen.address.addr.bytes, cases[i].read, 4);
		assert_int_equal(seen.address.has_end, cases[i].has_end);
		assert_int_equal(seen.address.flags,
		    cases[i].wide_flags ? IFA_F_NOPREFIXROUTE : IFA_F_PERMANENT);
	}
}

/* A filter in the header would be refused; in an attribute older kernels pass over it. */
static void
neighbours_and_routes_are_asked_for_one_family_and_link(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	const struct nlmsghdr *nlh = (const void *)buf;
	const struct ndmsg *nd = (const void *)(buf + NLMSG_HDRLEN);
	const struct rtmsg *rt = (const void *)(buf + NLMSG_HDRLEN);
	const struct rtattr *rta = (const void *)(buf + NLMSG_SPACE(sizeof(struct ndmsg)));
	size_t len;

	for (int family = 4; family <= 6; family += 2) {
		uint8_t af = family == 4 ? AF_INET : AF_INET6;

		assert_int_equal(sizeof(*nd), sizeof(*rt)); /* so the attribute is at one place */
		len = rtnl_put_dump_on(buf, 3, RTM_GETNEIGH, family, 7);
		assert_int_equal(nlh->nlmsg_len, len);
		assert_int_equal(nlh->nlmsg_type, RTM_GETNEIGH);
		assert_int_equal(nlh->nlmsg_flags, NLM_F_REQUEST | NLM_F_DUMP);
		assert_int_equal(nlh->nlmsg_seq, 3);
		assert_int_equal(nd->ndm_family, af);
		assert_int_equal(nd->ndm_ifindex, 0);
		assert_int_equal(rta->rta_type, NDA_IFINDEX);
		assert_int_equal(*(const uint32_t *)RTA_DATA(rta), 7);
		len = rtnl_put_dump_on(buf, 4, RTM_GETROUTE, family, 8);
		assert_int_equal(nlh->nlmsg_len, len);
		assert_int_equal(nlh->nlmsg_type, RTM_GETROUTE);
		assert_int_equal(nlh->nlmsg_flags, NLM_F_REQUEST | NLM_F_DUMP);
		assert_int_equal(nlh->nlmsg_seq, 4);
		assert_int_equal(rt->rtm_family, af);
		assert_int_equal(rta->rta_type, RTA_OIF);
		assert_int_equal(*(const uint32_t *)RTA_DATA(rta), 8);
	}
}

static void
a_neighbour_has_an_address_a_state_and_perhaps_a_mac(void **state)
{
	static const uint8_t mac[20] = { 2, 0, 0, 0, 0, 9 }, addr[16] = { 10, 0, 0, 7 }, none[16];
	static const struct {
		uint8_t told;
		size_t dst, mac; /* lengths; 0: not told */
		uint8_t family;
		bool has_addr, has_mac;
	} cases[] = {
		{ AF_INET, 4, 6, 4, true, true },
		{ AF_INET, 4, 0, 4, true, false }, /* it hasn't answered yet */
		{ AF_INET, 0, 6, 4, false, true },
		{ AF_INET, 4, 20, 4, true, false }, /* Infiniband */
		{ AF_INET, 16, 6, 4, false, true },
		{ AF_INET6, 16, 6, 6, true, true },
		/* a switch's table, with a tunnel's other end */
		{ AF_BRIDGE, 4, 6, 0, false, true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = message(buf, RTM_NEWNEIGH, sizeof(struct ndmsg));
		struct ndmsg *nd = (void *)(buf + NLMSG_HDRLEN);

		nd->ndm_family = cases[i].told;
		nd->ndm_ifindex = 5;
		nd->ndm_state = NUD_STALE;
		if (cases[i].dst != 0)
			len = add_attr(buf, len, NDA_DST, addr, cases[i].dst);
		if (cases[i].mac != 0)
			len = add_attr(buf, len, NDA_LLADDR, mac, cases[i].mac);
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.kind, RTNL_NEIGHBOUR);
		assert_int_equal(seen.neighbour.ifindex, 5);
		assert_int_equal(seen.neighbour.state, NUD_STALE);
		assert_int_equal(seen.neighbour.addr.family, cases[i].family);
		assert_memory_equal(seen.neighbour.addr.bytes, cases[i].has_addr ? addr : none, 16);
		assert_int_equal(seen.neighbour.has_mac, cases[i].has_mac);
		assert_int_equal(memcmp(seen.neighbour.mac, mac, 6) == 0, cases[i].has_mac);
	}
}

static void
a_probe_names_only_the_entry_and_its_new_state(void **state)
{
	for (uint8_t family = 4; family <= 6; family += 2) {
		const struct rtnl_neighbour entry = { .ifindex = 5,
			.addr = { .family = family, .bytes = { 10, 0, 0, 7 } } };
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = rtnl_put_neighbour_probe(buf, 3, &entry);

		assert_int_equal(((struct nlmsghdr *)buf)->nlmsg_flags, NLM_F_REQUEST | NLM_F_ACK);
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.neighbour.ifindex, 5);
		assert_int_equal(seen.neighbour.state, NUD_PROBE);
		assert_int_equal(seen.neighbour.addr.family, family);
		assert_memory_equal(seen.neighbour.addr.bytes, entry.addr.bytes, 16);
		assert_false(seen.neighbour.has_mac || seen.neighbour.is_managed);
	}
}

static void
an_entry_that_another_program_has_marked_is_managed(void **state)
{
	enum { PROTOCOL = 12, FLAGS_EXT = 15 };
	static const struct {
		uint8_t flags;
		uint16_t attribute;
		bool is_managed;
	} cases[] = { { NTF_ROUTER, NDA_PROBES, false }, { NTF_EXT_LEARNED, NDA_PROBES, true },
		{ 0, PROTOCOL, true }, { 0, FLAGS_EXT, true } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = message(buf, RTM_NEWNEIGH, sizeof(struct ndmsg));
		struct ndmsg *nd = (void *)(buf + NLMSG_HDRLEN);

		nd->ndm_flags = cases[i].flags;
		len = add_attr(buf, len, cases[i].attribute, &(uint32_t){ 1 }, sizeof(uint32_t));
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.neighbour.is_managed, cases[i].is_managed);
	}
}

/* A route's message without attributes; returns its length. */
static size_t
route(char *buf, uint8_t family)
{
	size_t len = message(buf, RTM_NEWROUTE, sizeof(struct rtmsg));
	struct rtmsg *rt = (void *)(buf + NLMSG_HDRLEN);

	*rt = (struct rtmsg){
		.rtm_family = family, .rtm_table = RT_TABLE_MAIN, .rtm_type = RTN_UNICAST
	};
	return len;
}

static void
a_default_route_is_told_from_others(void **state)
{
	static const struct {
		struct rtmsg rt;
		bool is;
	} cases[] = {
		{ { .rtm_table = RT_TABLE_MAIN, .rtm_type = RTN_UNICAST }, true },
		{ { .rtm_table = RT_TABLE_LOCAL, .rtm_type = RTN_UNICAST }, false },
		{ { .rtm_table = RT_TABLE_MAIN, .rtm_type = RTN_UNREACHABLE }, false },
		{ { .rtm_table = RT_TABLE_MAIN, .rtm_type = RTN_UNICAST, .rtm_dst_len = 8 },
		    false },
		{ { .rtm_table = RT_TABLE_MAIN, .rtm_type = RTN_UNICAST, .rtm_src_len = 8 },
		    false },
		{ { .rtm_table = RT_TABLE_MAIN,
		      .rtm_type = RTN_UNICAST,
		      .rtm_flags = RTM_F_CLONED },
		    false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = route(buf, AF_INET);
		struct rtmsg *rt = (void *)(buf + NLMSG_HDRLEN);

		*rt = cases[i].rt;
		rt->rtm_family = AF_INET;
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.kind, RTNL_ROUTE);
		assert_int_equal(seen.route.is_default, cases[i].is);
		assert_int_equal(seen.route.n_hops, 0);
		rt->rtm_family = AF_UNSPEC;
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_false(seen.route.is_default);
	}
}

static void
a_route_has_one_gateway_or_none(void **state)
{
	static const uint8_t gateway[16] = { 10, 0, 0, 1 };
	static const struct {
		uint8_t family;
		size_t oif, gateway; /* lengths; 0: not told */
		int n;
	} cases[] = {
		{ AF_INET, 4, 4, 1 },
		{ AF_INET, 4, 0, 0 },
		{ AF_INET, 4, 16, 0 },
		{ AF_INET, 0, 4, 0 },
		{ AF_INET, 2, 4, 0 },
		{ AF_INET6, 4, 16, 1 },
		{ AF_INET6, 4, 4, 0 },
	};
	const uint32_t oif = 9;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		size_t len = route(buf, cases[i].family);

		if (cases[i].oif != 0)
			len = add_attr(buf, len, RTA_OIF, &oif, cases[i].oif);
		if (cases[i].gateway != 0)
			len = add_attr(buf, len, RTA_GATEWAY, gateway, cases[i].gateway);
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.route.n_hops, cases[i].n);
		if (cases[i].n == 0)
			continue;
		assert_int_equal(seen.route.hop[0].ifindex, 9);
		assert_int_equal(seen.route.hop[0].addr.family, cases[i].family == AF_INET ? 4 : 6);
		assert_memory_equal(seen.route.hop[0].addr.bytes, gateway, 16);
	}
}

/* One next hop behind others; gateway 0: none. Returns the new length. */
static size_t
add_hop(char *hops, size_t at, int ifindex, uint8_t gateway)
{
	struct rtnexthop *hop = (void *)(hops + at);
	struct rtattr *rta = (void *)RTNH_DATA(hop);
	const uint8_t bytes[4] = { 10, 0, 0, gateway };

	*hop = (struct rtnexthop){ .rtnh_len = sizeof(*hop), .rtnh_ifindex = ifindex };
	if (gateway != 0) {
		rta->rta_type = RTA_GATEWAY;
		rta->rta_len = RTA_LENGTH(sizeof(bytes));
		memcpy(RTA_DATA(rta), bytes, sizeof(bytes));
		hop->rtnh_len = (unsigned short)(sizeof(*hop) + rta->rta_len);
	}
	return at + RTNH_ALIGN(hop->rtnh_len);
}

static void
each_hop_of_a_route_is_read_and_no_more_than_there_is_room(void **state)
{
	char buf[1024] __attribute__((aligned(8))), hops[512] __attribute__((aligned(8)));
	struct rtnexthop *last;
	size_t at, len;

	at = add_hop(hops, 0, 3, 1);
	at = add_hop(hops, at, 4, 0); /* no gateway: everybody beyond is on the link itself */
	last = (void *)(hops + at);
	at = add_hop(hops, at, 5, 2);
	len = add_attr(buf, route(buf, AF_INET), RTA_MULTIPATH, hops, at);
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.route.n_hops, 2);
	assert_int_equal(seen.route.hop[0].ifindex, 3);
	assert_int_equal(seen.route.hop[0].addr.bytes[3], 1);
	assert_int_equal(seen.route.hop[1].ifindex, 5);
	assert_int_equal(seen.route.hop[1].addr.bytes[3], 2);
	/* a length that is less than a hop's, or more than there is */
	for (int lie = 0; lie < 2; lie++) {
		last->rtnh_len = lie == 0 ? 4 : 64;
		len = add_attr(buf, route(buf, AF_INET), RTA_MULTIPATH, hops, at);
		assert_true(rtnl_parse(buf, len, see, NULL));
		assert_int_equal(seen.route.n_hops, 1);
	}
	len = add_attr(buf, route(buf, AF_INET), RTA_MULTIPATH, hops, 6);
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.route.n_hops, 0);
	at = 0;
	for (int i = 0; i < RTNL_HOPS_MAX + 3; i++)
		at = add_hop(hops, at, i + 1, (uint8_t)(i + 1));
	len = add_attr(buf, route(buf, AF_INET), RTA_MULTIPATH, hops, at);
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.route.n_hops, RTNL_HOPS_MAX);
}

static void
a_wireless_event_is_no_news_of_the_link(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	size_t len = message(buf, RTM_NEWLINK, sizeof(struct ifinfomsg));

	len = add_attr(buf, len, IFLA_IFNAME, "wlan0", 6);
	len = add_attr(buf, len, IFLA_WIRELESS, "1234567", 8);
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.kind, RTNL_OTHER);
}

static void
what_is_about_nothing_of_ours_is_passed_over(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct nlmsghdr *nlh = (struct nlmsghdr *)buf;
	struct ifaddrmsg *ifa = (void *)(buf + NLMSG_HDRLEN);
	size_t len = message(buf, RTM_NEWRULE, sizeof(struct ifaddrmsg));

	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.kind, RTNL_OTHER);
	nlh->nlmsg_type = RTM_NEWADDR;
	ifa->ifa_family = AF_PACKET;
	assert_true(rtnl_parse(buf, len, see, NULL));
	assert_int_equal(seen.address.addr.family, 0);
}

static void
a_message_that_is_too_short_for_what_it_says_is_refused(void **state)
{
	static const struct {
		uint16_t type;
		uint32_t len;
	} cases[] = {
		{ RTM_NEWADDR, NLMSG_LENGTH(sizeof(struct ifaddrmsg) - 1) },
		{ RTM_DELADDR, NLMSG_LENGTH(0) },
		{ RTM_NEWLINK, NLMSG_LENGTH(sizeof(struct ifinfomsg) - 1) },
		{ RTM_DELLINK, NLMSG_LENGTH(0) },
		{ RTM_NEWNEIGH, NLMSG_LENGTH(sizeof(struct ndmsg) - 1) },
		{ RTM_NEWROUTE, NLMSG_LENGTH(sizeof(struct rtmsg) - 1) },
		{ RTM_NEWADDR, NLMSG_HDRLEN - 1 },
		{ RTM_NEWADDR, UINT32_MAX }, /* less than nothing, as an int */
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8))) = { 0 };
		struct nlmsghdr *nlh = (struct nlmsghdr *)buf;

		nlh->nlmsg_type = cases[i].type;
		nlh->nlmsg_len = cases[i].len;
		assert_false(rtnl_parse(buf,
		    cases[i].len >= NLMSG_HDRLEN && cases[i].len < sizeof(buf) ? cases[i].len
		                                                               : NLMSG_HDRLEN,
		    see, NULL));
	}
}

static void
an_address_is_deleted_with_the_end_that_it_has(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct rtnl_address a = make("10.0.0.50/24");
	const struct ifaddrmsg *ifa = (const void *)(buf + NLMSG_HDRLEN);
	size_t len;

	len = rtnl_put_delete(buf, 1, &a);
	assert_int_equal(((const struct nlmsghdr *)buf)->nlmsg_type, RTM_DELADDR);
	assert_int_equal(ifa->ifa_prefixlen, 24);
	assert_memory_equal(find(buf, len, IFA_LOCAL, 4), a.addr.bytes, 4);
	assert_memory_equal(find(buf, len, IFA_ADDRESS, 4), a.addr.bytes, 4);
	assert_true(svip_addr_parse("10.99.0.1", &a.end));
	a.has_end = true;
	len = rtnl_put_delete(buf, 1, &a);
	assert_memory_equal(find(buf, len, IFA_LOCAL, 4), a.addr.bytes, 4);
	assert_memory_equal(find(buf, len, IFA_ADDRESS, 4), a.end.bytes, 4);
}

static void
an_attribute_ends_before_its_message_does(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8))) = { 0 };
	struct rtnl_address a = make("2001:db8::50/128");
	const size_t len = NLMSG_SPACE(sizeof(struct ifaddrmsg)) + 4 + 16;
	struct nlmsghdr *nlh = (struct nlmsghdr *)buf;

	rtnl_put_address(buf, 1, &a, 3);
	for (size_t short_by = 0; short_by < 4; short_by++) {
		nlh->nlmsg_len = (uint32_t)(len - short_by);
		n_seen = 0;
		assert_true(rtnl_parse(buf, nlh->nlmsg_len, see, NULL));
		assert_int_equal(n_seen, 1);
		assert_int_equal(svip_addr_same(&seen.address.addr, &a.addr), short_by == 0);
	}
}

static void
a_message_cut_off_is_refused(void **state)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct rtnl_address a = make("2001:db8::50/128");
	size_t len = rtnl_put_address(buf, 1, &a, 3);

	for (size_t cut = 1; cut < len; cut++) {
		char *copy = malloc(cut); /* of just this size, so that a read beyond it is seen */

		assert_non_null(copy);
		memcpy(copy, buf, cut);
		assert_false(rtnl_parse(copy, cut, see, NULL));
		free(copy);
	}
}

/* Parses `len` bytes, behind which the buffer has `filler`. */
static bool
parse_before(const char *message, size_t len, int filler)
{
	char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));

	memset(buf, filler, sizeof(buf));
	memcpy(buf, message, len);
	memset(&seen, 0, sizeof(seen));
	n_seen = 0;
	return rtnl_parse(buf, len, see, NULL);
}

/* A damaged message is reported if it is accepted, and nothing behind its end is read. */
static void
random_bytes_do_no_harm(void **state)
{
	char from[RTNL_MSG_MAX] __attribute__((aligned(8)));
	struct rtnl_address a = make("10.0.0.50/32");
	static const uint16_t types[] = { RTM_NEWADDR, RTM_NEWLINK, RTM_NEWNEIGH, RTM_NEWROUTE };
	size_t whole = rtnl_put_address(from, 1, &a, 3);
	unsigned seed = 20261;
	int accepted = 0;

	for (int i = 0; i < 100000; i++) {
		char buf[RTNL_MSG_MAX] __attribute__((aligned(8)));
		struct nlmsghdr *nlh = (struct nlmsghdr *)buf;
		size_t len = 1 + (size_t)rand_r(&seed) % whole;
		struct rtnl_info first;
		bool valid;

		memcpy(buf, from, whole);
		nlh->nlmsg_type = types[i % 4];
		nlh->nlmsg_len = (uint32_t)len;
		for (int k = rand_r(&seed) % 6; k > 0; k--)
			buf[(size_t)rand_r(&seed) % len] = (char)rand_r(&seed);
		valid = parse_before(buf, len, 0x00);
		assert_true(!valid || n_seen > 0);
		first = seen;
		assert_int_equal(parse_before(buf, len, 0x55), valid);
		assert_int_equal(seen.kind, first.kind);
		assert_memory_equal(
		    &seen.address.addr, &first.address.addr, sizeof(struct svip_addr));
		assert_int_equal(seen.address.ifindex, first.address.ifindex);
		assert_int_equal(seen.address.valid_s, first.address.valid_s);
		assert_memory_equal(seen.link.name, first.link.name, sizeof(first.link.name));
		assert_int_equal(seen.link.ifindex, first.link.ifindex);
		assert_int_equal(seen.neighbour.state, first.neighbour.state);
		assert_memory_equal(
		    &seen.route.route.to, &first.route.route.to, sizeof(struct svip_addr));
		accepted += valid;
	}
	assert_in_range(accepted, 1000, 99000);
}

static void
a_route_has_what_was_configured_and_no_more(void **state)
{
	char buf[256] __attribute__((aligned(8)));
	const struct nlmsghdr *nlh = (const struct nlmsghdr *)buf;
	const struct rtmsg *rt = NLMSG_DATA(nlh);
	struct svip_route r = { .table = 1000 };
	size_t len;

	assert_true(svip_addr_parse("10.1.0.0/16", &r.to));
	len = rtnl_put_route(buf, 5, true, &r, 0);
	assert_int_equal(nlh->nlmsg_type, RTM_NEWROUTE);
	assert_int_equal(nlh->nlmsg_flags, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE);
	assert_true(rt->rtm_family == AF_INET && rt->rtm_dst_len == 16 && rt->rtm_flags == 0);
	assert_int_equal(rt->rtm_protocol, RTNL_PROTOCOL);
	assert_int_equal(rt->rtm_scope, RT_SCOPE_LINK);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_DST, 4), r.to.bytes, 4);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_TABLE, 4), &r.table, 4);
	assert_int_equal(len, NLMSG_SPACE(sizeof(*rt)) + 2 * RTA_SPACE(4));

	assert_true(svip_addr_parse("10.0.0.1", &r.via) && svip_addr_parse("10.0.0.50", &r.src));
	r.metric = 20;
	r.onlink = true;
	len = rtnl_put_route(buf, 6, false, &r, 7);
	assert_int_equal(nlh->nlmsg_type, RTM_DELROUTE);
	assert_int_equal(nlh->nlmsg_flags, NLM_F_REQUEST | NLM_F_ACK);
	assert_true(rt->rtm_scope == RT_SCOPE_UNIVERSE && rt->rtm_flags == RTNH_F_ONLINK);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_GATEWAY, 4), r.via.bytes, 4);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_PREFSRC, 4), r.src.bytes, 4);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_PRIORITY, 4), &r.metric, 4);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_OIF, 4), &(uint32_t){ 7 }, 4);
}

/* The kernel would merge it with the other one. */
static void
an_ipv6_route_is_not_added_beside_another(void **state)
{
	char buf[256] __attribute__((aligned(8)));
	const struct nlmsghdr *nlh = (const struct nlmsghdr *)buf;
	const struct rtmsg *rt = NLMSG_DATA(nlh);
	struct svip_route r = { .table = 254 };
	size_t len;

	assert_true(svip_addr_parse("2001:db8::/64", &r.to));
	len = rtnl_put_route(buf, 5, true, &r, 7);
	assert_int_equal(nlh->nlmsg_flags, NLM_F_REQUEST | NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
	assert_true(rt->rtm_family == AF_INET6 && rt->rtm_scope == RT_SCOPE_UNIVERSE);
	assert_memory_equal(find_behind(sizeof(*rt), buf, len, RTA_DST, 16), r.to.bytes, 16);
}

static void
a_dump_of_all_links_names_none(void **state)
{
	char buf[256] __attribute__((aligned(8)));

	assert_int_equal(
	    rtnl_put_dump_on(buf, 3, RTM_GETROUTE, 4, 0), NLMSG_SPACE(sizeof(struct rtmsg)));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_address_reads_back),
		cmocka_unit_test(a_virtual_address_is_never_chosen_as_source),
		cmocka_unit_test(scope_other_end_and_lifetime_read_back),
		cmocka_unit_test(the_route_to_a_subnet_is_the_last_choice_and_ends_by_itself),
		cmocka_unit_test(an_address_that_goes_takes_no_other_ones_route),
		cmocka_unit_test(a_port_that_leaves_a_bridge_is_no_link_that_goes),
		cmocka_unit_test(a_wireless_event_is_no_news_of_the_link),
		cmocka_unit_test(a_bond_and_its_slaves_are_recognised_by_their_kind),
		cmocka_unit_test(a_link_has_the_vrf_that_it_is_or_is_in),
		cmocka_unit_test(an_error_keeps_its_number),
		cmocka_unit_test(the_end_of_a_dump_says_whether_it_went_well),
		cmocka_unit_test(dumps_are_asked_for_and_told_apart_when_they_are_not_consistent),
		cmocka_unit_test(a_link_is_ordered_to_promote_secondary_addresses_or_not),
		cmocka_unit_test(a_link_has_a_name_a_state_and_perhaps_a_mac),
		cmocka_unit_test(an_address_is_read_from_what_is_told_of_it),
		cmocka_unit_test(neighbours_and_routes_are_asked_for_one_family_and_link),
		cmocka_unit_test(a_neighbour_has_an_address_a_state_and_perhaps_a_mac),
		cmocka_unit_test(a_probe_names_only_the_entry_and_its_new_state),
		cmocka_unit_test(an_entry_that_another_program_has_marked_is_managed),
		cmocka_unit_test(a_default_route_is_told_from_others),
		cmocka_unit_test(a_route_has_one_gateway_or_none),
		cmocka_unit_test(each_hop_of_a_route_is_read_and_no_more_than_there_is_room),
		cmocka_unit_test(what_is_about_nothing_of_ours_is_passed_over),
		cmocka_unit_test(a_message_that_is_too_short_for_what_it_says_is_refused),
		cmocka_unit_test(an_address_is_deleted_with_the_end_that_it_has),
		cmocka_unit_test(an_attribute_ends_before_its_message_does),
		cmocka_unit_test(a_message_cut_off_is_refused),
		cmocka_unit_test(random_bytes_do_no_harm),
		cmocka_unit_test(a_route_has_what_was_configured_and_no_more),
		cmocka_unit_test(an_ipv6_route_is_not_added_beside_another),
		cmocka_unit_test(a_dump_of_all_links_names_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
