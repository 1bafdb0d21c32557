/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Predicts whether the next start of a Redis would load the append-only file that it writes now.
 * Must go by what that start would read, which includes edits that Redis has not loaded.
 */
#include "tune_in.h"

#include <stdio.h>
#include <sys/stat.h>

#include "os/same_file.h"
#include "svipctl/redis_file.h"
#include "svipctl/units.h"
#include "util/text.h"
#include "wire/readiness_reply.h"

#define CORRECT_THAT "correct that; " TUNE_AGAIN

/* ---- the files ---- */

const char *
tune_start_locate_files(struct tune_server *s, struct tune_aof_files *files)
{
	const char *directory, *subdirectory, *name, *why;

	why = tune_server_get(s, "dir", &directory) ?:
	    tune_server_get(s, "appenddirname", &subdirectory) ?:
	    tune_server_get(s, "appendfilename", &name);
	if (why != NULL || directory == NULL || name == NULL)
		return why ?: "it does not say where its append-only file is";
	snprintf(files->directory, sizeof(files->directory), "%s", directory);
	snprintf(files->name, sizeof(files->name), "%s%s%s", subdirectory ?: "",
	    subdirectory != NULL ? "/" : "", name);
	snprintf(files->index, sizeof(files->index), "%s/%s%s", files->directory, files->name,
	    subdirectory != NULL ? ".manifest" : "");
	return NULL;
}

/* Redis 6.2 has an empty file until then. */
bool
tune_start_has_files(const struct tune_aof_files *files)
{
	struct stat st;

	return stat(files->index, &st) == 0 && st.st_size > 0;
}

/* ---- the settings on which the file depends ---- */

/*
 * The next start must have the running value of each. It reads the saved one, unless a failover has
 * saved the running one by then.
 */
struct dependency {
	const char *name;
	const char *unsafe, *effect; /* a value that has no effect without the file, or NULL */
};

static const struct dependency locations[] = {
	{ .name = "dir" },
	{ .name = "appenddirname" },
	{ .name = "appendfilename" },
	{ .name = NULL },
};

static const struct dependency rules[] = {
	{ .name = "databases" },
	{ .name = "aclfile" },
	{ .name = "auto-aof-rewrite-min-size" },
	{ "auto-aof-rewrite-percentage", "0", "the file would grow until the disk is full" },
	{ "aof-use-rdb-preamble", "no", "the file could be many times as large as the data" },
	{ "aof-load-truncated", "no", "Redis could refuse to start after a power cut" },
	{ .name = NULL },
};

/* A relative directory depends on where Redis is started, which is taken to stay the same. */
static bool
is_same_value(const struct dependency *d, const char *saved, const char *running)
{
	if (strcmp(d->name, "dir") == 0)
		return saved[0] != '/' || is_same_file(saved, running);
	return strcmp(next_start_spell_value(saved), next_start_spell_value(running)) == 0;
}

static const char *
check_dependency(struct tune_server *s, const struct dependency *d, const char **next)
{
	static struct next_start_setting saved;
	const char *running;
	const char *why =
	    tune_save_find(s, d->name, NULL, &saved) ?: tune_server_get(s, d->name, &running);

	*next = CORRECT_THAT;
	if (why != NULL || running == NULL)
		return why;
	if (!is_same_value(d, saved.word, running)) {
		*next = text_of("give %s the running value in %s; " TUNE_AGAIN, d->name,
		    saved.is_argument ? "its unit" : markup_escape(s->file));
		return text_of(
		    "it runs with %s \"%s\", but would restart with \"%s\", and the append-only file depends on that",
		    d->name, running, saved.word);
	}
	if (d->unsafe == NULL || strcmp(running, d->unsafe) != 0)
		return NULL;
	*next = text_of("set it to %s, with CONFIG SET and in %s; " TUNE_AGAIN,
	    next_start_get_built_in(d->name), markup_escape(s->file));
	return text_of("%s is %s, so %s", d->name, running, d->effect);
}

static const char *
check_dependencies(struct tune_server *s, const struct dependency *all, const char **next)
{
	const char *why = NULL;

	for (const struct dependency *d = all; why == NULL && d->name != NULL; d++)
		why = check_dependency(s, d, next);
	return why;
}

/* ---- the commands in the file ---- */

/*
 * Redis writes many commands into the file by itself, such as SELECT, and DEL for a key that has
 * expired. It does not start if one of them has another name. Each version adds to them, so this
 * lists the commands that it never writes unless a client has sent them.
 */
static bool
may_be_renamed(const char *name)
{
	static const char harmless[] =
	    " acl auth bgrewriteaof bgsave client cluster command config debug eval eval_ro evalsha"
	    " evalsha_ro failover fcall fcall_ro flushall flushdb function info keys lastsave latency"
	    " lolwut memory migrate module monitor object pfdebug pfselftest psync randomkey rename"
	    " renamenx replconf replicaof role save scan script shutdown slaveof slowlog swapdb sync ";

	return strcasestr(harmless, text_of(" %s ", name)) != NULL;
}

