/* SPDX-License-Identifier: BSD-2-Clause */
/* rtnetlink messages as structs, by libmnl. No I/O. Source: rtnetlink(7), net/ipv4/devinet.c,
 * net/ipv6/addrconf.c. */
#ifndef WIRE_RTNL_MSG_H
#define WIRE_RTNL_MSG_H

#include <net/if.h>
#include <svip/types.h>

enum { RTNL_MSG_MAX = 160 }; /* bytes of any one message built here */

struct rtnl_address {
	int ifindex;
	struct svip_addr addr;
	uint8_t scope; /* for IPv4 only: RT_SCOPE_* */
	bool has_end;  /* it has a peer address, `end`, as in "VIP peer END" */
	struct svip_addr end;
	/* Set only in addresses that were read from the kernel: */
	uint32_t flags;   /* IFA_F_* */
	uint32_t valid_s; /* UINT32_MAX: for ever */
	/* Used only in requests to the kernel: */
	uint8_t was; /* the address's current prefix length in the kernel */
	uint8_t net; /* the prefix length of its subnet; 0: it has none */
	bool routed; /* add and remove the subnet's route with the address */
};

struct rtnl_link {
	int ifindex;
	char name[IFNAMSIZ];
	bool up; /* IFF_UP and IFF_RUNNING: carrier is there */
	bool ethernet;
	uint8_t mac[6];
	bool alb;          /* it is a bond in the mode balance-alb */
	int bond;          /* the index of the bond whose slave it is; 0: none */
	uint8_t bond_link; /* its state as that bond sees it: BOND_LINK_* */
	int vrf;           /* the index of the VRF that it is, or is in; 0: none */
};

/* Another host on a link, from the kernel's cache. */
struct rtnl_neighbour {
	int ifindex;
	struct svip_addr addr; /* family 0: neither IPv4 nor IPv6 */
	uint16_t state;        /* NUD_* */
	bool is_managed; /* another program has added it, or has the kernel keep it resolved */
	bool has_mac;
	uint8_t mac[6];
};

enum { RTNL_HOPS_MAX = 8 };

/*
 * A route read from the kernel. `hop` lists only the next hops that have a gateway of the route's
 * own family.
 */
struct rtnl_route {
	struct svip_route route; /* its `dev` is left empty */
	int ifindex;             /* 0: it has several next hops, or none */
	uint8_t protocol;        /* RTPROT_* */
	bool unicast;
	bool is_default; /* a unicast default route in the main table, and not a cached one */
	int n_hops;
	struct {
		int ifindex;
		struct svip_addr addr;
	} hop[RTNL_HOPS_MAX];
};

/*
 * Build requests to add an address (or replace its lifetime) for valid_s seconds, and to delete
 * one. An IPv6 address gets no duplicate address detection, and a preferred lifetime of 0 so that
 * it is never chosen as a source. Both ask for an acknowledgement, write up to RTNL_MSG_MAX bytes
 * to out, and return the length.
 */
size_t rtnl_put_address(void *out, uint32_t seq, const struct rtnl_address *, uint32_t valid_s);
size_t rtnl_put_delete(void *out, uint32_t seq, const struct rtnl_address *);

/*
 * Builds a request to add (RTM_NEWROUTE) or delete (RTM_DELROUTE) the route to the address's
 * subnet. The route has a very high metric, so any other is preferred. A deletion ignores valid_s.
 */
size_t rtnl_put_subnet(
    void *out, uint32_t seq, uint16_t type, const struct rtnl_address *, uint32_t valid_s);

/*
 * The routing protocol number that marks svipd's routes. It is unassigned in linux/rtnetlink.h and
 * iproute2's rt_protos.
 */
enum { RTNL_PROTOCOL = 83 };

/*
 * Builds a request to add or delete a route; with ifindex 0 the kernel finds the interface. Neither
 * changes another program's route. An IPv4 route is inserted before others with the same
 * destination and metric, so EEXIST means that this very route exists. An IPv6 route would be
 * merged with such others, so it is refused with EEXIST if any of them exists.
 */
size_t rtnl_put_route(void *out, uint32_t seq, bool add, const struct svip_route *, int ifindex);

/*
 * Builds a request to set promote_secondaries. Without that setting, removing a subnet's first IPv4
 * address also removes its others.
 */
size_t rtnl_put_promotes(void *out, uint32_t seq, int ifindex, bool promotes);

/* Builds a request to put an existing entry into the state NUD_PROBE. It keeps its MAC address. */
size_t rtnl_put_neighbour_probe(void *out, uint32_t seq, const struct rtnl_neighbour *);

/* Builds a request to dump all addresses (RTM_GETADDR) or all links (RTM_GETLINK). */
size_t rtnl_put_dump(void *out, uint32_t seq, uint16_t type);

/*
 * Builds a request to dump one family's (4 or 6) neighbours (RTM_GETNEIGH) or routes (RTM_GETROUTE)
 * on a link. All links are dumped with ifindex 0, and by kernels that do not filter (neighbours
 * before 4.4; routes before 4.20, or without NETLINK_GET_STRICT_CHK).
 */
size_t rtnl_put_dump_on(void *out, uint32_t seq, uint16_t type, int family, int ifindex);

enum rtnl_kind {
	RTNL_OTHER,
	RTNL_ADDRESS,
	RTNL_ADDRESS_GONE,
	RTNL_LINK,
	RTNL_LINK_GONE,
	RTNL_NEIGHBOUR,
	RTNL_ROUTE,
	RTNL_END /* the last answer to a request */
};

struct rtnl_info {
	enum rtnl_kind kind;
	uint32_t seq;
	int error;        /* RTNL_END: 0 or a positive errno */
	bool interrupted; /* the dump is not consistent: ask again */
	struct rtnl_address address;
	struct rtnl_link link;
	struct rtnl_neighbour neighbour;
	struct rtnl_route route;
};

/* Calls each(ctx, info) for every message in the buffer. Returns false if it is malformed. */
bool rtnl_parse(
    const void *in, size_t len, void (*each)(void *ctx, const struct rtnl_info *), void *ctx);

#endif
