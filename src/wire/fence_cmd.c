/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds the packet that updates the nftables fence, and the rules that execute it. PROOF.md,
 * "Fence updates", explains why they are safe.
 */
#include "fence_cmd.h"

#include <stdio.h> /* libnftnl's headers want it */

#include <arpa/inet.h>
#include <assert.h>
#include <endian.h>
#include <libnftnl/expr.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>

#include "cursor.h"
#include "nft_rule.h"

enum {
	/* The chain's priority: before other programs' rules, and before connection tracking. */
	PRIORITY = -600,
	/*
	 * Marks IPv6 in the packet's `what` field, so that one comparison matches both timeout and
	 * family.
	 */
	IPV6 = 1 << 30,
	/* Offsets of the fields in the packet's UDP payload. */
	AT_TABLE = 0,
	AT_TOKEN = 8,
	AT_WHAT = 12,
	AT_REPLACE = 16,
	AT_ADDRESS = 20,
	UDP_HEADER = 8,
};

#define CHAIN "orders"

static const uint32_t mark = FENCE_CMD_MARK;

/* ---- the packet ---- */

static uint32_t
what(uint32_t ms, int family)
{
	return ms | (family == 6 ? IPV6 : 0);
}

void
fence_cmd_write(const struct fence_cmd_packet *p, uint8_t out[FENCE_CMD_LEN])
{
	struct cursor c;

	memset(out, 0, FENCE_CMD_LEN);
	cursor_write(&c, out, FENCE_CMD_LEN);
	cursor_put64(&c, p->table);
	cursor_put32(&c, p->token);
	cursor_put32(&c, what(p->ms, p->addr != NULL ? p->addr->family : 4));
	cursor_put32(&c, p->replace && p->addr != NULL ? what(1, p->addr->family) : 0);
	if (p->addr != NULL)
		cursor_put(&c, p->addr->bytes, svip_addr_len(p->addr));
}

void
fence_cmd_steps(svip_ms most_ms, uint32_t step[FENCE_STEPS])
{
	/* How much shorter than most_ms each timeout is, in 128ths of most_ms. */
	static const uint8_t less[FENCE_STEPS] = { 0, 1, 2, 4, 8, 16, 24, 32, 40, 48, 56, 64, 72,
		80, 88, 96, 104, 112, 120 };

	for (int i = 0; i < FENCE_STEPS; i++)
		step[i] = (uint32_t)max_ms(most_ms - most_ms * less[i] / 128, FENCE_TICK_MS);
}

uint32_t
fence_cmd_step(const uint32_t step[FENCE_STEPS], svip_ms span_ms)
{
	for (int i = 0; i < FENCE_STEPS; i++) {
		if (step[i] <= span_ms)
			return step[i];
	}
	return 0;
}

/* ---- the rules ---- */

static void
load(struct nft_batch *b, uint32_t at, uint32_t len)
{
	nft_rule_payload(b, NFT_PAYLOAD_TRANSPORT_HEADER, UDP_HEADER + at, len);
}

/* Begins a rule for packets with this time-out (or FENCE_DATE, FENCE_SHUT) and family. */
static void
begin(struct nft_batch *b, uint32_t ms, int family)
{
	const uint32_t value = htonl(what(ms, family));

	nft_rule_begin(b, CHAIN);
	load(b, AT_WHAT, 4);
	nft_rule_must_be(b, &value, sizeof(value));
}

/*
 * Adds an expression that applies op (NFT_DYNSET_OP_*) to the set element whose key was loaded
 * last. If ms is not 0, it is the element's timeout.
 */
static void
change(struct nft_batch *b, const char *set, uint32_t op, uint32_t ms)
{
	struct nftnl_expr *e = nft_rule_add(b, "dynset", NFTNL_EXPR_DYNSET_SREG_KEY);

	nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_OP, op);
	nftnl_expr_set_str(e, NFTNL_EXPR_DYNSET_SET_NAME, set);
	if (ms > 0)
		nftnl_expr_set_u64(e, NFTNL_EXPR_DYNSET_TIMEOUT, ms);
}

static void
load_address(struct nft_batch *b, int family)
{
	load(b, AT_ADDRESS, family == 4 ? 4 : 16);
}

/*
 * Matches only if the token is valid or, with `over`, only if it is not. It copies the token to the
 * packet's mark and looks that up, because nft refuses to load a saved ruleset that looks up
 * untyped bytes in a set.
 */
static void
token_must_be(struct nft_batch *b, bool over)
{
	load(b, AT_TOKEN, 4);
	nft_rule_set_mark(b);
	nft_rule_meta(b, NFT_META_MARK);
	nft_rule_must_be_in(b, NFT_TOKENS, over);
}

/*
 * Adds rules that accept all packets other than updates for this table. Most need only one
 * comparison, of their mark.
 */
