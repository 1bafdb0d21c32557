/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs the server's checker on a snapshot, and reads its report (redis-check-rdb.c). Must not parse
 * the snapshot itself.
 */
#include "backup_in.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "util/text.h"

static const char *
show_checking(void *began)
{
	progress_show(
	    text_of("checking the snapshot: %s", text_age(clock_ms() - *(svip_ms *)began)));
	return NULL;
}

/* Returns true if the line is this label, a number, and a text that begins with `rest`. */
static bool
read_number(const char *line, const char *label, const char *rest, long long *number)
{
	char *end;
	long long value;

	if (strncmp(line, label, strlen(label)) != 0)
		return false;
	value = strtoll(line + strlen(label), &end, 10);
	if (strncmp(end, rest, strlen(rest)) != 0)
		return false;
	*number = value;
	return true;
}

static void
read_report(char *lines, struct snapshot *s)
{
	*s = (struct snapshot){ .bytes = -1, .keys = -1 };
	for (char *line; (line = strsep(&lines, "\n")) != NULL;) {
		long long database;

		(void)read_number(line, "[offset ", "] \\o/ RDB looks OK", &s->bytes);
		(void)read_number(line, "[info] ", " keys read", &s->keys);
		(void)read_number(line, "[info] ", " already expired", &s->expired_keys);
		if (read_number(strchr(line, ']') ?: "", "] Selecting DB ID ", "", &database) &&
		    database > s->last_database)
			s->last_database = database;
	}
}

static const char *
explain_rejection(const char *checker, const char *name, const char *report)
{
	static const char heading[] = "--- RDB ERROR DETECTED ---\n";
	const char *error = strstr(report, heading);

	return text_of(
	    "%s is damaged, incomplete, compressed, or no snapshot that this version can load: %s says \"%s\"",
	    markup_escape(name), markup_escape(checker),
	    program_quote_line(error != NULL ? error + strlen(heading) : report));
}

const char *
snapshot_check(const char *server, int file, const char *name, struct snapshot *s)
{
	char checker[PATH_MAX];
	svip_ms began = clock_ms();
	struct program p = { .argv = (const char *[]){ checker, PROGRAM_FILE, NULL },
		.file = file,
		.on_wait = show_checking,
		.ctx = &began };
	const char *why = program_find(server, "check-rdb", checker) ?: program_run(&p);

	if (why != NULL)
		return why;
	if (p.status != 0)
		why = explain_rejection(checker, name, p.output);
	read_report(p.output, s);
	free(p.output);
	if (why == NULL && (s->bytes <= 0 || s->keys == -1))
		why = text_of("%s does not say how much of %s it has read", markup_escape(checker),
		    markup_escape(name));
	return why;
}
