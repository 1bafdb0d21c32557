/* SPDX-License-Identifier: BSD-2-Clause */
/* Helpers for the table of causes: they format texts and classify errors, but diagnose nothing. */
#include <stdio.h>
#include <string.h>

#include "cause_in.h"
#include "os/script_run.h"
#include "status/node_report.h"

bool
cause_set_text(struct cause *c, const char *text)
{
	text_fit(c->text, sizeof(c->text), text);
	svip_clean(c->text, strlen(c->text), c->text, sizeof(c->text));
	return true;
}

bool
cause_set_next(struct cause *c, const char *next)
{
	markup_fit(c->next, sizeof(c->next), next);
	return true;
}

const char *
cause_severity_word(enum cause_severity severity)
{
	static const char *const words[] = {
		[CAUSE_NOTE] = "note", [CAUSE_WARNING] = "warning", [CAUSE_CRITICAL] = "critical"
	};

	return words[severity];
}

int
cause_master_node(const struct report *r, int instance)
{
	return report_master(r, instance).node;
}

int
cause_sole_master_node(const struct report *r, int instance)
{
	int found = -1;

	for (int p = 0; p < r->core->conf.n_nodes; p++) {
		if (node_report_of(r->core, &r->slot[instance], instance, p, r->now).redis !=
		    NODE_REDIS_MASTER)
			continue;
		if (found != -1)
			return -1;
		found = p;
	}
	return found;
}

const char *
cause_whose(const struct cause *c)
{
	return c->about == CAUSE_OF_INSTANCE   ? c->conf->name
	       : c->about == CAUSE_OF_SENTINEL ? text_host(&c->set->sentinel[c->index])
	       : c->about == CAUSE_OF_PEER     ? text_addr(&c->set->node[c->index])
	                                       : "";
}

/*
 * Returns true if the server has recently answered without TLS. A TLS port closes such a connection
 * without a message, but so does a server that exits, or a proxy in front of it.
 */
static bool
may_be_restarting(const struct cause *c)
{
	enum { RESTART_MS = 15000 };
	svip_ms ms;

	if (c->about == CAUSE_OF_SENTINEL) {
		ms = c->report->sentinel[c->index].last_reply_ms;
		return c->set->sentinel_auth.tls == NULL && ms >= 0 && ms < RESTART_MS;
	}
	return set_redis_auth(c->set, c->conf)->tls == NULL && c->slot->redis_plain_at != 0 &&
	       c->report->now - c->slot->redis_plain_at < RESTART_MS;
}

enum cause_error
cause_error(const struct cause *c)
{
	/* Prefixes of error texts from Redis, Sentinel and the C library; never svipd's own. */
	static const struct {
		const char *begin;
		enum cause_error error;
	} codes[] = {
		{ "NOAUTH", ERROR_PASSWORD },
		{ "WRONGPASS", ERROR_PASSWORD },
		{ "ERR AUTH", ERROR_PASSWORD },
		{ "ERR Client sent AUTH", ERROR_PASSWORD }, /* Redis 5 */
		{ "ERR invalid password", ERROR_PASSWORD }, /* Redis 5 */
		{ "NOPERM", ERROR_ACL },
		{ "ERR max number of clients", ERROR_FULL },
		{ "DENIED", ERROR_PROTECTED },
		{ "LOADING", ERROR_LOADING },
		{ "BUSY ", ERROR_BUSY },
		{ "ERR unknown command", ERROR_NO_SENTINEL },
	};

	const char *text = cause_conn_error_text(c);

	switch (cause_conn_error(c)) {
	case CONN_ERROR_REFUSED:
		return ERROR_REFUSED;
	case CONN_ERROR_FULL:
		return ERROR_FULL;
	case CONN_ERROR_TLS:
		return may_be_restarting(c) ? ERROR_OTHER : ERROR_TLS;
	case CONN_ERROR_TLS_UNSUPPORTED:
	case CONN_ERROR_TLS_SILENT:
	case CONN_ERROR_TLS_OWN_EXPIRED:
		return ERROR_TLS;
	case CONN_ERROR_DUPLICATE:
		return ERROR_TWIN;
	case CONN_ERROR_TIMEOUT:
	case CONN_ERROR_NONE:
		break;
	}
	if (c->about == CAUSE_OF_INSTANCE && c->slot->redis.role == ROLE_LOADING)
		return ERROR_LOADING;
	for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
		if (strncmp(text, codes[i].begin, strlen(codes[i].begin)) != 0)
			continue;
		return codes[i].error == ERROR_NO_SENTINEL && c->about == CAUSE_OF_INSTANCE
		           ? ERROR_OTHER
		           : codes[i].error;
	}
	return text[0] != '\0' ? ERROR_OTHER : ERROR_NONE;
}

static const char *
last_error(const struct cause *c, enum conn_error *code)
{
	const struct slot_errors *t;

	if (c->about == CAUSE_OF_SENTINEL) {
		const struct sentinel_status *st = &c->report->sentinel[c->index];
		const char *login = c->report->snapshot->sentinel_login[c->index];

		/*
		 * Prefer the error of the last test login if the Sentinel is up. st->error can then
		 * only be about the pub/sub connection, and says less.
		 */
		if (!st->up || *login == '\0') {
			*code = st->error_code;
			return st->error;
		}
		*code = c->report->snapshot->sentinel_login_code[c->index];
		return login;
	}
	t = c->slot->errors;
	*code = t->redis_error[0] != '\0' ? t->redis_error_code : t->login_code;
	return t->redis_error[0] != '\0' ? t->redis_error : t->login;
}

const char *
cause_conn_error_text(const struct cause *c)
{
	enum conn_error code;

	return last_error(c, &code);
}

enum conn_error
cause_conn_error(const struct cause *c)
{
	enum conn_error code;

	return *last_error(c, &code) != '\0' ? code : CONN_ERROR_NONE;
}

const char *
cause_cli(const struct cause *c, int sentinel)
{
	const struct settings *set = c->set;
	const struct svip_host *h =
	    sentinel != CLI_REDIS ? &set->sentinel[sentinel] : &c->conf->redis;

	return markup_cli(set,
	    sentinel != CLI_REDIS ? &set->sentinel_auth : set_redis_auth(set, c->conf), h->name,
	    h->port);
}

const char *
cause_cli_at(const struct cause *c, const struct svip_host *redis)
{
	return markup_cli(c->set, set_redis_auth(c->set, c->conf), redis->name, redis->port);
}

const char *
cause_script(const char *script)
{
	char copy[SET_PATH_MAX], *word[RUN_WORDS_MAX], line[TEXT_MAX] = "";
	int n;

	snprintf(copy, sizeof(copy), "%s", script);
	n = script_run_words(copy, word);
	for (int i = 0; i < n; i++)
		snprintf(line + strlen(line), sizeof(line) - strlen(line), "%s%s", i > 0 ? " " : "",
		    text_shell(word[i]));
	return text_of("%s", n > 0 ? line : text_shell(script));
}

const char *
cause_cli_best(const struct cause *c)
{
	const struct best_copy *best = &c->slot->readiness.best;

	return markup_cli(c->set, set_redis_auth(c->set, c->conf),
	    best->addr.family != 0 ? text_addr(&best->addr) : "REPLICA",
	    best->port ?: c->conf->redis.port);
}

bool
report_auto_failover_paused(const struct report *r)
{
	int first = core_after(r->core, -1);

	return r->set->auto_failover && first != -1 && r->slot[first].snapshot.auto_failover_paused;
}
