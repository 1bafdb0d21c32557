/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the nftables rules that drop traffic for blocked virtual addresses. Must not touch any
 * other traffic.
 */
#include "nft_fence.h"

#include <stdio.h> /* libnftnl's headers want it */

#include <arpa/inet.h>
#include <libnftnl/expr.h>
#include <linux/if_ether.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tuple_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter_arp.h>
#include <linux/rtnetlink.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/tcp.h>
#include <string.h>

#include "nft_rule.h"

enum {
	/*
	 * The priority of the fence's chains: before connection tracking and other programs' rules.
	 */
	PRIORITY = -500,
	ARP_OPERATION = 6,
	ARP_SENDER = 14, /* offset of the sender's IPv4 address: RFC 826 */
	ARP_TARGET = 24,
	TCP_PORT = 2,   /* offset of the destination port in the TCP header */
	TCP_FLAGS = 13, /* offset in the TCP header */
	TCP_WINDOW = 14,
	TCP_CHECKSUM = 16,
	TCP_URGENT = 18,
	/* A chain priority after DNAT (-100), and before ordinary filter chains (0). */
	PRIORITY_TRANSLATED = -50,
	PRIORITY_FORWARD = -110, /* a chain priority before other programs' DNAT */
};

#define TRANSLATED "translated"
#define PORT_FORWARD "port-forward"
#define PORT_REFUSE "port-refuse"

static const uint32_t mark = NFT_MARK_PROBE;

/*
 * Makes the rule match only if the address at this offset of the network header is blocked: it is
 * in the set of virtual addresses, but not in the allowed set.
 */
static void
fenced(struct nft_batch *b, int family, uint32_t offset)
{
	for (enum nft_set s = NFT_VIPS; s <= NFT_ALIVE; s++) {
		nft_rule_payload(b, NFT_PAYLOAD_NETWORK_HEADER, offset, family == 4 ? 4 : 16);
		nft_rule_must_be_in(b, nft_set_name(s, family), s == NFT_ALIVE);
	}
}

/* Makes the rule match only if the byte that was loaded last has this value. */
static void
is(struct nft_batch *b, uint8_t value)
{
	nft_rule_must_be(b, &value, 1);
}

static void
is_protocol(struct nft_batch *b, uint8_t protocol)
{
	nft_rule_meta(b, NFT_META_L4PROTO);
	is(b, protocol);
}

/* Makes the rule match only TCP resets. */
static void
resets(struct nft_batch *b)
{
	static const uint8_t rst = TH_RST;

	is_protocol(b, IPPROTO_TCP);
	nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS, 1);
	nft_rule_mask(b, &rst, 1);
	is(b, rst);
}

static void
is_family(struct nft_batch *b, int family)
{
	nft_rule_meta(b, NFT_META_NFPROTO);
	is(b, family == 4 ? NFPROTO_IPV4 : NFPROTO_IPV6);
}

/* The offset of the destination address in the IP header. */
static uint32_t
destination(int family)
{
	return family == 4 ? 16 : 24;
}

/* Begins a rule for packets that have a blocked virtual address at this offset. */
static void
begin(struct nft_batch *b, const char *chain, int family, uint32_t offset)
{
	nft_rule_begin(b, chain);
	is_family(b, family);
	fenced(b, family, offset);
}

static void
to_this_host(struct nft_batch *b)
{
	static const uint32_t local = RTN_LOCAL;
	struct nftnl_expr *fib = nft_rule_add(b, "fib", NFTNL_EXPR_FIB_DREG);

	nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_FLAGS, NFTA_FIB_F_DADDR);
	nftnl_expr_set_u32(fib, NFTNL_EXPR_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
	nft_rule_must_be(b, &local, sizeof(local));
}

/*
 * Adds the chains that drop IP traffic for blocked addresses. "in" runs before DNAT, so it also
 * drops packets bound for a container, which "here" never sees. It spares packets that are merely
 * forwarded to the VIP's holder (to_this_host()). Before Linux 6.16 that test misses the addresses
 * of a VRF, so "here" drops whatever is delivered to this host. "out" lets TCP resets pass, because
 * svipd resets clients' connections only after it has blocked the address, so that no client can
 * reconnect.
 */
static void
put_inet(struct nft_batch *b)
{
	nft_put_chain(b, "in", NF_INET_PRE_ROUTING, PRIORITY, NULL);
	nft_put_chain(b, "here", NF_INET_LOCAL_IN, PRIORITY, NULL);
	nft_put_chain(b, "out", NF_INET_LOCAL_OUT, PRIORITY, NULL);
	for (int family = 4; family <= 6; family += 2) {
		const uint32_t source = family == 4 ? 12 : 8, target = destination(family);

		begin(b, "in", family, target);
		to_this_host(b);
		nft_rule_end(b, NF_DROP);
		begin(b, "here", family, target);
		nft_rule_end(b, NF_DROP);
		begin(b, "out", family, source);
		resets(b);
		nft_rule_end(b, NF_ACCEPT);
		begin(b, "out", family, source);
		nft_rule_end(b, NF_DROP);
	}
}

