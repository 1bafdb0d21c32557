/* SPDX-License-Identifier: BSD-2-Clause */
/* Why Redis or a Sentinel doesn't let svipd in: passwords and TLS. */
#include <string.h>

#include "cause_in.h"

/* A Sentinel, or the local Redis. */
struct server {
	const char *who, *keys; /* keys: "sentinel" or "redis", as in svipd.conf's keys */
	const char *address;
	const struct set_auth *auth;
};

static struct server
server(const struct cause *c)
{
	const struct settings *set = c->set;

	if (c->about == CAUSE_OF_SENTINEL)
		return (struct server){ "Sentinel", "sentinel", text_host(&set->sentinel[c->index]),
			&set->sentinel_auth };
	return (struct server){ "the local Redis", "redis", text_host(&c->conf->redis),
		set_redis_auth(set, c->conf) };
}

/* Returns true if most Sentinels accept the password that this Sentinel refuses. */
static bool
most_accept_password(const struct cause *c)
{
	int n = c->set->n_sentinels, good = 0;
	struct svip_addr a;

	/* A Sentinel that is listed by host name gets no test login, so it does not count. */
	for (int s = 0; c->about == CAUSE_OF_SENTINEL && s < n; s++)
		good += svip_host_addr(&c->set->sentinel[s], &a) && c->report->sentinel[s].up &&
		        *c->report->snapshot->sentinel_login[s] == '\0';
	return good > n / 2;
}

/* Returns true if another instance uses the same password file, and its Redis accepts it. */
static bool
serves_another(const struct cause *c)
{
	if (c->about == CAUSE_OF_SENTINEL)
		return false;
	CORE_EACH(i, c->core) {
		const struct slot *other = &c->report->slot[i];

		if (i != c->index && other->errors->redis_error[0] == '\0' &&
		    other->errors->login[0] == '\0' &&
		    strcmp(set_redis_auth(c->set, other->conf)->file,
		        set_redis_auth(c->set, c->conf)->file) == 0)
			return true;
	}
	return false;
}

/* Returns a step that stores a password, which neither ps nor the shell's history then shows. */
static const char *
store_password(const struct cause *c, const char *file)
{
	const char *quoted = text_shell(file);

	return text_of(
	    "run this, and type the password, which the group %s can then read: «(umask 027; head -n 1 >%s; chgrp %s %s)»",
	    text_shell(c->set->group_name), quoted, text_shell(c->set->group_name), quoted);
}

/*
 * Extends the next step to the other nodes, whose files are usually copies of this one's. A node
 * that is left out cannot check a replica, so the next failover would wait for Sentinel.
 */
static void
advise_other_nodes(struct cause *c)
{
	if (c->set->n_nodes > 1)
		cause_next(c,
		    "%s. Do the same on every node that shows this error, which is usually all of them",
		    c->next);
}

/* Writes the next step for a master that needs a password of its own. */
static void
advise_own_password(struct cause *c)
{
	const char *file = text_of("/etc/svipd/redis-%s.password", c->conf->name);

	cause_next(c,
	    "its password differs from that of another master: on every node, %s; in svipd.conf, vip \"%s\": redis-password-file = \"%s\"; then: «svipctl config apply %s»",
	    store_password(c, file), c->conf->name, file, text_shell(c->set->file));
}

/* Puts the repair of a host that was off before the advice in c->next. */
static void
advise_missed_change(struct cause *c)
{
	if (c->about == CAUSE_OF_SENTINEL)
		cause_next(c,
		    "if a host has missed a change of the password, follow \"Passwords\" in OPERATE.md there, with «svipctl password --sentinel»; otherwise %s",
		    c->next);
}

static bool
needless_password(struct cause *c, const struct server *s, const char *error)
{
	if (c->about != CAUSE_OF_SENTINEL && s->auth == &c->conf->redis_auth)
		cause_next(c,
		    "in svipd.conf, remove redis-user and redis-password-file from vip \"%s\", or set a password on the server (requirepass), which all its clients then need, too",
		    c->conf->name);
	else if (serves_another(c))
		cause_next(c,
		    "in svipd.conf, move redis-password-file into the vip blocks of the masters that have a password, or set one on this server (requirepass), which all its clients then need, too");
	else
		cause_next(c,
		    "remove %s-password-file from svipd.conf, or set a password on the server (requirepass), which all its clients then need, too",
		    s->keys);
	advise_other_nodes(c);
	return cause_say(c, "%s %s has no password, but svipd.conf sets one for it: %s", s->who,
	    s->address, error);
}

