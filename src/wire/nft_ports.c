/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the nftables rules that close a virtual address' ports. Must not change what the fence
 * drops, nor touch any packet but a client's first.
 */
#include "nft_ports.h"

#include <stdio.h> /* libnftnl's headers want it */

#include <arpa/inet.h>
#include <libnftnl/expr.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <string.h>

#include "nft_rule.h"

enum {
	/*
	 * Right after the fence, so that a blocked address stays silent. That is before DNAT, so
	 * the rules see the port that the client has asked for, and not that of a container.
	 */
	PRIORITY = -499,
	/* Offsets in the headers: */
	IPV4_FRAGMENT = 6,
	IPV4_DESTINATION = 16,
	IPV6_DESTINATION = 24,
	IPV6_FRAGMENT = 2, /* in the fragment header */
	TCP_PORT = 2,
	TCP_FLAGS = 13,
	IPV6_OFFSET_MASK = 0xfff8,
	PORT_KEY_LEN = 4, /* each part of a concatenated key is padded to 32 bits */
};

#define CHAIN "closed-ports"

/* ---- the sets ---- */

/* Adds the elements for one instance's addresses of a family. */
static void
put_elements(struct nft_keys *keys, enum nft_set set, int family, const struct nft_ports *of)
{
	for (const struct svip_addr *a = of->addr; a < of->addr + of->n; a++) {
		uint8_t key[sizeof(a->bytes) + PORT_KEY_LEN] = { 0 };
		const size_t len = svip_addr_len(a);

		if (a->family != family || of->open->all != (set == NFT_ALL_PORTS))
			continue;
		memcpy(key, a->bytes, len);
		if (set == NFT_ALL_PORTS)
			nft_keys_add(keys, key, len);
		for (int i = 0; i < of->open->n && set == NFT_PORTS; i++) {
			const uint16_t port = htons(of->open->port[i]);

			memcpy(key + len, &port, sizeof(port));
			nft_keys_add(keys, key, len + PORT_KEY_LEN);
		}
	}
}

static void
fill_set(struct nft_batch *b, enum nft_set set, const struct nft_ports *all, int n)
{
	nft_put_none(b, set);
	for (int family = 4; family <= 6; family += 2) {
		struct nft_keys keys = { .batch = b, .set = nft_set_name(set, family) };

		for (int i = 0; i < n; i++)
			put_elements(&keys, set, family, &all[i]);
		nft_keys_end(&keys);
	}
}

/* ---- the rules ---- */

static void
match_meta(struct nft_batch *b, uint32_t key, uint8_t value)
{
	nft_rule_meta(b, key);
	nft_rule_must_be(b, &value, sizeof(value));
}

static void
load_destination(struct nft_batch *b, int family)
{
	if (family == 4)
		nft_rule_payload(b, NFT_PAYLOAD_NETWORK_HEADER, IPV4_DESTINATION, 4);
	else
		nft_rule_payload(b, NFT_PAYLOAD_NETWORK_HEADER, IPV6_DESTINATION, 16);
}

/* Lets every segment pass that cannot open a connection. */
static void
pass_established(struct nft_batch *b)
{
	static const uint8_t mask = TH_SYN | TH_ACK, syn = TH_SYN;

	nft_rule_begin(b, CHAIN);
	match_meta(b, NFT_META_L4PROTO, IPPROTO_TCP);
	nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS, 1);
	nft_rule_mask(b, &mask, 1);
	nft_rule_must_not_be(b, &syn, 1);
	nft_rule_end(b, NF_ACCEPT);
}

/*
 * Lets every fragment pass but the first, which decides for the whole packet. Older kernels would
 * take the data of the others for a TCP header.
 */
