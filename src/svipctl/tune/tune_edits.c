/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Enables and starts the unit that keeps the edits of a Redis' file. Must not restart one that
 * works, because that would forget an edit that waits.
 */
#include "tune_in.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

#include "svipctl/field.h"
#include "svipctl/units.h"
#include "util/text.h"

/* The unit, and the drop-in that ties it to one Redis. */
struct keeper {
	char unit[NAME_MAX + 1];
	char path[PATH_MAX];
	char lines[TEXT_MAX];
};

/* These would need an escape that differs between systemd's settings. */
static bool
has_plain_name(const char *file)
{
	return strpbrk(file, "\"\\%\n\r") == NULL;
}

/* Returns NULL, or why the drop-in cannot be written. */
static const char *
describe_keeper(struct keeper *k, const struct tune_server *s)
{
	char copy[SET_PATH_MAX];
	const char *directory = dirname(strcpy(copy, s->file));
	struct local_user user;

	snprintf(k->unit, sizeof(k->unit), "%s", units_name_keeper(s->unit));
	snprintf(k->path, sizeof(k->path), "/etc/systemd/system/%s.d/svipd-tune.conf", k->unit);
	if (!local_find_user(s->pid, &user))
		return "Redis' process has ended";
	if (!has_plain_name(s->file))
		return text_of("the name %s has a quote, a backslash or a percent sign", s->file);
	snprintf(k->lines, sizeof(k->lines),
	    "[Unit]\nRequiresMountsFor=\"%s\"\n[Service]\nUser=%u\nGroup=%u\nEnvironment=\"REDIS_CONF=%s\"\nReadWritePaths=\"%s\"",
	    directory, (unsigned)user.uid, (unsigned)user.gid, s->file, directory);
	return NULL;
}

static bool
has_drop_in(const struct keeper *k)
{
	char copy[sizeof(k->lines)], *rest = strcpy(copy, k->lines);

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (!lines_contain(k->path, line))
			return false;
	}
	return true;
}

static const char *
install_keeper(const struct keeper *k, bool is_outdated)
{
	const char *why = NULL;

	if (is_outdated && unlink(k->path) == -1 && errno != ENOENT)
		return text_of("%s cannot be replaced: %s", k->path, strerror(errno));
	if (is_outdated)
		why = tune_file_append(k->path, k->lines, true);
	if (why != NULL)
		return why;
	if (units_control("enable", k->unit) != NULL)
		return "systemd has not enabled it: it may be masked, or not be installed";
	return units_control(is_outdated ? "restart" : "start", k->unit) == NULL
	           ? NULL
	           : "it has failed to start";
}

void
tune_edits(struct tune *t, const struct tune_server *s)
{
	static struct keeper k;
	enum units_keeper state;
	const char *why;
	bool is_outdated;

	if (s->unit == NULL || s->file[0] == '\0')
		return;
	state = units_find_keeper(t->units, s->unit);
	why = describe_keeper(&k, s);
	is_outdated = why != NULL || !has_drop_in(&k);
	if (state == UNITS_KEEPER_RUNS && !is_outdated)
		return;
	why = why ?: tune_file_check_writing(k.path);
	if (tune_begin(
	        t, &(struct tune_change){ k.unit, "keep-edits",
	               state == UNITS_KEEPER_RUNS ? "is outdated" : units_describe_keeper(state),
	               "runs", UNITS_UNKEPT, NULL }) &&
	    why == NULL)
		why = install_keeper(&k, is_outdated);
	(void)tune_end(t, why,
	    text_of("correct that, with the help of «systemctl status %s»; " TUNE_AGAIN,
	        text_shell(k.unit)));
}
