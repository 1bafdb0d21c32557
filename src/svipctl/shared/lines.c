/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads single lines of text files, such as those in /proc. Must change no file. */
#include "lines.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"

const char *
lines_find(const char *path, const char *begin)
{
	FILE *file = fopen(path, "re");
	const char *rest = NULL;
	char *line = NULL;
	size_t size = 0;

	if (file == NULL)
		return NULL;
	while (rest == NULL && getline(&line, &size, file) != -1) {
		if (strncmp(line, begin, strlen(begin)) == 0)
			rest = text_of("%s", line + strlen(begin));
	}
	free(line);
	fclose(file);
	return rest;
}

bool
lines_contain(const char *path, const char *line)
{
	const char *rest = lines_find(path, line);

	return rest != NULL && rest[strspn(rest, " \t\r\n")] == '\0';
}

long long
lines_read_number(const char *path, const char *label)
{
	const char *rest = lines_find(path, label) ?: "";

	rest += strspn(rest, " \t");
	return isdigit((unsigned char)*rest) ? strtoll(rest, NULL, 10) : -1;
}
