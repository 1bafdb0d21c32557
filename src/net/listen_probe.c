/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds out whether a listening socket would accept a connection. Must not connect to it. */
#include "listen_probe.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>

#include "tcp_list.h"

struct search {
	const struct svip_addr *addr;
	uint16_t port;
	int result; /* the result for listen_probe_at() */
};

static void
on_socket(void *ctx, const struct diag_info *info)
{
	static const struct svip_addr any4 = { .family = 4 }, any6 = { .family = 6 };
	struct search *s = ctx;
	struct svip_addr local;
	bool at;

	if (ntohs(info->socket.id.idiag_sport) != s->port)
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
	struct search s = { .addr = addr, .port = port, .result = -1 };

	return tcp_list(TCP_LISTEN, NULL, 0, on_socket, &s) != 0 ? -1 : s.result;
}
