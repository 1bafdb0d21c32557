/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds and parses nftables messages. Must not send anything, nor know which VIPs are held. */
#include "nft_msg.h"

#include <arpa/inet.h>
#include <assert.h>
#include <endian.h>
#include <libmnl/libmnl.h>
#include <libnftnl/udata.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <string.h>

#include "nl_msg.h"

enum {
	MESSAGE_MAX = 8192, /* bytes of any one message */
	/*
	 * The key types of sets, numbered as in nft's include/datatype.h, so that nft can list the
	 * sets.
	 */
	TYPE_IPV4 = 7,
	TYPE_IPV6 = 8,
	TYPE_PORT = 13,
	TYPE_MARK = 19,
	TYPE_BITS = 6, /* of each part in the type of a concatenation */
	/*
	 * The user-data type under which an element stores its owner. libnftnl's udata.h does not
	 * use this number.
	 */
	UDATA_OWNER = 0x53,
};

const char *
nft_set_name(enum nft_set s, int family)
{
	static const char *const names[][2] = {
		[NFT_VIPS] = { "vips4", "vips6" },
		[NFT_ALIVE] = { "alive4", "alive6" },
		[NFT_PORTS] = { "ports4", "ports6" },
		[NFT_ALL_PORTS] = { "all-ports4", "all-ports6" },
	};

	return names[s][family == 4 ? 0 : 1];
}

bool
nft_has_family(enum nft_table t, int family)
{
	return family == 4 || t != NFT_ARP;
}

/* ---- the transaction ---- */

/* Starts a message. Once the batch is full, further ones overwrite each other in its spare room. */
static struct nlmsghdr *
message(struct nft_batch *b, uint16_t type, uint8_t family, uint16_t flags)
{
	const struct nfgenmsg g = { .nfgen_family = family,
		.version = NFNETLINK_V0,
		.res_id = type < NLMSG_MIN_TYPE + 2 ? htons(NFNL_SUBSYS_NFTABLES) : 0 };

	b->full |= NFT_BATCH_MAX - b->len < 2 * MESSAGE_MAX;
	return nl_put(b->buf + b->len, type, flags, ++b->seq, &g, sizeof(g));
}

void
nft_done(struct nft_batch *b, struct nlmsghdr *h)
{
	assert(h->nlmsg_len <= MESSAGE_MAX);
	b->last = h;
	if (!b->full)
		b->len += MNL_ALIGN(h->nlmsg_len);
}

/*
 * Begins a message about the batch's table. NFTA_TABLE_NAME serves for all kinds of message,
 * because the table's name is attribute 1 in each.
 */
struct nlmsghdr *
nft_begin_request(struct nft_batch *b, int what, uint16_t flags)
{
	static const uint8_t families[NFT_TABLES] = {
		[NFT_INET] = NFPROTO_INET, [NFT_ARP] = NFPROTO_ARP, [NFT_NETDEV] = NFPROTO_NETDEV
	};
	struct nlmsghdr *h =
	    message(b, (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | what), families[b->t], flags);

	if (b->name != NULL)
		mnl_attr_put_strz(h, NFTA_TABLE_NAME, b->name);
	return h;
}

void
nft_put(struct nft_batch *b, int what, uint16_t flags)
{
	nft_done(b, nft_begin_request(b, what, flags));
}

void
nft_begin(struct nft_batch *b, char *buf, uint32_t seq, const char *name)
{
	*b = (struct nft_batch){ .buf = buf, .first = seq + 1, .seq = seq, .name = name };
	nft_done(b, message(b, NFNL_MSG_BATCH_BEGIN, AF_UNSPEC, 0));
}

void
nft_end(struct nft_batch *b)
{
	b->last->nlmsg_flags |= NLM_F_ACK;
	nft_done(b, message(b, NFNL_MSG_BATCH_END, AF_UNSPEC, 0));
	b->seq--;
}

/* ---- tables and sets ---- */

