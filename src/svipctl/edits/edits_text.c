/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads the text of a redis.conf, and replaces the lines that a move changes. Must leave all other
 * bytes as they are, and print nothing, because the lines have passwords.
 */
#include "edits_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "svipctl/redis_file.h"

enum { TEXT_BYTES_MAX = 16 << 20, DEFAULT_PRIORITY = 100 };

enum line_kind { LINE_BLANK, LINE_MASTER, LINE_PRIORITY, LINE_OTHER };

char *
edits_text_read(int fd)
{
	struct stat st;
	char *text;

	if (fstat(fd, &st) == -1 || !S_ISREG(st.st_mode) || st.st_size > TEXT_BYTES_MAX)
		return NULL;
	/* One byte more shows a file that is growing. */
	text = calloc(1, (size_t)st.st_size + 2);
	if (text != NULL && pread(fd, text, (size_t)st.st_size + 1, 0) == st.st_size &&
	    strlen(text) == (size_t)st.st_size)
		return text;
	free(text);
	return NULL;
}

static const char *
skip_line(const char *line)
{
	const char *end = strchrnul(line, '\n');

	return *end == '\0' ? end : end + 1;
}

/* Copies the line, as far as it fits, and sets *rest to what follows the directive in that copy. */
static enum line_kind
classify_line(const char *line, char copy[PATH_MAX], const char **rest)
{
	char word[PATH_MAX];

	line += strspn(line, " \t\r");
	snprintf(copy, PATH_MAX, "%.*s", (int)strcspn(line, "\n"), line);
	*rest = copy;
	(void)redis_file_read_word(rest, word);
	if (word[0] == '\0' || copy[0] == '#')
		return LINE_BLANK;
	if (strcasecmp(word, "replicaof") == 0 || strcasecmp(word, "slaveof") == 0)
		return LINE_MASTER;
	if (strcasecmp(word, "replica-priority") == 0 || strcasecmp(word, "slave-priority") == 0)
		return LINE_PRIORITY;
	return LINE_OTHER;
}

static enum line_kind
find_kind(const char *line)
{
	char copy[PATH_MAX];
	const char *rest;

	return classify_line(line, copy, &rest);
}

static void
parse_master(const char *rest, struct edits_role *role)
{
	char host[PATH_MAX], port[PATH_MAX];

	(void)redis_file_read_word(&rest, host);
	(void)redis_file_read_word(&rest, port);
	if (strcasecmp(host, "no") == 0 && strcasecmp(port, "one") == 0)
		role->master[0] = '\0';
	else
		snprintf(role->master, sizeof(role->master), "%.1024s %.16s", host, port);
}

void
edits_text_find_role(const char *text, struct edits_role *role)
{
	char copy[PATH_MAX], number[PATH_MAX];
	const char *rest;

	*role = (struct edits_role){ .priority = DEFAULT_PRIORITY };
	for (const char *line = text; *line != '\0'; line = skip_line(line)) {
		enum line_kind kind = classify_line(line, copy, &rest);

		if (kind == LINE_MASTER) {
			parse_master(rest, role);
		} else if (kind == LINE_PRIORITY) {
			(void)redis_file_read_word(&rest, number);
			role->priority = strtol(number, NULL, 10);
		}
	}
}

/* Counts the directives that a move does not change. */
static int
count_settings(const char *text)
{
	int n = 0;

	for (const char *line = text; *line != '\0'; line = skip_line(line)) {
		enum line_kind kind = find_kind(line);

		n += kind != LINE_BLANK && kind != LINE_MASTER && kind != LINE_PRIORITY;
	}
	return n;
}

/* How a piece of text occurs at the beginning of a line. */
enum match { MATCH_NONE, MATCH_PART, MATCH_WHOLE };

static enum match
match_line(const char *part, const char *text)
{
	size_t length = strlen(part);
	enum match match = MATCH_NONE;

	for (const char *line = text; *line != '\0'; line = skip_line(line)) {
		if (strncmp(line, part, length) != 0)
			continue;
		if (strcspn(line + length, "\r\n") == 0)
			return MATCH_WHOLE;
		match = MATCH_PART;
	}
	return match;
}

/* A file that ends after a whole line cannot be told from one whose last lines were deleted. */
bool
edits_text_is_cut(const char *text, const char *earlier)
{
	const char *newline = strrchr(text, '\n');
	const char *last = newline != NULL ? newline + 1 : text;
	enum match match = match_line(last, earlier);

	if (count_settings(text) == 0)
		return true;
	if (last[strspn(last, " \t")] == '\0' || match == MATCH_WHOLE ||
	    strlen(text) >= strlen(earlier))
		return false;
	return count_settings(text) < count_settings(earlier) || match == MATCH_PART;
}

/* Copies either the lines that a move changes, or all others. Returns the end of the copy. */
static char *
copy_lines(char *to, const char *text, bool of_move)
{
	for (const char *line = text; *line != '\0'; line = skip_line(line)) {
		enum line_kind kind = find_kind(line);

		if ((kind == LINE_MASTER || kind == LINE_PRIORITY) != of_move)
			continue;
		to = mempcpy(to, line, strcspn(line, "\n"));
		*to++ = '\n';
	}
	return to;
}

/* The role comes last, where no included file can override it. */
char *
edits_text_combine(const char *edited, const char *rewritten)
{
	char *text = malloc(strlen(edited) + strlen(rewritten) + sizeof("\n\n"));

	if (text != NULL)
		*copy_lines(copy_lines(text, edited, false), rewritten, true) = '\0';
	return text;
}
