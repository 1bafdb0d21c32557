/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Chains and rules of nftables. A rule is begun, gets its expressions in the order in which the
 * kernel goes through them, and is ended with a verdict. All expressions load into register 1 and
 * look at it.
 */
#ifndef WIRE_NFT_RULE_H
#define WIRE_NFT_RULE_H

#include "nft_msg.h"

enum { NFT_HOOK_EGRESS = 1 }; /* NF_NETDEV_EGRESS, in the headers since Linux 5.16 */

struct nftnl_expr;

/* Adds a base chain with the policy "accept". `device` is for NFT_NETDEV, and otherwise NULL. */
void nft_put_chain(
    struct nft_batch *, const char *chain, uint32_t hook, int priority, const char *device);

/* Adds a base chain for nft_rule_dnat(). Only a connection's first packet passes through it. */
void nft_put_nat_chain(struct nft_batch *, const char *chain, uint32_t hook, int priority);

/* Adds a chain that packets reach only through nft_rule_jump(). */
void nft_put_side_chain(struct nft_batch *, const char *chain);

/* Begins a rule at the end of this chain. Only one rule can be under construction at a time. */
void nft_rule_begin(struct nft_batch *, const char *chain);

/*
 * End the rule with a verdict (NF_ACCEPT, NF_DROP), with a jump to a side chain, or with neither,
 * so that the packet continues to the next rule.
 */
void nft_rule_end(struct nft_batch *, uint32_t verdict);
void nft_rule_jump(struct nft_batch *, const char *chain);
void nft_rule_go_on(struct nft_batch *);

/* Ends the rule by dropping the segment and answering it with a TCP reset. */
void nft_rule_reset(struct nft_batch *);

/* Ends the rule with a DNAT to this address and port. */
void nft_rule_dnat(struct nft_batch *, const struct svip_addr *to, uint16_t port);

/*
 * nft_rule_payload() loads bytes of the packet, counted from base (NFT_PAYLOAD_*). nft_rule_meta()
 * loads the packet's metadata `key` (NFT_META_*).
 */
void nft_rule_payload(struct nft_batch *, uint32_t base, uint32_t offset, uint32_t len);
void nft_rule_meta(struct nft_batch *, uint32_t key);

/*
 * Like nft_rule_payload(), but keeps the `loaded` bytes that were loaded last, a multiple of 4. The
 * two values form one key for nft_rule_must_be_in().
 */
void nft_rule_payload_after(
    struct nft_batch *, uint32_t loaded, uint32_t base, uint32_t offset, uint32_t len);

/*
 * nft_rule_load() loads a constant. nft_rule_set_mark() sets the packet's mark to the value that
 * was loaded last.
 */
void nft_rule_load(struct nft_batch *, const void *value, uint32_t len);
void nft_rule_set_mark(struct nft_batch *);

/* Keeps only the bits in mask of what was loaded last. */
void nft_rule_mask(struct nft_batch *, const void *mask, uint32_t len);

/*
 * The rule matches only if the value loaded last equals this, differs from it, or is in the set
 * (with `inverse`, is not). `how` is an NFT_CMP_* value.
 */
#define nft_rule_must_be(b, value, len) nft_rule_compare(b, NFT_CMP_EQ, value, len)
#define nft_rule_must_not_be(b, value, len) nft_rule_compare(b, NFT_CMP_NEQ, value, len)
void nft_rule_compare(struct nft_batch *, uint32_t how, const void *value, uint32_t len);
void nft_rule_must_be_in(struct nft_batch *, const char *set, bool inverse);

/*
 * Adds any other expression by its name, and returns it. `reg` is the attribute (NFTNL_EXPR_*_DREG
 * or _SREG) that is set to register 1, or 0 for none. The caller sets the other attributes.
 */
struct nftnl_expr *nft_rule_add(struct nft_batch *, const char *kind, uint16_t reg);

#endif
