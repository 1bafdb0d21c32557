/* SPDX-License-Identifier: BSD-2-Clause */
/* Chains and rules of nftables, with a function for each expression. Knows nothing of what is
 * filtered, nor why. */
#include "nft_rule.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <stdlib.h>

/*
 * Aborts if a libnftnl allocation has failed, because svipd cannot run without the fence's rules.
 */
static void *
need(void *p)
{
	if (p == NULL)
		abort();
	return p;
}

static void
put_base_chain(struct nft_batch *b, const char *chain, const char *type, uint32_t hook,
    int priority, const char *device)
{
	struct nlmsghdr *h = nft_begin_request(b, NFT_MSG_NEWCHAIN, NLM_F_CREATE);
	struct nlattr *place;

	mnl_attr_put_strz(h, NFTA_CHAIN_NAME, chain);
	place = mnl_attr_nest_start(h, NFTA_CHAIN_HOOK);
	mnl_attr_put_u32(h, NFTA_HOOK_HOOKNUM, htonl(hook));
	mnl_attr_put_u32(h, NFTA_HOOK_PRIORITY, htonl((uint32_t)priority));
	if (device != NULL)
		mnl_attr_put_strz(h, NFTA_HOOK_DEV, device);
	mnl_attr_nest_end(h, place);
	mnl_attr_put_u32(h, NFTA_CHAIN_POLICY, htonl(NF_ACCEPT));
	mnl_attr_put_strz(h, NFTA_CHAIN_TYPE, type);
	nft_done(b, h);
}

void
nft_put_chain(
    struct nft_batch *b, const char *chain, uint32_t hook, int priority, const char *device)
{
	put_base_chain(b, chain, "filter", hook, priority, device);
}

void
nft_put_nat_chain(struct nft_batch *b, const char *chain, uint32_t hook, int priority)
{
	put_base_chain(b, chain, "nat", hook, priority, NULL);
}

void
nft_put_side_chain(struct nft_batch *b, const char *chain)
{
	struct nlmsghdr *h = nft_begin_request(b, NFT_MSG_NEWCHAIN, NLM_F_CREATE);

	mnl_attr_put_strz(h, NFTA_CHAIN_NAME, chain);
	nft_done(b, h);
}

/* ---- rules ---- */

void
nft_rule_begin(struct nft_batch *b, const char *chain)
{
	b->rule = need(nftnl_rule_alloc());
	nftnl_rule_set_str(b->rule, NFTNL_RULE_CHAIN, chain);
}

void
nft_rule_go_on(struct nft_batch *b)
{
	struct nlmsghdr *h = nft_begin_request(b, NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND);

	nftnl_rule_nlmsg_build_payload(h, b->rule);
	nftnl_rule_free(b->rule);
	nft_done(b, h);
}

struct nftnl_expr *
nft_rule_add(struct nft_batch *b, const char *kind, uint16_t reg)
{
	struct nftnl_expr *e = need(nftnl_expr_alloc(kind));

	if (reg != 0)
		nftnl_expr_set_u32(e, reg, NFT_REG_1);
	nftnl_rule_add_expr(b->rule, e);
	return e;
}

static struct nftnl_expr *
add_verdict(struct nft_batch *b, uint32_t verdict)
{
	struct nftnl_expr *e = nft_rule_add(b, "immediate", 0);

	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_VERDICT, verdict);
	return e;
}

void
nft_rule_end(struct nft_batch *b, uint32_t verdict)
{
	add_verdict(b, verdict);
	nft_rule_go_on(b);
}

void
nft_rule_jump(struct nft_batch *b, const char *chain)
{
	nftnl_expr_set_str(add_verdict(b, (uint32_t)NFT_JUMP), NFTNL_EXPR_IMM_CHAIN, chain);
	nft_rule_go_on(b);
}

void
nft_rule_reset(struct nft_batch *b)
{
	nftnl_expr_set_u32(
	    nft_rule_add(b, "reject", 0), NFTNL_EXPR_REJECT_TYPE, NFT_REJECT_TCP_RST);
	nft_rule_go_on(b);
}

