/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Follows the includes of a redis.conf as loadServerConfig() in Redis' config.c does. Must show no
 * more of a file than the paths that it includes, because its lines have passwords.
 */
#include "redis_conf.h"

#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/text.h"

/* Redis names the first file, and each file names the next, so nothing else limits the work. */
enum { DEPTH_MAX = 16, FILES_MAX = 4096, FILE_BYTES_MAX = 64 << 20 };

#define WILDCARDS "*?["

struct scan {
	char directory[PATH_MAX]; /* Redis' working directory at the present line */
	bool guessed;             /* no `dir` line with an absolute path has come yet */
	int depth, files;
	int duplicates; /* lines that CONFIG REWRITE would duplicate */
	/* Clauses about the first such line, and about the first file that was not read; or "". */
	char duplicate[TEXT_MAX], unread[TEXT_MAX];
};

/* ---- the words of a line, as sdssplitargs() in Redis' sds.c splits them ---- */

/* Decodes what follows a backslash between double quotes, and moves *at past it. */
static char
read_escape(const char **at)
{
	static const char letters[] = "nrtba", controls[] = "\n\r\t\b\a";
	const char *p = (*at)++, *letter = strchr(letters, *p);

	if (*p == 'x' && isxdigit((unsigned char)p[1]) && isxdigit((unsigned char)p[2])) {
		*at += 2;
		return (char)strtol((char[]){ p[1], p[2], '\0' }, NULL, 16);
	}
	return letter != NULL ? controls[letter - letters] : *p;
}

/* Copies the next word without its quotes, and moves *at past it. A long word is cut. */
static void
read_word(const char **at, char word[PATH_MAX])
{
	char quote = '\0';
	size_t n = 0;

	while (isspace((unsigned char)**at))
		(*at)++;
	while (**at != '\0' && (quote != '\0' || !isspace((unsigned char)**at))) {
		char c = *(*at)++;

		if (c == quote)
			break;
		if (quote == '\0' && (c == '"' || c == '\'')) {
			quote = c;
			continue;
		}
		if (c == '\\' && quote == '"' && **at != '\0')
			c = read_escape(at);
		else if (c == '\\' && quote == '\'' && **at == '\'')
			c = *(*at)++;
		if (n < PATH_MAX - 1)
			word[n++] = c;
	}
	word[n] = '\0';
}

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

/* Returns a pattern for glob(3) that matches only this name, from text_of(). */
static const char *
escape_wildcards(const char *name)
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

/* Opens a regular file. Anything else could block or never end. Returns NULL and sets *why. */
static FILE *
open_file(const char *path, const char **why)
{
	struct stat st;
	FILE *file;

	if (stat(path, &st) == 0 && (!S_ISREG(st.st_mode) || st.st_size > FILE_BYTES_MAX)) {
		*why = S_ISREG(st.st_mode) ? "it is too large" : "it is not a regular file";
		return NULL;
	}
	file = fopen(path, "re");
	if (file == NULL)
		*why = strerror(errno);
	return file;
}

static void scan_include(struct scan *, const char *path);

static void
scan_line(struct scan *s, const char *path, int number, const char *line)
{
	char directive[PATH_MAX], argument[PATH_MAX];
	bool user;

	read_word(&line, directive);
	read_word(&line, argument);
	if (argument[0] == '\0')
		return;
	user = strcasecmp(directive, "user") == 0;
	if (strcasecmp(directive, "include") == 0) {
		scan_include(s, argument);
	} else if (strcasecmp(directive, "dir") == 0) {
		change_directory(s, argument);
	} else if (s->depth > 0 && (user || strcasecmp(directive, "loadmodule") == 0)) {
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
	FILE *file = s->depth <= DEPTH_MAX && s->files++ < FILES_MAX ? open_file(path, &why) : NULL;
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
	int rc =
	    glob(resolve_path(escape_wildcards(s->directory), pattern), 0, is_glob_fault, &found);

	if (rc == GLOB_NOMATCH && pattern[0] != '/' && s->guessed)
		note_unread(s, pattern, "the directory in which Redis has started is unknown");
	else if (rc != 0 && rc != GLOB_NOMATCH)
		note_unread(s, pattern, "its directory cannot be listed");
	for (size_t i = 0; rc == 0 && i < found.gl_pathc; i++)
		(void)scan_file(s, found.gl_pathv[i]);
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
		(void)scan_file(s, full);
	s->depth--;
}

/* ---- the verdict ---- */

/* Assumes that Redis has started in the directory that the first `length` bytes of `path` name. */
static enum redis_conf_verdict
scan_from(struct scan *s, const char *path, int length)
{
	*s = (struct scan){ .guessed = true };
	snprintf(s->directory, sizeof(s->directory), "%.*s", length, path);
	if (!scan_file(s, path))
		return REDIS_CONF_UNREADABLE;
	if (s->duplicates > 0)
		return REDIS_CONF_DUPLICATES;
	return s->unread[0] != '\0' ? REDIS_CONF_INCOMPLETE : REDIS_CONF_FINE;
}

static const char *
describe_verdict(const struct scan *s, const char *path, enum redis_conf_verdict verdict)
{
	switch (verdict) {
	case REDIS_CONF_FINE:
		break;
	case REDIS_CONF_UNREADABLE:
		return text_of("not checked for included user and loadmodule lines: %s", s->unread);
	case REDIS_CONF_INCOMPLETE:
		return text_of(
		    "%s includes a file that was not checked for user and loadmodule lines: %s",
		    markup_escape(path), s->unread);
	case REDIS_CONF_DUPLICATES:
		return text_of(
		    "%s includes %s%s. A failover or handover repeats such lines in the main file, and Redis then refuses to start",
		    markup_escape(path), s->duplicate,
		    s->duplicates > 1 ? text_of(" (the first of %d such lines)", s->duplicates)
		                      : "");
	}
	return "";
}

/*
 * Until the first `dir` line, a relative path depends on where Redis was started, which INFO does
 * not say. That is usually beside redis.conf or, under systemd, the root directory.
 */
enum redis_conf_verdict
redis_conf_check(const char *path, const char **text)
{
	static struct scan beside, in_root;
	const char *slash = strrchr(path, '/');
	const struct scan *chosen = &beside;
	enum redis_conf_verdict verdict =
	    scan_from(&beside, path, slash != NULL ? (int)(slash - path) : 0);

	if (verdict == REDIS_CONF_INCOMPLETE) {
		verdict = scan_from(&in_root, path, 0);
		if (verdict != REDIS_CONF_INCOMPLETE)
			chosen = &in_root;
	}
	*text = describe_verdict(chosen, path, verdict);
	return verdict;
}
