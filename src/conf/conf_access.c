/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Explains why svipd's own user has no access to a file, and what to type. Must not advise taking a
 * file away from another service.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf_in.h"

/* Returns the name of svipd's own user if this process runs as that user, and otherwise NULL. */
static const char *
find_own_user(const struct conf_loader *l)
{
	const struct settings *s;

	if (l->host == NULL)
		return NULL;
	/* The files of the configuration are read before the users are looked up. */
	s = l->set->ids.asked[0] != '\0' ? l->set : l->host->known;
	return s != NULL && s->ids.user == geteuid() ? s->user : NULL;
}

static bool
is_denied(const char *path, int mode)
{
	return access(path, mode) == -1 && errno == EACCES;
}

/* Returns the first directory above `path` that this process may not enter, or NULL. */
static const char *
find_closed_directory(const char *path)
{
	for (const char *end = path; *end != '\0' && (end = strchr(end + 1, '/')) != NULL;) {
		const char *directory = text_of("%.*s", (int)(end - path), path);

		if (is_denied(directory, X_OK))
			return directory;
	}
	return NULL;
}

/* Returns the command that lets the user read a file or list a directory. */
static const char *
advise_access(const char *path, const struct stat *st, const char *user)
{
	if (S_ISDIR(st->st_mode))
		return text_of("chmod o+rx %s", text_shell(path));
	if (st->st_uid == geteuid())
		return text_of("chmod u+r %s", text_shell(path));
	if (st->st_uid == 0)
		return text_of("chown %s %s", user, text_shell(path));
	return text_of(
	    "it belongs to another user, so name a copy instead: install -o %s -m 600 %s COPY",
	    user, text_shell(path));
}

const char *
conf_access_fault(const struct conf_loader *l, const char *path, int mode)
{
	const char *user = find_own_user(l), *closed;
	struct stat st;

	if (user == NULL || !is_denied(path, mode))
		return NULL;
	if (stat(path, &st) == 0)
		return text_of(
		    "can't be read by svipd's own user: %s", advise_access(path, &st, user));
	closed = find_closed_directory(path);
	if (closed != NULL && stat(closed, &st) == 0)
		return text_of(
		    "is below a directory that svipd's own user may not enter: move it, or run: chmod o+x %s",
		    text_shell(closed));
	return text_of(
	    "leads through a link into a directory that svipd's own user may not enter: to find that, run: namei -l %s",
	    text_shell(path));
}
