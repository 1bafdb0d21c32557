/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds and reads messages of connection tracking. Must not trust a length that it has not
 * checked. */
#include "ct_msg.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>

#include "nl_msg.h"

size_t
ct_put_dump(void *out, uint32_t seq)
{
	const struct nfgenmsg g = { .nfgen_family = AF_UNSPEC, .version = NFNETLINK_V0 };
	struct nlmsghdr *h = nl_put(
	    out, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP, seq, &g, sizeof(g));

	mnl_attr_put_u32(h, CTA_STATUS, htonl(IPS_DST_NAT));
	return h->nlmsg_len;
}

static bool
read_address(const struct nlattr *ip, int v4, int v6, struct svip_addr *a)
{
	return nl_get_addr(nl_inside(ip, v4), a) || nl_get_addr(nl_inside(ip, v6), a);
}

static bool
read_port(const struct nlattr *proto, int type, uint16_t *port)
{
	bool there = nl_get(nl_inside(proto, type), port, sizeof(*port));

	*port = ntohs(*port);
	return there;
}

/* Returns true if the connection was closed or reset. conntrack keeps such entries for a while. */
static bool
is_over(const struct nlattr *info)
{
	uint8_t state;

	return nl_get(nl_inside(nl_inside(info, CTA_PROTOINFO_TCP), CTA_PROTOINFO_TCP_STATE),
	           &state, 1) &&
	       state >= TCP_CONNTRACK_TIME_WAIT;
}

/* Fills *info and returns true if the entry is an open TCP connection that goes through DNAT. */
static bool
read_connection(const struct nlattr *attr[NL_TYPES], struct ct_info *info)
{
	const struct nlattr *back = attr[CTA_TUPLE_REPLY], *ip = nl_inside(back, CTA_TUPLE_IP),
	                    *proto = nl_inside(back, CTA_TUPLE_PROTO);
	uint32_t status;
	uint8_t number;

	return nl_get(attr[CTA_STATUS], &status, sizeof(status)) &&
	       (ntohl(status) & IPS_DST_NAT) != 0 &&
	       nl_get(nl_inside(proto, CTA_PROTO_NUM), &number, 1) && number == IPPROTO_TCP &&
	       !is_over(attr[CTA_PROTOINFO]) &&
	       read_address(nl_inside(attr[CTA_TUPLE_ORIG], CTA_TUPLE_IP), CTA_IP_V4_DST,
	           CTA_IP_V6_DST, &info->to) &&
	       read_port(nl_inside(attr[CTA_TUPLE_ORIG], CTA_TUPLE_PROTO), CTA_PROTO_DST_PORT,
	           &info->to_port) &&
	       read_address(ip, CTA_IP_V4_SRC, CTA_IP_V6_SRC, &info->server.addr) &&
	       read_address(ip, CTA_IP_V4_DST, CTA_IP_V6_DST, &info->client.addr) &&
	       info->client.addr.family == info->server.addr.family &&
	       read_port(proto, CTA_PROTO_SRC_PORT, &info->server.port) &&
	       read_port(proto, CTA_PROTO_DST_PORT, &info->client.port);
}

static bool
read_message(const struct nlmsghdr *nlh, struct ct_info *info)
{
	const struct nlattr *attr[NL_TYPES];

	if (nlh->nlmsg_type == NLMSG_ERROR || nlh->nlmsg_type == NLMSG_DONE) {
		info->kind = CT_DONE;
		return nl_error(nlh, &info->error);
	}
	if (nlh->nlmsg_type != (NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_NEW))
		return true;
	if (nl_read(nlh, sizeof(struct nfgenmsg), attr) == NULL)
		return false;
	if (read_connection(attr, info))
		info->kind = CT_TRANSLATED;
	return true;
}

bool
ct_parse(const void *in, size_t len, void (*each)(void *, const struct ct_info *), void *ctx)
{
	const struct nlmsghdr *nlh;

	while ((nlh = nl_next(&in, &len)) != NULL) {
		struct ct_info info = { .kind = CT_OTHER, .seq = nlh->nlmsg_seq };

		if (!read_message(nlh, &info))
			return false;
		each(ctx, &info);
	}
	return len == 0;
}
