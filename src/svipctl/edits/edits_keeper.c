/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Puts an edit of redis.conf back after a move, by the rules in edits_in.h. Must not write while no
 * edit waits, nor log any of the file's text.
 */
#include "edits_in.h"

#include <err.h>
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "util/text.h"

/* How often another change of the file may spoil the attempt to put an edit back. */
enum { ATTEMPTS_MAX = 100 };
/* A block has the priority 0, and steering has 1. */
enum { TEMPORARY_PRIORITY_MAX = 1 };

/* The file that is redis.conf at one moment. */
struct version {
	int fd;     /* or -1 */
	char *text; /* or NULL */
};

static struct version
open_version(const struct edits_keeper *k)
{
	int fd = openat(k->place.directory, k->place.name, EDITS_READ_FLAGS);

	return (struct version){ fd, edits_text_read(fd) };
}

static void
close_file(int fd)
{
	if (fd != -1)
		close(fd);
}

/* Takes the descriptor. The former file is closed, so that it takes no room from a rewrite. */
static void
hold_file(struct edits_keeper *k, int *fd)
{
	close_file(k->held);
	k->held = *fd;
	*fd = -1;
	k->watch.changes = (struct edits_changes){ 0 };
}

/* Takes the file and its text, as one that has no edit. */
static void
accept_version(struct edits_keeper *k, struct version *v)
{
	edits_text_find_role(v->text ?: "", &k->role);
	free(k->loaded);
	k->loaded = v->text;
	v->text = NULL;
	hold_file(k, &v->fd);
}

static void
log_lost_edit(const struct edits_keeper *k, const char *why)
{
	warnx(
	    "%s: Redis has rewritten this file, which undoes any edit that it had not loaded. The edit was not put back, because %s. Check the file, and repeat the edit",
	    k->path, why);
}

/* ---- after a rewrite ---- */

/*
 * svipd rewrites the file only at the end of a block or of steering, to remove their priority. If
 * that priority was there before the edit, it may be the operator's own, and so may the rewrite.
 */
static bool
ends_temporary_priority(const struct edits_keeper *k, const struct edits_role *rewritten)
{
	struct edits_role loaded;

	edits_text_find_role(k->loaded ?: "", &loaded);
	return k->role.priority <= TEMPORARY_PRIORITY_MAX && k->role.priority != loaded.priority &&
	       rewritten->priority > k->role.priority;
}

static bool
is_move(const struct edits_keeper *k, const char *rewritten)
{
	struct edits_role role;

	edits_text_find_role(rewritten, &role);
	return strcmp(role.master, k->role.master) != 0 || ends_temporary_priority(k, &role);
}

/* Returns why the rewrite must stand although an edit waits, or NULL. */
static const char *
find_obstacle(const struct edits_keeper *k, const char *edited, const char *rewritten)
{
	if (k->watch.changes.replaced)
		return "the edit and the rewrite came at the same moment";
	if (k->watch.changes.unfinished)
		return "a program was still writing the file";
	if (edited == NULL || rewritten == NULL)
		return "the file was a symbolic link, or could not be read as text";
	if (edits_text_is_cut(edited, k->loaded ?: rewritten))
		return "the edited file seems to be cut short";
	if (!is_move(k, rewritten))
		return "the role has not changed, so somebody wanted the running settings saved";
	return NULL;
}

static void
log_kept_edit(const struct edits_keeper *k, const char *edited, const char *rewritten)
{
	struct edits_role wanted, saved;

	edits_text_find_role(edited, &wanted);
	edits_text_find_role(rewritten, &saved);
	warnx("%s: kept an edit that Redis has not loaded yet, together with Redis' new role%s",
	    k->path,
	    wanted.priority != k->role.priority && wanted.priority != saved.priority
	        ? ". But the edit of replica-priority is undone: change that with CONFIG SET"
	        : "");
}

/* Sets *is_overtaken if the file has changed meanwhile, so that all must be judged again. */
static const char *
put_back(struct edits_keeper *k, const char *edited, const struct version *now, bool *is_overtaken)
{
	char *text = edits_text_combine(edited, now->text);
	int fd = -1;
	const char *why = text == NULL ? strerror(ENOMEM)
	                               : edits_swap_prepare(&k->place, text, k->held, now->fd, &fd);

	/* The disk may have taken long. */
	*is_overtaken = why == NULL && edits_watch_read(&k->watch);
	if (why == NULL && !*is_overtaken)
		why = edits_swap_exchange(&k->place, fd, now->text, is_overtaken);
	if (why == NULL && !*is_overtaken) {
		log_kept_edit(k, edited, now->text);
		edits_text_find_role(now->text, &k->role);
		hold_file(k, &fd);
	}
	close_file(fd);
	edits_swap_clean(&k->place);
	free(text);
	return why;
}

/* Without the file's text, only a change that the watch has seen shows an edit. */
static bool
has_waiting_edit(const struct edits_keeper *k, const char *edited)
{
	if (k->watch.changes.replaced || k->watch.changes.unfinished)
		return true;
	if (edited == NULL || k->loaded == NULL)
		return edited != k->loaded;
	return strcmp(edited, k->loaded) != 0;
}