/* Adds a user-data attribute in nft's format: type, length, value. */
static void
put_udata(struct nlmsghdr *h, uint16_t attr, uint8_t type, const void *value, size_t len)
{
	uint8_t out[2 + UINT8_MAX] = { type, (uint8_t)len };

	assert(len <= UINT8_MAX);
	memcpy(&out[2], value, len);
	mnl_attr_put(h, attr, 2 + len, out);
}

void
nft_put_table(struct nft_batch *b, const char *comment)
{
	struct nlmsghdr *h = nft_begin_request(b, NFT_MSG_NEWTABLE, NLM_F_CREATE);

	if (comment != NULL)
		put_udata(h, NFTA_TABLE_USERDATA, NFTNL_UDATA_TABLE_COMMENT, comment,
		    strlen(comment) + 1);
	nft_done(b, h);
}

static void
put_set(struct nft_batch *b, const char *set, uint32_t type, uint32_t key_len, bool timeout)
{
	struct nlmsghdr *h = nft_begin_request(b, NFT_MSG_NEWSET, NLM_F_CREATE);

	mnl_attr_put_strz(h, NFTA_SET_NAME, set);
	mnl_attr_put_u32(h, NFTA_SET_FLAGS, htonl(timeout ? NFT_SET_TIMEOUT : 0));
	mnl_attr_put_u32(h, NFTA_SET_KEY_TYPE, htonl(type));
	mnl_attr_put_u32(h, NFTA_SET_KEY_LEN, htonl(key_len));
	mnl_attr_put_u32(h, NFTA_SET_ID, htonl(b->seq)); /* only has to be unique */
	nft_done(b, h);
}

void
nft_put_sets(struct nft_batch *b)
{
	for (enum nft_set s = NFT_VIPS; s <= NFT_ALIVE; s++) {
		put_set(b, nft_set_name(s, 4), TYPE_IPV4, 4, s != NFT_VIPS);
		if (nft_has_family(b->t, 6))
			put_set(b, nft_set_name(s, 6), TYPE_IPV6, 16, s != NFT_VIPS);
	}
	if (b->t != NFT_ARP)
		put_set(b, NFT_TOKENS, TYPE_MARK, 4, true);
}

void
nft_put_port_sets(struct nft_batch *b)
{
	put_set(b, nft_set_name(NFT_PORTS, 4), TYPE_IPV4 << TYPE_BITS | TYPE_PORT, 4 + 4, false);
	put_set(b, nft_set_name(NFT_PORTS, 6), TYPE_IPV6 << TYPE_BITS | TYPE_PORT, 16 + 4, false);
	put_set(b, nft_set_name(NFT_ALL_PORTS, 4), TYPE_IPV4, 4, false);
	put_set(b, nft_set_name(NFT_ALL_PORTS, 6), TYPE_IPV6, 16, false);
}

/* ---- elements ---- */

static void
put_key(struct nlmsghdr *h, const void *key, size_t len, svip_ms left, uint64_t owner)
{
	struct nlattr *element = mnl_attr_nest_start(h, NFTA_LIST_ELEM), *k;

	k = mnl_attr_nest_start(h, NFTA_SET_ELEM_KEY);
	mnl_attr_put(h, NFTA_DATA_VALUE, len, key);
	mnl_attr_nest_end(h, k);
	assert(left >= 0); /* an expired lease must not become 0, which means no timeout */
	if (left > 0)
		mnl_attr_put_u64(h, NFTA_SET_ELEM_TIMEOUT, htobe64((uint64_t)left));
	if (owner != 0)
		put_udata(h, NFTA_SET_ELEM_USERDATA, UDATA_OWNER, &owner, sizeof(owner));
	mnl_attr_nest_end(h, element);
}

static struct nlmsghdr *
elements(struct nft_batch *b, int what, uint16_t flags, const char *set)
{
	struct nlmsghdr *h = nft_begin_request(b, what, flags);

	mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_SET, set);
	return h;
}

