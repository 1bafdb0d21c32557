/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Exchanges redis.conf for another text, although Redis may rewrite it at any moment. Must leave a
 * complete file at every step, and never discard one that it has not seen.
 *
 * A plain rename could overwrite a newer role. RENAME_EXCHANGE shows what it has replaced, so a
 * mistake can be taken back. The new file has a second link, new_name, until that has been checked.
 * If redis.conf still has that link after a crash, the file at swap_name is the one to trust.
 */
#include "edits_in.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "util/text.h"

#ifndef RENAME_EXCHANGE
#define RENAME_EXCHANGE (1 << 1) /* musl has neither this nor renameat2() */
#endif

#define ACL "system.posix_acl_access"

/* Each further exchange needs another rewrite between two system calls. */
enum { EXCHANGES_MAX = 100, ATTRIBUTE_BYTES_MAX = 65536 };

/* ---- the new file ---- */

/* Redis must still be able to save its next role. */
static bool
has_room(int directory, size_t size)
{
	struct statvfs disk;

	if (fstatvfs(directory, &disk) == -1 || disk.f_blocks == 0 || disk.f_frsize == 0)
		return true;
	return disk.f_bavail >= 2 * (size / disk.f_frsize + 1);
}

/* A security module may refuse its label. The file then has the one that Redis' own would have. */
static bool
copy_extended_attributes(int from, int to)
{
	static char names[ATTRIBUTE_BYTES_MAX], value[ATTRIBUTE_BYTES_MAX];
	ssize_t length = flistxattr(from, names, sizeof(names));

	if (length == -1)
		return errno == ENOTSUP;
	(void)fremovexattr(to, ACL); /* the directory may have given it one */
	for (const char *name = names; name < names + length; name += strlen(name) + 1) {
		ssize_t size = fgetxattr(from, name, value, sizeof(value));

		if ((size == -1 || fsetxattr(to, name, value, (size_t)size, 0) == -1) &&
		    strncmp(name, "security.", strlen("security.")) != 0)
			return false;
	}
	return true;
}

/*
 * Only root can give a file away. So another user's file becomes that of Redis' user, as in any
 * rewrite. Its mode then grants others no more than either version has.
 */
static bool
copy_attributes(int edited, int rewritten, int to)
{
	struct stat old, redis;
	mode_t mode;

	if (fstat(edited, &old) == -1 || fstat(rewritten, &redis) == -1)
		return false;
	mode = old.st_mode & 0777;
	if (fchown(to, old.st_uid, old.st_gid) == -1) {
		bool has_group = fchown(to, (uid_t)-1, old.st_gid) == 0;

		mode = (has_group ? mode : mode & redis.st_mode) | S_IRUSR | S_IWUSR;
	}
	return copy_extended_attributes(edited, to) && fchmod(to, mode) == 0;
}

static bool
write_text(int fd, const char *text)
{
	ssize_t written = write(fd, text, strlen(text));

	if (written >= 0 && (size_t)written < strlen(text))
		errno = ENOSPC;
	return written >= 0 && (size_t)written == strlen(text);
}

const char *
edits_swap_prepare(
    const struct edits_place *p, const char *text, int edited, int rewritten, int *fd)
{
	*fd = -1;
	if (!has_room(p->directory, strlen(text)))
		return "the disk is nearly full";
	*fd = openat(p->directory, p->new_name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (*fd == -1 || !write_text(*fd, text) || !copy_attributes(edited, rewritten, *fd) ||
	    fsync(*fd) == -1 ||
	    linkat(p->directory, p->new_name, p->directory, p->swap_name, 0) == -1)
		return text_of("%s cannot be written beside it: %s", p->new_name, strerror(errno));
	return NULL;
}

/* ---- the exchange ---- */

static bool
exchange(const struct edits_place *p)
{
	return syscall(SYS_renameat2, p->directory, p->swap_name, p->directory, p->name,
	           RENAME_EXCHANGE) == 0;
}

static bool
look_up(const struct edits_place *p, const char *name, struct stat *st)
{
	return fstatat(p->directory, name, st, AT_SYMLINK_NOFOLLOW) == 0;
}

/* The time tells a file from a later one that has got its inode. */
static bool
is_same_version(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
	       a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* Puts back what has come out. If a still newer file comes out instead of `own`, that goes in. */
static bool
take_back(const struct edits_place *p, const struct stat *own)
{
	struct stat inside = *own, entering, left;

	for (int i = 0; i < EXCHANGES_MAX; i++) {
		if (!look_up(p, p->swap_name, &entering) || !exchange(p))
			break;
		if (look_up(p, p->swap_name, &left) && is_same_version(&left, &inside))
			return true;
		inside = entering;
	}
	return renameat(p->directory, p->swap_name, p->directory, p->name) == 0;
}

static bool
has_text(const struct edits_place *p, const char *name, const char *expected)
{
	int fd = openat(p->directory, name, EDITS_READ_FLAGS);
	char *text = edits_text_read(fd);
	bool is_same = text != NULL && strcmp(text, expected) == 0;

	free(text);
	if (fd != -1)
		close(fd);
	return is_same;
}

const char *
edits_swap_exchange(
    const struct edits_place *p, int prepared, const char *expected, bool *is_overtaken)
{
	struct stat own;

	*is_overtaken = false;
	if (fstat(prepared, &own) == -1 || !exchange(p))
		return text_of("the file system does not exchange two files: %s", strerror(errno));
	*is_overtaken = !has_text(p, p->swap_name, expected);
	if (*is_overtaken && !take_back(p, &own))
		return text_of(
		    "a newer version could not be put back, so the file may have an outdated role (run CONFIG REWRITE): %s",
		    strerror(errno));
	return NULL;
}

void
edits_swap_clean(const struct edits_place *p)
{
	bool had_new = unlinkat(p->directory, p->new_name, 0) == 0;

	if (unlinkat(p->directory, p->swap_name, 0) == 0 || had_new)
		(void)fsync(p->directory);
}

bool
edits_swap_recover(const struct edits_place *p)
{
	struct stat own, present;
	bool is_unchecked = look_up(p, p->new_name, &own) && look_up(p, p->name, &present) &&
	                    is_same_version(&own, &present);

	if (is_unchecked)
		(void)take_back(p, &own);
	edits_swap_clean(p);
	return is_unchecked;
}
