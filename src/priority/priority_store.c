/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the list of original replica-priority values to restore, and has the control process write
 * it. Must not drop the entry of an instance that is not configured: the instance may be added
 * again later.
 */
#include "priority_store.h"

#include <stdio.h>
#include <string.h>

#include "conf/conf.h"
#include "os/log.h"
#include "priority_file.h"

static struct priority_entry entry[SVIP_INSTANCES_MAX];
static int n_entries;
static char text[PRIORITY_FILE_HEADER_MAX + SVIP_INSTANCES_MAX * PRIORITY_FILE_LINE_MAX];
static struct store_sync file = { .what = STORE_PRIORITIES,
	.name = "the replica priorities to restore" };

static struct priority_entry *
find(const char *name)
{
	for (int i = 0; i < n_entries; i++) {
		if (strcmp(entry[i].name, name) == 0)
			return &entry[i];
	}
	return NULL;
}

const struct priority_record *
priority_store_find(const char *name)
{
	const struct priority_entry *e = find(name);

	return e != NULL ? &e->record : NULL;
}

bool
priority_store_put(const char *name, const struct priority_record *r)
{
	struct priority_entry *e = find(name);

	if (e != NULL && e->record.old == r->old && e->record.epoch == r->epoch &&
	    e->record.in_file == r->in_file && e->record.blocks == r->blocks)
		return true;
	if (e == NULL && n_entries == SVIP_INSTANCES_MAX)
		return false;
	if (e == NULL)
		e = &entry[n_entries++];
	snprintf(e->name, sizeof(e->name), "%s", name);
	e->record = *r;
	file.dirty = true;
	return true;
}

void
priority_store_remove(const char *name)
{
	struct priority_entry *e = find(name);

	if (e == NULL)
		return;
	*e = entry[--n_entries];
	file.dirty = true;
}

static const char *
format(size_t *len)
{
	priority_file_format(entry, n_entries, text);
	*len = strlen(text);
	return text;
}

enum store_sync_state
priority_store_sync(void)
{
	return store_sync(&file);
}

static void
load(const char *path)
{
	long n = conf_slurp(path, text, sizeof(text) - 1, NULL);
	char *at = text, *line;
	struct priority_entry e;
	int version, damaged = 0;

	text[n > 0 ? n : 0] = '\0';
	version = priority_file_version(strsep(&at, "\n"));
	if (version == 0) {
		log_warning(
		    "%s: unreadable or in an unknown format: ignored; check that replica-priority of the local Redis is not left at 0 or 1, and remove the file",
		    path);
		return;
	}
	while ((line = strsep(&at, "\n")) != NULL) {
		if (!priority_file_parse(line, version, &e))
			damaged += line[0] != '\0';
		else if (e.record.epoch != PRIORITY_NOTED)
			damaged += !priority_store_put(e.name, &e.record);
	}
	if (damaged > 0)
		log_warning(
		    "%s: damaged lines are ignored; check that replica-priority of the local Redis is not left at 0 or 1",
		    path);
	file.dirty = n_entries == 0;
}

void
priority_store_start(const char *path, void (*done)(void))
{
	file.format = format;
	file.stored = done;
	if (path != NULL)
		load(path);
}
