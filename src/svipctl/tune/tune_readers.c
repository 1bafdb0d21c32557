/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Looks for other Redis servers that read the redis.conf of a local one. Must not connect to a
 * server that svipd.conf does not name.
 *
 * Redis overwrites its command line, so its process does not tell which file it has read. The
 * search therefore covers the units, and the places where such a file usually is.
 */
#include "tune_in.h"

#include <glob.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>

#include "os/same_file.h"
#include "svipctl/redis_file.h"
#include "svipctl/units.h"
#include "util/text.h"

struct search {
	struct tune *tune;
	json_t *patterns, *files; /* sets of what is to be searched, and to be read */
	const char *reader;       /* the file that is being read */
};

static void
note_reader(struct tune_neighbour *server, const char *reader)
{
	if (server->reader[0] == '\0')
		snprintf(server->reader, sizeof(server->reader), "%s", reader);
}

static void
add_name(json_t *set, const char *name)
{
	json_object_set_new_nocheck(set, name, json_true());
}

/* ---- where to look ---- */

/* Several servers have their files side by side, or each has a directory beside the others'. */
static void
add_surroundings(struct search *s, const char *file)
{
	char path[SET_PATH_MAX], *directory = path;

	add_name(s->files, file);
	snprintf(path, sizeof(path), "%s", file);
	for (int level = 0; level < 2 && strlen(directory = dirname(directory)) > 1; level++) {
		add_name(s->patterns, text_of("%s/*.conf", redis_conf_escape_wildcards(directory)));
		add_name(
		    s->patterns, text_of("%s/*/*.conf", redis_conf_escape_wildcards(directory)));
	}
}

/* A server that was started by hand often has its file beside its data. */
static void
add_working_directories(struct search *s)
{
	glob_t found = { 0 };

	(void)glob("/proc/[0-9]*/comm", 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char directory[PATH_MAX];

		if (strstr(lines_find(found.gl_pathv[i], "") ?: "", "-server") != NULL &&
		    realpath(text_of("%s/cwd", dirname(found.gl_pathv[i])), directory) != NULL)
			add_name(s->patterns,
			    text_of("%s/*.conf", redis_conf_escape_wildcards(directory)));
	}
	globfree(&found);
}

/* A unit may also name the file itself, as its main file or after --include. */
static void
add_unit(struct search *s, const char *name, const json_t *unit)
{
	const struct tune *t = s->tune;
	char word[PATH_MAX];

	for (const char *rest = units_list_server_arguments(unit); *rest != '\0';) {
		(void)redis_file_read_word(&rest, word);
		if (word[0] != '/')
			continue;
		add_name(s->files, word);
		for (int i = 0; i < t->set->n_instances; i++) {
			if (unit != t->neighbour[i].unit &&
			    is_same_file(word, t->neighbour[i].file))
				note_reader(&t->neighbour[i], name);
		}
	}
}

static void
add_matches(struct search *s, const char *pattern)
{
	glob_t found = { 0 };

	(void)glob(pattern, 0, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc && json_object_size(s->files) < REDIS_FILES_MAX; i++)
		add_name(s->files, found.gl_pathv[i]);
	globfree(&found);
}

/* ---- the search ---- */

static void
on_include(void *ctx, const char *path)
{
	const struct search *s = ctx;
	const struct tune *t = s->tune;

	for (int i = 0; i < t->set->n_instances; i++) {
		if (is_same_file(path, t->neighbour[i].file))
			note_reader(&t->neighbour[i], s->reader);
	}
}

static void
find_same_main_file(struct tune *t, int instance)
{
	for (int i = 0; i < t->set->n_instances; i++) {
		if (i != instance &&
		    is_same_file(t->neighbour[i].file, t->neighbour[instance].file))
			note_reader(&t->neighbour[instance],
			    text_of("the start of %s", text_host(&t->set->instance[i].redis)));
	}
}

void
tune_readers_find(struct tune *t)
{
	struct search s = { t, json_object(), json_object(), NULL };
	const json_t *value;
	const char *name;

	for (int i = 0; i < t->set->n_instances; i++) {
		if (t->neighbour[i].file[0] == '\0')
			continue;
		find_same_main_file(t, i);
		add_surroundings(&s, t->neighbour[i].file);
	}
	json_object_foreach(t->units, name, value)
		add_unit(&s, name, value);
	add_working_directories(&s);
	json_object_foreach(s.patterns, name, value)
		add_matches(&s, name);
	json_object_foreach(s.files, s.reader, value)
		redis_conf_visit(s.reader, &(struct redis_conf_visitor){ NULL, on_include, &s });
	json_decref(s.patterns);
	json_decref(s.files);
}
