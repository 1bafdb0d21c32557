/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads and changes the settings of a local Redis. Must never send CONFIG REWRITE: that would drop
 * the edits of redis.conf that Redis has not loaded, and save somebody's temporary settings.
 */
#include "tune_in.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include "os/same_file.h"
#include "svipctl/field.h"
#include "svipctl/units.h"
#include "util/text.h"
#include "wire/readiness_reply.h"

/* ---- connections and replies ---- */

const char *
tune_check_reply(const struct conn *c, const redisReply *reply)
{
	if (reply == NULL)
		return text_of("%s", c->why);
	return reply->type == REDIS_REPLY_ERROR ? text_of("it answers \"%.200s\"", reply->str)
	                                        : NULL;
}

const char *
tune_connect(struct conn *c, const struct set_auth *auth, const struct svip_host *host)
{
	redisReply *reply;
	const char *why;

	conn_open(c, auth->tls, host);
	if (auth->password[0] == '\0')
		return c->failure == CONN_FINE ? NULL : text_of("%s", c->why);
	reply = conn_auth(c, auth->user[0] != '\0' ? auth->user : NULL, auth->password);
	why = tune_check_reply(c, reply);
	freeReplyObject(reply);
	/* That error repeats the arguments, and so the password. */
	if (why != NULL && strstr(why, "unknown command") != NULL)
		return "it does not know the command AUTH";
	return why;
}

/* The longest value is a replica's line, which has its host name. */
enum { INFO_VALUE_MAX = 512 };

const char *
tune_info_text(const redisReply *info, const char *name)
{
	char value[INFO_VALUE_MAX];

	return config_reply_field(info, name, value, sizeof(value)) ? text_of("%s", value) : "";
}

long long
tune_info_number(const redisReply *info, const char *name)
{
	const char *text = tune_info_text(info, name);

	return text[0] != '\0' ? strtoll(text, NULL, 10) : -1;
}

/* The server tests the permission before it rejects these arguments. */
const char *
tune_check_permission(struct conn *c, const char *word)
{
	redisReply *reply = conn_command(c, "%s SET svipctl-tune dry run", word);
	bool may = reply != NULL && strncmp(reply->str ?: "", "NOPERM", strlen("NOPERM")) != 0;
	const char *why = may ? NULL : tune_check_reply(c, reply);

	freeReplyObject(reply);
	return why;
}

/* ---- settings ---- */

const char *
tune_server_cli(const struct tune *t, const struct tune_server *s)
{
	const struct set_instance *in = s->instance;

	return markup_cli(t->set, set_redis_auth(t->set, in), in->redis.name, in->redis.port);
}

const char *
tune_get_setting(struct conn *c, const char *name, const char **value)
{
	redisReply *reply = conn_command(c, "CONFIG GET %s", name);
	const char *why = tune_check_reply(c, reply);

	*value = NULL;
	if (why == NULL && reply->type == REDIS_REPLY_ARRAY && reply->elements == 2)
		*value = text_of("%s", reply->element[1]->str ?: "");
	freeReplyObject(reply);
	return why;
}

const char *
tune_server_get(struct tune_server *s, const char *name, const char **value)
{
	return tune_get_setting(&s->conn, name, value);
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
	const char *why = tune_check_reply(&s->conn, reply);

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
	const char *why = tune_check_permission(&s->conn, "CONFIG");

	if (why != NULL)
		tune_leave(t, s->name, name, why,
		    "give the login in svipd.conf '+config|set'; " TUNE_AGAIN);
	return why == NULL;
}

/* ---- files, with the permissions of its user ---- */

bool
tune_server_find_user(const struct tune_server *s, long long *user, long long *group)
{
	const char *status = text_of("/proc/%d/status", (int)s->pid);

	*user = tune_file_read_number(status, "Uid:");
	*group = tune_file_read_number(status, "Gid:");
	return *user != -1 && *group != -1;
}

/* Redis names the files, and its user owns their directories. So root must not open them. */
static bool
assume_user(const struct tune_server *s)
{
	long long user, group;

	if (!tune_server_find_user(s, &user, &group))
		return false;
	(void)setfsgid((gid_t)group);
	(void)setfsuid((uid_t)user);
	return true;
}

