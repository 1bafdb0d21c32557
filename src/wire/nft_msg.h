/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * nftables messages by libmnl, and a rule's expressions by libnftnl. No I/O. Source:
 * nf_tables_api.c and nfnetlink.c in the kernel's net/netfilter.
 */
#ifndef WIRE_NFT_MSG_H
#define WIRE_NFT_MSG_H

#include <svip/types.h>

enum {
	NFT_BATCH_MAX = 1 << 20, /* bytes of one transaction */
	NFT_NAME_MAX = 128,      /* bytes of a table's name, with the NUL */
};

/* Address families of tables (NFPROTO_*), and an order of them for loops. */
enum nft_table { NFT_INET, NFT_ARP, NFT_NETDEV, NFT_TABLES };

struct nlattr;
struct nlmsghdr;
struct nftnl_rule;

/*
 * A transaction or a single query under construction. Its message k has the sequence number first +
 * k.
 */
struct nft_batch {
	char *buf; /* NFT_BATCH_MAX bytes, owned by the caller */
	size_t len;
	struct nlmsghdr *last;
	uint32_t first, seq;     /* sequence numbers of the first and the latest message */
	bool full;               /* a message did not fit, so the batch must not be sent */
	const char *name;        /* the name of the tables, owned by the caller */
	enum nft_table t;        /* the table for the following messages; set by the caller */
	struct nftnl_rule *rule; /* the rule being built: see nft_rule.h */
};

void nft_begin(struct nft_batch *, char *buf, uint32_t seq, const char *name);
/* Ends the transaction, and asks the kernel to acknowledge its last request. */
void nft_end(struct nft_batch *);

/*
 * Adds a message (NFT_MSG_*) with only the table's name. NFT_MSG_DELRULE then removes all its
 * rules.
 */
void nft_put(struct nft_batch *, int what, uint16_t flags);

/* ---- setup: these create what is missing, and keep what exists ---- */

/* Creates the table, with a comment of up to 254 bytes or NULL. */
void nft_put_table(struct nft_batch *, const char *comment);

/*
 * Creates the sets: fenced addresses, allowed addresses, and the tokens of updates. The last two
 * have timeouts.
 */
void nft_put_sets(struct nft_batch *);

/* Creates the sets NFT_PORTS and NFT_ALL_PORTS. For NFT_INET. */
void nft_put_port_sets(struct nft_batch *);

/* ---- elements ---- */

enum nft_set {
	NFT_VIPS,      /* all virtual addresses */
	NFT_ALIVE,     /* those whose traffic is currently allowed */
	NFT_PORTS,     /* pairs of an address and a port that is open there */
	NFT_ALL_PORTS, /* the addresses at which every port is open */
};

void nft_put_none(struct nft_batch *, enum nft_set);

/*
 * Adds any number of elements to a set, in few messages. Set the first two members, and add nothing
 * else to the batch until nft_keys_end().
 */
struct nft_keys {
	struct nft_batch *batch;
	const char *set;
	struct nlmsghdr *message;
	struct nlattr *list;
	int n; /* the elements in `message` */
};
void nft_keys_add(struct nft_keys *, const void *key, size_t len);
void nft_keys_end(struct nft_keys *);

/*
 * Adds addresses to the fenced set. `owner` identifies the svipd that fences them, or is 0. nft
 * does not show it, so it is lost when a ruleset is saved and loaded.
 */
void nft_put_fenced(struct nft_batch *, const struct svip_addr *, int n, uint64_t owner);

/*
 * nft_put_alive() allows the addresses for `left` ms, or for ever if that is 0; the kernel returns
 * EEXIST if one is already allowed. nft_put_not_alive() blocks them; the kernel returns ENOENT if
 * one is already blocked.
 */
void nft_put_alive(struct nft_batch *, const struct svip_addr *, int n, svip_ms left);
void nft_put_not_alive(struct nft_batch *, const struct svip_addr *, int n);

/*
 * Adds a token for `left` ms (EEXIST if it exists), or removes it if `left` is 0 (ENOENT if it has
 * expired). For NFT_INET.
 */
void nft_put_token(struct nft_batch *, uint32_t token, svip_ms left);

/* Returns true if the table handles this address family; NFT_ARP has only IPv4. */
bool nft_has_family(enum nft_table, int family);

/* ---- queries, which the kernel answers even during another program's transaction ---- */

/*
 * Starts a query; one of the two functions below, or nft_put(), must follow. A NULL name means all
 * tables.
 */
void nft_ask(struct nft_batch *, char *buf, uint32_t seq, enum nft_table, const char *name);

/* Asks for how much longer this address is allowed. */
void nft_ask_left(struct nft_batch *, const struct svip_addr *);

/* Asks for a set's elements of this family. NFT_ANSWER follows the last one. */
void nft_ask_set(struct nft_batch *, enum nft_set, int family);

/* ---- for the files that write rules ---- */

const char *nft_set_name(enum nft_set, int family);
#define NFT_TOKENS "dated" /* the set of valid update tokens: see fence_cmd.h */

/*
 * nft_begin_request() begins a message (NFT_MSG_*) about the current table, and nft_done() ends it.
 */
struct nlmsghdr *nft_begin_request(struct nft_batch *, int what, uint16_t flags);
void nft_done(struct nft_batch *, struct nlmsghdr *);

/* ---- what comes back ---- */

enum { NFT_NO_END = INT32_MAX };

enum nft_kind { NFT_OTHER, NFT_ANSWER, NFT_RULE, NFT_ELEMENT, NFT_GENERATION, NFT_NAME };

struct nft_info {
	enum nft_kind kind;
	uint32_t seq;
	bool interrupted; /* the ruleset changed during this dump */
	bool more;        /* more parts of this reply follow */
	int error;        /* NFT_ANSWER: 0 or a positive errno */
	uint32_t generation;
	const char *name; /* NFT_NAME: a table's name; points into the message */
	uint64_t print;   /* a hash of the rule or element */
	/* NFT_ELEMENT: */
	struct svip_addr addr; /* family 0: the element is not an address */
	uint64_t owner;        /* as for nft_put_fenced() */
	svip_ms left;          /* ms until it expires; NFT_NO_END: never */
};

/* Calls each() for every message, and for every set element in one. Returns false if malformed. */
bool nft_parse(
    const void *in, size_t len, void (*each)(void *ctx, const struct nft_info *), void *ctx);

#endif