/*
 * Drops only outgoing ARP. An incoming request is harmless without a reply. It must also pass,
 * because the holder's announcements are requests for the address, and this host must see them.
 */
static void
put_arp(struct nft_batch *b)
{
	nft_put_chain(b, "out", NF_ARP_OUT, PRIORITY, NULL);
	nft_rule_begin(b, "out");
	fenced(b, 4, ARP_SENDER);
	nft_rule_end(b, NF_DROP);
}

static void
from_vip(struct nft_batch *b, uint32_t offset)
{
	nft_rule_payload(b, NFT_PAYLOAD_NETWORK_HEADER, offset, 4);
	nft_rule_must_be_in(b, nft_set_name(NFT_VIPS, 4), false);
}

/*
 * On the other interfaces, drops only ARP replies and announcements. Ordinary requests pass,
 * because the VIP's holder may have to resolve a client there.
 */
void
nft_put_arp_elsewhere(struct nft_batch *b, const uint32_t *index, int n)
{
	const uint16_t reply = htons(ARPOP_REPLY);

	nft_put_chain(b, "out", NF_ARP_OUT, PRIORITY, NULL);
	for (int i = 0; i < n; i++) {
		nft_rule_begin(b, "out");
		nft_rule_meta(b, NFT_META_OIF);
		nft_rule_must_be(b, &index[i], sizeof(index[i]));
		nft_rule_end(b, NF_ACCEPT);
	}
	nft_rule_begin(b, "out");
	nft_rule_payload(b, NFT_PAYLOAD_NETWORK_HEADER, ARP_OPERATION, sizeof(reply));
	nft_rule_must_be(b, &reply, sizeof(reply));
	from_vip(b, ARP_SENDER);
	nft_rule_end(b, NF_DROP);
	nft_rule_begin(b, "out"); /* an announcement has the form of a request */
	from_vip(b, ARP_SENDER);
	from_vip(b, ARP_TARGET);
	nft_rule_end(b, NF_DROP);
}

/* Begins a rule for ARP or IPv6 frames whose source is a blocked virtual address. */
static void
begin_frame(struct nft_batch *b, const char *chain, uint16_t protocol)
{
	const uint16_t type = htons(protocol);

	nft_rule_begin(b, chain);
	nft_rule_meta(b, NFT_META_PROTOCOL);
	nft_rule_must_be(b, &type, sizeof(type));
	if (protocol == ETH_P_ARP)
		fenced(b, 4, ARP_SENDER);
	else
		fenced(b, 6, 8);
}

/*
 * Fences what packet sockets send, which the other rules do not see: ARP and neighbour discovery.
 * Other traffic from the address passes, because this host may merely be forwarding it.
 */
static void
put_egress(struct nft_batch *b, const char *device)
{
	/* Drop solicitations as well as advertisements, because both reveal the sender's MAC. */
	static const uint8_t tells[] = { ND_NEIGHBOR_SOLICIT, ND_NEIGHBOR_ADVERT };
	char chain[NFT_NAME_MAX] = "out-";

	strncat(chain, device, sizeof(chain) - sizeof("out-"));
	nft_put_chain(b, chain, NFT_HOOK_EGRESS, PRIORITY, device);
	begin_frame(b, chain, ETH_P_ARP);
	nft_rule_end(b, NF_DROP);
	for (size_t i = 0; i < sizeof(tells); i++) {
		begin_frame(b, chain, ETH_P_IPV6);
		is_protocol(b, IPPROTO_ICMPV6);
		nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1);
		is(b, tells[i]);
		nft_rule_end(b, NF_DROP);
	}
}

void
nft_put_fence(struct nft_batch *b, const char *device)
{
	if (b->t == NFT_INET)
		put_inet(b);
	else if (b->t == NFT_ARP)
		put_arp(b);
	else
		put_egress(b, device);
}

/* ---- connections that go through DNAT ---- */

static struct nftnl_expr *
ct(struct nft_batch *b, uint32_t key)
{
	struct nftnl_expr *e = nft_rule_add(b, "ct", NFTNL_EXPR_CT_DREG);

	nftnl_expr_set_u32(e, NFTNL_EXPR_CT_KEY, key);
	return e;
}

static void
is_translated(struct nft_batch *b)
{
	static const uint32_t dnat = IPS_DST_NAT;

	ct(b, NFT_CT_STATUS);
	nft_rule_mask(b, &dnat, sizeof(dnat));
	nft_rule_must_be(b, &dnat, sizeof(dnat));
}

