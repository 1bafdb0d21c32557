/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Splits lines into words as sdssplitargs() in Redis' sds.c does. Must print nothing, because the
 * lines have passwords.
 */
#include "redis_file.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum { FILE_BYTES_MAX = 64 << 20 };

FILE *
redis_file_open(const char *path, const char **why)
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

enum redis_quoting
redis_file_read_word(const char **at, char word[PATH_MAX])
{
	enum redis_quoting quoting = REDIS_QUOTING_PLAIN;
	char quote = '\0';
	size_t n = 0;

	while (isspace((unsigned char)**at))
		(*at)++;
	while (**at != '\0' && (quote != '\0' || strchr(" \t\r\n", **at) == NULL)) {
		char c = *(*at)++;

		if (c == quote) {
			quote = '\0';
			if (**at == '\0' || isspace((unsigned char)**at))
				break;
			quoting = REDIS_QUOTING_JOINED;
			continue;
		}
		if (quote == '\0' && (c == '"' || c == '\'')) {
			if (n > 0 && quoting == REDIS_QUOTING_PLAIN)
				quoting = REDIS_QUOTING_INSIDE;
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
	return quote != '\0' ? REDIS_QUOTING_UNCLOSED : quoting;
}
