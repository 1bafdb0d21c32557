/* SPDX-License-Identifier: BSD-2-Clause */
/* Builds and reads sock_diag messages. Must not trust a length that it has not checked. */
#include "diag_msg.h"

#include <assert.h>
#include <libmnl/libmnl.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <string.h>

#include "nl_msg.h"

enum { ANY_PORT = -1, ALL_BITS = 0xfff };

/*
 * The TCP states that are dumped by default: all but listeners, closed sockets, and those whose FIN
 * the client has acknowledged.
 */
static const uint32_t states =
    ALL_BITS & ~(1u << TCP_LISTEN | 1u << TCP_CLOSE | 1u << TCP_TIME_WAIT | 1u << TCP_FIN_WAIT2);

/* ---- the filter ---- */

/*
 * A program for the kernel (inet_diag_bc_run()). Each operation says how many bytes further,
 * counted from itself, the next one is: `yes` if it is true, `no` if not. The program's end accepts
 * the socket, and the place 4 bytes behind the end refuses it. inet_diag_bc_audit() wants every
 * operation to be reachable by `yes` alone, which is one byte. So a match goes on to a jump, which
 * always takes its `no` and leads to the end, as in ss:
 *
 *     local is A?  yes: +1 operation        no: +2
 *     jump to the end
 *     local is B?  yes: the end             no: refused
 *
 * The program is written backwards, from its end: this puts one condition in front of the `after`
 * bytes at `next`, and returns where it begins.
 */
static uint8_t *
put_condition(uint8_t *next, const struct svip_addr *a, size_t after)
{
	const struct inet_diag_hostcond cond = { .family = a->family == 4 ? AF_INET : AF_INET6,
		.prefix_len = (uint8_t)(8 * svip_addr_len(a)),
		.port = ANY_PORT };
	const size_t len = sizeof(struct inet_diag_bc_op) + sizeof(cond) + svip_addr_len(a);
	const struct inet_diag_bc_op jump = { .code = INET_DIAG_BC_JMP,
		.yes = sizeof(jump),
		.no = (uint16_t)(sizeof(jump) + after) };
	const struct inet_diag_bc_op op = { .code = INET_DIAG_BC_S_COND,
		.yes = (uint8_t)len,
		.no = (uint16_t)(len + sizeof(jump)) };

	if (after > 0) {
		next -= sizeof(jump);
		memcpy(next, &jump, sizeof(jump));
	}
	next -= len;
	memcpy(next, &op, sizeof(op));
	memcpy(next + sizeof(op), &cond, sizeof(cond));
	memcpy(next + sizeof(op) + sizeof(cond), a->bytes, svip_addr_len(a));
	return next;
}

size_t
diag_put_dump(void *out, uint32_t seq, int state, const struct svip_addr *a, int n)
{
	uint8_t room[SVIP_ADDRESSES_MAX * 32], *end = room + sizeof(room), *filter = end;
	const struct inet_diag_req req = { .idiag_states = state != 0 ? 1u << state : states };
	struct nlmsghdr *nlh = nl_put(out, TCPDIAG_GETSOCK, NLM_F_DUMP, seq, &req, sizeof(req));

	assert(n <= SVIP_ADDRESSES_MAX);
	for (int i = n - 1; i >= 0; i--)
		filter = put_condition(filter, &a[i], (size_t)(end - filter));
	if (n > 0)
		mnl_attr_put(nlh, INET_DIAG_REQ_BYTECODE, (size_t)(end - filter), filter);
	return nlh->nlmsg_len;
}

size_t
diag_put_destroy(void *out, uint32_t seq, const struct diag_socket *s)
{
	const struct inet_diag_req_v2 req = { .sdiag_family = s->family,
		.sdiag_protocol = IPPROTO_TCP,
		.idiag_states = states,
		.id = s->id };

	return nl_put(out, SOCK_DESTROY, 0, seq, &req, sizeof(req))->nlmsg_len;
}

struct svip_addr
diag_local(const struct diag_socket *s)
{
	const void *src = s->id.idiag_src;

	return s->family == AF_INET ? svip_addr_make(4, src) : svip_addr_from6(src);
}

struct svip_addr
diag_remote(const struct diag_socket *s)
{
	const void *dst = s->id.idiag_dst;

	return s->family == AF_INET ? svip_addr_make(4, dst) : svip_addr_from6(dst);
}

/* ---- reading ---- */

static bool
read_message(const struct nlmsghdr *nlh, struct diag_info *info)
{
	const struct nlattr *attr[NL_TYPES];
	const struct inet_diag_msg *m;

	switch (nlh->nlmsg_type) {
	case TCPDIAG_GETSOCK:
		m = nl_read(nlh, sizeof(*m), attr);
		if (m == NULL)
			return false;
		info->kind = DIAG_SOCKET;
		info->socket = (struct diag_socket){ .family = m->idiag_family, .id = m->id };
		(void)nl_get(attr[INET_DIAG_SKV6ONLY], &info->only6, sizeof(info->only6));
		/* A listener's send queue is its backlog (tcp_diag_get_info()). */
		info->owner =
		    (struct diag_owner){ .uid = m->idiag_uid, .backlog = m->idiag_wqueue };
		(void)nl_get(
		    attr[INET_DIAG_CGROUP_ID], &info->owner.cgroup, sizeof(info->owner.cgroup));
		return true;
	case NLMSG_ERROR:
	case NLMSG_DONE:
		info->kind = DIAG_END;
		return nl_error(nlh, &info->error);
	default:
		return true;
	}
}

bool
diag_parse(const void *in, size_t len, void (*each)(void *, const struct diag_info *), void *ctx)
{
	const struct nlmsghdr *nlh;

	while ((nlh = nl_next(&in, &len)) != NULL) {
		struct diag_info info = { .kind = DIAG_OTHER, .seq = nlh->nlmsg_seq };

		if (!read_message(nlh, &info))
			return false;
		each(ctx, &info);
	}
	return len == 0;
}
