/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Follows the includes of a redis.conf as loadServerConfig() in Redis' config.c does. Must show no
 * more of a file than the paths that it includes, because its lines have passwords.
 */
#include "redis_conf.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <svip/settings.h>

#include "redis_file.h"
#include "util/text.h"

#define WILDCARDS "*?["

enum { REPORTS_MAX = 4 }; /* for each verdict, because many servers may include one file */

/* The check of all servers. */
struct check {
	int n;
	/* Their main files, or zeroes. A rewrite replaces a symbolic link, not its target. */
	struct stat rewritten[SVIP_INSTANCES_MAX];
	redis_conf_report *report;
	void *ctx;
	int reports[REDIS_CONF_VERDICTS];
	const char *name, *alias; /* for redis_conf_find(); each may be NULL */
	struct redis_conf_visitor visitor;
};

/* The reading of one main file. */
struct scan {
	const struct check *check;
	char directory[PATH_MAX]; /* Redis' working directory at the present line */
	bool guessed;             /* no `dir` line with an absolute path has come yet */
	int depth, files;
	bool has_role;  /* the main file has had a `replicaof` line */
	int duplicates; /* lines that CONFIG REWRITE would duplicate */
	int modules;    /* `loadmodule` lines */
	/* Clauses about the first finding of each kind, or "". */
	char duplicate[TEXT_MAX], role[TEXT_MAX], shared[TEXT_MAX], unread[TEXT_MAX];
	struct redis_conf_setting setting;
	bool main_has_setting;
};

/* ---- paths ---- */

static void
note_unread(struct scan *s, const char *path, const char *why)
{
	if (s->unread[0] == '\0')
		text_fit(s->unread, sizeof(s->unread), text_of("%s: %s", markup_escape(path), why));
}

/* Returns the path as Redis would resolve it at the present line, from text_of(). */
static const char *
resolve_path(const char *directory, const char *path)
{
	if (path[0] == '/')
		return text_of("%s", path);
	return text_of("%s/%s", strcmp(directory, "/") == 0 ? "" : directory, path);
}

const char *
redis_conf_escape_wildcards(const char *name)
{
	char pattern[2 * PATH_MAX], *to = pattern;

	for (; *name != '\0'; name++) {
		if (strchr(WILDCARDS "\\", *name) != NULL)
			*to++ = '\\';
		*to++ = *name;
	}
	*to = '\0';
	return text_of("%s", pattern);
}

/* Redis changes its directory as soon as it reads a `dir` line. */
static void
change_directory(struct scan *s, const char *path)
{
	snprintf(s->directory, sizeof(s->directory), "%s", resolve_path(s->directory, path));
	s->guessed &= path[0] != '/';
}

/* ---- files ---- */

/* Returns the first server that rewrites this file, or -1. */
static int
find_rewriter(const struct check *c, const struct stat *st)
{
	for (int i = 0; i < c->n; i++) {
		if (c->rewritten[i].st_ino == st->st_ino && c->rewritten[i].st_dev == st->st_dev)
			return i;
	}
	return -1;
}

static bool
is_rewritten(const struct check *c, const char *path)
{
	struct stat st;

	return (lstat(path, &st) == 0 && find_rewriter(c, &st) != -1) ||
	       (stat(path, &st) == 0 && find_rewriter(c, &st) != -1);
}

/* An included `replicaof no one` is harmless if a rewrite appends its own line, which then wins. */
static void
note_role(struct scan *s, const char *path, int number, const char *master)
{
	if (s->depth == 0)
		s->has_role = true;
	else if (s->role[0] == '\0' && (s->has_role || strcasecmp(master, "no") != 0))
		text_fit(s->role, sizeof(s->role),
		    text_of("%s, whose line %d sets replicaof", markup_escape(path), number));
}

/* Returns the rest of a line that begins with the words of this name, or NULL. */
static const char *
skip_name(const char *line, const char *name)
{
	char word[PATH_MAX], wanted[PATH_MAX];

	while (name != NULL && *name != '\0') {
		redis_file_read_word(&line, word);
		redis_file_read_word(&name, wanted);
		if (strcasecmp(word, wanted) != 0)
			return NULL;
	}
	return name != NULL ? line + strspn(line, " \t") : NULL;
}