static bool
wrong_password(struct cause *c, const struct server *s, const char *error)
{
	if (serves_another(c)) {
		advise_own_password(c);
	} else if (most_accept_password(c)) {
		cause_next(c,
		    "svipd uses one password for all Sentinels: give this Sentinel the same one as the others, which is in %s",
		    text_shell(s->auth->file));
	} else {
		cause_next(c,
		    "put its password into %s (svipd uses one for all %s), then: «svipctl reload»",
		    text_shell(s->auth->file),
		    c->about == CAUSE_OF_SENTINEL ? "Sentinels"
		                                  : text_of("servers of %s", c->conf->name));
		advise_other_nodes(c);
	}
	advise_missed_change(c);
	return cause_say(
	    c, "%s %s rejects the password in %s: %s", s->who, s->address, s->auth->file, error);
}

/*
 * Reports a password that is missing, wrong or not needed. Connections that were opened before the
 * password changed keep working, so the error may otherwise show only at a failover.
 */
bool
cause_password(struct cause *c)
{
	const struct server s = server(c);
	const char *error = cause_conn_error_text(c), *what = s.keys;

	if (strstr(error, "without any password") != NULL ||
	    strstr(error, "no password is set") != NULL)
		return needless_password(c, &s, error);
	if (s.auth->file[0] != '\0')
		return wrong_password(c, &s, error);
	if (serves_another(c)) {
		advise_own_password(c);
	} else {
		cause_next(c,
		    "%s; in svipd.conf: %s-password-file = \"/etc/svipd/%s.password\"; then: «svipctl reload»",
		    store_password(c, text_of("/etc/svipd/%s.password", what)), what, what);
		advise_other_nodes(c);
	}
	advise_missed_change(c);
	return cause_say(c, "%s %s requires a password, but svipd.conf sets none for it: %s", s.who,
	    s.address, error);
}

/*
 * The kernel accepts connections for a server that hangs, so that looks like one without TLS. Puts
 * that possibility before the advice in c->next. Always returns true.
 */
static bool
advise_on_silent_handshake(struct cause *c, const struct server *s)
{
	cause_next(c,
	    "if it has worked with these settings, it probably hangs, for example %s: see its log. "
	    "If it has not, %s",
	    c->about == CAUSE_OF_SENTINEL ? "on its disk or in a DNS lookup"
	                                  : "in a slow command or on its disk",
	    c->next);
	return cause_say(c,
	    "%s %s does not answer the TLS handshake: it hangs, or does not support TLS on that port",
	    s->who, s->address);
}

/* Reports that the TLS handshake fails, or that only one of svipd and the server uses TLS. */
bool
cause_tls(struct cause *c)
{
	const struct server s = server(c);
	const char *error = cause_conn_error_text(c);
	bool silent = cause_conn_error(c) == CONN_ERROR_TLS_SILENT;

	if (s.auth->tls == NULL) {
		if (c->set->tls.ca_file[0] != '\0')
			cause_next(c,
			    "remove `with` from the tls block of svipd.conf, so that it applies to all servers; then: «svipctl reload»");
		else
			cause_next(c,
			    "in svipd.conf: tls { ca-file = \"/etc/svipd/ca.crt\" }, using the file in ‹redis›.conf's tls-ca-cert-file; add with = \"%s\" if the other servers do not use TLS; then: «svipctl reload»",
			    s.keys);
		return cause_say(c,
		    "%s %s closes the connection and probably requires TLS, but svipd.conf does not enable TLS for it",
		    s.who, s.address);
	}
	if (silent || cause_conn_error(c) == CONN_ERROR_TLS_UNSUPPORTED) {
		cause_next(c,
		    "check whether it uses another port for TLS (tls-port); otherwise %s; then: «svipctl reload»",
		    c->set->sentinel_auth.tls == NULL || c->set->redis_auth.tls == NULL
		        ? "remove the tls block from svipd.conf"
		        : text_of("set in the tls block of svipd.conf: with = \"%s\"",
		              c->about == CAUSE_OF_SENTINEL ? "redis" : "sentinel"));
		if (silent)
			return advise_on_silent_handshake(c, &s);
		return cause_say(c,
		    "%s %s does not support TLS on that port, but svipd.conf requires it", s.who,
		    s.address);
	}
	if (cause_conn_error(c) == CONN_ERROR_TLS_OWN_EXPIRED)
		cause_next(
		    c, "renew %s, then: «svipctl reload»", text_shell(c->set->tls.cert_file));
	else
		cause_next(c, "«openssl s_client -connect %s -CAfile %s»", text_shell(s.address),
		    text_shell(c->set->tls.ca_file));
	return cause_say(c, "the TLS handshake with %s %s fails: %s", s.who, s.address, error);
}