static void
put_elements(struct nft_batch *b, int what, uint16_t flags, enum nft_set s,
    const struct svip_addr *a, int n, svip_ms left, uint64_t owner)
{
	assert(n <= SVIP_ADDRESSES_MAX); /* so that they fit into one message */
	for (int family = 4; family <= 6; family += 2) {
		struct nlmsghdr *h = NULL;
		struct nlattr *list = NULL;

		for (int k = 0; k < n; k++) {
			if (a[k].family != family || !nft_has_family(b->t, family))
				continue;
			if (h == NULL) {
				h = elements(b, what, flags, nft_set_name(s, family));
				list = mnl_attr_nest_start(h, NFTA_SET_ELEM_LIST_ELEMENTS);
			}
			put_key(h, a[k].bytes, svip_addr_len(&a[k]), left, owner);
		}
		if (h == NULL)
			continue;
		mnl_attr_nest_end(h, list);
		nft_done(b, h);
	}
}

void
nft_keys_add(struct nft_keys *k, const void *key, size_t len)
{
	if (k->n == 0) {
		k->message = elements(k->batch, NFT_MSG_NEWSETELEM, NLM_F_CREATE, k->set);
		k->list = mnl_attr_nest_start(k->message, NFTA_SET_ELEM_LIST_ELEMENTS);
	}
	put_key(k->message, key, len, 0, 0);
	if (++k->n == SVIP_ADDRESSES_MAX) /* as many as fit into one message */
		nft_keys_end(k);
}

void
nft_keys_end(struct nft_keys *k)
{
	if (k->n == 0)
		return;
	mnl_attr_nest_end(k->message, k->list);
	nft_done(k->batch, k->message);
	k->n = 0;
}

/* Empties the set, by a request to delete elements that lists none. */
void
nft_put_none(struct nft_batch *b, enum nft_set s)
{
	for (int family = 4; family <= 6; family += 2) {
		if (nft_has_family(b->t, family))
			nft_done(b, elements(b, NFT_MSG_DELSETELEM, 0, nft_set_name(s, family)));
	}
}

void
nft_put_fenced(struct nft_batch *b, const struct svip_addr *a, int n, uint64_t owner)
{
	put_elements(b, NFT_MSG_NEWSETELEM, NLM_F_CREATE, NFT_VIPS, a, n, 0, owner);
}

void
nft_put_alive(struct nft_batch *b, const struct svip_addr *a, int n, svip_ms left)
{
	put_elements(b, NFT_MSG_NEWSETELEM, NLM_F_CREATE | NLM_F_EXCL, NFT_ALIVE, a, n, left, 0);
}

void
nft_put_not_alive(struct nft_batch *b, const struct svip_addr *a, int n)
{
	put_elements(b, NFT_MSG_DELSETELEM, 0, NFT_ALIVE, a, n, 0, 0);
}

void
nft_put_token(struct nft_batch *b, uint32_t token, svip_ms left)
{
	const int what = left > 0 ? NFT_MSG_NEWSETELEM : NFT_MSG_DELSETELEM;
	const uint16_t flags = left > 0 ? NLM_F_CREATE | NLM_F_EXCL : 0;
	struct nlmsghdr *h = elements(b, what, flags, NFT_TOKENS);
	struct nlattr *list = mnl_attr_nest_start(h, NFTA_SET_ELEM_LIST_ELEMENTS);

	put_key(h, &token, sizeof(token), left, 0);
	mnl_attr_nest_end(h, list);
	nft_done(b, h);
}

/* ---- queries ---- */

void
nft_ask(struct nft_batch *b, char *buf, uint32_t seq, enum nft_table t, const char *name)
{
	*b = (struct nft_batch){ .buf = buf, .first = seq + 1, .seq = seq, .name = name, .t = t };
}

void
nft_ask_left(struct nft_batch *b, const struct svip_addr *a)
{
	put_elements(b, NFT_MSG_GETSETELEM, 0, NFT_ALIVE, a, 1, 0, 0);
}

void
nft_ask_set(struct nft_batch *b, enum nft_set s, int family)
{
	nft_done(b, elements(b, NFT_MSG_GETSETELEM, NLM_F_DUMP, nft_set_name(s, family)));
}

/* ---- what comes back ---- */