static void
judge_rewrite(struct edits_keeper *k, struct version *now, bool may_retry)
{
	char *edited = edits_text_read(k->held);
	bool waits = has_waiting_edit(k, edited), is_overtaken = false;
	const char *why = NULL;

	if (waits)
		why =
		    find_obstacle(k, edited, now->text) ?: put_back(k, edited, now, &is_overtaken);
	if (why == NULL && is_overtaken && !may_retry)
		why = "the file keeps changing";
	if (why != NULL)
		log_lost_edit(k, why);
	if (why != NULL || !waits)
		accept_version(k, now);
	free(edited);
}

/* The new edit waits. Its role is the best guess at what Redis has saved just before. */
static void
accept_edit_of_rewrite(struct edits_keeper *k, struct version *now)
{
	char *edited = edits_text_read(k->held);

	if (edited != NULL && k->loaded != NULL && strcmp(edited, k->loaded) != 0)
		log_lost_edit(k, "the file has changed again since");
	free(edited);
	edits_text_find_role(now->text ?: "", &k->role);
	hold_file(k, &now->fd);
}

/* ---- the keeper ---- */

static void
judge_changes(struct edits_keeper *k, bool may_retry)
{
	struct version now = open_version(k);

	/* Unless no event follows, it is unknown which of the changes has made this file. */
	if (!edits_watch_read(&k->watch)) {
		if (!k->watch.changes.rewritten)
			hold_file(k, &now.fd);
		else if (k->watch.changes.edited_last)
			accept_edit_of_rewrite(k, &now);
		else
			judge_rewrite(k, &now, may_retry);
	}
	close_file(now.fd);
	free(now.text);
}

bool
edits_keeper_update(struct edits_keeper *k)
{
	(void)edits_watch_read(&k->watch);
	if (!k->watch.changes.any)
		return false;
	for (int i = 1; i <= ATTEMPTS_MAX && k->watch.changes.any; i++)
		judge_changes(k, i < ATTEMPTS_MAX);
	return true;
}

/* Two keepers would mix up their files. The name of a socket is free again after any crash. */
static const char *
lock_file(struct edits_keeper *k)
{
	struct sockaddr_un name = { .sun_family = AF_UNIX };
	struct stat st;

	k->lock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (k->lock == -1 || fstat(k->place.directory, &st) == -1)
		return strerror(errno);
	snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "svipd-edits %jx %jx %.60s",
	    (uintmax_t)st.st_dev, (uintmax_t)st.st_ino, k->place.name);
	if (bind(k->lock, (const struct sockaddr *)&name, sizeof(name)) == 0)
		return NULL;
	return errno == EADDRINUSE ? "another svipctl keep-edits watches it" : strerror(errno);
}

/* The names begin with a dot, and do not end in .conf, so that no `include` matches them. */
static const char *
open_place(struct edits_place *p, const char *directory, const char *name)
{
	if (strlen(name) > NAME_MAX - strlen("..svipd-swap"))
		return strerror(ENAMETOOLONG);
	snprintf(p->name, sizeof(p->name), "%s", name);
	snprintf(p->new_name, sizeof(p->new_name), ".%s.svipd-new", name);
	snprintf(p->swap_name, sizeof(p->swap_name), ".%s.svipd-swap", name);
	p->directory = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return p->directory == -1 ? strerror(errno) : NULL;
}

static const char *
read_first_version(struct edits_keeper *k)
{
	struct version first = open_version(k);
	struct stat st;
	bool is_readable = first.text != NULL;

	accept_version(k, &first);
	if (fstatat(k->place.directory, k->place.name, &st, AT_SYMLINK_NOFOLLOW) == -1)
		return strerror(errno);
	if (S_ISLNK(st.st_mode))
		warnx(
		    "%s is a symbolic link. Redis replaces that at the next move, and undoes any edit of its target",
		    k->path);
	else if (!is_readable)
		return "it cannot be read as text";
	return NULL;
}

const char *
edits_keeper_open(struct edits_keeper *k, const char *path)
{
	char head[PATH_MAX], tail[PATH_MAX];
	const char *directory, *why;
	int error;

	*k = (struct edits_keeper){
		.path = path, .place.directory = -1, .watch.fd = -1, .lock = -1, .held = -1
	};
	if (strlen(path) >= PATH_MAX)
		return strerror(ENAMETOOLONG);
	directory = dirname(strcpy(head, path));
	why = open_place(&k->place, directory, basename(strcpy(tail, path))) ?: lock_file(k);
	if (why != NULL)
		return why;
	if (edits_swap_recover(&k->place))
		log_lost_edit(k, "svipctl keep-edits was killed at that moment");
	error = edits_watch_open(&k->watch, &k->place, directory);
	if (error != 0)
		return text_of("inotify fails: %s", strerror(-error));
	return read_first_version(k);
}

void
edits_keeper_close(struct edits_keeper *k)
{
	close_file(k->held);
	close_file(k->watch.fd);
	close_file(k->lock);
	close_file(k->place.directory);
	free(k->loaded);
}
