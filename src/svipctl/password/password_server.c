/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs in to one Redis or Sentinel, and sends it commands. Must never reconnect, and must not show
 * an error that repeats a password.
 */
#include "password_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "util/text.h"
#include "wire/config_reply.h"
#include "wire/readiness_reply.h"

/* ---- commands ---- */

static bool
is_error(const redisReply *reply, const char *part)
{
	return reply != NULL && reply->type == REDIS_REPLY_ERROR &&
	       strstr(reply->str, part) != NULL;
}

/* The previous reply may have the value of a setting such as masterauth. */
static void
keep_reply(struct password_server *s, redisReply *reply)
{
	if (s->reply != NULL && s->reply->elements == 2 && s->reply->element[1]->str != NULL)
		explicit_bzero(s->reply->element[1]->str, s->reply->element[1]->len);
	freeReplyObject(s->reply);
	s->reply = reply;
}

/* Fails if the last command has failed. An error can repeat the command's arguments. */
static void
check_reply(struct password *p, struct password_server *s, const char *words)
{
	const char *why = server_check_reply(&s->conn, s->reply);

	if (why == NULL)
		return;
	if (s->conn.failure == CONN_CLOSED && s->info != NULL && p->progress != PASSWORD_CHANGING)
		password_fail(p,
		    text_of(
		        "%s has closed the connection, as at a restart or a failover: run the same command again",
		        s->name));
	if (readiness_reply_unknown_command(s->reply))
		password_fail(
		    p, text_of("%s does not know %s, which may be renamed: " PASSWORD_BY_HAND,
		           s->name, words));
	if (is_error(s->reply, "NOPERM"))
		password_fail(p,
		    text_of("%s denies %s to the user default: " PASSWORD_BY_HAND, s->name, words));
	password_fail(p, text_of("%s: %s has failed: %s", s->name, words, why));
}

const redisReply *
password_server_ask(struct password *p, struct password_server *s, const char *format, ...)
{
	size_t len = strcspn(format, "%#");
	va_list args;

	va_start(args, format);
	keep_reply(s, conn_vcommand(&s->conn, format, args));
	va_end(args);
	check_reply(p, s, text_of("%.*s", (int)len - (format[len] != '\0'), format));
	return s->reply;
}

void
password_server_send_new(struct password *p, struct password_server *s, const char *const *words)
{
	const char *name = text_of("%s %s", words[0], words[1]);

	keep_reply(s, conn_send_secret(&s->conn, words, p->secret));
	if (is_error(s->reply, p->secret))
		password_fail(p, text_of("%s refuses %s: see its log", s->name, name));
	check_reply(p, s, name);
}

void
password_server_probe(
    struct password *p, struct password_server *s, const char *words, const char *nonsense)
{
	keep_reply(s, conn_command(&s->conn, text_of("%s %s", words, nonsense)));
	if (s->reply == NULL || readiness_reply_unknown_command(s->reply) ||
	    is_error(s->reply, "NOPERM"))
		check_reply(p, s, words);
}

const char *
password_server_get(struct password *p, struct password_server *s, const char *name)
{
	return conn_field(password_server_ask(p, s,
	                      s->master != NULL ? "CONFIG GET %s" : "SENTINEL CONFIG GET %s", name),
	    name);
}

const redisReply *
password_server_list_hashes(struct password *p, struct password_server *s)
{
	const redisReply *user = password_server_ask(p, s, "ACL GETUSER default");

	for (size_t i = 0; i + 1 < user->elements; i += 2) {
		if (strcmp(user->element[i]->str ?: "", "passwords") == 0)
			return user->element[i + 1];
	}
	password_fail(p, text_of("%s lists no passwords in ACL GETUSER", s->name));
}

/* ---- saving ---- */

static void
save_with(struct password *p, struct password_server *s, const char *words)
{
	const char *why;

	keep_reply(s, conn_command(&s->conn, words));
	why = server_check_reply(&s->conn, s->reply);
	if (why == NULL || is_error(s->reply, "not configured to use an ACL file"))
		return;
	if (s->reply == NULL || readiness_reply_unknown_command(s->reply))
		check_reply(p, s, words);
	password_fail(p,
	    text_of(
	        "%s cannot save a password, because %s fails: %s. Let it write its files and their directory, or " PASSWORD_BY_HAND,
	        s->name, words, why));
}

/* A server saves by renaming a new file. The Sentinel of Redis 6.2 answers OK if that fails. */
void
password_server_save(struct password *p, struct password_server *s)
{
	struct stat before, after;
	bool is_visible = s->is_local && stat(s->file, &before) == 0;

	if (password_server_changes(p, s))
		save_with(p, s, "ACL SAVE");
	save_with(p, s, s->master != NULL ? "CONFIG REWRITE" : "SENTINEL FLUSHCONFIG");
	if (is_visible && stat(s->file, &after) == 0 && after.st_ino == before.st_ino &&
	    after.st_mtim.tv_sec == before.st_mtim.tv_sec &&
	    after.st_mtim.tv_nsec == before.st_mtim.tv_nsec)
		password_fail(p,
		    text_of(
		        "%s cannot save a password, because it has not replaced %s. Let it write that file and its directory, or " PASSWORD_BY_HAND,
		        s->name, s->file));
}

/* ---- the login ---- */