static void
read_element(const struct nlattr *element, struct nft_info *info)
{
	const struct nlattr *attr[NL_TYPES];
	uint8_t udata[2 + sizeof(info->owner)];
	const size_t len = mnl_attr_get_payload_len(element);
	uint64_t left;

	nl_attrs(mnl_attr_get_payload(element), len, attr);
	info->addr.family = 0;
	nl_get_addr(nl_inside(attr[NFTA_SET_ELEM_KEY], NFTA_DATA_VALUE), &info->addr);
	info->owner = 0;
	if (nl_get(attr[NFTA_SET_ELEM_USERDATA], udata, sizeof(udata)) && udata[0] == UDATA_OWNER)
		memcpy(&info->owner, &udata[2], sizeof(info->owner));
	info->left = NFT_NO_END;
	if (nl_get(attr[NFTA_SET_ELEM_EXPIRATION], &left, sizeof(left)) &&
	    be64toh(left) < NFT_NO_END)
		info->left = (svip_ms)be64toh(left);
	info->print = svip_hash(mnl_attr_get_payload(element), len);
	info->kind = NFT_ELEMENT;
}

static bool
read_message(const struct nlmsghdr *nlh, struct nft_info *info, const struct nlattr **elements)
{
	const struct nlattr *attr[NL_TYPES];

	info->interrupted = (nlh->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
	info->more = (nlh->nlmsg_flags & NLM_F_MULTI) != 0 && nlh->nlmsg_type != NLMSG_DONE;
	if (nlh->nlmsg_type == NLMSG_ERROR || nlh->nlmsg_type == NLMSG_DONE) {
		info->kind = NFT_ANSWER;
		return nl_error(nlh, &info->error);
	}
	if (nlh->nlmsg_type >> 8 != NFNL_SUBSYS_NFTABLES ||
	    nl_read(nlh, sizeof(struct nfgenmsg), attr) == NULL)
		return true;
	switch (nlh->nlmsg_type & 0xff) {
	case NFT_MSG_NEWGEN:
		if (nl_get(attr[NFTA_GEN_ID], &info->generation, sizeof(info->generation)))
			info->kind = NFT_GENERATION;
		break;
	case NFT_MSG_NEWTABLE:
		if (attr[NFTA_TABLE_NAME] == NULL ||
		    mnl_attr_validate(attr[NFTA_TABLE_NAME], MNL_TYPE_NUL_STRING) < 0)
			break;
		info->kind = NFT_NAME;
		info->name = mnl_attr_get_str(attr[NFTA_TABLE_NAME]);
		break;
	case NFT_MSG_NEWRULE:
		info->kind = NFT_RULE;
		info->print = svip_hash(mnl_nlmsg_get_payload_offset(nlh, sizeof(struct nfgenmsg)),
		    mnl_nlmsg_get_payload_len(nlh) - sizeof(struct nfgenmsg));
		break;
	case NFT_MSG_NEWSETELEM:
		*elements = attr[NFTA_SET_ELEM_LIST_ELEMENTS];
		break;
	}
	return true;
}

static void
read_elements(const struct nlattr *list, struct nft_info *info,
    void (*each)(void *, const struct nft_info *), void *ctx)
{
	const struct nlattr *at = mnl_attr_get_payload(list);
	const char *end = (const char *)at + mnl_attr_get_payload_len(list);

	for (; mnl_attr_ok(at, (int)(end - (const char *)at)); at = mnl_attr_next(at)) {
		read_element(at, info);
		each(ctx, info);
	}
}

bool
nft_parse(const void *in, size_t len, void (*each)(void *, const struct nft_info *), void *ctx)
{
	const struct nlmsghdr *nlh;

	while ((nlh = nl_next(&in, &len)) != NULL) {
		struct nft_info info = { .kind = NFT_OTHER, .seq = nlh->nlmsg_seq };
		const struct nlattr *elements = NULL;

		if (!read_message(nlh, &info, &elements))
			return false;
		if (elements != NULL)
			read_elements(elements, &info, each, ctx);
		else
			each(ctx, &info);
	}
	return len == 0;
}