static void
note_setting(struct scan *s, const char *line)
{
	const char *rest = skip_name(line, s->check->name) ?: skip_name(line, s->check->alias);
	size_t len;

	if (rest == NULL)
		return;
	for (len = strlen(rest); len > 0 && isspace((unsigned char)rest[len - 1]);)
		len--;
	snprintf(s->setting.value, sizeof(s->setting.value), "%.*s", (int)len, rest);
	s->setting.is_found = true;
	if (s->depth > 0 && s->main_has_setting) {
		s->setting.is_overridden = true;
		strcpy(s->setting.override, s->setting.value);
	}
	s->main_has_setting |= s->depth == 0;
}

static void scan_include(struct scan *, const char *path);

static void
scan_line(struct scan *s, const char *path, int number, const char *line)
{
	char directive[PATH_MAX], argument[PATH_MAX];
	bool user, module;

	note_setting(s, line);
	if (s->check->visitor.on_line != NULL)
		s->check->visitor.on_line(s->check->visitor.ctx, line);
	redis_file_read_word(&line, directive);
	redis_file_read_word(&line, argument);
	if (argument[0] == '\0')
		return;
	user = strcasecmp(directive, "user") == 0;
	module = strcasecmp(directive, "loadmodule") == 0;
	s->modules += module;
	if (strcasecmp(directive, "include") == 0) {
		scan_include(s, argument);
	} else if (strcasecmp(directive, "dir") == 0) {
		change_directory(s, argument);
	} else if (strcasecmp(directive, "replicaof") == 0 ||
	           strcasecmp(directive, "slaveof") == 0) {
		note_role(s, path, number, argument);
	} else if (s->depth > 0 && (user || module)) {
		if (s->duplicates++ == 0)
			text_fit(s->duplicate, sizeof(s->duplicate),
			    text_of("%s, whose line %d %s", markup_escape(path), number,
			        user ? "defines a user" : "loads a module"));
	}
}

/* Returns false if the file cannot be opened. */
static bool
scan_file(struct scan *s, const char *path)
{
	const char *why = "the includes are too many, or form a loop";
	FILE *file = s->depth <= REDIS_FILE_DEPTH_MAX && s->files++ < REDIS_FILES_MAX
	                 ? redis_file_open(path, &why)
	                 : NULL;
	char *line = NULL;
	size_t size = 0;

	if (file == NULL) {
		note_unread(s, path, why);
		return false;
	}
	for (int number = 1; getline(&line, &size, file) != -1; number++)
		scan_line(s, path, number, line);
	if (ferror(file))
		note_unread(s, path, strerror(errno));
	free(line);
	fclose(file);
	return true;
}

/* The lines of another server's main file belong there, so they are not reported one by one. */
static void
scan_included_file(struct scan *s, const char *path)
{
	if (s->check->visitor.on_include != NULL)
		s->check->visitor.on_include(s->check->visitor.ctx, path);
	if (is_rewritten(s->check, path))
		text_fit(s->shared, sizeof(s->shared), markup_escape(path));
	else
		(void)scan_file(s, path);
}

/* A directory that does not exist has no matches. One that cannot be listed may have some. */
static int
is_glob_fault(const char *path, int error)
{
	return error != ENOENT && error != ENOTDIR;
}

static void
scan_matches(struct scan *s, const char *pattern)
{
	glob_t found = { 0 };
	int rc = glob(resolve_path(redis_conf_escape_wildcards(s->directory), pattern), 0,
	    is_glob_fault, &found);

	if (rc == GLOB_NOMATCH && pattern[0] != '/' && s->guessed)
		note_unread(s, pattern, "the directory in which Redis has started is unknown");
	else if (rc != 0 && rc != GLOB_NOMATCH)
		note_unread(s, pattern, "its directory cannot be listed");
	for (size_t i = 0; rc == 0 && i < found.gl_pathc; i++)
		scan_included_file(s, found.gl_pathv[i]);
	globfree(&found);
}

