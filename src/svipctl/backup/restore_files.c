/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Replaces the data files of a stopped Redis. Must delete none of the old files, touch none of
 * another Redis in the same directory, and at no moment leave Redis able to start empty.
 */
#include "restore_in.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/sendfile.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "os/clock.h"
#include "svipctl/field.h"
#include "util/text.h"

enum { CHUNK = 16 * MB };

/* ---- names ---- */

static const char *
name_copy(const struct restore *r)
{
	return text_of("restore-%s.part", r->target.instance->name);
}

static const char *
name_mark(const struct restore *r)
{
	return text_of("restore-%s.paused", r->target.instance->name);
}

static const char *
name_manifest(const struct restore *r)
{
	return text_of("%s/%s.manifest", r->layout.aof_directory, r->layout.aof);
}

/* The other parts are NAME.1.base.rdb, NAME.1.incr.aof and so on. */
static bool
is_aof_part(const struct restore *r, const char *name)
{
	size_t len = strlen(r->layout.aof);

	if (strncmp(name, r->layout.aof, len) != 0 || name[len] != '.')
		return strcmp(name, r->layout.aof) == 0;
	name += len + 1;
	name += strspn(name, "0123456789");
	return strcmp(name, ".base.rdb") == 0 || strcmp(name, ".base.aof") == 0 ||
	       strcmp(name, ".incr.aof") == 0;
}

static const char *
explain_error(const struct restore *r, const char *name, const char *verb)
{
	const char *error = strerror(errno);

	return text_of("%s/%s cannot be %s: %s", markup_escape(r->layout.directory),
	    markup_escape(name), verb, error);
}

static bool
exists(int directory, const char *name)
{
	struct stat st;

	return fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Returns all zeroes for a file that is missing. */
static struct stat
examine(const struct restore *r, const char *name)
{
	struct stat st;

	return fstatat(r->directory, name, &st, 0) == 0 ? st : (struct stat){ 0 };
}

/* ---- before the restore ---- */

/*
 * The copy needs room. So does the last snapshot of the old data, and later one of the new. Data
 * can take many times as much memory as its snapshot, so this goes by the present snapshot.
 */
static const char *
check_room(struct restore *r)
{
	long long memory = r->has_data ? server_info_number(r->before, "used_memory") : 0;
	long long old = MIN(examine(r, r->layout.snapshot).st_size, memory);
	long long need = r->snapshot.bytes + MAX(old, r->persists_nothing ? 0 : r->snapshot.bytes),
	          room;
	struct statvfs disk;

	if (fstatvfs(r->directory, &disk) == -1)
		return explain_error(r, ".", "examined");
	room =
	    (long long)((uint64_t)disk.f_bavail * disk.f_frsize) + examine(r, name_copy(r)).st_size;
	r->room = room - r->snapshot.bytes;
	if (need < room)
		return NULL;
	return text_of(
	    "%s has %lld MB free, but the restore needs %lld MB: make room; " RESTORE_AGAIN,
	    markup_escape(r->layout.directory), room / MB, need / MB + 1);
}

/* The stop of Redis or the restore itself would overwrite or delete such a backup. */
static bool
is_backup_in_use(const struct restore *r)
{
	const char *const names[] = { r->layout.snapshot, r->layout.aof, name_copy(r) };
	struct stat backup;

	if (fstat(r->file, &backup) == -1)
		return false;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct stat own = examine(r, names[i]);

		if (own.st_ino == backup.st_ino && own.st_dev == backup.st_dev)
			return true;
	}
	return false;
}

