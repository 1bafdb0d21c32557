/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Appends to files. Must never replace a file or remove a line, so that the owner, the mode and all
 * that others have written stay as they are.
 */
#include "tune_in.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/text.h"

const char *
tune_file_check_writing(const char *path)
{
	char existing[PATH_MAX];

	snprintf(existing, sizeof(existing), "%s", path);
	while (access(existing, W_OK) == -1) {
		char *slash = strrchr(existing, '/');

		if (errno != ENOENT || slash == NULL || slash == existing)
			return text_of("%s cannot be written: %s", path, strerror(errno));
		*slash = '\0';
	}
	return NULL;
}

/* A failure shows when the file is opened. */
static void
make_directories(const char *path)
{
	char part[PATH_MAX];

	for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
		snprintf(part, sizeof(part), "%.*s", (int)(slash - path), path);
		(void)mkdir(part, 0755);
	}
}

/* Returns 0 or an errno. A part of a line could keep Redis from starting, so none is left. */
static int
write_at_end(int fd, const struct stat *st, const char *lines)
{
	char last = '\n';
	const char *text;
	ssize_t written;

	if (st->st_size > 0 && pread(fd, &last, 1, st->st_size - 1) != 1)
		return EIO;
	text = text_of("%s%s\n", last == '\n' ? "" : "\n", lines);
	written = write(fd, text, strlen(text));
	if (written == -1)
		return errno;
	if ((size_t)written < strlen(text))
		return ftruncate(fd, st->st_size) == 0 ? ENOSPC : errno;
	return fsync(fd) == 0 ? 0 : errno;
}

const char *
tune_file_append(const char *path, const char *lines, bool create)
{
	mode_t mask = umask(022);
	struct stat st;
	int fd, error;

	if (create)
		make_directories(path);
	fd = open(path, O_RDWR | O_APPEND | O_CLOEXEC | (create ? O_CREAT : 0), 0644);
	error = fd == -1 || fstat(fd, &st) == -1 ? errno : write_at_end(fd, &st, lines);
	umask(mask);
	if (fd != -1)
		close(fd);
	return error == 0 ? NULL : text_of("%s cannot be written: %s", path, strerror(error));
}

bool
tune_file_ensure_line(struct tune *t, const struct tune_change *change, const char *line)
{
	const char *why;

	if (lines_contain(change->where, line))
		return true;
	why = tune_file_check_writing(change->where);
	if (tune_begin(t, change) && why == NULL)
		why = tune_file_append(change->where, line, true);
	return tune_end(t, why, "let root write that file; " TUNE_AGAIN);
}
