/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Writes a new file beside the old one, syncs it, and renames it. Must never leave FILE incomplete,
 * or install an unchecked text.
 */
#include "files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf/change.h"
#include "conf/conf.h"
#include "conf/state_files.h"
#include "os/mount_point.h"
#include "util/text.h"
#include "wire/channel_msg.h"

/* The settings with which the daemon started. */
static const struct settings *started;
static struct lock *shared;
static char path[FILES_HISTORY + 1][PATH_MAX + 16];
static struct state_files state;
static const char *const ends[] = { "", ".new", ".old", ".sentinels", ".inforce", ".before",
	".next", ".priorities", ".stale", ".history" };
static struct conf_report found; /* too large for the stack */

void
files_init(const struct settings *set, struct lock *lock)
{
	started = set;
	shared = lock;
}

void
files_lock(void)
{
	/*
	 * If the lock's last owner was killed, there is nothing to repair, because each step ends
	 * with an atomic rename.
	 */
	lock_take(shared);
}

void
files_unlock(void)
{
	lock_drop(shared);
}

/* ---- steps: each returns true, or false and says why ---- */

static bool
find(void)
{
	if (!state_files_find(started->file, started->state_directory, &state))
		return false;
	for (int i = FILES_CONF; i <= FILES_HISTORY; i++)
		snprintf(path[i], sizeof(path[i]), "%s%s",
		    i < FILES_SENTINELS ? state.beside : state.now, ends[i]);
	return true;
}

/* Returns the file's content, which the caller frees, or NULL with errno set. */
static char *
slurp(const char *file, size_t max, size_t *len)
{
	char *text = malloc(max + 1);
	long n = text != NULL ? conf_slurp(file, text, max, NULL) : -ENOMEM;

	if (n < 0) {
		free(text);
		errno = (int)-n;
		return NULL;
	}
	*len = (size_t)n;
	return text;
}

static bool
remove_file(const char *file, const char **why)
{
	return unlink(file) == 0 || errno == ENOENT ||
	       text_refuse(why, "%s: can't be removed: %s", file, strerror(errno));
}

