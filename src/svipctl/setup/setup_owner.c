/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gives the files of `setup` to svipd's user, and warns of those that this user can't read. Must
 * not take a file away from another service.
 */
#include "setup_in.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/text.h"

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
	    "svipctl: the files do not belong to the user " SETUP_USER
	    ", as the service needs, %s run this as root: chown -h " SETUP_USER ":",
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
	generate_complain(
	    directory, text_of("the user %s may not %s; if only svipd uses it, run: chown %s: %s",
	                   user->pw_name,
	                   has_access(user, &st, S_IXOTH)
	                       ? "write to this directory, as svipctl config apply needs"
	                       : "enter this directory",
	                   text_shell(user->pw_name), text_shell(directory)));
}

int
setup_owner_give(const struct setup_files *all, const struct passwd *user)
{
	int rc = give_all_to_user(user, all);

	if (rc == 0)
		warn_of_foreign_directory(user, all->directory);
	return rc;
}

/* Looks at the directories above `path`, except for those that also lead to the new files. */
static bool
has_closed_directory(const struct passwd *user, const struct setup_files *all, const char *path)
{
	for (const char *end = path; (end = strchr(end + 1, '/')) != NULL;) {
		int len = (int)(end - path);
		struct stat st;

		if (strncmp(path, text_of("%s/", all->directory), (size_t)len + 1) != 0 &&
		    stat(text_of("%.*s", len, path), &st) == 0 && !has_access(user, &st, S_IXOTH))
			return true;
	}
	return false;
}

enum repair { REPAIR_NONE, REPAIR_CHMOD, REPAIR_COPY };

/*
 * Warns if svipd can't use a file, and returns the repair. `user` is NULL if advise_chown() has
 * been called. An ACL may permit more than the mode shows, so the last word is left to `svipd -t`.
 */
static enum repair
warn_if_unusable(
    const struct passwd *user, const struct setup_files *all, const char *path, bool is_secret)
{
	char real[PATH_MAX];
	const char *why;
	struct stat st;
	bool is_closed;

	if (path == NULL || realpath(path, real) == NULL || stat(path, &st) == -1)
		return REPAIR_NONE;
	is_closed = user != NULL && (has_closed_directory(user, all, path) ||
	                                has_closed_directory(user, all, real));
	why = is_secret ? generate_explain_exposure(&st) : NULL;
	if (why == NULL && is_closed)
		why = "the mode of a directory above this file keeps the user " SETUP_USER " out";
	if (why == NULL && user != NULL && !has_access(user, &st, S_IROTH))
		why = "its mode does not let the user " SETUP_USER " read this file";
	if (why == NULL)
		return REPAIR_NONE;
	generate_complain(
	    path, text_of("%s; to repair that, paste this before the steps below:", why));
	return !is_closed && generate_is_exclusive(path, &st) ? REPAIR_CHMOD : REPAIR_COPY;
}

static void
check_tls_file(
    const struct passwd *user, const struct setup_files *all, const char *path, const char *kind)
{
	enum repair repair = warn_if_unusable(user, all, path, strcmp(kind, "key") == 0);

	if (repair == REPAIR_CHMOD)
		setup_repair_print_chmod(path);
	if (repair == REPAIR_COPY)
		setup_repair_print_tls_copy(all, path, kind);
}

static void
check_kept_password(
    const struct passwd *user, const struct setup_files *all, const struct setup_file *file)
{
	enum repair repair = warn_if_unusable(user, all, file->path, true);

	if (repair == REPAIR_CHMOD)
		setup_repair_print_chmod(file->path);
	if (repair == REPAIR_COPY)
		setup_repair_print_password_copy(all, file);
}

void
setup_owner_change(const struct setup_files *all, const struct given *g)
{
	const struct passwd *found = getpwnam(SETUP_USER);
	/* The checks below look up users, too, which overwrites *found. */
	const struct passwd copy = found != NULL ? *found : (struct passwd){ 0 };
	int rc = found != NULL ? setup_owner_give(all, &copy) : 0;
	const struct passwd *user = found != NULL && rc == 0 ? &copy : NULL;

	if (found == NULL)
		advise_chown(all, "because there is no such user: create it, and then");
	else if (rc != 0)
		advise_chown(
		    all, text_of("because their owner can't be changed (%s):", strerror(-rc)));
	for (int i = 0; i < all->n; i++) {
		if (all->file[i].is_kept)
			check_kept_password(user, all, &all->file[i]);
	}
	check_tls_file(user, all, g->ca_file, "ca");
	check_tls_file(user, all, g->cert_file, "cert");
	check_tls_file(user, all, g->key_file, "key");
}