void
nft_rule_dnat(struct nft_batch *b, const struct svip_addr *to, uint16_t port)
{
	const uint16_t wire_port = htons(port);
	struct nftnl_expr *e;

	nft_rule_load(b, to->bytes, (uint32_t)svip_addr_len(to));
	e = nft_rule_add(b, "immediate", 0);
	nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_2);
	nftnl_expr_set(e, NFTNL_EXPR_IMM_DATA, &wire_port, sizeof(wire_port));
	e = nft_rule_add(b, "nat", NFTNL_EXPR_NAT_REG_ADDR_MIN);
	nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_REG_PROTO_MIN, NFT_REG_2);
	nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_TYPE, NFT_NAT_DNAT);
	nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_FAMILY, to->family == 4 ? NFPROTO_IPV4 : NFPROTO_IPV6);
	nft_rule_go_on(b);
}

/* ---- expressions ---- */

static void
add_payload(struct nft_batch *b, uint32_t reg, uint32_t base, uint32_t offset, uint32_t len)
{
	struct nftnl_expr *e = nft_rule_add(b, "payload", 0);

	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_DREG, reg);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, base);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, offset);
	nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, len);
}

void
nft_rule_payload(struct nft_batch *b, uint32_t base, uint32_t offset, uint32_t len)
{
	add_payload(b, NFT_REG_1, base, offset, len);
}

/* Register 1 is another name for the first four registers of 32 bits. */
void
nft_rule_payload_after(
    struct nft_batch *b, uint32_t loaded, uint32_t base, uint32_t offset, uint32_t len)
{
	add_payload(b, NFT_REG32_00 + loaded / NFT_REG32_SIZE, base, offset, len);
}

void
nft_rule_meta(struct nft_batch *b, uint32_t key)
{
	struct nftnl_expr *e = nft_rule_add(b, "meta", NFTNL_EXPR_META_DREG);

	nftnl_expr_set_u32(e, NFTNL_EXPR_META_KEY, key);
}

void
nft_rule_load(struct nft_batch *b, const void *value, uint32_t len)
{
	struct nftnl_expr *e = nft_rule_add(b, "immediate", NFTNL_EXPR_IMM_DREG);

	nftnl_expr_set(e, NFTNL_EXPR_IMM_DATA, value, len);
}

void
nft_rule_set_mark(struct nft_batch *b)
{
	struct nftnl_expr *e = nft_rule_add(b, "meta", NFTNL_EXPR_META_SREG);

	nftnl_expr_set_u32(e, NFTNL_EXPR_META_KEY, NFT_META_MARK);
}

void
nft_rule_mask(struct nft_batch *b, const void *mask, uint32_t len)
{
	static const uint8_t none[16];
	struct nftnl_expr *e = nft_rule_add(b, "bitwise", NFTNL_EXPR_BITWISE_SREG);

	nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_DREG, NFT_REG_1);
	nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_LEN, len);
	nftnl_expr_set(e, NFTNL_EXPR_BITWISE_MASK, mask, len);
	nftnl_expr_set(e, NFTNL_EXPR_BITWISE_XOR, none, len);
}

void
nft_rule_compare(struct nft_batch *b, uint32_t how, const void *value, uint32_t len)
{
	struct nftnl_expr *e = nft_rule_add(b, "cmp", NFTNL_EXPR_CMP_SREG);

	nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_OP, how);
	nftnl_expr_set(e, NFTNL_EXPR_CMP_DATA, value, len);
}

void
nft_rule_must_be_in(struct nft_batch *b, const char *set, bool inverse)
{
	struct nftnl_expr *e = nft_rule_add(b, "lookup", NFTNL_EXPR_LOOKUP_SREG);

	nftnl_expr_set_str(e, NFTNL_EXPR_LOOKUP_SET, set);
	if (inverse)
		nftnl_expr_set_u32(e, NFTNL_EXPR_LOOKUP_FLAGS, NFT_LOOKUP_F_INV);
}
