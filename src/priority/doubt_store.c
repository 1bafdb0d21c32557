/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the list of notes, and has the control process write it. Must not decide on a doubt. */
#include "doubt_store.h"

#include <stdio.h>
#include <string.h>

#include "conf/change.h"
#include "conf/conf.h"
#include "doubt_file.h"

static struct doubt_entry entry[SVIP_INSTANCES_MAX];
static int n_entries;
static char text[DOUBT_FILE_MAX];
static struct store_sync file = { .what = STORE_DOUBTS,
	.name = "that the local Redis may be stale" };

static struct doubt_entry *
find_entry(const char *name)
{
	for (int i = 0; i < n_entries; i++) {
		if (strcmp(entry[i].name, name) == 0)
			return &entry[i];
	}
	return NULL;
}

struct doubt_note
doubt_store_get(const char *name)
{
	const struct doubt_entry *e = find_entry(name);

	return e != NULL ? e->note : (struct doubt_note){ .kind = DOUBT_NONE };
}

static bool
is_same_note(const struct doubt_note *a, const struct doubt_note *b)
{
	return a->kind == b->kind && a->past.knows_epoch == b->past.knows_epoch &&
	       a->past.epoch == b->past.epoch && a->past.at.replid == b->past.at.replid &&
	       a->past.at.offset == b->past.at.offset && a->past.empty == b->past.empty;
}

void
doubt_store_set(const char *name, const struct doubt_note *note)
{
	struct doubt_entry *e = find_entry(name);

	if (e == NULL ? note->kind == DOUBT_NONE || n_entries == SVIP_INSTANCES_MAX
	              : is_same_note(&e->note, note))
		return;
	if (e == NULL)
		e = &entry[n_entries++];
	snprintf(e->name, sizeof(e->name), "%s", name);
	e->note = *note;
	if (note->kind == DOUBT_NONE)
		*e = entry[--n_entries];
	file.dirty = true;
}

void
doubt_store_prune(const struct settings *set)
{
	for (int i = n_entries - 1; i >= 0; i--) {
		if (change_find_name(set, entry[i].name) == NULL) {
			entry[i] = entry[--n_entries];
			file.dirty = true;
		}
	}
}

static const char *
format_list(size_t *len)
{
	*len = doubt_file_format(entry, n_entries, text);
	return text;
}

enum store_sync_state
doubt_store_sync(void)
{
	return store_sync(&file);
}

static void
load_list(const char *path)
{
	long len = conf_slurp(path, text, sizeof(text) - 1, NULL);
	int n = len > 0 ? doubt_file_parse(text, (size_t)len, entry) : -1;

	if (n == -1) {
		log_warning(
		    "%s: unreadable or in an unknown format: ignored, so Sentinel may promote the local Redis before it has caught up; remove the file",
		    path);
		return;
	}
	n_entries = n;
	file.dirty = n == 0;
}

void
doubt_store_start(const char *path, void (*stored)(void))
{
	file.format = format_list;
	file.stored = stored;
	if (path != NULL)
		load_list(path);
}