bool
password_server_changes(const struct password *p, const struct password_server *s)
{
	return s->master != NULL || password_scope_has_sentinels(p);
}

bool
password_server_monitors(const struct password_server *s, const char *name)
{
	for (size_t i = 0; i < s->masters->elements; i++) {
		if (strcmp(conn_field(s->masters->element[i], "name"), name) == 0)
			return true;
	}
	return false;
}

/*
 * Returns false if the server wants another password. One that has none accepts any, provided that
 * the login names the user.
 */
static bool
try_password(struct password_server *s, const char *password)
{
	keep_reply(s, password[0] != '\0' ? conn_auth(&s->conn, "default", password)
	                                  : conn_command(&s->conn, "PING"));
	return !is_error(s->reply, "WRONGPASS") && !is_error(s->reply, "NOAUTH");
}

static void
log_in(struct password *p, struct password_server *s, const struct set_auth *login)
{
	if (try_password(s, login->password))
		return;
	if (!password_server_changes(p, s))
		password_fail(p,
		    text_of(
		        "%s rejects this node's password for Sentinel. If that has changed, first run svipctl password --sentinel",
		        s->name));
	if (strcmp(login->password, p->secret) == 0 || !try_password(s, p->secret))
		password_fail(p,
		    text_of(
		        "%s accepts neither this node's password nor the new one. Check for a typo. Then run svipctl password on that server's node first, or add the new password there by step 1 of \"Change a password by hand\" in OPERATE.md",
		        s->name));
}

static void
excuse_absence(struct password *p, const struct password_server *s)
{
	if (!password_scope_is_absent(p, s->host.name))
		password_fail(p,
		    text_of(
		        "%s does not answer (%s): start it, or add --absent-ok %s if its host is off. If it is gone for good, follow \"Reset the Sentinels\" in OPERATE.md",
		        s->name, s->conn.why, s->host.name));
	if (s->master == NULL && password_scope_has_sentinels(p) &&
	    !password_scope_may_be_node(p, s->host.name))
		password_fail(p,
		    text_of(
		        "%s is not at a node's address, and this command can repair only a node later. If it is on a node, also add --absent-ok with that node's address. Otherwise start it, or " PASSWORD_BY_HAND,
		        s->name));
	password_note(p->absent, s->name);
}

static void
locate(struct password_server *s)
{
	struct sockaddr_storage here, there;
	socklen_t here_len = sizeof(here), there_len = sizeof(there);
	struct svip_addr own;

	if (getsockname(s->conn.fd, (struct sockaddr *)&here, &here_len) == 0 &&
	    getpeername(s->conn.fd, (struct sockaddr *)&there, &there_len) == 0 &&
	    svip_addr_from((struct sockaddr *)&here, &own) &&
	    svip_addr_from((struct sockaddr *)&there, &s->address))
		s->is_local = svip_addr_same(&own, &s->address) || svip_addr_loopback(&s->address);
}

static redisReply *
take_reply(struct password *p, struct password_server *s, const char *words)
{
	redisReply *reply;

	(void)password_server_ask(p, s, words);
	reply = s->reply;
	s->reply = NULL;
	return reply;
}

static void
identify(struct password *p, struct password_server *s)
{
	const char *id;

	s->info = take_reply(p, s, "INFO");
	if (strverscmp(server_info_text(s->info, "redis_version"), "6.2") < 0)
		password_fail(p,
		    text_of(
		        "%s has version %s, and this command needs 6.2 or later: " PASSWORD_BY_HAND,
		        s->name, server_info_text(s->info, "redis_version")));
	if (!config_reply_file(s->info, s->file, sizeof(s->file)))
		password_fail(p,
		    text_of(
		        "%s has no configuration file in which it could save a password: " PASSWORD_BY_HAND,
		        s->name));
	if (s->master == NULL) {
		s->masters = take_reply(p, s, "SENTINEL MASTERS");
		id = password_server_ask(p, s, "SENTINEL MYID")->str ?: "";
	} else {
		id = server_info_text(s->info, "run_id");
	}
	snprintf(s->id, sizeof(s->id), "%s", id);
	locate(s);
	if (password_server_changes(p, s))
		s->is_open = password_server_list_hashes(p, s)->elements == 0;
}

struct password_server *
password_server_open(
    struct password *p, const struct set_instance *master, const struct svip_host *host)
{
	const struct set_auth *login =
	    master != NULL ? set_redis_auth(p->set, master) : &p->set->sentinel_auth;
	static struct password_server *s; /* static: a failure exits, and that is no leak */

	s = calloc(1, sizeof(*s));
	if (s == NULL)
		password_fail(p, "out of memory");
	s->master = master;
	s->host = *host;
	snprintf(s->name, sizeof(s->name), "%s %s", master != NULL ? "Redis" : "Sentinel",
	    svip_host_shown(host));
	conn_open(&s->conn, login->tls, host);
	log_in(p, s, login);
	if (s->conn.failure == CONN_UNREACHABLE || s->conn.failure == CONN_TIMED_OUT) {
		excuse_absence(p, s);
		password_server_close(s);
		return NULL;
	}
	check_reply(p, s, "AUTH");
	identify(p, s);
	return s;
}

void
password_server_close(struct password_server *s)
{
	conn_close(&s->conn);
	keep_reply(s, NULL);
	freeReplyObject(s->info);
	freeReplyObject(s->masters);
	free(s);
}
