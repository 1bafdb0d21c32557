/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends one command on a new connection. Must not keep the connection, or send more than the ACL in
 * svipd.conf(5) allows.
 */
#include "auth_probe.h"

#include "probe.h"
#include "wire/hiredis_codec.h"
#include "wire/sentinel_reply.h"

enum { LIMIT_MS = 2000 };

static struct {
	struct probe probe;
	const char *command;
	auth_probe_told *told;
	int tag;
	struct tls_expiry expiry;
} at;

void
auth_probe_stop(void)
{
	probe_close(&at.probe);
}

static void
on_answer(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	char text[REPLY_TEXT_MAX];

	if (reply == NULL)
		return;
	reply_text(reply, reply->type == REDIS_REPLY_ERROR ? REPLY_ERROR : REPLY_FINE, text);
	probe_close(&at.probe);
	at.told(at.tag, CONN_ERROR_NONE, text, at.expiry);
}

static void
on_up(struct probe *p)
{
	at.expiry = rconn_expiry(p->conn);
	rconn_ask(p->conn, RCONN_WORDS(at.command), on_answer, 0);
}

static void
on_down(struct probe *p, enum rconn_why why, const char *text)
{
	at.told(at.tag, p->error, text, at.expiry);
}

bool
auth_probe_try(struct ev_loop *loop, const struct svip_host *host, const char *name,
    const struct set_auth *auth, const char *command, auth_probe_told *told, int tag)
{
	static const struct probe_owner owner = { LIMIT_MS, 0, on_up, on_down };

	if (at.probe.conn != NULL)
		return false;
	at.command = command;
	at.told = told;
	at.tag = tag;
	at.probe.name = name;
	at.expiry = (struct tls_expiry){ 0 };
	return probe_open_host(&at.probe, loop, &owner, auth, host);
}