/*
 * Adds a chain that sends a connection's packets, in both directions, to the chain TRANSLATED if
 * its original destination is a blocked virtual address and it went through DNAT. Without DNAT, the
 * client is a container on this host that talks to the VIP's holder elsewhere.
 */
static void
put_way(struct nft_batch *b, const char *chain, uint32_t hook)
{
	nft_put_chain(b, chain, hook, PRIORITY_TRANSLATED, NULL);
	for (int family = 4; family <= 6; family += 2) {
		nft_rule_begin(b, chain);
		is_translated(b);
		for (enum nft_set s = NFT_VIPS; s <= NFT_ALIVE; s++) {
			nftnl_expr_set_u8(ct(b, family == 4 ? NFT_CT_DST_IP : NFT_CT_DST_IP6),
			    NFTNL_EXPR_CT_DIR, IP_CT_DIR_ORIGINAL);
			nft_rule_must_be_in(b, nft_set_name(s, family), s == NFT_ALIVE);
		}
		nft_rule_jump(b, TRANSLATED);
	}
}

/* Sets the connection's conntrack mark, to record that its client has been sent a reset. */
static void
mark_told(struct nft_batch *b)
{
	nft_rule_load(b, &mark, sizeof(mark));
	nftnl_expr_set_u32(
	    nft_rule_add(b, "ct", NFTNL_EXPR_CT_SREG), NFTNL_EXPR_CT_KEY, NFT_CT_MARK);
}

/*
 * Writes the value loaded last into the TCP header. With `right` the kernel updates the checksum.
 */
static void
write_tcp(struct nft_batch *b, uint32_t offset, uint32_t len, bool right)
{
	struct nftnl_expr *e = nft_rule_add(b, "payload", NFTNL_EXPR_PAYLOAD_SREG);

	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, offset);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, len);
	if (right) {
		nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET);
		nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_CSUM_OFFSET, TCP_CHECKSUM);
	}
}

/*
 * Makes a reset of the segment, which keeps its sequence numbers. Only the flags have to change.
 * But the kernel corrects the checksum only for whole 16-bit words, and the word with the flags
 * also has the header's length, so newer kernels refuse to write it (nft_th_write_ok() in
 * nft_payload.c). A detour over two fields that mean nothing in a reset keeps the checksum right:
 *
 *   1. The urgent pointer gets a copy of the old word. The kernel corrects the checksum.
 *   2. The flags are written alone. Now the checksum is wrong by what has changed in their word.
 *   3. The window gets a copy of the new word. The kernel corrects the checksum.
 *   4. The window gets the old word, without a correction. This is the change of step 2 backwards,
 *      so the checksum is right again.
 */
static void
turn_into_reset(struct nft_batch *b)
{
	static const uint8_t rst = TH_RST;

	nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS - 1, 2);
	write_tcp(b, TCP_URGENT, 2, true);
	nft_rule_load(b, &rst, 1);
	write_tcp(b, TCP_FLAGS, 1, false);
	nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS - 1, 2);
	write_tcp(b, TCP_WINDOW, 2, true);
	nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_URGENT, 2);
	write_tcp(b, TCP_WINDOW, 2, false);
}

/*
 * Adds the rules that fence DNAT connections. The kernel keeps translating a connection even after
 * the virtual address has moved. So the rules match such connections after DNAT, by their original
 * destination. Only resets pass, and these end both sides:
 *
 *     the client says something              he is answered by a reset
 *     the server says something, first       it goes on to the client as a reset
 *     the server says something once more    it is answered by a reset
 *
 * A silent server is made to say something by probes (arp_nd_tcp_probe()). Probes aren't tracked:
 * they would be taken for another connection.
 */
void
nft_put_translated(struct nft_batch *b)
{
	nft_put_side_chain(b, TRANSLATED);
	nft_rule_begin(b, TRANSLATED);
	resets(b);
	nft_rule_end(b, NF_ACCEPT);
	nft_rule_begin(b, TRANSLATED);
	is_protocol(b, IPPROTO_TCP);
	ct(b, NFT_CT_DIRECTION);
	is(b, IP_CT_DIR_ORIGINAL);
	nft_rule_reset(b);
	nft_rule_begin(b, TRANSLATED);
	is_protocol(b, IPPROTO_TCP);
	ct(b, NFT_CT_MARK);
	nft_rule_must_be(b, &mark, sizeof(mark));
	nft_rule_reset(b);
	nft_rule_begin(b, TRANSLATED);
	is_protocol(b, IPPROTO_TCP);
	mark_told(b);
	turn_into_reset(b);
	nft_rule_end(b, NF_ACCEPT);
	nft_rule_begin(b, TRANSLATED);
	nft_rule_end(b, NF_DROP);

	put_way(b, "translated-here", NF_INET_LOCAL_IN);
	put_way(b, "translated-on", NF_INET_FORWARD);
	put_way(b, "translated-out", NF_INET_LOCAL_OUT);

	nft_put_chain(b, "probes", NF_INET_LOCAL_OUT, PRIORITY, NULL);
	nft_rule_begin(b, "probes");
	nft_rule_meta(b, NFT_META_MARK);
	nft_rule_must_be(b, &mark, sizeof(mark));
	nft_rule_add(b, "notrack", 0);
	nft_rule_end(b, NF_ACCEPT);
}