/* Writes and syncs a new file, with the owner and mode of the file `like`. */
static bool
write_file(const char *file, const char *like, const char *text, size_t len, const char **why)
{
	struct stat st;
	FILE *to;
	bool fine;
	int fd;

	if (len > CONF_SIZE_MAX)
		return text_refuse(why, "the text is too large");
	if (stat(like, &st) != 0)
		return text_refuse(why, "%s: %s", like, strerror(errno));
	if (!remove_file(file, why))
		return false;
	fd = open(file, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	to = fd >= 0 ? fdopen(fd, "w") : NULL;
	if (to == NULL)
		return text_refuse(why, "%s: can't be created: %s%s", file, strerror(errno),
		    errno == EACCES ? " (svipd's user needs write permission on the directory)"
		                    : "");
	/*
	 * Give the new file the mode and, if possible, the owner of the old one. fchown() may fail
	 * if the old file belonged to root, or to a user outside this container.
	 */
	fine = (fwrite(text, 1, len, to) == len && fflush(to) == 0 &&
	           fchmod(fd, st.st_mode & 0777) == 0 &&
	           (fchown(fd, st.st_uid, st.st_gid) == 0 || errno == EPERM || errno == EINVAL) &&
	           fsync(fd) == 0) ||
	       text_refuse(why, "%s: can't be written: %s", file, strerror(errno));
	fclose(to);
	if (!fine)
		unlink(file);
	return fine;
}

static bool
sync_folder(const char *file, const char **why)
{
	char folder[PATH_MAX + 16];
	bool fine;
	int fd;

	snprintf(folder, sizeof(folder), "%s", file);
	strrchr(folder, '/')[1] = '\0';
	fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	fine = (fd >= 0 && fsync(fd) == 0) || text_refuse(why, "%s: %s", folder, strerror(errno));
	close(fd);
	return fine;
}

static bool
move(const char *from, const char *to, const char **why)
{
	return (rename(from, to) == 0 ||
	           text_refuse(why, "%s: can't be replaced: %s", to, strerror(errno))) &&
	       sync_folder(to, why);
}

/* Returns true if the file is a valid configuration for this host. */
static bool
reads(const char *file, const char *name, const char **why)
{
	struct settings *set = host_load(file, started, &found);
	bool fine = set != NULL || text_refuse(why, "%s: can't be created: it has errors", name);

	settings_free(set);
	return fine;
}

/* Replaces the file with the text, atomically. */
static bool
put(const char *file, const char *like, const char *text, size_t len, const char **why)
{
	char beside[PATH_MAX + 24];

	snprintf(beside, sizeof(beside), "%s.new", file);
	/* FILE.before is a whole configuration, which svipd must be able to start with. */
	if (write_file(beside, like, text, len, why) &&
	    (file != path[FILES_BEFORE] || reads(beside, file, why)) && move(beside, file, why))
		return true;
	unlink(beside);
	return false;
}

static bool
put_beside(enum files_name name, const char *text, size_t len, const char **why)
{
	return put(path[name], path[FILES_CONF], text, len, why);
}

/*
 * Copies a state file from the configuration file's directory to the new state directory, whether
 * or not it is damaged.
 */
static bool
copy_state(enum files_name name, const char **why)
{
	const char *from = path[name];
	char to[PATH_MAX + 16], *text;
	size_t len;
	bool fine;

	snprintf(to, sizeof(to), "%s%s", state.wanted, ends[name]);
	text = slurp(from, CONF_SIZE_MAX, &len);
	if (text == NULL)
		return errno == ENOENT
		           ? remove_file(to, why)
		           : text_refuse(why, "%s: can't be copied to the state directory: %s",
		                 from, strerror(errno));
	fine = write_file(to, path[FILES_CONF], text, len, why);
	free(text);
	return fine;
}

/*
 * Moves the state files into a new state directory. They are valid only together, so the copies
 * count once the marker file is on disk. The marker stays if the originals cannot be removed.
 */
static bool
move_state(const char **why)
{
	char mark[PATH_MAX + 16];

	snprintf(mark, sizeof(mark), "%s%s", state.wanted, STATE_FILES_MOVED);
	for (int i = FILES_SENTINELS; i <= FILES_HISTORY; i++) {
		if (!copy_state((enum files_name)i, why))
			return false;
	}
	if (!sync_folder(mark, why) || !write_file(mark, path[FILES_CONF], "", 0, why) ||
	    !sync_folder(mark, why))
		return false;
	for (int i = FILES_SENTINELS; i <= FILES_HISTORY; i++)
		(void)unlink(path[i]);
	if (!state_files_exist(state.beside) && sync_folder(state.beside, why))
		(void)unlink(mark);
	*why = "";
	return find() || text_refuse(why, "%s: %s", started->file, strerror(errno));
}

/* Prepares for writing state files: finds their paths, and moves them if the directory is new. */
static bool
start_state(const char **why)
{
	*why = "";
	if (!find())
		return text_refuse(why, "%s: %s",
		    access(started->file, F_OK) == 0 ? started->state_directory : started->file,
		    strerror(errno));
	return state.now == state.wanted || move_state(why);
}

/* Prepares for writing any other file, and checks that FILE can be replaced. */
static bool
start(const char **why)
{
	if (!start_state(why))
		return false;
	if (mount_point_at(path[FILES_CONF]))
		return text_refuse(why,
		    "%s: can't be replaced because it is a mount point: mount its directory instead",
		    path[FILES_CONF]);
	return true;
}

/* ---- a text from another node ---- */

const char *
files_path(enum files_name name)
{
	return find() ? path[name] : "";
}

char *
files_read(size_t *len)
{
	/* The text is sent to peers after a status byte, so leave room for that byte. */
	return slurp(started->file, CHANNEL_BODY_MAX - 1, len);
}

static bool
judge_new(const char **why)
{
	const char *new = path[FILES_NEW], *what;
	struct settings *set = host_load(new, started, &found);

	for (int i = 0; i < found.n; i++) {
		struct conf_message *m = &found.message[i];

		/* Report an error in FILE.new under the name of FILE. */
		if (strcmp(m->file, new) == 0)
			snprintf(m->file, sizeof(m->file), "%.255s", path[FILES_CONF]);
		else if (set == NULL) /* an included file may be secret: don't quote it to peers */
			snprintf(m->text, sizeof(m->text),
			    "error not shown, as the file may be secret; to see it, put a copy of the new file in the same directory as the old one on this host, and run svipd -t -f COPY");
	}
	*why = conf_report_text(&found);
	if (set == NULL)
		return false;
	/* Refuse settings that need a restart. They include `user`, which no peer may change. */
	what = conf_needs_restart(started, set);
	settings_free(set);
	return what == NULL ||
	       text_refuse(why,
	           "%s: %s: can only be changed in the file on each host, because it needs a restart: edit the file on every host, then run on one host at a time: systemctl restart svipd",
	           started->file, what);
}

/*
 * Returns true if FILE.new exists and is not svipd's; an administrator may use that name, too.
 * svipd's own has a serial in its first line, and is unedited.
 */
static bool
is_foreign(void)
{
	size_t len;
	char *text = slurp(path[FILES_NEW], CONF_SIZE_MAX, &len);
	struct conf_header v;

	if (text == NULL)
		return errno != ENOENT;
	conf_header_read(text, len, &v);
	free(text);
	return v.serial == 0 || v.edited;
}

void
files_make_room(void)
{
	struct stat st;

	if (find() && is_foreign() && stat(path[FILES_NEW], &st) == 0 && S_ISREG(st.st_mode))
		(void)rename(
		    path[FILES_NEW], text_of("%s.%lld", path[FILES_NEW], (long long)st.st_mtime));
}

bool
files_stage(const char *text, size_t len, const char **why)
{
	if (!start(why))
		return false;
	if (is_foreign())
		return text_refuse(why,
		    "%s: was not created by svipd, which needs this name for the staged configuration: rename it",
		    path[FILES_NEW]);
	if (!put_beside(FILES_NEW, text, len, why))
		return false;
	if (judge_new(why))
		return true;
	unlink(path[FILES_NEW]);
	return false;
}

bool
files_discard(const char **why)
{
	return start(why) && (is_foreign() || remove_file(path[FILES_NEW], why));
}

/* ---- the decision ---- */

static bool
look(enum files_name name, struct conf_header *v, char **text, size_t *len, const char **why)
{
	*text = slurp(path[name], CONF_SIZE_MAX, len);
	if (*text == NULL)
		return text_refuse(why, "%s: %s", path[name], strerror(errno));
	conf_header_read(*text, *len, v);
	return true;
}

/* Stores the next configuration as FILE.next, because FILE may be edited during the change. */
static void
keep_next(const char **why)
{
	struct settings *set = host_load(started->file, started, &found);
	char *text = set != NULL ? change_text(set, "") : NULL;

	if (text != NULL && put_beside(FILES_NEXT, text, strlen(text), why))
		remove_file(path[FILES_INFORCE], why);
	free(text);
	settings_free(set);
}

/* Renames FILE.old, so that `svipctl config rollback` can't go back to it. It isn't removed, as it
 * may be a copy that somebody has made by hand. */
static bool
put_old_aside(const char **why)
{
	const char *old = path[FILES_OLD];

	return rename(old, text_of("%s~", old)) == 0 || errno == ENOENT ||
	       text_refuse(why, "%s: can't be renamed: %s", old, strerror(errno));
}

bool
files_commit(const uint8_t digest[CONF_HEADER_DIGEST_LEN], const char *before, const char **why)
{
	struct conf_header was, staged;
	char *text = NULL, *new = NULL;
	size_t len, new_len;
	/* `svipctl config rollback` goes back to FILE.old, which gets the text that is replaced
	 * here. If the same text is applied again FILE.old stays, as a rollback to the same text
	 * would change nothing. But if FILE was edited in place, the text before the edit is lost,
	 * and FILE.old is older still: it is put aside.
	 *
	 * FILE is copied to FILE.old, so that FILE is never missing. A hard link won't do, as only
	 * FILE's owner may make one (fs.protected_hardlinks). */
	bool fine =
	    start(why) && look(FILES_CONF, &was, &text, &len, why) &&
	    look(FILES_NEW, &staged, &new, &new_len, why) &&
	    (memcmp(staged.digest, digest, CONF_HEADER_DIGEST_LEN) == 0 ||
	        text_refuse(why, "%s: is not the file that was staged", path[FILES_NEW])) &&
	    (memcmp(was.digest, digest, CONF_HEADER_DIGEST_LEN) != 0
	            ? put_beside(FILES_OLD, text, len, why)
	            : (was.serial != 0 && !was.edited) || put_old_aside(why)) &&
	    (before == NULL || put_beside(FILES_BEFORE, before, strlen(before), why)) &&
	    (rename(path[FILES_NEW], path[FILES_CONF]) == 0 ||
	        text_refuse(why, "%s: can't be replaced: %s", path[FILES_CONF], strerror(errno)));

	free(text);
	free(new);
	if (!fine && before != NULL)
		/* Remove FILE.before, or svipd would think that the change has started. */
		unlink(path[FILES_BEFORE]);
	if (!fine)
		return false;
	/* FILE has the new text now, so the commit succeeds even if the following steps fail. */
	sync_folder(path[FILES_CONF], why);
	if (before != NULL)
		keep_next(why);
	*why = "";
	return true;
}

/* ---- state files ---- */

bool
files_store(enum store what, const char *text, size_t len, const char **why)
{
	static const enum files_name names[] = {
		[STORE_SENTINELS] = FILES_SENTINELS,
		[STORE_INFORCE] = FILES_INFORCE,
		[STORE_BEGIN] = FILES_NEXT,
		[STORE_SETTLE] = FILES_INFORCE,
		[STORE_NEXT] = FILES_NEXT,
		[STORE_WITHDRAW] = FILES_BEFORE,
		[STORE_PRIORITIES] = FILES_PRIORITIES,
		[STORE_DOUBTS] = FILES_DOUBTS,
	};

	if (!(started->state_directory[0] != '\0' ? start_state(why) : start(why)))
		return false;
	if ((what == STORE_PRIORITIES || what == STORE_DOUBTS) && len == 0)
		return remove_file(path[names[what]], why) && sync_folder(path[names[what]], why);
	if (!put_beside(names[what], text, len, why))
		return false;
	if (what == STORE_BEGIN) /* both configurations are active from now on */
		return move(path[FILES_INFORCE], path[FILES_BEFORE], why);
	if (what == STORE_WITHDRAW)
		return remove_file(path[FILES_INFORCE], why);
	/*
	 * Without FILE.next, FILE.before may be an administrator's own copy, so rename it instead
	 * of removing it.
	 */
	if (what == STORE_SETTLE && access(path[FILES_NEXT], F_OK) != 0)
		(void)rename(path[FILES_BEFORE], text_of("%s~", path[FILES_BEFORE]));
	return what != STORE_SETTLE ||
	       (remove_file(path[FILES_BEFORE], why) && remove_file(path[FILES_NEXT], why) &&
	           sync_folder(path[FILES_NEXT], why));
}

bool
files_history(const char *text, const char **why)
{
	bool fine;

	files_lock();
	fine = (find() || text_refuse(why, "%s: %s", started->file, strerror(errno))) &&
	       put_beside(FILES_HISTORY, text, strlen(text), why);
	files_unlock();
	return fine;
}

bool
files_keys(const char *text, const char **why)
{
	char file[PATH_MAX];
	struct settings *set;
	bool fine;

	if (!start(why))
		return false;
	set = host_load(started->file, started, &found);
	if (set == NULL)
		return text_refuse(why, "%s: has errors: svipd -t lists them", path[FILES_CONF]);
	fine = realpath(set->key_file, file) != NULL
	           ? put(file, file, text, strlen(text), why)
	           : text_refuse(why, "%s: %s", set->key_file, strerror(errno));
	settings_free(set);
	return fine;
}