static void
scan_include(struct scan *s, const char *path)
{
	char full[PATH_MAX];

	snprintf(full, sizeof(full), "%s", resolve_path(s->directory, path));
	s->depth++;
	if (strpbrk(path, WILDCARDS) != NULL)
		scan_matches(s, path);
	else
		scan_included_file(s, full);
	s->depth--;
}

/* ---- the verdict ---- */

/* Assumes that Redis has started in the directory that the first `length` bytes of `path` name. */
static bool
scan_from(struct scan *s, const struct check *c, const char *path, int length)
{
	*s = (struct scan){ .check = c, .guessed = true };
	snprintf(s->directory, sizeof(s->directory), "%.*s", length, path);
	return scan_file(s, path);
}

static int
measure_directory(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? (int)(slash - path) : 0;
}

static bool
is_inconclusive(const struct scan *s)
{
	return s->unread[0] != '\0' && s->duplicates == 0 && s->role[0] == '\0' &&
	       s->shared[0] == '\0';
}

/*
 * Returns false if the file cannot be opened. Until the first `dir` line, a relative path depends
 * on where Redis was started, which INFO does not say. That is usually beside redis.conf or, under
 * systemd, the root directory.
 */
static bool
scan_main_file(struct scan *s, const struct check *c, const char *path)
{
	static struct scan in_root;

	if (!scan_from(s, c, path, measure_directory(path)))
		return false;
	if (is_inconclusive(s) && scan_from(&in_root, c, path, 0) && !is_inconclusive(&in_root))
		*s = in_root;
	return true;
}

static void
report_finding(struct check *c, enum redis_conf_verdict verdict, const char *text)
{
	static const char *const remedies[REDIS_CONF_VERDICTS] = {
		[REDIS_CONF_MODULES] = REDIS_CONF_MOVE_MODULES,
		[REDIS_CONF_DUPLICATES] = "keep all user and loadmodule lines in the main file",
		[REDIS_CONF_ROLE] = "keep replicaof in the main file",
		[REDIS_CONF_SHARED] = "give each Redis a main file that no other one reads",
	};
	const char *next = NULL;

	if (remedies[verdict] != NULL)
		next = text_of(REDIS_CONF_NEXT, remedies[verdict]);
	if (c->reports[verdict]++ < REPORTS_MAX)
		c->report(c->ctx, verdict, text, next);
}

static void
report_shared(struct check *c, const struct scan *s, const char *path)
{
	if (s->shared[0] != '\0')
		report_finding(c, REDIS_CONF_SHARED,
		    text_of(
		        "%s includes %s, the main file of another Redis. A failover or handover adds replicaof and user lines to that. A Redis that includes them copies the wrong master, or refuses to start",
		        markup_escape(path), s->shared));
}

/*
 * Redis overwrites its command line in the process list, so only the numbers can be compared. An
 * included file that could not be read may load the rest, but that does the same harm.
 *
 * The warning is missing after any rewrite of redis.conf, which adds the modules to that file;
 * check_units.c then looks at the unit. It is also missing if redis.conf cannot be read, as in most
 * containers. It is false for a module from MODULE LOAD if Redis' statistics do not show that
 * command: after CONFIG RESETSTAT, or if setup cannot log in to ask for them.
 */
static void
report_modules(struct check *c, const struct scan *s, const struct redis_conf_server *server)
{
	if (server->modules > s->modules && !server->accepts_duplicates)
		report_finding(c, REDIS_CONF_MODULES,
		    text_of(
		        "Redis has modules that %s does not load (%d of %d). A failover, a handover or any other CONFIG REWRITE adds them to that file, which also hides this warning. Unless they come from MODULE LOAD, Redis then loads them twice and refuses to start. The usual cause is --loadmodule, as in the official image of Redis 8",
		        markup_escape(server->path), server->modules - s->modules,
		        server->modules));
}