static void
resume_own_user(void)
{
	(void)setfsuid(geteuid());
	(void)setfsgid(getegid());
}

int
tune_server_try_open(const struct tune_server *s, const char *path, int flags)
{
	int fd, error;

	if (!assume_user(s))
		return ESRCH;
	fd = open(path, flags | O_CLOEXEC, 0600);
	error = fd == -1 ? errno : 0;
	resume_own_user();
	if (fd != -1)
		close(fd);
	return error;
}

/* The file has no name, and so leaves no trace. Not every file system has such files. */
int
tune_server_try_making_file(const struct tune_server *s, const char *directory)
{
	const char *as_redis_sees_it = text_of("/proc/%d/root%s", (int)s->pid, directory);
	int error = tune_server_try_open(s, as_redis_sees_it, O_TMPFILE | O_WRONLY);

	return error == EOPNOTSUPP ? 0 : error;
}

const char *
tune_server_append(const struct tune_server *s, const char *lines)
{
	const char *why;

	if (!assume_user(s))
		return "its process has ended";
	why = tune_file_append(s->file, lines, false);
	resume_own_user();
	return why;
}

/* ---- the process, its file and its unit ---- */

/* In a container, Redis has another number for its process, and other files at the same paths. */
bool
tune_shares_system(long long pid, const char *directory, const char *file)
{
	if (!is_same_file(text_of("/proc/%lld/ns/net", pid), "/proc/self/ns/net"))
		return false;
	if (file[0] != '\0' && !is_same_file(text_of("/proc/%lld/root%s", pid, file), file))
		return false;
	if (directory != NULL)
		return is_same_file(text_of("/proc/%lld/cwd", pid), directory);
	return strstr(tune_file_find_line(text_of("/proc/%lld/comm", pid), "") ?: "", "-server") !=
	       NULL;
}

static void
find_process(struct tune *t, struct tune_server *s, const redisReply *info, const char *directory)
{
	long long pid = tune_info_number(info, "process_id");
	struct redis_conf_setting unused;
	const char *why;

	(void)config_reply_file(info, s->file, sizeof(s->file));
	if (tune_shares_system(pid, directory, s->file))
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

/* The process tells more than the file, with which two units may run a Redis. */
const json_t *
tune_find_unit(json_t *units, pid_t pid, const char *file)
{
	const json_t *unit, *by_file = NULL;
	const char *name;

	json_object_foreach(units, name, unit) {
		if (field_is(unit, "MainPID", text_of("%d", (int)pid)))
			return unit;
		if (by_file == NULL && file[0] != '\0' && units_runs_server(unit, file))
			by_file = unit;
	}
	return by_file;
}

static const char *
check_version(const redisReply *info)
{
	const char *version = tune_info_text(info, "redis_version");

	return strverscmp(version, "6.2") < 0
	           ? text_of("its version is %s, and tune needs 6.2 or later", version)
	           : NULL;
}

static const char *
identify(struct tune *t, struct tune_server *s)
{
	redisReply *info = conn_command(&s->conn, "INFO");
	const char *why = tune_check_reply(&s->conn, info) ?: check_version(info);
	const char *directory;
	bool valkey = tune_info_text(info, "valkey_version")[0] != '\0';

	if (why == NULL && tune_info_number(info, "loading") == 1)
		why = "it is loading its data";
	if (why == NULL) {
		(void)tune_server_get(s, "dir", &directory);
		markup_set_server(valkey ? MARKUP_VALKEY : MARKUP_REDIS, MARKUP_LOCAL);
		s->before_7 = config_reply_accepts_duplicates(info);
		find_process(t, s, info, directory);
		s->unit = s->pid != 0 ? tune_find_unit(t->units, s->pid, s->file) : NULL;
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
	why = tune_connect(&s->conn, set_redis_auth(t->set, in), &in->redis) ?: identify(t, s);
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
	why = tune_connect(&s->conn, set_redis_auth(t->set, s->instance), &s->instance->redis);
	info = conn_command(&s->conn, "INFO server");
	why = why ?: tune_check_reply(&s->conn, info);
	if (why == NULL && tune_info_number(info, "process_id") != s->pid)
		why = "it has restarted";
	freeReplyObject(info);
	return why;
}
