/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Pauses writes, closes connections and demotes Redis when told to. Must not decide that itself, or
 * write to Redis' data.
 */
#include "redis_server_in.h"

#include <stdio.h>

#include "wire/hiredis_codec.h"

/* ---- writes ---- */

/* Handles the reply to CLIENT PAUSE or UNPAUSE. `tag` is the `ms` to pass to writes(). */
static void
on_pause_reply(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];
	enum reply_fault fault = REPLY_FINE;
	svip_ms ms = (svip_ms)tag;

	if (reply == NULL)
		fault = REPLY_NO_CONNECTION;
	else if (reply->type == REDIS_REPLY_ERROR)
		fault = reply_error_fault(reply);
	l->set->owner->writes(l->instance, ms, fault, reply_text(reply, fault, text));
}

int
redis_server_pause(struct redis_server *set, int instance, svip_ms ms)
{
	char number[24];

	snprintf(number, sizeof(number), "%lld", (long long)ms);
	return rconn_ask(set->link[instance].keep.conn,
	    RCONN_WORDS("CLIENT", "PAUSE", number, "WRITE"), on_pause_reply, (uint64_t)ms);
}

int
redis_server_unpause(struct redis_server *set, int instance)
{
	return rconn_ask(
	    set->link[instance].keep.conn, RCONN_WORDS("CLIENT", "UNPAUSE"), on_pause_reply, 0);
}

static void
on_guarded(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	if (reply != NULL && reply->type == REDIS_REPLY_ERROR)
		on_pause_reply(ctx, (uint64_t)-1, reply, asked);
}

int
redis_server_pause_quietly(struct redis_server *set, int instance, svip_ms ms)
{
	char number[24];

	snprintf(number, sizeof(number), "%lld", (long long)ms);
	return rconn_ask(set->link[instance].keep.conn,
	    RCONN_WORDS("CLIENT", "PAUSE", number, "WRITE"), on_guarded, 0);
}

void
redis_server_suspend_pings(struct redis_server *set, int instance, svip_ms ms)
{
	if (set->link[instance].config_access == CONFIG_DONE)
		repl_pings_suspend(&set->link[instance].pings, ms);
}

void
redis_server_resume_pings(struct redis_server *set, int instance)
{
	repl_pings_resume(&set->link[instance].pings);
	rconn_flush(set->link[instance].keep.conn);
}

/* ---- clients ---- */

void
redis_server_on_kill_reply(void *ctx, uint64_t tried, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];
	enum reply_fault fault;

	if (reply == NULL)
		return;
	fault = reply->type == REDIS_REPLY_INTEGER ? REPLY_FINE : REPLY_ERROR;
	l->set->owner->ended(
	    l->instance, tried ? -1 : (int)reply->integer, fault, reply_text(reply, fault, text));
}

/* Queues CLIENT KILL LADDR, without flushing. */
static int
kill_clients_at(struct link *l, const char *laddr)
{
	return rconn_command(l->keep.conn, RCONN_WORDS("CLIENT", "KILL", "LADDR", laddr),
	    redis_server_on_kill_reply, false);
}

int
redis_server_kill_clients(
    struct redis_server *set, int instance, const struct set_instance *conf, svip_ms ms)
{
	struct link *l = &set->link[instance];
	char laddr[SVIP_TEXT_MAX + 32];

	for (int i = 0; i < conf->n_addresses; i++) {
		const char *addr = svip_addr_shown(&conf->address[i]);
		bool v6 = conf->address[i].family == 6;

		/*
		 * Format the address as Redis does (anetFormatAddr() in anet.c). On a dual-stack
		 * socket an IPv4 address appears as ::ffff:ADDRESS, so send that form too.
		 */
		snprintf(laddr, sizeof(laddr), v6 ? "[%s]:%u" : "%s:%u", addr, l->host.port);
		if (kill_clients_at(l, laddr) != 0 || v6)
			continue;
		snprintf(laddr, sizeof(laddr), "[::ffff:%s]:%u", addr, l->host.port);
		kill_clients_at(l, laddr);
	}
	/* Send all commands in one write, so that Redis executes them all before it replies. */
	return rconn_wait(l->keep.conn, ms);
}

/* ---- demotion ---- */

static void
on_ignored(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
}

static void
on_demoted(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;

	redis_server_note_rewrite(l, reply);
	l->set->owner->demoted(l->instance, false, REPLY_FINE, "");
}

static void
on_replicaof(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];

	if (reply == NULL)
		return;
	if (reply->type == REDIS_REPLY_ERROR) {
		l->set->owner->demoted(l->instance, false,
		    replication_reply_forbidden(reply) ? REPLY_NO_PERMISSION : REPLY_ERROR,
		    reply_text(reply, REPLY_ERROR, text));
		return;
	}
	repl_pings_resume(&l->pings); /* before CONFIG REWRITE */
	redis_server_drop_clients(l->set, l->instance);
	rconn_command(l->keep.conn, RCONN_WORDS("CLIENT", "KILL", "TYPE", "pubsub"), on_ignored, 0);
	redis_server_ask_role(l);
	rconn_ask(l->keep.conn, RCONN_WORDS("CONFIG", "REWRITE"), on_demoted, 0);
}

int
redis_server_demote(struct redis_server *set, int instance, const struct svip_host *master)
{
	char port[8];

	snprintf(port, sizeof(port), "%u", master->port);
	/* The operator may have set another period meanwhile, which must not be overwritten. */
	repl_pings_poll(&set->link[instance].pings);
	return rconn_ask(set->link[instance].keep.conn,
	    RCONN_WORDS("REPLICAOF", master->name, port), on_replicaof, 0);
}

int
redis_server_relink(struct redis_server *set, int instance, const struct svip_host *master)
{
	struct rconn *conn = set->link[instance].keep.conn;
	char port[8];

	snprintf(port, sizeof(port), "%u", master->port);
	return rconn_command(conn, RCONN_WORDS("REPLICAOF", "NO", "ONE"), on_ignored, 0)
	           ?: rconn_ask(conn, RCONN_WORDS("REPLICAOF", master->name, port),
	                  redis_server_on_replicaof_tried, 0);
}

void
redis_server_drop_clients(struct redis_server *set, int instance)
{
	(void)rconn_command(set->link[instance].keep.conn,
	    RCONN_WORDS("CLIENT", "KILL", "TYPE", "normal"), on_ignored, 0);
}

int
redis_server_drop_replicas(struct redis_server *set, int instance)
{
	return rconn_ask(set->link[instance].keep.conn,
	    RCONN_WORDS("CLIENT", "KILL", "TYPE", "slave"), on_ignored, 0);
}