static void
report_unreadable(struct check *c, const struct scan *s, const struct redis_conf_server *server)
{
	report_finding(c, REDIS_CONF_UNREADABLE,
	    text_of("not checked for includes that a failover would break: %s%s", s->unread,
	        server->modules > 0 && !server->accepts_duplicates
	            ? ". Nor were its modules: if they come from --loadmodule, Redis refuses to start after a failover or any other CONFIG REWRITE"
	            : ""));
}

static void
check_server(struct check *c, const struct redis_conf_server *servers, int i)
{
	static struct scan s;
	const char *path = servers[i].path;

	if (!scan_main_file(&s, c, path)) {
		report_unreadable(c, &s, &servers[i]);
		return;
	}
	if (find_rewriter(c, &c->rewritten[i]) != i)
		report_finding(c, REDIS_CONF_SHARED,
		    text_of(
		        "%s is the main file of several Redis servers. A failover or handover of one adds its replicaof line, and the others copy the wrong master after their next start",
		        markup_escape(path)));
	report_shared(c, &s, path);
	report_modules(c, &s, &servers[i]);
	if (s.role[0] != '\0')
		report_finding(c, REDIS_CONF_ROLE,
		    text_of(
		        "%s includes %s. A failover or handover changes only the main file, so Redis would restart in its old role",
		        markup_escape(path), s.role));
	if (s.duplicates > 0 && !servers[i].accepts_duplicates)
		report_finding(c, REDIS_CONF_DUPLICATES,
		    text_of(
		        "%s includes %s%s. A failover or handover repeats such lines in the main file, and Redis then refuses to start",
		        markup_escape(path), s.duplicate,
		        s.duplicates > 1 ? text_of(" (the first of %d such lines)", s.duplicates)
		                         : ""));
	else if (s.unread[0] != '\0')
		report_finding(c, REDIS_CONF_INCOMPLETE,
		    text_of(
		        "%s includes a file that was not checked for user, loadmodule and replicaof lines: %s",
		        markup_escape(path), s.unread));
}

/* A Redis that svipd does not know may include a server's file, too. Its own is usually nearby. */
static void
check_neighbours(struct check *c, const struct redis_conf_server *servers, int i)
{
	static struct scan s;
	const char *path = servers[i].path;
	int length = measure_directory(path);
	glob_t found = { 0 };
	int rc;

	for (int k = 0; k < i; k++) {
		if (measure_directory(servers[k].path) == length &&
		    strncmp(servers[k].path, path, (size_t)length) == 0)
			return;
	}
	rc = glob(text_of("%s/*.conf", redis_conf_escape_wildcards(text_of("%.*s", length, path))),
	    0, NULL, &found);
	for (size_t k = 0; rc == 0 && k < found.gl_pathc && k < REDIS_FILES_MAX; k++) {
		if (!is_rewritten(c, found.gl_pathv[k]) && scan_main_file(&s, c, found.gl_pathv[k]))
			report_shared(c, &s, found.gl_pathv[k]);
	}
	globfree(&found);
}

void
redis_conf_check(
    const struct redis_conf_server *servers, int n, redis_conf_report *report, void *ctx)
{
	static struct check c;

	assert(n <= SVIP_INSTANCES_MAX);
	c = (struct check){ .n = n, .report = report, .ctx = ctx };
	for (int i = 0; i < n; i++)
		(void)lstat(servers[i].path, &c.rewritten[i]);
	for (int i = 0; i < n; i++) {
		check_server(&c, servers, i);
		check_neighbours(&c, servers, i);
	}
}

const char *
redis_conf_find(
    const char *path, const char *name, const char *alias, struct redis_conf_setting *setting)
{
	static struct check c;
	static struct scan s;

	c = (struct check){ .name = name, .alias = alias };
	(void)scan_main_file(&s, &c, path);
	*setting = s.setting;
	return s.unread[0] != '\0' ? text_of("%s", s.unread) : NULL;
}

void
redis_conf_visit(const char *path, const struct redis_conf_visitor *visitor)
{
	static struct check c;
	static struct scan s;

	c = (struct check){ .visitor = *visitor };
	(void)scan_main_file(&s, &c, path);
}
