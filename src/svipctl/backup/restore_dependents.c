/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the units running that depend on Redis, and keeps them from starting Redis while its files
 * are replaced. Must start no unit that has not run before, and must never block Redis for longer
 * than this process lives.
 */
#include "restore_in.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "svipctl/field.h"
#include "svipctl/units.h"
#include "util/text.h"

#define DROP_IN "svipctl-restore.conf"
#define BLOCK "svipctl-restore.block"

/* ---- which they are ---- */

/* A stop of one unit can spread to the next, so this follows the dependencies to their end. */
static void
list_dependents(struct restore *r)
{
	static const char *const links[] = { "RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf",
		"WantedBy" };
	json_t *found = json_pack("{s:b}", r->unit, 1);

	/* An object keeps the order of insertion, so this also visits the names that it adds. */
	for (void *i = json_object_iter(found); i != NULL; i = json_object_iter_next(found, i)) {
		const char *name = json_object_iter_key(i);
		json_t *units = units_read_any(name), *unit = json_object_get(units, name);
		bool is_redis = strcmp(name, r->unit) == 0,
		     runs = field_is(unit, "ActiveState", "active");

		if (runs && !is_redis)
			json_object_set(r->dependents, name, unit);
		for (size_t k = 0; (runs || is_redis) && k < sizeof(links) / sizeof(links[0]); k++)
			units_add_names(found, field_text(unit, links[k], ""));
		json_decref(units);
	}
	json_decref(found);
}

/*
 * A worker that ends when it loses Redis is restarted by systemd, and that starts all that it
 * requires or wants. A target only does so when somebody starts it.
 */
static bool
may_start_redis(const struct restore *r)
{
	static const char *const links[] = { "RequiredBy", "BoundBy", "WantedBy", "UpheldBy" };

	for (size_t i = 0; i < sizeof(links) / sizeof(links[0]); i++) {
		if (strstr(field_text(r->properties, links[i], ""), ".service") != NULL)
			return true;
	}
	return false;
}

/* ---- blocking the start of Redis ---- */

static const char *
name_directory(const struct restore *r)
{
	return text_of("/run/systemd/system/%s.d", r->unit);
}

/* The path leads through a descriptor of this process, so the block ends with the process. */
static const char *
add_condition(struct restore *r)
{
	int fd = -1, error;
	bool is_written;

	(void)mkdir(name_directory(r), 0755); /* A failure shows when it is opened. */
	r->drop_ins = open(name_directory(r), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (r->drop_ins != -1)
		fd = openat(r->drop_ins, DROP_IN, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	is_written =
	    fd != -1 && dprintf(fd, "[Unit]\nConditionPathExists=!/proc/%d/fd/%d/" BLOCK "\n",
	                    (int)getpid(), r->drop_ins) > 0;
	error = errno;
	if (fd != -1)
		close(fd);
	if (!is_written)
		return text_of(
		    "%s/" DROP_IN " cannot be written: %s", name_directory(r), strerror(error));
	restore_dependents_block_start(r, false); /* A run that was killed may have left it. */
	return units_reload();
}

const char *
restore_dependents_prepare(struct restore *r)
{
	list_dependents(r);
	return may_start_redis(r) ? add_condition(r) : NULL;
}

void
restore_dependents_block_start(const struct restore *r, bool is_blocked)
{
	if (is_blocked)
		(void)mknodat(r->drop_ins, BLOCK, S_IFREG | 0600, 0);
	else
		(void)unlinkat(r->drop_ins, BLOCK, 0);
}

void
restore_dependents_finish(const struct restore *r)
{
	if (r->drop_ins == -1)
		return;
	(void)unlinkat(r->drop_ins, DROP_IN, 0);
	restore_dependents_block_start(r, false);
	(void)rmdir(name_directory(r));
	(void)units_reload();
}

/* ---- starting them again ---- */

static const char *
read_state(const char *name)
{
	json_t *units = units_read_any(name);
	const char *state =
	    text_of("%s", field_text(json_object_get(units, name), "ActiveState", ""));

	json_decref(units);
	return state;
}

static bool
is_running(const char *state)
{
	return strcmp(state, "active") == 0 || strcmp(state, "reloading") == 0;
}

void
restore_dependents_examine(struct restore *r)
{
	const char *name;
	json_t *unit;

	json_object_foreach(r->dependents, name, unit)
		json_object_set_new(unit, "stopped", json_boolean(!is_running(read_state(name))));
}

void
restore_dependents_start(struct restore *r, bool only_failed)
{
	const char *name;
	json_t *unit;

	json_object_foreach(r->dependents, name, unit) {
		const char *state = read_state(name);
		bool runs = is_running(state);

		if (!runs && !(only_failed && strcmp(state, "inactive") == 0)) {
			(void)units_control("reset-failed", name);
			runs = units_control("start", name) == NULL &&
			       strcmp(read_state(name), "active") == 0;
			json_object_set_new(unit, "restarted", json_true());
		}
		json_object_set_new(unit, "stopped", json_boolean(!runs));
	}
}

json_t *
restore_dependents_list(const struct restore *r, const char *fate)
{
	json_t *names = json_array();
	const json_t *unit;
	const char *name;

	json_object_foreach(r->dependents, name, unit) {
		if (field_true(unit, fate))
			json_array_append_new(names, json_string(name));
	}
	return names;
}
