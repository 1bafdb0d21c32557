/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Refuses a server that would lose the new password at a restart, or could not be given it. Must
 * change nothing. Only this host's files are in sight, which is why the first step runs everywhere.
 */
#include "password_in.h"

#include "svipctl/redis_conf.h"
#include "svipctl/redis_file.h"
#include "svipctl/shared/local.h"
#include "svipctl/units.h"
#include "util/text.h"
#include "wire/config_reply.h"

struct check {
	struct password *p;
	struct password_server *s;
};

/* ---- the running server ---- */

static void
check_user(const struct check *c, const char *setting, const char *user)
{
	if (user[0] != '\0' && strcmp(user, "default") != 0)
		password_fail(c->p,
		    text_of(
		        "%s logs in to the others as the ACL user %s (%s), and this command changes only the user default: " PASSWORD_BY_HAND,
		        c->s->name, markup_escape(user), setting));
}

static void
check_running(const struct check *c)
{
	struct password *p = c->p;
	struct password_server *s = c->s;

	if (s->master != NULL) {
		check_user(c, "masteruser", password_server_get(p, s, "masteruser"));
		password_server_probe(p, s, "CONFIG SET", "svipctl-password dry-run");
		password_server_probe(p, s, "CONFIG REWRITE", "dry-run");
	} else {
		password_server_probe(p, s, "SENTINEL SET", "svipctl-password dry run");
	}
	if (!password_server_changes(p, s))
		return;
	if (s->master == NULL)
		check_user(c, "sentinel-user", password_server_get(p, s, "sentinel-user"));
	password_server_probe(p, s, "ACL SETUSER", "default dry-run");
	password_server_probe(p, s, "CLIENT KILL", "dry run");
	(void)password_server_ask(p, s, "ACL LOG 0");
}

/* ---- its files ---- */

static void __attribute__((noreturn))
refuse_override(const struct check *c, const char *where, const char *setting)
{
	password_fail(c->p,
	    text_of(
	        "%s has %s in %s, which would undo the change at a restart: move it into %s, or " PASSWORD_BY_HAND,
	        c->s->name, setting, where, c->s->file));
}

static bool
has_setting(const char *path, const char *name)
{
	struct redis_conf_setting setting;

	(void)redis_conf_find(path, name, NULL, &setting);
	return setting.is_found;
}

/* A rewrite changes only the main file, and these lines add up, or belong to one master each. */
static void
on_include(void *ctx, const char *path)
{
	const struct check *c = ctx;
	const char *const names[] = { "user default", "sentinel sentinel-pass",
		"sentinel auth-pass" };

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (has_setting(path, names[i]))
			refuse_override(c, markup_escape(path), names[i]);
	}
}

/* Sentinel does not show its auth-user. */
static void
on_line(void *ctx, const char *line)
{
	const struct check *c = ctx;
	char word[4][PATH_MAX];

	for (int i = 0; i < 4; i++)
		(void)redis_file_read_word(&line, word[i]);
	if (strcasecmp(word[0], "sentinel") == 0 && strcasecmp(word[1], "auth-user") == 0 &&
	    password_scope_has_master_named(c->p, word[2]))
		check_user(c, "auth-user", word[3]);
}

static void
on_finding(void *ctx, enum redis_conf_verdict verdict, const char *text, const char *next)
{
	const struct check *c = ctx;

	if (verdict != REDIS_CONF_ROLE)
		password_fail(c->p,
		    text_of(
		        "%s may not save a password safely: %s. See svipctl check, or " PASSWORD_BY_HAND,
		        c->s->name, markup_plain(text)));
}

static void
check_redis_files(struct check *c)
{
	static const char *const names[][2] = { { "requirepass", NULL },
		{ "masterauth", "primaryauth" }, { "masteruser", "primaryuser" } };
	const redisReply *stats = password_server_ask(c->p, c->s, "INFO commandstats");
	const struct redis_conf_server server = { c->s->file,
		config_reply_accepts_duplicates(c->s->info),
		config_reply_modules_at_start(config_reply_modules(c->s->info), stats) };
	struct redis_conf_setting setting;

	redis_conf_check(&server, 1, on_finding, c);
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		(void)redis_conf_find(c->s->file, names[i][0], names[i][1], &setting);
		if (setting.is_overridden)
			refuse_override(c, "an included file", names[i][0]);
	}
}

/* Returns the first option of the unit's command that has a login, or NULL. */
static const char *
find_argument(const json_t *unit)
{
	static const char *const names[] = { "requirepass", "masterauth", "primaryauth",
		"masteruser", "primaryuser", "user", "sentinel auth-pass", "sentinel auth-user",
		"sentinel sentinel-pass", "sentinel sentinel-user" };
	char value[PATH_MAX];

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (units_find_option(unit, names[i], value))
			return names[i];
	}
	return NULL;
}

/*
 * Redis overwrites its command line, and a script may hide it from systemd. A masterauth that no
 * file has then shows it. The new one can only come from a run that has ended before it saved.
 */
static bool
has_unsaved_masterauth(const struct check *c)
{
	const char *running = password_server_get(c->p, c->s, "masterauth");

	return running[0] != '\0' && strcmp(running, c->p->secret) != 0 &&
	       !has_setting(c->s->file, "masterauth") && !has_setting(c->s->file, "primaryauth");
}

static void
check_command_line(const struct check *c, json_t *units, pid_t pid)
{
	const char *name = find_argument(units_find_server(units, pid, c->s->file));

	if (name != NULL)
		refuse_override(c, "the command line of its unit", text_of("--%s", name));
	if (c->s->master != NULL && has_unsaved_masterauth(c))
		password_fail(c->p,
		    text_of(
		        "%s has a masterauth that is not in %s. If that comes from its command line, it would undo the change at a restart. Move it into that file, or " PASSWORD_BY_HAND,
		        c->s->name, c->s->file));
}

/* In a container, a server has other files at the same paths. */
static bool
has_visible_files(const struct check *c, pid_t pid)
{
	struct redis_conf_setting id;

	if (c->s->master != NULL)
		return local_shares_system(pid, password_server_get(c->p, c->s, "dir"), c->s->file);
	return redis_conf_find(c->s->file, "sentinel myid", NULL, &id) == NULL &&
	       strstr(id.value, c->s->id) != NULL;
}

static void
check_local(struct check *c, json_t *units)
{
	pid_t pid = (pid_t)server_info_number(c->s->info, "process_id");

	if (!has_visible_files(c, pid))
		password_fail(c->p,
		    text_of(
		        "the files of %s are out of sight, as in a container or without root: run this command as root, or " PASSWORD_BY_HAND,
		        c->s->name));
	redis_conf_visit(c->s->file, &(struct redis_conf_visitor){ on_line, on_include, c });
	if (c->s->master != NULL)
		check_redis_files(c);
	check_command_line(c, units, pid);
}

void
password_check_servers(struct password *p)
{
	static json_t *units; /* static: a failure exits, and that is no leak */

	units = units_read();
	if (units == NULL && units_have_systemd())
		password_fail(
		    p, "systemd does not answer, so the servers' command lines are unknown");
	PASSWORD_EACH(s, p) {
		struct check c = { p, s };

		check_running(&c);
		if (s->is_local)
			check_local(&c, units);
	}
	json_decref(units);
}