static const char *
check_directory(struct restore *r)
{
	struct stat parts;

	r->directory = open(r->layout.directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (r->directory == -1)
		return explain_error(r, ".", "opened by Redis' user");
	if (is_backup_in_use(r))
		return text_of(
		    "%s is one of Redis' own files, which the restore would overwrite: copy it to another directory now, and restore that copy",
		    markup_escape(r->target.file));
	if (S_ISDIR(examine(r, r->layout.snapshot).st_mode))
		return text_of(
		    "%s/%s is a directory, so Redis cannot save its data: move that away; " RESTORE_AGAIN,
		    markup_escape(r->layout.directory), markup_escape(r->layout.snapshot));
	parts = examine(r, r->layout.aof_directory);
	if (r->layout.has_aof && parts.st_ino != 0 && parts.st_dev != examine(r, ".").st_dev)
		return text_of(
		    "%s/%s is on another file system than its parent, so Redis could not move the backup there: follow \"Restore without systemd\" in OPERATE.md",
		    markup_escape(r->layout.directory), markup_escape(r->layout.aof_directory));
	return check_room(r);
}

static void
choose_old_directory(struct restore *r)
{
	time_t now = (time_t)(clock_wall_us() / 1000000);

	do {
		char date[sizeof("2000-01-01-000000")];

		strftime(date, sizeof(date), "%Y-%m-%d-%H%M%S", localtime(&now));
		text_fit(r->old, sizeof(r->old),
		    text_of("before-restore-%s-%s", r->target.instance->name, date));
		now++;
	} while (exists(r->directory, r->old));
}

const char *
restore_files_check(struct restore *r)
{
	const char *why;

	if (r->directory != -1)
		close(r->directory);
	local_assume_user(&r->layout.user);
	why = local_resume_own_user(check_directory(r));
	if (why == NULL && r->old[0] == '\0')
		choose_old_directory(r);
	return why;
}

/* ---- the copy ---- */

static const char *
fill_copy(const struct restore *r, int copy)
{
	for (off_t done = 0; done < r->snapshot.bytes;) {
		off_t begin = done;
		ssize_t n =
		    sendfile(copy, r->file, &done, (size_t)MIN(CHUNK, r->snapshot.bytes - done));

		if (n == -1)
			return explain_error(r, name_copy(r), "filled with the backup");
		if (n == 0)
			return "the backup has become shorter since it was checked";
		/* The disk works while the rest is copied. */
		(void)sync_file_range(copy, begin, n, SYNC_FILE_RANGE_WRITE);
		progress_show(text_of("copying the snapshot: %lld of %lld MB", (long long)done / MB,
		    r->snapshot.bytes / MB));
		if (progress_get_interrupts() > 0)
			return PROGRESS_INTERRUPTED;
	}
	return fsync(copy) == 0 ? NULL : explain_error(r, name_copy(r), "written");
}

const char *
restore_files_copy(struct restore *r)
{
	const char *why;
	int copy;

	restore_files_remove_copy(r);
	local_assume_user(&r->layout.user);
	copy = openat(r->directory, name_copy(r), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (copy == -1)
		return local_resume_own_user(
		    explain_error(r, name_copy(r), "created by Redis' user"));
	(void)local_resume_own_user(NULL);
	why = fill_copy(r, copy);
	r->watch = inotify_init1(IN_CLOEXEC);
	if (why == NULL &&
	    (r->watch == -1 || inotify_add_watch(r->watch, text_of("/proc/self/fd/%d", copy),
	                           IN_ACCESS | IN_ONESHOT) == -1))
		why = explain_error(r, name_copy(r), "watched with inotify");
	close(copy);
	return why;
}

bool
restore_files_were_read(const struct restore *r)
{
	struct inotify_event event;
	int waiting = 0;

	return ioctl(r->watch, FIONREAD, &waiting) == 0 && waiting > 0 &&
	       read(r->watch, &event, sizeof(event)) == sizeof(event) &&
	       (event.mask & IN_ACCESS) != 0;
}

static void
remove_file(const struct restore *r, const char *name)
{
	local_assume_user(&r->layout.user);
	(void)unlinkat(r->directory, name, 0);
	(void)local_resume_own_user(NULL);
}

void
restore_files_remove_copy(const struct restore *r)
{
	remove_file(r, name_copy(r));
}

void
restore_files_remove_snapshot(const struct restore *r)
{
	remove_file(r, r->layout.snapshot);
}

struct timespec
restore_files_date_snapshot(const struct restore *r)
{
	return examine(r, r->layout.snapshot).st_mtim;
}

bool
restore_files_have_new_snapshot(const struct restore *r, struct timespec old)
{
	struct timespec now = restore_files_date_snapshot(r);

	return now.tv_sec != 0 && (now.tv_sec != old.tv_sec || now.tv_nsec != old.tv_nsec);
}

/* ---- the swap ---- */

/* Moves files between two directories, and counts them. */
struct move {
	const struct restore *restore;
	int from, to; /* to is -1: they are deleted */
	int count;
	bool has_placed_copy;
};

static const char *
move_file(struct move *m, const char *name)
{
	if ((m->to != -1 ? renameat(m->from, name, m->to, name) : unlinkat(m->from, name, 0)) == -1)
		return errno == ENOENT && !exists(m->from, name)
		           ? NULL
		           : explain_error(m->restore, name, "moved");
	m->count++;
	return NULL;
}

static const char *
move_aof_parts(struct move *m)
{
	const char *name = m->restore->layout.aof_directory, *why = NULL;
	int fd = openat(m->from, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *parts = fd != -1 ? fdopendir(fd) : NULL;

	if (parts == NULL)
		return errno == ENOENT ? NULL : explain_error(m->restore, name, "read");
	if (m->to != -1)
		(void)mkdirat(m->to, name, 0700); /* A failure shows at the first move. */
	for (const struct dirent *e; why == NULL && (e = readdir(parts)) != NULL;) {
		if (is_aof_part(m->restore, e->d_name))
			why = move_file(m, text_of("%s/%s", name, e->d_name));
	}
	closedir(parts);
	return why;
}

/* A link keeps the old file in its place until the new one replaces it. */
static const char *
replace_file(struct move *m, const char *name)
{
	bool is_linked = linkat(m->from, name, m->to, name, 0) == 0;
	const char *why = is_linked ? NULL : move_file(m, name);

	if (why == NULL && renameat(m->from, name_copy(m->restore), m->from, name) == -1)
		why = explain_error(m->restore, name, "replaced");
	if (why == NULL)
		m->has_placed_copy = true;
	if (is_linked && (why == NULL || unlinkat(m->to, name, 0) == -1))
		m->count++;
	return why;
}

/*
 * Redis 7.0 and later move a single append-only file into their directory: aofUpgradePrepare().
 * Redis refuses to start while the manifest names a missing part, so the manifest goes last.
 */
static const char *
swap_files(struct move *m)
{
	const struct restore *r = m->restore;
	const char *why;

	if (!r->layout.has_aof)
		return replace_file(m, r->layout.snapshot);
	why = move_aof_parts(m) ?: replace_file(m, r->layout.aof);
	return why ?: move_file(m, name_manifest(r)) ?: move_file(m, r->layout.snapshot);
}

static int
open_old_directory(const struct restore *r)
{
	return openat(r->directory, r->old, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* Removes the directory for the old files if it has none. */
static void
close_old_directory(const struct restore *r, int old)
{
	(void)unlinkat(old, r->layout.aof_directory, AT_REMOVEDIR);
	(void)fsync(old);
	close(old);
	(void)unlinkat(r->directory, r->old, AT_REMOVEDIR);
	(void)fsync(r->directory);
}

const char *
restore_files_swap(struct restore *r)
{
	struct move m = { r, .from = r->directory };
	const char *why;

	local_assume_user(&r->layout.user);
	if (mkdirat(r->directory, r->old, 0700) == -1 || (m.to = open_old_directory(r)) == -1)
		return local_resume_own_user(explain_error(r, r->old, "created"));
	why = swap_files(&m);
	r->n_old = m.count;
	r->has_placed_copy = m.has_placed_copy;
	close_old_directory(r, m.to);
	return local_resume_own_user(why);
}

/* The old file replaces what has its name. If there is none, a new file is deleted. */
static const char *
put_back(struct move *back, const char *name, bool may_be_new)
{
	struct move new = { back->restore, .from = back->to, .to = -1 };

	if (exists(back->from, name))
		return move_file(back, name);
	return may_be_new ? move_file(&new, name) : NULL;
}

/*
 * What Redis has made of the new file goes first, because it would mix with the old ones. A
 * manifest without its parts then keeps Redis from starting empty. A swap that has failed has left
 * old files in their place, which must stay.
 */
static const char *
swap_files_back(const struct restore *r, int old)
{
	struct move new = { r, .from = r->directory, .to = -1 },
	            back = { r, .from = old, .to = r->directory };
	bool was_complete = r->stage == SWAPPED;
	const char *why;

	if (!r->layout.has_aof)
		return put_back(&back, r->layout.snapshot, r->has_placed_copy);
	why = was_complete ? move_aof_parts(&new) : NULL;
	why = why ?: put_back(&back, name_manifest(r), was_complete);
	why = why ?: put_back(&back, r->layout.aof, r->has_placed_copy);
	if (why != NULL || old == -1)
		return why;
	return move_aof_parts(&back) ?: move_file(&back, r->layout.snapshot);
}

const char *
restore_files_swap_back(struct restore *r)
{
	const char *why;
	int old;

	local_assume_user(&r->layout.user);
	old = open_old_directory(r);
	why = old == -1 && r->n_old > 0 ? explain_error(r, r->old, "opened")
	                                : swap_files_back(r, old);
	if (old != -1)
		close_old_directory(r, old);
	if (why == NULL)
		r->n_old = 0;
	return local_resume_own_user(why);
}

/* ---- the mark ---- */

/* systemd gives each start of a unit a new id. */
static const char *
name_invocation(const struct restore *r)
{
	return text_of("invocation-%s", field_text(r->properties, "InvocationID", ""));
}

/*
 * Once Redis has run again, the operator may have ended that pause, and begun another. Until then,
 * svipd would have answered the end of the pause with a failover.
 */
bool
restore_files_have_mark(const struct restore *r)
{
	char invocation[NAME_MAX + 1] = "";

	return !field_is(r->properties, "ActiveState", "active") &&
	       readlinkat(r->directory, name_mark(r), invocation, sizeof(invocation) - 1) > 0 &&
	       strcmp(invocation, name_invocation(r)) == 0;
}

const char *
restore_files_set_mark(const struct restore *r, bool present)
{
	bool is_made;

	remove_file(r, name_mark(r));
	if (!present)
		return NULL;
	local_assume_user(&r->layout.user);
	is_made = symlinkat(name_invocation(r), r->directory, name_mark(r)) == 0;
	(void)fsync(r->directory);
	return local_resume_own_user(is_made ? NULL : explain_error(r, name_mark(r), "created"));
}
