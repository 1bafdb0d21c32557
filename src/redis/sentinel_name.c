/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks that all addresses of a DNS name reach the same Sentinel, as its IPv4 and IPv6 addresses
 * may. A name that reaches several is refused, because each node could use a different one.
 */
#include "sentinel_in.h"

#include "os/clock.h"
#include "wire/hiredis_codec.h"

#include <stdio.h>
#include <string.h>

enum {
	CONNECT_MS = 1000,
	/* The interval between two checks of a name. */
	CHECK_MS = 60000,
	/* The interval while the name is refused. */
	CHECK_REFUSED_MS = 5000,
};

static void next(struct server *);

static void
finish(struct server *s)
{
	struct name_check *n = &s->name;
	bool known = n->why[0] != '\0';

	n->again = clock_ms() + (n->found[0] != '\0' ? CHECK_REFUSED_MS : CHECK_MS);
	memcpy(n->why, n->found, sizeof(n->why));
	if (n->why[0] == '\0' || known)
		return;
	for (int i = 0; i < QUERIES; i++) {
		if (s->query[i].keep.up)
			rkeep_fail(&s->query[i].keep, RCONN_PROTOCOL, n->why, true);
	}
}

static void
answered(struct server *s, const char *id)
{
	struct name_check *n = &s->name;
	const struct svip_addr *at = &s->addr[n->at], *before;

	if (n->first == -1) {
		n->first = n->at;
		snprintf(n->id, sizeof(n->id), "%s", id);
		return;
	}
	before = &s->addr[n->first];
	/* Redis before 6.2 has no id, so accept one address of each family. */
	if (strcmp(n->id, id) == 0 && (*id != '\0' || at->family != before->family))
		return;
	snprintf(n->found, sizeof(n->found), "resolves to several %s: list %.39s and %.39s instead",
	    *id != '\0' ? "Sentinels" : "addresses", svip_addr_shown(before), svip_addr_shown(at));
}

static void
on_answer(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct server *s = ctx;
	char id[ID_MAX] = "";

	if (reply == NULL)
		return;
	if (reply->type == REDIS_REPLY_STRING && reply->len < sizeof(id))
		svip_clean(reply->str, reply->len, id, sizeof(id));
	answered(s, id);
	next(s);
}

static void
on_up(void *ctx)
{
	struct server *s = ctx;

	rconn_ask(s->name.conn, RCONN_WORDS("SENTINEL", "MYID"), on_answer, 0);
}

/* No answer at one of the addresses is no fault: IPv6 may not be in use. */
static void
on_down(void *ctx, enum rconn_why why, const char *text)
{
	next(ctx);
}

static void
next(struct server *s)
{
	static const struct rconn_owner owner = { .up = on_up, .down = on_down };
	struct name_check *n = &s->name;
	struct rconn_conf conf = { .port = s->host.port,
		.host = s->host.name,
		.auth = &s->set->conf->sentinel_auth,
		.connect_ms = CONNECT_MS,
		.command_ms = COMMAND_MIN_MS };

	rconn_close(n->conn);
	n->conn = NULL;
	while (n->found[0] == '\0' && ++n->at < s->n_addrs) {
		/* Skip loopback: on_resolved() has added this host's real address, too. */
		if (svip_addr_loopback(&s->addr[n->at]))
			continue;
		conf.addr = s->addr[n->at];
		n->conn = rconn_open(s->set->loop, &conf, &owner, s);
		if (n->conn != NULL)
			return;
	}
	finish(s);
}

void
sentinel_name_tick(struct server *s, svip_ms now)
{
	struct name_check *n = &s->name;

	if (s->n_addrs < 2)
		n->why[0] = '\0';
	if (s->n_addrs < 2 || n->conn != NULL || now < n->again)
		return;
	n->at = n->first = -1;
	n->found[0] = '\0';
	next(s);
}