/* ---- load balancers ---- */

/*
 * Adds the chains for fenced-port, a port for load balancers that is forwarded by DNAT to a virtual
 * address. The chains "here" and "out" already fence its connections. PORT_REFUSE additionally
 * resets a packet for a blocked address before routing. That informs the client at once. It also
 * keeps a host that lacks the address from forwarding the packet to the VIP's holder, which would
 * make this host look healthy.
 */
void
nft_put_port_chains(struct nft_batch *b)
{
	static const struct {
		const char *forward, *refuse;
		uint32_t hook;
	} paths[] = {
		{ PORT_FORWARD "-in", PORT_REFUSE "-in", NF_INET_PRE_ROUTING },
		{ PORT_FORWARD "-out", PORT_REFUSE "-out", NF_INET_LOCAL_OUT },
	};

	nft_put_side_chain(b, PORT_FORWARD);
	nft_put_side_chain(b, PORT_REFUSE);
	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		nft_put_nat_chain(b, paths[i].forward, paths[i].hook, PRIORITY_FORWARD);
		nft_rule_begin(b, paths[i].forward);
		to_this_host(b);
		nft_rule_jump(b, PORT_FORWARD);
		nft_put_chain(b, paths[i].refuse, paths[i].hook, PRIORITY_TRANSLATED, NULL);
		for (int family = 4; family <= 6; family += 2) {
			begin(b, paths[i].refuse, family, destination(family));
			is_translated(b);
			nft_rule_jump(b, PORT_REFUSE);
		}
	}
}

void
nft_put_port(struct nft_batch *b, uint16_t port, const struct svip_addr *a, int n, uint16_t to)
{
	const uint16_t wire_port = htons(port);

	for (int family = 4; family <= 6; family += 2) {
		int first = 0;

		while (first < n && a[first].family != family)
			first++;
		if (first == n)
			continue;
		nft_rule_begin(b, PORT_FORWARD);
		is_family(b, family);
		is_protocol(b, IPPROTO_TCP);
		nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_PORT, sizeof(wire_port));
		nft_rule_must_be(b, &wire_port, sizeof(wire_port));
		nft_rule_dnat(b, &a[first], to);
	}
	nft_rule_begin(b, PORT_REFUSE);
	is_protocol(b, IPPROTO_TCP);
	nftnl_expr_set_u8(ct(b, NFT_CT_PROTO_DST), NFTNL_EXPR_CT_DIR, IP_CT_DIR_ORIGINAL);
	nft_rule_must_be(b, &wire_port, sizeof(wire_port));
	nft_rule_reset(b);
}

/*
 * Adds a chain that resets established connections to a blocked address, just before the chain "in"
 * would drop their packets. A SYN gets no reset, because its retransmission may reach the VIP's
 * next holder. A load balancer keeps sending after the address has been removed, so a segment is
 * also reset if its destination is not local but it arrived on one of the n interfaces.
 */
void
nft_put_resets(struct nft_batch *b, const uint32_t *index, int n)
{
	static const uint8_t syn = TH_SYN;

	nft_put_side_chain(b, "stale");
	nft_rule_begin(b, "stale");
	is_protocol(b, IPPROTO_TCP);
	to_this_host(b);
	nft_rule_reset(b);
	for (int i = 0; i < n; i++) {
		nft_rule_begin(b, "stale");
		is_protocol(b, IPPROTO_TCP);
		nft_rule_meta(b, NFT_META_IIF);
		nft_rule_must_be(b, &index[i], sizeof(index[i]));
		nft_rule_reset(b);
	}
	nft_put_chain(b, "stale-in", NF_INET_PRE_ROUTING, PRIORITY - 1, NULL);
	for (int family = 4; family <= 6; family += 2) {
		begin(b, "stale-in", family, destination(family));
		is_protocol(b, IPPROTO_TCP);
		nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS, 1);
		nft_rule_mask(b, &syn, 1);
		is(b, 0);
		nft_rule_jump(b, "stale");
	}
}
