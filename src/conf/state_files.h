/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Where the state files are: FILE.sentinels, .inforce, .before, .next, .priorities, .stale and
 * .history. They are beside the configuration FILE, or under its name in `state-directory`. When
 * that key is new they are still read beside FILE, until the control process has copied them all.
 */
#ifndef CONF_STATE_FILES_H
#define CONF_STATE_FILES_H

#include <limits.h>
#include <stdbool.h>

/*
 * This marker in the state directory means that the copying is complete, and that the files beside
 * FILE no longer count.
 */
#define STATE_FILES_MOVED ".moved"

/* The paths of the state files, without suffixes such as ".inforce". */
struct state_files {
	char beside[PATH_MAX]; /* FILE, with symbolic links resolved */
	char wanted[PATH_MAX]; /* the path in state-directory; without that key, `beside` */
	const char *now;       /* `beside` or `wanted`, whichever is in use */
};

/*
 * Finds the paths of the state files. `directory` is empty if none is configured. Returns false,
 * with errno set, if the file or the directory is missing.
 */
bool state_files_find(const char *file, const char *directory, struct state_files *);

/* Returns true if svipd has kept state under this path. */
bool state_files_exist(const char *path);

#endif
