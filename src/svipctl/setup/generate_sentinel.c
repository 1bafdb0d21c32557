/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs in to the Sentinel that the user has named, and asks it for its masters. Must not leave its
 * password in memory.
 */
#include "generate_in.h"

#include <stdlib.h>
#include <string.h>

#include "util/text.h"

enum { SENTINEL_PORT = 26379 };

/* Sentinel's password. It is wiped at exit, because any step may end the program. */
static char password[SET_SECRET_MAX];

static void
wipe_password(void)
{
	explicit_bzero(password, sizeof(password));
}

const char *
generate_get_sentinel_password(void)
{
	return password;
}

redisReply *
generate_need_answer(struct generate_conn *c, const char *about, redisReply *r)
{
	const char *why;

	if (r == NULL) {
		(void)generate_fault(c, &why);
		generate_fail(text_host(&c->host), why);
	}
	if (r->type == REDIS_REPLY_ERROR)
		generate_fail(about, r->str);
	return r;
}

struct svip_host
generate_parse_sentinel(const char *text)
{
	struct svip_host host;

	if (!svip_host_parse(text, SENTINEL_PORT, &host))
		generate_fail(text, "not HOST:PORT");
	return host;
}

/* Returns the reply to SENTINEL MASTERS, or NULL. Exits if the server is not a Sentinel. */
static redisReply *
list_masters(struct generate_found *f)
{
	redisReply *r = generate_command(&f->sentinel, "SENTINEL MASTERS");

	if (generate_is_error(r, "ERR unknown command"))
		generate_fail(text_host(&f->asked),
		    text_of(
		        "this server is not a Sentinel, because it does not know the command SENTINEL: give --sentinel the port of Sentinel, usually %d, and not that of Redis",
		        SENTINEL_PORT));
	return r;
}

static void
log_in(struct generate_found *f, const struct given *g)
{
	redisReply *r = generate_auth(&f->sentinel, g->user, password);

	/* The port may be what is wrong, and not the password. */
	if (generate_is_error(r, ""))
		freeReplyObject(list_masters(f));
	if (f->is_setup && generate_is_error(r, "WRONGPASS"))
		generate_refuse_password(
		    "Sentinel", &f->asked, g->password_file, g->user, "--sentinel-user");
	if (f->is_setup && generate_is_error(r, "ERR AUTH"))
		generate_fail(text_host(&f->asked),
		    "Sentinel requires no password: leave out --sentinel-password-file; if the password belongs to an ACL user, add --sentinel-user USER");
	freeReplyObject(generate_need_answer(&f->sentinel, text_host(&f->asked), r));
}

static void
connect_to_sentinel(struct generate_found *f, const struct given *g)
{
	atexit(wipe_password);
	f->tls = (struct generate_tls){ g->ca_file, g->cert_file, g->key_file, g->server_name };
	if (g->ca_file != NULL)
		generate_tls_begin(&f->tls, &f->asked);
	if (g->password_file != NULL) {
		generate_tls_confirm(&f->tls, g->server_name, &f->asked);
		generate_read_password(g->password_file, password);
	}
	generate_open(&f->sentinel, &f->tls, &f->asked);
	if (g->password_file != NULL)
		log_in(f, g);
}

/*
 * Returns the reply to SENTINEL MASTERS, or NULL. Prompts for the password if Sentinel requires one
 * and no file was given. `setup` also prompts for that of an ACL user, even if the default user has
 * none.
 */
static redisReply *
ask_masters(struct generate_found *f, const struct given *g)
{
	redisReply *r = list_masters(f);
	bool needs_password =
	    generate_is_error(r, "NOAUTH") || (r != NULL && f->is_setup && g->user != NULL);

	if (!needs_password || g->password_file != NULL)
		return r;
	freeReplyObject(r);
	generate_tls_confirm(&f->tls, g->server_name, &f->asked);
	if (!generate_prompt(text_of("Password of Sentinel %s: ", text_host(&f->asked)), password))
		generate_fail(g->sentinel,
		    f->is_setup
		        ? "Sentinel requires a password: type it at a terminal, or add --sentinel-password-file FILE"
		        : "requires a password (NOAUTH): put it into a file, and add --sentinel-password-file " GENERATE_SENTINEL_FILE);
	log_in(f, g);
	return list_masters(f);
}

void
generate_find_masters(struct generate_found *f, const struct given *g)
{
	connect_to_sentinel(f, g);
	f->reply = ask_masters(f, g);
	if (f->is_setup && generate_is_error(f->reply, "NOPERM"))
		generate_fail(g->sentinel,
		    text_of(
		        "the user %s may not list the masters: give it the permission '+sentinel|masters', or name another with --sentinel-user",
		        g->user ?: "default"));
	generate_need_answer(&f->sentinel, g->sentinel, f->reply);
	if (g->user != NULL && g->user[0] != '\0' && !f->sentinel.logged_in)
		generate_fail("--sentinel-user",
		    "needs --sentinel-password-file, too; or leave it out, as this Sentinel requires no password");
	generate_masters_choose(&f->masters, f->reply, &f->sentinel, g);
	if (f->masters.n == 0)
		generate_fail(text_host(&f->asked), "monitors no master that svipd could follow");
}