static void
on_line(void *renamed, const char *line)
{
	char word[PATH_MAX];

	(void)redis_file_read_word(&line, word);
	if (strcasecmp(word, "rename-command") != 0)
		return;
	(void)redis_file_read_word(&line, word);
	if (!may_be_renamed(word))
		strcpy(renamed, word);
}

/*
 * Without a unit, the command line is unknown, so this asks for what every version writes by
 * itself. Redis rejects the number of arguments before it runs a command or tests a permission.
 */
static void
ask_for_renamed_command(struct tune_server *s, char renamed[PATH_MAX])
{
	static const char *const malformed[] = { "SELECT", "MULTI x", "EXEC x", "DEL", "UNLINK",
		"PEXPIREAT", "PERSIST", "SET", "RESTORE", "HSET", "HMSET", "HDEL", "LMOVE", "LPOP",
		"RPOP", "RPOPLPUSH", "RPUSH", "SADD", "SREM", "ZADD", "ZPOPMAX", "ZPOPMIN", "XADD",
		"XCLAIM", "XGROUP", "XSETID" };

	for (size_t i = 0; i < sizeof(malformed) / sizeof(malformed[0]) && renamed[0] == '\0';
	     i++) {
		const char *line = malformed[i];
		redisReply *reply = conn_command(&s->conn, line);

		if (readiness_reply_unknown_command(reply))
			(void)redis_file_read_word(&line, renamed);
		freeReplyObject(reply);
	}
}

static const char *
check_commands(struct tune_server *s, const char **next)
{
	char renamed[PATH_MAX] = "", argument[PATH_MAX];

	redis_conf_visit(s->file, &(struct redis_conf_visitor){ on_line, NULL, renamed });
	if (units_find_option(s->unit, "rename-command", argument) != UNITS_OPTION_ABSENT)
		on_line(renamed, text_of("rename-command %s", argument));
	ask_for_renamed_command(s, renamed);
	*next =
	    "forbid that command with an ACL for your clients instead of rename-command, and restart this Redis; " TUNE_AGAIN;
	if (renamed[0] == '\0')
		return NULL;
	return text_of(
	    "the command %s is renamed. Redis may write it into the file by itself, and would then not start again",
	    renamed);
}

static bool
allows_everything(const char *rule)
{
	bool commands = false, keys = false;
	char word[PATH_MAX];

	do {
		(void)redis_file_read_word(&rule, word);
		if (strcasecmp(word, "+@all") == 0 || strcasecmp(word, "allcommands") == 0)
			commands = true;
		else if (word[0] == '-' || strcasecmp(word, "nocommands") == 0)
			commands = false;
		else if (strcasecmp(word, "resetkeys") == 0 || strcasecmp(word, "reset") == 0)
			keys = false;
		else if (strcmp(word, "~*") == 0 || strcasecmp(word, "allkeys") == 0)
			keys = true;
	} while (word[0] != '\0');
	return commands && keys;
}

/* A failover saves the running rule. It is unknown if the login may not list the users. */
static bool
runs_with_restricted_default_user(struct tune_server *s)
{
	static const char begin[] = "user default ";
	redisReply *users = conn_command(&s->conn, "ACL LIST");
	bool is_restricted = false;

	for (size_t i = 0; users != NULL && i < users->elements; i++) {
		const char *line = users->element[i]->str ?: "";

		if (strncmp(line, begin, strlen(begin)) == 0)
			is_restricted = !allows_everything(line + strlen(begin));
	}
	freeReplyObject(users);
	return is_restricted;
}

/* Redis 7.0 and Valkey replay the file's transactions with the default user's permissions. */
static const char *
check_default_user(struct tune_server *s, const char **next)
{
	static struct redis_conf_setting rule;
	const char *acl_file, *why = tune_server_get(s, "aclfile", &acl_file);
	char path[2 * PATH_MAX];

	if (acl_file == NULL || acl_file[0] == '\0')
		snprintf(path, sizeof(path), "%s", s->file);
	else if (acl_file[0] == '/')
		snprintf(path, sizeof(path), "%s", acl_file);
	else
		snprintf(path, sizeof(path), "/proc/%d/cwd/%s", (int)s->pid, acl_file);
	*next =
	    "correct that as described under \"Turn on the append-only file\" in OPERATE.md; " TUNE_AGAIN;
	why = why ?: redis_conf_find(path, "user default", NULL, &rule);
	if (why != NULL)
		return why;
	if ((rule.is_found && !allows_everything(rule.value)) ||
	    runs_with_restricted_default_user(s))
		return "the user default lacks permissions, so Redis could drop transactions when it loads the file";
	return NULL;
}

/* ---- the checks ---- */

const char *
tune_start_check_location(struct tune_server *s, const char **next)
{
	return check_dependencies(s, locations, next);
}

const char *
tune_start_check_loading(struct tune_server *s, const char **next)
{
	const char *why = check_dependencies(s, rules, next);

	return why ?: check_commands(s, next) ?: check_default_user(s, next);
}
