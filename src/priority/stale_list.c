/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads and writes FILE.stale. Must not decide whether a Redis is stale. */
#include "stale_list.h"

#include <stdio.h>
#include <string.h>

#include "conf/conf.h"

#define HEADER "# svipd 1: masters that may have gone on without this host"

static char names[SVIP_INSTANCES_MAX][SVIP_NAME_MAX];
static int n_names;
static char text[sizeof(HEADER "\n") + sizeof(names)];
static struct store_sync file = { .what = STORE_STALE,
	.name = "that the local Redis may be stale" };

static int
find_name(const char *name)
{
	for (int i = 0; i < n_names; i++) {
		if (strcmp(names[i], name) == 0)
			return i;
	}
	return -1;
}

bool
stale_list_has(const char *name)
{
	return find_name(name) != -1;
}

void
stale_list_set(const char *name, bool stale)
{
	int i = find_name(name);

	if (stale == (i != -1) || (stale && n_names == SVIP_INSTANCES_MAX))
		return;
	if (stale)
		snprintf(names[n_names++], sizeof(names[0]), "%s", name);
	else
		memmove(names[i], names[--n_names], sizeof(names[0]));
	file.dirty = true;
}

static const char *
format_list(void)
{
	char *end = stpcpy(text, n_names > 0 ? HEADER "\n" : "");

	for (int i = 0; i < n_names; i++)
		end = stpcpy(stpcpy(end, names[i]), "\n");
	return text;
}

enum store_sync_state
stale_list_sync(void)
{
	return store_sync(&file);
}

static void
load_list(const char *path)
{
	long n = conf_slurp(path, text, sizeof(text) - 1, NULL);
	char *rest = text;
	const char *line;

	text[n > 0 ? n : 0] = '\0';
	if (strcmp(strsep(&rest, "\n"), HEADER) != 0) {
		log_warning(
		    "%s: unreadable or in an unknown format: ignored, so Sentinel may promote the local Redis before it has caught up; remove the file",
		    path);
		return;
	}
	while ((line = strsep(&rest, "\n")) != NULL) {
		if (line[0] != '\0')
			stale_list_set(line, true);
	}
	file.dirty = n_names == 0;
}

void
stale_list_start(const char *path, void (*stored)(void))
{
	file.format = format_list;
	file.stored = stored;
	if (path != NULL)
		load_list(path);
}
