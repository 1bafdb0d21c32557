/* SPDX-License-Identifier: BSD-2-Clause */
/* Asks Redis for its role and its INFO, and reports the replies. Must not act on a reply. */
#include "redis_server_in.h"

#include <string.h>

#include "os/clock.h"
#include "wire/hiredis_codec.h"

enum {
	LOG_EVERY_MS = 10000,
	/* The most ROLE commands that may be pending on one connection. */
	ROLES_OUT_MAX = 4,
	SAMPLE_SECTIONS = SECTION_PERSISTENCE | SECTION_REPLICATION | SECTION_KEYSPACE,
	FULL_SECTIONS = SAMPLE_SECTIONS | SECTION_SERVER | SECTION_STATS,
};

/* ---- ROLE ---- */

/* Only a reply counts as connected, because a Redis that rejects svipd also accepts connections. */
void
redis_server_log_state(struct link *l, bool up, const char *word, const char *error)
{
	if (l->said && l->said_up == up)
		return;
	if (!up && !log_allowed(&l->limit, LOG_EVERY_MS)) /* rate-limit a flapping connection */
		return;
	l->said = true;
	l->said_up = up;
	if (up)
		log_info("redis %s: connected", svip_host_shown(&l->host));
	else
		log_warning("redis %s: %s: %s", svip_host_shown(&l->host), word, error);
}

static void
report_aof(const struct link *l, const struct redisReply *reply, svip_ms asked)
{
	enum reply_aof aof = replication_reply_aof(reply);

	if (l->set->owner->aof != NULL &&
	    (aof != AOF_UNKNOWN || replication_reply_forbidden(reply)))
		l->set->owner->aof(l->instance, asked, aof);
}

/*
 * Handles INFO persistence. A Redis that is loading refuses clients, but ROLE may already say
 * master. An error tells nothing, so the next ROLE comes with this question again.
 */
static void
on_loading(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;

	if (reply == NULL)
		return;
	report_aof(l, reply, asked);
	l->loading_hidden = replication_reply_forbidden(reply);
	if (reply->type == REDIS_REPLY_ERROR)
		return;
	l->loaded = !replication_reply_loading(reply);
}

static void
on_role(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct link *l = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];
	bool master, was_busy = l->fault == REPLY_BUSY;

	l->out--;
	if (reply == NULL)
		return;
	l->fault = sentinel_reply_role(reply, &master);
	l->upstream = sentinel_reply_upstream(reply);
	if (l->fault == REPLY_FINE)
		rkeep_proved(ctx);
	l->replica = l->fault == REPLY_FINE && !master;
	/* If svipd may send ROLE but not INFO, ROLE alone is believed. */
	if (l->fault == REPLY_FINE && l->loading_hidden)
		l->loaded = true;
	if (l->fault == REPLY_FINE && master && !l->loaded) {
		master = false;
		l->fault = REPLY_LOADING;
	}
	reply_text(reply, l->fault, text);
	redis_server_log_state(l, l->fault == REPLY_FINE || l->fault == REPLY_LOADING,
	    reply_fault_word(l->fault), text);
	l->set->owner->role(l->instance, asked, master, l->fault, CONN_ERROR_NONE, text);
	/* During a long script, Redis answers the permission checks with BUSY, too. */
	if (was_busy && l->fault == REPLY_FINE)
		redis_server_try(l->set, l->instance);
	if (l->again)
		redis_server_ask_role(l);
}

void
redis_server_ask_role(struct link *l)
{
	l->again = l->out >= ROLES_OUT_MAX;
	if (l->again || (!l->loaded && rconn_ask(l->keep.conn, RCONN_WORDS("INFO", "persistence"),
	                                   on_loading, 0) != 0))
		return;
	redis_server_read_other_port(l);
	l->role_asked = clock_ms();
	l->out += rconn_ask(l->keep.conn, RCONN_WORDS("ROLE"), on_role, 0) == 0;
}

