/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Follows the changes of a redis.conf with inotify(7). Must take no change for a rewrite unless it
 * is made as rewriteConfigOverwriteFile() in Redis' config.c makes it.
 *
 * That function writes redis.conf.XXXXXX, and renames it before it closes it. Other programs use
 * other names, or close the file first.
 */
#include "edits_in.h"

#include <errno.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

/* A queue has at most 16,384 events by default, so this empties it even if the names are long. */
enum { BUFFER_BYTES = 32 * 1024, READS_MAX = 256 };

#define REPLACES (IN_CREATE | IN_DELETE | IN_MOVE)

int
edits_watch_open(struct edits_watch *w, const struct edits_place *place, const char *directory)
{
	*w = (struct edits_watch){ .fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC), .place = place };
	if (w->fd == -1 ||
	    inotify_add_watch(w->fd, directory,
	        REPLACES | IN_MODIFY | IN_ATTRIB | IN_CLOSE_WRITE | IN_MOVE_SELF) == -1)
		return -errno;
	return 0;
}

/* Returns the XXXXXX of a name that Redis could give its temporary file, or NULL. */
static const char *
find_suffix(const struct edits_watch *w, const char *name)
{
	size_t length = strlen(w->place->name);

	if (strncmp(name, w->place->name, length) != 0 || name[length] != '.')
		return NULL;
	return strlen(name + length + 1) == EDITS_SUFFIX_LEN ? name + length + 1 : NULL;
}

static void
on_temporary(struct edits_watch *w, const struct inotify_event *e, const char *suffix)
{
	if (e->mask & IN_CREATE)
		strcpy(w->temporary[w->n_temporaries++ % EDITS_TEMPORARIES], suffix);
	if ((e->mask & (IN_CLOSE_WRITE | IN_MOVED_FROM | IN_DELETE)) == 0)
		return;
	for (int i = 0; i < EDITS_TEMPORARIES; i++) {
		if (strcmp(w->temporary[i], suffix) != 0)
			continue;
		w->temporary[i][0] = '\0';
		if (e->mask & IN_MOVED_FROM)
			w->redis_cookie = e->cookie;
	}
}

static void
note_rewrite(struct edits_watch *w)
{
	w->changes.unfinished |= w->is_being_written;
	w->changes.rewritten = true;
	w->changes.edited_last = w->is_being_written = false;
}

static void
note_edit(struct edits_watch *w, uint32_t mask)
{
	w->changes.replaced |= (mask & REPLACES) != 0 || w->changes.rewritten;
	w->changes.edited_last = true;
	w->is_being_written = (mask & IN_MODIFY) != 0;
}

/*
 * Returns true if the event is a change. An exchange shows as two renames. The one to redis.conf is
 * known by its cookie. The other cannot be told from an editor's first step, so that is noticed
 * only by the file that the editor then creates.
 */
static bool
on_file(struct edits_watch *w, const struct inotify_event *e)
{
	if (e->mask & IN_CLOSE_WRITE)
		w->is_being_written = false;
	if ((e->mask & (IN_CLOSE_WRITE | IN_MOVED_FROM)) ||
	    ((e->mask & IN_MOVED_TO) && e->cookie == w->own_cookie))
		return false;
	if ((e->mask & IN_MOVED_TO) && e->cookie == w->redis_cookie)
		note_rewrite(w);
	else if ((e->mask & IN_ATTRIB) == 0 || (e->mask & IN_MODIFY))
		note_edit(w, e->mask);
	/* Other attributes are no edit, but the file may have become readable. */
	return true;
}

/* Anything may have happened. */
static bool
note_lost_events(struct edits_watch *w)
{
	w->changes.rewritten = w->changes.replaced = w->changes.edited_last = true;
	w->is_being_written = false;
	return true;
}

static bool
on_event(struct edits_watch *w, const struct inotify_event *e)
{
	const char *name = e->len > 0 ? e->name : "", *suffix = find_suffix(w, name);

	w->has_ended |= (e->mask & (IN_MOVE_SELF | IN_IGNORED)) != 0;
	if (e->mask & IN_Q_OVERFLOW)
		return note_lost_events(w);
	if (suffix != NULL)
		on_temporary(w, e, suffix);
	if ((e->mask & IN_MOVED_FROM) && strcmp(name, w->place->swap_name) == 0)
		w->own_cookie = e->cookie;
	return strcmp(name, w->place->name) == 0 && on_file(w, e);
}

bool
edits_watch_read(struct edits_watch *w)
{
	_Alignas(struct inotify_event) char buffer[BUFFER_BYTES];
	bool has_changed = false;
	ssize_t n;

	for (int i = 0; (n = read(w->fd, buffer, sizeof(buffer))) > 0; i++) {
		for (ssize_t at = 0; at < n;) {
			const struct inotify_event *e = (const void *)(buffer + at);

			has_changed |= on_event(w, e);
			at += (ssize_t)(sizeof(*e) + e->len);
		}
		/* Other files may change without end. */
		if (i == READS_MAX)
			break;
	}
	w->changes.any |= has_changed;
	return has_changed;
}
