/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads and changes the settings of a local Redis. Must never send CONFIG REWRITE: that would drop
 * the edits of redis.conf that Redis has not loaded, and save somebody's temporary settings.
 */
#include "tune_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "svipctl/units.h"
#include "util/text.h"
#include "wire/readiness_reply.h"

/* ---- settings ---- */

const char *
tune_server_cli(const struct tune *t, const struct tune_server *s)
{
	const struct set_instance *in = s->instance;

	return markup_cli(t->set, set_redis_auth(t->set, in), in->redis.name, in->redis.port);
}

const char *
tune_server_get(struct tune_server *s, const char *name, const char **value)
{
	return server_get_setting(&s->conn, name, value);
}

long long
tune_server_get_number(struct tune_server *s, const char *name)
{
	const char *value;

	(void)tune_server_get(s, name, &value);
	return value != NULL ? strtoll(value, NULL, 10) : -1;
}

const char *
tune_server_set(struct tune_server *s, const char *name, const char *value)
{
	redisReply *reply = conn_command(&s->conn, "CONFIG SET %s %s", name, value);
	const char *why = server_check_reply(&s->conn, reply);

	freeReplyObject(reply);
	return why;
}

bool
tune_server_has_config(struct tune *t, struct tune_server *s)
{
	redisReply *reply = conn_command(&s->conn, "CONFIG GET port");
	bool is_renamed = readiness_reply_unknown_command(reply);

	freeReplyObject(reply);
	if (is_renamed)
		tune_leave(t, s->name, "CONFIG",
		    "the command CONFIG is renamed, so tune can neither read nor change this server's settings",
		    "forbid it with an ACL for your clients instead of rename-command, and restart this Redis; " TUNE_AGAIN
		    ". Or apply \"Recommended settings\" in OPERATE.md by hand, which does not end this message");
	return !is_renamed;
}

bool
tune_server_may_set(struct tune *t, struct tune_server *s, const char *name)
{
	const char *why = server_check_permission(&s->conn, "CONFIG");

	if (why != NULL)
		tune_leave(t, s->name, name, why,
		    "give the login in svipd.conf '+config|set'; " TUNE_AGAIN);
	return why == NULL;
}

const char *
tune_server_append(const struct tune_server *s, const char *lines)
{
	struct local_user user;

	if (!local_find_user(s->pid, &user))
		return "its process has ended";
	local_assume_user(&user);
	return local_resume_own_user(tune_file_append(s->file, lines, false));
}

/* ---- the process, its file and its unit ---- */

static void
find_process(struct tune *t, struct tune_server *s, const redisReply *info, const char *directory)
{
	long long pid = server_info_number(info, "process_id");
	struct redis_conf_setting unused;
	const char *why;

	(void)config_reply_file(info, s->file, sizeof(s->file));
	if (local_shares_system(pid, directory, s->file))
		s->pid = (pid_t)pid;
	if (s->pid == 0)
		why =
		    "its process and its files are out of sight, as in a container or without root";
	else if (s->file[0] == '\0')
		why = "it has no configuration file";
	else
		why = redis_conf_find(s->file, "dir", NULL, &unused);
	if (why == NULL)
		return;
	s->file[0] = '\0';
	tune_leave(t, s->name, NULL, text_of("its settings cannot be saved: %s", why),
	    text_of(
	        "if it has a file, and has loaded every edit of it: «%s CONFIG REWRITE». That does not end this message",
	        tune_server_cli(t, s)));
}

static const char *
check_version(const redisReply *info)
{
	const char *version = server_info_text(info, "redis_version");

	return strverscmp(version, "6.2") < 0
	           ? text_of("its version is %s, and tune needs 6.2 or later", version)
	           : NULL;
}

static const char *
identify(struct tune *t, struct tune_server *s)
{
	redisReply *info = conn_command(&s->conn, "INFO");
	const char *why = server_check_reply(&s->conn, info) ?: check_version(info);
	const char *directory;
	bool valkey = server_info_text(info, "valkey_version")[0] != '\0';

	if (why == NULL && server_info_number(info, "loading") == 1)
		why = "it is loading its data";
	if (why == NULL) {
		(void)tune_server_get(s, "dir", &directory);
		markup_set_server(valkey ? MARKUP_VALKEY : MARKUP_REDIS, MARKUP_LOCAL);
		s->before_7 = config_reply_accepts_duplicates(info);
		find_process(t, s, info, directory);
		s->unit = s->pid != 0 ? units_find_server(t->units, s->pid, s->file) : NULL;
	}
	freeReplyObject(info);
	return why;
}

bool
tune_server_open(struct tune *t, struct tune_server *s, int instance)
{
	const struct set_instance *in = &t->set->instance[instance];
	const char *why;

	*s = (struct tune_server){ .instance = in, .own = &t->neighbour[instance] };
	snprintf(s->name, sizeof(s->name), "Redis %s", svip_host_shown(&in->redis));
	why = server_connect(&s->conn, set_redis_auth(t->set, in), &in->redis) ?: identify(t, s);
	if (why != NULL)
		tune_leave(t, s->name, NULL, why,
		    "make sure that it runs, and that the login in svipd.conf has +info '+config|get' '+config|set'; " TUNE_AGAIN);
	return why == NULL;
}

const char *
tune_server_reconnect(const struct tune *t, struct tune_server *s)
{
	redisReply *info;
	const char *why;

	conn_close(&s->conn);
	why = server_connect(&s->conn, set_redis_auth(t->set, s->instance), &s->instance->redis);
	info = conn_command(&s->conn, "INFO server");
	why = why ?: server_check_reply(&s->conn, info);
	if (why == NULL && server_info_number(info, "process_id") != s->pid)
		why = "it has restarted";
	freeReplyObject(info);
	return why;
}
