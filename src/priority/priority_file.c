/* SPDX-License-Identifier: BSD-2-Clause */
/* Formats and parses the lines of FILE.priorities. Must not do I/O, nor accept a priority that
 * svipd would not have replaced. */
#include "priority_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const headers[] = {
	[1] = "# svipd 1: replica-priority to restore",
	[2] = "# svipd 2: replica-priority to restore",
};

void
priority_file_format(const struct priority_entry *entries, int n, char *out)
{
	int version = 1;

	for (int i = 0; i < n; i++)
		version = entries[i].record.blocks ? 2 : version;
	*out = '\0';
	if (n > 0)
		out += snprintf(out, PRIORITY_FILE_HEADER_MAX, "%s\n", headers[version]);
	for (const struct priority_entry *e = entries; e < entries + n; e++) {
		const char *kind = e->record.blocks ? "blocked " : "steered ";

		out += snprintf(out, PRIORITY_FILE_LINE_MAX, "%d %" PRIu64 " %s %s%s\n",
		    e->record.old, e->record.epoch, e->record.in_file ? "file" : "memory",
		    version == 2 ? kind : "", e->name);
	}
}

int
priority_file_version(const char *line)
{
	return strcmp(line, headers[1]) == 0 ? 1 : strcmp(line, headers[2]) == 0 ? 2 : 0;
}

/* number() and word() consume a field and the space after it. They return false on a mismatch. */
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
priority_file_parse(const char *line, int version, struct priority_entry *e)
{
	uint64_t old;

	if (!number(&line, &old) || old > INT32_MAX || !number(&line, &e->record.epoch))
		return false;
	e->record.old = (int)old;
	e->record.in_file = word(&line, "file");
	if (!e->record.in_file && !word(&line, "memory"))
		return false;
	e->record.blocks = version == 2 && word(&line, "blocked");
	if (version == 2 && !e->record.blocks && !word(&line, "steered"))
		return false;
	return e->record.old >
	           (e->record.epoch == PRIORITY_NOTED ? 0 : priority_value(&e->record)) &&
	       line[0] != '\0' &&
	       (size_t)snprintf(e->name, sizeof(e->name), "%s", line) < sizeof(e->name);
}
