/* SPDX-License-Identifier: BSD-2-Clause */
/* Tests whether Redis would accept svipd's commands, before they matter. Must change nothing. */
#include "redis_server_in.h"

#include "wire/hiredis_codec.h"

static void
on_pause_tried(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];
	enum reply_fault fault;

	if (reply == NULL)
		return;
	fault = reply->type == REDIS_REPLY_ERROR ? reply_error_fault(reply) : REPLY_FINE;
	l->set->owner->writes(l->instance, -1, fault, reply_text(reply, fault, text));
}

void
redis_server_on_replicaof_tried(
    void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];

	if (reply == NULL)
		return;
	if (replication_reply_forbidden(reply))
		l->set->owner->demoted(
		    l->instance, true, REPLY_NO_PERMISSION, reply_text(reply, REPLY_ERROR, text));
	else
		l->set->owner->demoted(l->instance, true, REPLY_FINE, "");
}

/* This reply comes before that to CONFIG SET, and discards earlier refusals. */
static void
on_config_get_tried(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;

	if (reply != NULL)
		l->config_access = CONFIG_DONE;
	redis_server_note_config_access(l, reply);
}

static void
on_config_set_tried(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	redis_server_note_config_access(((struct rkeep *)ctx)->ctx, reply);
}

/*
 * Sends commands that change nothing, but that Redis refuses if it would refuse the real ones: a
 * pause of 0 ms, a CLIENT KILL that matches no connection, and REPLICAOF and CONFIG SET with a
 * value that is not a number.
 */
void
redis_server_try(struct redis_server *set, int instance)
{
	struct link *l = &set->link[instance];

	if (!l->keep.up || set->conf->observe)
		return;
	if (set->conf->hold_writes)
		rconn_command(
		    l->keep.conn, RCONN_WORDS("CLIENT", "PAUSE", "0", "WRITE"), on_pause_tried, 0);
	rconn_command(l->keep.conn, RCONN_WORDS("CLIENT", "KILL", "LADDR", "0.0.0.0:0"),
	    redis_server_on_kill_reply, true);
	if (set->conf->n_nodes > 1) {
		rconn_command(l->keep.conn, RCONN_WORDS("REPLICAOF", "svipd", "permission-check"),
		    redis_server_on_replicaof_tried, 0);
		rconn_command(l->keep.conn, RCONN_WORDS("CONFIG", "GET", "replica-priority"),
		    on_config_get_tried, 0);
		rconn_command(l->keep.conn,
		    RCONN_WORDS("CONFIG", "SET", "replica-priority", "permission-check"),
		    on_config_set_tried, 0);
		repl_pings_check(&l->pings);
	}
	rconn_flush(l->keep.conn);
}
