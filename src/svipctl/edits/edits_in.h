/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files of `svipctl keep-edits` share. Each needs only those below it:
 *
 *   edits        the command
 *   edits_keeper decides whether a rewrite stands
 *   edits_swap   exchanges redis.conf for another text
 *   edits_watch  tells Redis' rewrites from other changes of that file
 *   edits_text   reads and combines the texts
 *
 * Redis records a new role with CONFIG REWRITE, which also resets every other line to its running
 * value. So a move of the master undoes an edit that Redis has not loaded yet. The rules are:
 *
 * 1. An edit waits while the file differs from the text that it had at the start, or after the last
 *    rewrite that stood. The unit restarts with Redis, which then loads the edit.
 * 2. A rewrite records a move if it changes the role that Redis has saved before. So does one that
 *    takes back svipd's temporary priority, which a move has saved while the edit waited.
 * 3. If a move replaces a waiting edit, that text is put back, with the new role and priority.
 * 4. Any other rewrite stands, because somebody wants the running settings saved.
 * 5. In doubt, the rewrite stands, too: a wrong role is worse than a lost edit.
 *
 * A function that returns `const char *` returns NULL for success, or why it has failed.
 */
#ifndef EDITS_IN_H
#define EDITS_IN_H

#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

/* A symbolic link is not followed, because its target is not watched. A FIFO must not block. */
#define EDITS_READ_FLAGS (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

/* ---- edits_text.c ---- */

/* What a move changes in redis.conf. */
struct edits_role {
	char master[PATH_MAX]; /* "HOST PORT", or empty if this Redis is the master */
	long priority;
};

/* Returns all of a regular file, which the caller frees. NULL: it is unreadable, or no text. */
char *edits_text_read(int fd);
void edits_text_find_role(const char *text, struct edits_role *);
/* Returns true if `text` looks like the beginning of a file that was `earlier`. */
bool edits_text_is_cut(const char *text, const char *earlier);
/* Returns `edited` with the role and priority of `rewritten`, or NULL. The caller frees it. */
char *edits_text_combine(const char *edited, const char *rewritten);

/* ---- edits_watch.c ---- */

/* A redis.conf, and the two names that another text has on its way there. */
struct edits_place {
	int directory;
	char name[NAME_MAX + 1], new_name[NAME_MAX + 1], swap_name[NAME_MAX + 1];
};

enum { EDITS_SUFFIX_LEN = 6, EDITS_TEMPORARIES = 8 };

/* What has happened to the file since the keeper has last opened it. */
struct edits_changes {
	bool any;
	bool rewritten;
	bool replaced;    /* a file that the keeper has not opened has had an edit */
	bool unfinished;  /* a rewrite came while somebody was writing the file */
	bool edited_last; /* the last change was no rewrite */
};

struct edits_watch {
	int fd;
	const struct edits_place *place;
	struct edits_changes changes;
	bool is_being_written;
	bool has_ended; /* the directory is gone */
	/* The suffixes of the files that may be Redis' and are still open, in a ring. */
	char temporary[EDITS_TEMPORARIES][EDITS_SUFFIX_LEN + 1];
	unsigned n_temporaries;
	uint32_t redis_cookie, own_cookie; /* of the last rename by each */
};

/* `directory` is the path of place->directory. Returns 0 or -errno. */
int edits_watch_open(struct edits_watch *, const struct edits_place *, const char *directory);
/* Takes in all events without waiting. Returns true if one of them has changed the file. */
bool edits_watch_read(struct edits_watch *);

/* ---- edits_swap.c ---- */

/*
 * Writes a text beside redis.conf, with the attributes of the file `edited`. The file `rewritten`
 * limits the mode if the owner cannot be kept. Sets *fd to the new file, which the caller closes.
 */
const char *edits_swap_prepare(
    const struct edits_place *, const char *text, int edited, int rewritten, int *fd);
/*
 * Puts the prepared file in the place of one that has the text `expected`. If another is there by
 * now, that stays, and *is_overtaken is set.
 */
const char *edits_swap_exchange(
    const struct edits_place *, int prepared, const char *expected, bool *is_overtaken);
/* Removes the files beside redis.conf. It must follow edits_swap_prepare(), whatever the result. */
void edits_swap_clean(const struct edits_place *);
/* Takes back an exchange that an earlier process has not checked. Returns true if there was one. */
bool edits_swap_recover(const struct edits_place *);

/* ---- edits_keeper.c ---- */

struct edits_keeper {
	const char *path;
	struct edits_place place;
	struct edits_watch watch;
	int lock;
	int held;               /* the file, so that its text outlasts a rewrite; or -1 */
	char *loaded;           /* the text that has no edit (rule 1); NULL if that is unknown */
	struct edits_role role; /* as Redis has last saved it */
};

/* Begins to watch a redis.conf. Call edits_keeper_close() also after a failure. */
const char *edits_keeper_open(struct edits_keeper *, const char *path);
/* Acts on all that has happened to the file, and logs it. Returns false if nothing has. */
bool edits_keeper_update(struct edits_keeper *);
void edits_keeper_close(struct edits_keeper *);

#endif
