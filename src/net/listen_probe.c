/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds listening sockets with a sock_diag dump. This is rarely needed, so each call opens its own
 * netlink socket.
 */
#include "listen_probe.h"

#include <linux/netlink.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "netlink.h"
#include "wire/diag_msg.h"

struct search {
	const struct svip_addr *addr;
	uint16_t port;
	int result; /* the result for listen_probe_at() */
	bool done;
};

static void
on_socket(void *ctx, const struct diag_info *info)
{
	static const struct svip_addr any4 = { .family = 4 }, any6 = { .family = 6 };
	struct search *s = ctx;
	struct svip_addr local;
	bool at;

	s->done |= info->kind == DIAG_END;
	if (info->kind != DIAG_SOCKET || ntohs(info->socket.id.idiag_sport) != s->port)
		return;
	local = diag_local(&info->socket);
	at = svip_addr_same(&local, s->addr) ||
	     (svip_addr_same(&local, &any6) && !(s->addr->family == 4 && info->only6 != 0)) ||
	     (s->addr->family == 4 && svip_addr_same(&local, &any4));
	s->result = at || s->result == 1;
}

int
listen_probe_at(const struct svip_addr *addr, uint16_t port)
{
	static char buf[32768] __attribute__((aligned(8)));
	struct search s = { .addr = addr, .port = port, .result = -1 };
	char question[DIAG_DUMP_MAX] __attribute__((aligned(8)));
	int fd = netlink_open(NETLINK_SOCK_DIAG, 0, 0), rc;

	if (fd < 0)
		return -1;
	rc = netlink_send(fd, question, diag_put_dump(question, 1, TCP_LISTEN, NULL, 0));
	while (rc == 0 && !s.done) {
		int n = netlink_read(fd, buf, sizeof(buf));

		rc = n > 0 && diag_parse(buf, (size_t)n, on_socket, &s) ? 0 : -1;
	}
	close(fd);
	return rc != 0 ? -1 : s.result;
}