static void
pass_later_fragments(struct nft_batch *b, int family)
{
	const uint16_t offset = htons(family == 4 ? IP_OFFMASK : IPV6_OFFSET_MASK), none = 0;

	nft_rule_begin(b, CHAIN);
	match_meta(b, NFT_META_NFPROTO, family == 4 ? NFPROTO_IPV4 : NFPROTO_IPV6);
	if (family == 4) {
		nft_rule_payload(b, NFT_PAYLOAD_NETWORK_HEADER, IPV4_FRAGMENT, sizeof(offset));
	} else {
		struct nftnl_expr *e = nft_rule_add(b, "exthdr", NFTNL_EXPR_EXTHDR_DREG);

		nftnl_expr_set_u8(e, NFTNL_EXPR_EXTHDR_TYPE, IPPROTO_FRAGMENT);
		nftnl_expr_set_u32(e, NFTNL_EXPR_EXTHDR_OFFSET, IPV6_FRAGMENT);
		nftnl_expr_set_u32(e, NFTNL_EXPR_EXTHDR_LEN, sizeof(offset));
	}
	nft_rule_mask(b, &offset, sizeof(offset));
	nft_rule_must_not_be(b, &none, sizeof(none));
	nft_rule_end(b, NF_ACCEPT);
}

/*
 * Refuses what is left for a closed port: a SYN, or a first fragment that ends before the flags.
 * Only held addresses count, because any other host may be forwarding the packet to the holder.
 */
static void
refuse_closed(struct nft_batch *b, int family, bool drop)
{
	nft_rule_begin(b, CHAIN);
	match_meta(b, NFT_META_NFPROTO, family == 4 ? NFPROTO_IPV4 : NFPROTO_IPV6);
	match_meta(b, NFT_META_L4PROTO, IPPROTO_TCP);
	load_destination(b, family);
	nft_rule_must_be_in(b, nft_set_name(NFT_ALIVE, family), false);
	load_destination(b, family);
	nft_rule_must_be_in(b, nft_set_name(NFT_ALL_PORTS, family), true);
	load_destination(b, family);
	nft_rule_payload_after(b, family == 4 ? 4 : 16, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_PORT, 2);
	nft_rule_must_be_in(b, nft_set_name(NFT_PORTS, family), true);
	if (drop)
		nft_rule_end(b, NF_DROP);
	else
		nft_rule_reset(b);
}

static void
jump_for_tcp(struct nft_batch *b, const char *chain)
{
	nft_rule_begin(b, chain);
	match_meta(b, NFT_META_L4PROTO, IPPROTO_TCP);
	nft_rule_jump(b, CHAIN);
}

/*
 * The holder's own programs are refused, too, so that they fare the same wherever the VIP is. Their
 * packets are judged on the way out, because they have been through DNAT when they come back in.
 */
static void
put_hooks(struct nft_batch *b)
{
	static const uint32_t loopback = 1; /* LOOPBACK_IFINDEX, in every network namespace */

	nft_put_chain(b, CHAIN "-out", NF_INET_LOCAL_OUT, PRIORITY, NULL);
	jump_for_tcp(b, CHAIN "-out");
	nft_put_chain(b, CHAIN "-in", NF_INET_PRE_ROUTING, PRIORITY, NULL);
	nft_rule_begin(b, CHAIN "-in");
	nft_rule_meta(b, NFT_META_IIF);
	nft_rule_must_be(b, &loopback, sizeof(loopback));
	nft_rule_end(b, NF_ACCEPT);
	jump_for_tcp(b, CHAIN "-in");
}

void
nft_ports_put(struct nft_batch *b, const struct nft_ports *all, int n, bool drop)
{
	nft_put_port_sets(b);
	fill_set(b, NFT_PORTS, all, n);
	fill_set(b, NFT_ALL_PORTS, all, n);
	nft_put_side_chain(b, CHAIN);
	pass_established(b);
	for (int family = 4; family <= 6; family += 2) {
		pass_later_fragments(b, family);
		refuse_closed(b, family, drop);
	}
	put_hooks(b);
}
