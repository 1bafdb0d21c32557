/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gives the files of `setup` to svipd's user, and warns of those that this user can't read. Must
 * not take a file away from another service.
 */
#include "setup_in.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/own_file.h"
#include "util/text.h"

#define USER "svipd"

/* `access` has the bits for others, such as S_IROTH. */
static bool
has_access(const struct passwd *user, const struct stat *st, mode_t access)
{
	if (st->st_uid == user->pw_uid)
		access <<= 6;
	else if (st->st_gid == user->pw_gid)
		access <<= 3;
	return (st->st_mode & access) == access;
}

/*
 * Changes the owner of a file or directory, and returns 0 or -errno. svipd's user may write to the
 * directory, and must not get another file by putting a link there.
 */
static int
give_to_user(const struct passwd *user, const char *path)
{
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC), rc = 0;
	struct stat st;

	if (fd == -1)
		return -errno;
	if (fstat(fd, &st) == -1)
		rc = -errno;
	else if (!S_ISDIR(st.st_mode) && st.st_nlink > 1)
		rc = -EMLINK;
	if (rc == 0 && fchown(fd, user->pw_uid, user->pw_gid) == -1)
		rc = -errno;
	close(fd);
	return rc;
}

/* A file that the user has put there changes its owner only if nobody loses access by that. */
static bool
needs_new_owner(const struct setup_file *file)
{
	struct stat st;

	if (!file->is_kept)
		return true;
	return lstat(file->path, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 &&
	       st.st_uid == 0 && (st.st_gid == 0 || (st.st_mode & S_IRWXG) == 0);
}

static int
give_all_to_user(const struct passwd *user, const struct setup_files *all)
{
	int rc = 0;

	for (int i = 0; i < all->n && rc == 0; i++) {
		if (needs_new_owner(&all->file[i]))
			rc = give_to_user(user, all->file[i].path);
	}
	return rc == 0 && all->is_new_directory ? give_to_user(user, all->directory) : rc;
}

/* Prints the command for what give_all_to_user() could not do. */
static void
advise_chown(const struct setup_files *all, const char *why)
{
	fprintf(stderr,
	    "svipctl: the files do not belong to the user " USER
	    ", as the service needs, %s run this as root: chown -h " USER ":",
	    why);
	if (all->is_new_directory)
		fprintf(stderr, " %s", text_shell(all->directory));
	for (int i = 0; i < all->n; i++) {
		if (needs_new_owner(&all->file[i]))
			fprintf(stderr, " %s", text_shell(all->file[i].path));
	}
	fputc('\n', stderr);
}

static void
warn_of_foreign_directory(const struct passwd *user, const char *directory)
{
	struct stat st;

	if (stat(directory, &st) == -1 || has_access(user, &st, S_IWOTH | S_IXOTH))
		return;
	generate_complain(directory,
	    text_of("the user " USER " may not %s; if only svipd uses it, run: chown " USER ": %s",
	        has_access(user, &st, S_IXOTH)
	            ? "write to this directory, as svipctl config apply needs"
	            : "enter this directory",
	        text_shell(directory)));
}

/* An ACL may permit more than the mode shows, so the last word is left to `svipd -t`. */
static void
warn_if_unreadable(const struct passwd *user, const char *path)
{
	struct stat st;

	if (path != NULL && stat(path, &st) == 0 && !has_access(user, &st, S_IROTH))
		generate_complain(
		    path, text_of("its mode does not let the user " USER " read this file: %s",
		              own_file_advise_copy(path, USER)));
}

void
setup_owner_change(const struct setup_files *all, const struct given *g)
{
	const struct passwd *user = getpwnam(USER);
	int rc = user != NULL ? give_all_to_user(user, all) : 0;

	if (user == NULL) {
		advise_chown(all, "because there is no such user: create it, and then");
	} else if (rc != 0) {
		advise_chown(
		    all, text_of("because their owner can't be changed (%s):", strerror(-rc)));
	} else {
		warn_of_foreign_directory(user, all->directory);
		warn_if_unreadable(user, g->password_file);
		warn_if_unreadable(user, g->redis_password_file);
		warn_if_unreadable(user, g->ca_file);
		warn_if_unreadable(user, g->cert_file);
		warn_if_unreadable(user, g->key_file);
	}
	for (int i = 0; i < all->n; i++) {
		if (all->file[i].is_kept)
			generate_warn_if_exposed(all->file[i].path);
	}
	generate_warn_if_exposed(g->key_file);
}
