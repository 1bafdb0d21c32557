/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Where the state files are: FILE.sentinels, .inforce, .before, .next, .priorities and .history.
 * They are beside the configuration FILE, or under its name in `state-directory`. When that key is
 * new they are still read beside FILE, until the control process has copied all of them.
 */
#ifndef CONF_STATE_FILES_H
#define CONF_STATE_FILES_H

#include <limits.h>
#include <stdbool.h>

/* In the state directory: it has the copies, and the files still beside FILE no longer count. */
#define STATE_FILES_MOVED ".moved"

/* Paths without their endings. */
struct state_files {
	char beside[PATH_MAX]; /* FILE, wherever a link points */
	char wanted[PATH_MAX]; /* in the state directory; without one, the same as `beside` */
	const char *now;       /* the one of the two that counts */
};

/* directory: empty if there is none. False: FILE or the directory is gone, and errno says why. */
bool state_files_find(const char *file, const char *directory, struct state_files *);

/* svipd has kept state under this path. */
bool state_files_exist(const char *path);

#endif