static void
pass_others(struct nft_batch *b, uint64_t table)
{
	table = htobe64(table);
	nft_rule_begin(b, CHAIN);
	nft_rule_meta(b, NFT_META_MARK);
	nft_rule_must_not_be(b, &mark, sizeof(mark));
	nft_rule_end(b, NF_ACCEPT);
	nft_rule_begin(b, CHAIN);
	load(b, AT_TABLE, sizeof(table));
	nft_rule_must_not_be(b, &table, sizeof(table));
	nft_rule_end(b, NF_ACCEPT);
}

/*
 * Adds the rule that blocks an address. It shortens the element's timeout before deleting it,
 * because the kernel may delete a copy that has just expired, and leave the valid one.
 */
static void
shut(struct nft_batch *b, int family, uint32_t done)
{
	begin(b, FENCE_SHUT, family);
	load_address(b, family);
	change(b, nft_set_name(NFT_ALIVE, family), NFT_DYNSET_OP_UPDATE, FENCE_TICK_MS);
	change(b, nft_set_name(NFT_ALIVE, family), NFT_DYNSET_OP_DELETE, 0);
	nft_rule_end(b, done);
}

/*
 * Adds the rule that deletes an address's element for an update with `replace`. That can only block
 * the address; the rules of add_allow_rules() add it again at once.
 */
static void
delete_first(struct nft_batch *b, int family)
{
	const uint32_t value = htonl(what(1, family));

	nft_rule_begin(b, CHAIN);
	load(b, AT_REPLACE, 4);
	nft_rule_must_be(b, &value, sizeof(value));
	load_address(b, family);
	change(b, nft_set_name(NFT_ALIVE, family), NFT_DYNSET_OP_DELETE, 0);
	nft_rule_go_on(b);
}

/*
 * Adds one rule per timeout that allows the address. Each checks the token again after the change,
 * because the kernel may be preempted in between.
 */
static void
add_allow_rules(struct nft_batch *b, int family, const uint32_t *step, uint32_t done)
{
	for (int i = 0; i < FENCE_STEPS; i++) {
		begin(b, step[i], family);
		load_address(b, family);
		change(b, nft_set_name(NFT_ALIVE, family), NFT_DYNSET_OP_UPDATE, step[i]);
		token_must_be(b, false);
		/*
		 * Restore the packet's mark, which token_must_be() has overwritten. The netdev
		 * table still has to match it.
		 */
		nft_rule_load(b, &mark, sizeof(mark));
		nft_rule_set_mark(b);
		nft_rule_end(b, done);
	}
}

/*
 * Adds a rule that blocks the address within a tick if the update's token expired while the set was
 * being changed. Updates with an unknown timeout also reach this rule, because the sender may use
 * the timeouts of another ruleset. Their token is valid, so they change nothing.
 */
static void
take_back(struct nft_batch *b, int family)
{
	const uint32_t six = htonl(IPV6), none = 0;

	nft_rule_begin(b, CHAIN);
	load(b, AT_WHAT, 4);
	nft_rule_mask(b, &six, sizeof(six));
	nft_rule_must_be(b, family == 6 ? &six : &none, sizeof(six));
	token_must_be(b, true);
	load_address(b, family);
	change(b, nft_set_name(NFT_ALIVE, family), NFT_DYNSET_OP_UPDATE, FENCE_TICK_MS);
	nft_rule_go_on(b);
}

/*
 * Adds the rules that execute updates. `done` and `late` are the verdicts for an executed and a
 * late one.
 */
static void
obey(struct nft_batch *b, const uint32_t *step, uint32_t done, uint32_t late)
{
	begin(b, FENCE_DATE, 4);
	load(b, AT_TOKEN, 4);
	change(b, NFT_TOKENS, NFT_DYNSET_OP_UPDATE, FENCE_TOKEN_MS);
	nft_rule_end(b, done);
	shut(b, 4, done);
	shut(b, 6, done);
	nft_rule_begin(b, CHAIN);
	token_must_be(b, true);
	nft_rule_end(b, late);
	delete_first(b, 4);
	add_allow_rules(b, 4, step, done);
	delete_first(b, 6);
	add_allow_rules(b, 6, step, done);
	take_back(b, 4);
	take_back(b, 6);
	nft_rule_begin(b, CHAIN);
	nft_rule_end(b, late);
}

void
fence_cmd_rules(struct nft_batch *b, uint64_t table, const uint32_t step[FENCE_STEPS])
{
	assert(b->t == NFT_INET || b->t == NFT_NETDEV);
	if (b->t == NFT_INET) {
		nft_put_chain(b, CHAIN, NF_INET_LOCAL_OUT, PRIORITY, NULL);
		pass_others(b, table);
		/*
		 * Exempt updates from connection tracking, which would take each for a new
		 * connection, and drop it when the conntrack table is full.
		 */
		nft_rule_begin(b, CHAIN);
		nft_rule_add(b, "notrack", 0);
		nft_rule_go_on(b);
		obey(b, step, NF_ACCEPT, NF_DROP);
	} else {
		nft_put_chain(b, CHAIN, NFT_HOOK_EGRESS, PRIORITY, "lo");
		pass_others(b, table);
		obey(b, step, NF_DROP, NF_ACCEPT);
	}
}
