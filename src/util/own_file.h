/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides whether advice may change a file's owner or mode. A service that loses access to its file
 * keeps running, and fails only at its next start. So when in doubt, the advice must be a copy.
 */
#ifndef UTIL_OWN_FILE_H
#define UTIL_OWN_FILE_H

#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>

#include "text.h"

/*
 * Returns true if only svipd uses this file or directory: it is in a directory named svipd, has no
 * second name, and no other service's user or group has access. `real` is from realpath(3), and may
 * be NULL. `user` and `group` are svipd's.
 */
static inline bool
own_file_is_exclusive(const char *real, const struct stat *st, uid_t user, gid_t group)
{
	if (real == NULL || strstr(text_of("%s/", real), "/svipd/") == NULL)
		return false;
	if (!S_ISDIR(st->st_mode) && st->st_nlink > 1)
		return false;
	if (st->st_uid != 0 && st->st_uid != user)
		return false;
	return st->st_gid == 0 || st->st_gid == group || (st->st_mode & S_IRWXG) == 0;
}

/* Returns the advice for any other file, from text_of(). */
static inline const char *
own_file_advise_copy(const char *path, const char *user)
{
	return text_of(
	    "another service may need it, so name a copy in /etc/svipd instead: install -o %s -m 600 %s COPY",
	    user, text_shell(path));
}

#endif