void
redis_server_poll_role(struct link *l, svip_ms age_ms, svip_ms now)
{
	if (now - l->role_asked < age_ms)
		return;
	if (l->aof_wanted)
		rconn_command(l->keep.conn, RCONN_WORDS("INFO", "persistence"), on_loading, 0);
	l->aof_wanted = false;
	repl_pings_poll(&l->pings);
	redis_server_ask_role(l);
}

void
redis_server_poll(struct redis_server *set, int instance)
{
	struct link *l = &set->link[instance];

	if (l->keep.up)
		redis_server_ask_role(l);
	else
		rkeep_hint(&l->keep);
}

struct reply_upstream
redis_server_upstream(const struct redis_server *set, int instance)
{
	return set->link[instance].upstream;
}

void
redis_server_refresh_aof(struct redis_server *set, int instance)
{
	set->link[instance].aof_wanted = !set->link[instance].loading_hidden;
}

/* ---- INFO ---- */

/* Handles a reply to INFO. `tag` is the caller's callback. */
static void
on_info(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	static struct replication_info info;
	struct link *l = ((struct rkeep *)ctx)->ctx;
	enum reply_fault fault = replication_reply_info(reply, &info);
	char text[REPLY_TEXT_MAX];

	report_aof(l, reply, asked);
	info.min_replicas = l->min_replicas;
	markup_set_server(info.server, MARKUP_LOCAL);
	l->info_denied = fault == REPLY_NO_AUTH || fault == REPLY_NO_PERMISSION;
	if (info.run_id[0] != '\0')
		strcpy(l->run_id, info.run_id);
	else if (fault == REPLY_FINE)
		strcpy(info.run_id, l->run_id);
	((redis_server_told *)(uintptr_t)tag)(
	    l->instance, asked, &info, fault, reply_text(reply, fault, text));
}

static void
on_info_for_config(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	static struct replication_info info;
	struct link *l = ((struct rkeep *)ctx)->ctx;

	if (replication_reply_info(reply, &info) != REPLY_FINE || !info.needs_replicas ||
	    redis_server_read_min_replicas(l) != 0 ||
	    rconn_ask(l->keep.conn, RCONN_WORDS("INFO", "replication"), on_info, tag) != 0)
		on_info(ctx, tag, reply, asked);
}

/*
 * Sends the INFO of a sample. If the regular ROLE is nearly due, it goes into the same write, so
 * that a master which is sampled needs no poll of its own.
 */
static int
sample(struct link *l, bool full, redis_server_told *told)
{
	struct rconn *conn = l->keep.conn;
	unsigned sections = full || l->run_id[0] == '\0' ? FULL_SECTIONS : SAMPLE_SECTIONS;
	int rc = info_query_queue(conn, &l->style, sections, on_info, (uintptr_t)told);

	if (rc == 0 && !full)
		redis_server_poll_role(l, l->set->conf->lease_ms * 7 / 20, clock_ms());
	rconn_flush(conn);
	return rc;
}

int
redis_server_info(
    struct redis_server *set, int instance, enum redis_server_info what, redis_server_told *told)
{
	struct link *l = &set->link[instance];
	struct rconn *conn = l->keep.conn;

	if (what == INFO_SAMPLE || what == INFO_ALL)
		return sample(l, what == INFO_ALL, told);
	return rconn_ask(conn, RCONN_WORDS("INFO", "replication"),
	    what == INFO_CONFIG ? on_info_for_config : on_info, (uintptr_t)told);
}

static void
on_memory(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct link *l = ((struct rkeep *)ctx)->ctx;
	struct readiness_writes memory;

	if (reply == NULL)
		return;
	readiness_reply_writes(reply, &memory);
	if (memory.used_memory != 0)
		((redis_server_memory *)(uintptr_t)tag)(l->instance, &memory);
}

int
redis_server_read_memory(struct redis_server *set, int instance, redis_server_memory *told)
{
	return rconn_ask(
	    set->link[instance].keep.conn, RCONN_WORDS("INFO"), on_memory, (uintptr_t)told);
}
