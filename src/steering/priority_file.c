/* SPDX-License-Identifier: BSD-2-Clause */
/* Formats and parses the lines of FILE.priorities. Must not do I/O, nor accept a priority that
 * svipd would not have replaced. */
#include "priority_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

size_t
priority_file_format(const struct priority_entry *e, char out[PRIORITY_FILE_LINE_MAX])
{
	return (size_t)snprintf(out, PRIORITY_FILE_LINE_MAX, "%d %" PRIu64 " %s %s\n",
	    e->record.old, e->record.epoch, e->record.in_file ? "file" : "memory", e->name);
}

/* These two consume the field and the blank behind it. */
static bool
number(const char **at, uint64_t *n)
{
	char *end;

	if (**at < '0' || **at > '9')
		return false;
	errno = 0;
	*n = strtoull(*at, &end, 10);
	*at = end + 1;
	return errno == 0 && *end == ' ';
}

static bool
word(const char **at, const char *wanted)
{
	size_t len = strlen(wanted);

	if (strncmp(*at, wanted, len) != 0 || (*at)[len] != ' ')
		return false;
	*at += len + 1;
	return true;
}

bool
priority_file_parse(const char *line, struct priority_entry *e)
{
	uint64_t old;

	if (!number(&line, &old) || old <= PRIORITY_STEERED || old > INT32_MAX ||
	    !number(&line, &e->record.epoch))
		return false;
	e->record.old = (int)old;
	e->record.in_file = word(&line, "file");
	if (!e->record.in_file && !word(&line, "memory"))
		return false;
	return line[0] != '\0' &&
	       (size_t)snprintf(e->name, sizeof(e->name), "%s", line) < sizeof(e->name);
}
