/* SPDX-License-Identifier: BSD-2-Clause */
/* Opens and closes a probe's connection. Must not send anything, nor reconnect by itself. */
#include "probe.h"

#include <stdio.h>

#include "os/clock.h"

static void
on_up(void *ctx)
{
	struct probe *p = ctx;

	p->up = true;
	if (p->owner->up != NULL)
		p->owner->up(p);
}

static void
on_down(void *ctx, enum rconn_why why, const char *text)
{
	struct probe *p = ctx;
	char copy[RCONN_TEXT_MAX];

	/* Copy `text`, because closing the connection frees it. */
	snprintf(copy, sizeof(copy), "%s", text);
	p->error = rconn_error(p->conn);
	p->retry = clock_ms() + p->owner->retry_ms;
	probe_close(p);
	if (p->owner->down != NULL)
		p->owner->down(p, why, copy);
}

bool
probe_open(struct probe *p, struct ev_loop *loop, const struct probe_owner *owner,
    const struct set_auth *auth, const struct svip_addr *addr, uint16_t port)
{
	static const struct rconn_owner events = { .up = on_up, .down = on_down };

	if (port != p->port || !svip_addr_same(addr, &p->addr)) {
		probe_close(p);
		p->addr = *addr;
		p->port = port;
		p->retry = 0;
	}
	if (p->conn != NULL || clock_ms() < p->retry)
		return p->conn != NULL;
	p->owner = owner;
	p->error = CONN_ERROR_NONE;
	p->conn = rconn_open(loop,
	    &(struct rconn_conf){ .addr = *addr,
	        .port = port,
	        .vrf = p->vrf,
	        .host = p->name,
	        .auth = auth,
	        .connect_ms = owner->limit_ms,
	        .command_ms = owner->limit_ms },
	    &events, p);
	return p->conn != NULL;
}

bool
probe_open_host(struct probe *p, struct ev_loop *loop, const struct probe_owner *owner,
    const struct set_auth *auth, const struct svip_host *host)
{
	struct svip_addr addr;

	return svip_host_addr(host, &addr) && probe_open(p, loop, owner, auth, &addr, host->port);
}

void
probe_close(struct probe *p)
{
	struct rconn *conn = p->conn;

	p->conn = NULL;
	p->up = false;
	rconn_close(conn);
}

bool
probe_idle(const struct probe *p)
{
	return p->up && rconn_oldest(p->conn) == SVIP_NEVER;
}
