/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the value with which a Redis would start, and saves another one. Must add no line that
 * another Redis would read, too.
 */
#include "tune_in.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "svipctl/redis_file.h"
#include "util/text.h"

#define HEADING "# Added by svipctl tune. The last line for a setting counts."

const char *
tune_save_find(
    struct tune_server *s, const char *name, const char *alias, struct next_start_setting *saved)
{
	const char *why =
	    next_start_find(&(struct next_start){ s->file, s->unit }, name, alias, saved);
	const char *running;

	if (saved->is_hidden && tune_server_get(s, name, &running) == NULL && running != NULL) {
		snprintf(saved->line.override, sizeof(saved->line.override), "%s", running);
		strcpy(saved->line.value, saved->line.override);
		(void)redis_file_read_word(&running, saved->word);
	}
	return why;
}

int
tune_save_parse_number(const char *value)
{
	char word[PATH_MAX];

	(void)redis_file_read_word(&value, word);
	if (strcasecmp(word, "yes") == 0 || strcasecmp(word, "no") == 0)
		return strcasecmp(word, "yes") == 0;
	return config_value_number(word);
}

void
tune_save_leave_overridden(struct tune *t, const struct tune_server *s, const char *name,
    const struct next_start_setting *saved, const char *wanted)
{
	const char *step = wanted != NULL
	                       ? text_of("change the value there to %s", markup_escape(wanted))
	                       : "remove it there";

	if (saved->is_argument)
		tune_leave(t, s->name, name,
		    "the command line in its unit sets this, and overrides the file",
		    text_of("%s; afterwards: «systemctl daemon-reload»; " TUNE_AGAIN, step));
	else
		tune_leave(t, s->name, name,
		    text_of(
		        "a file that %s includes has \"%s %s\". That overrides the main file, at the latest after Redis has rewritten it",
		        s->file, name, saved->line.override),
		    text_of("%s; " TUNE_AGAIN, step));
}

static bool
is_disk_full(const char *path)
{
	struct statvfs disk;

	return statvfs(path, &disk) == 0 && disk.f_blocks > 0 && disk.f_bavail == 0;
}

bool
tune_save_is_possible(struct tune *t, const struct tune_server *s, const char *name)
{
	int error = local_try_open(s->pid, s->file, O_RDWR);

	if (s->own->reader[0] != '\0')
		tune_leave(t, s->name, name,
		    text_of("another Redis also reads %s, through %s, and would get this setting",
		        s->file, s->own->reader),
		    "give that Redis a copy of the file in its place, without the lines of replicaof; " TUNE_AGAIN);
	else if (error != 0)
		tune_leave(t, s->name, name,
		    text_of("Redis' user cannot write %s: %s", s->file, strerror(error)),
		    "make that user the owner of the file, and let it write there; " TUNE_AGAIN);
	else if (is_disk_full(s->file))
		tune_leave(t, s->name, name, text_of("the disk with %s is full", s->file),
		    "make room; " TUNE_AGAIN);
	else
		return true;
	return false;
}

static bool
is_read_only_for_redis(const struct tune_server *s, const char *path)
{
	struct statvfs disk;

	return statvfs(text_of("/proc/%d/root%s", (int)s->pid, path), &disk) == 0 &&
	       (disk.f_flag & ST_RDONLY) != 0;
}

/* A rewrite makes a new file beside the old one, and renames it. */
void
tune_save_check_rewriting(struct tune *t, const struct tune_server *s)
{
	char path[SET_PATH_MAX];
	const char *directory = dirname(strcpy(path, s->file));
	int error = local_try_making_file(s->pid, directory);

	if (is_read_only_for_redis(s, s->file))
		error = EROFS;
	if (error != 0)
		tune_leave(t, s->name, "CONFIG REWRITE",
		    text_of(
		        "Redis cannot replace %s, so it would restart in an outdated role after a failover: %s",
		        s->file, strerror(error)),
		    "let Redis' user and its unit write that file and its directory; " TUNE_AGAIN);
}

/*
 * Redis may rewrite the file at any moment, to record a new role. Replacing the file could undo
 * that. An appended line can only be lost, and then to a rewrite that saves the running value.
 */
const char *
tune_save_setting(const struct tune_server *s, const char *name, const char *value)
{
	bool has_heading = lines_contain(s->file, HEADING);

	return tune_server_append(
	    s, text_of("%s%s %s", has_heading ? "" : HEADING "\n", name, value));
}
