/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Collects the files of `setup` in memory, and then writes all of them or none. Must never replace
 * a file, or remove anything that it has not created.
 */
#include "setup_in.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/same_file.h"
#include "util/text.h"

/* ---- collecting ---- */

/* A symbolic link counts even if it leads nowhere. */
static bool
exists(const char *path)
{
	return lstat(path, &(struct stat){ 0 }) == 0;
}

const char *
setup_files_find_existing(const struct setup_files *all)
{
	const char *conf = text_of("%s/svipd.conf", all->directory);
	const char *key = text_of("%s/key", all->directory);

	return exists(conf) ? conf : exists(key) ? key : NULL;
}

void
setup_files_check_writable(const struct setup_files *all)
{
	const char *directory = all->directory;
	char path[SET_PATH_MAX];

	snprintf(path, sizeof(path), "%s", directory);
	while (access(text_of("%s/.", path), W_OK) == -1) {
		char *slash = strrchr(path, '/');

		if (errno != ENOENT || slash == NULL)
			generate_fail(directory,
			    text_of("%s: %schoose another directory with --dir", strerror(errno),
			        errno == EACCES ? "run the command as root, or " : ""));
		*slash = '\0';
	}
}

void
setup_files_choose_directory(struct setup_files *all, const char *directory)
{
	char *full;
	size_t len;

	if (directory[0] == '\0')
		generate_fail("--dir", "is empty: name a directory, or leave the option out");
	full = generate_make_absolute(directory);
	len = strlen(full);
	while (len > 1 && full[len - 1] == '/')
		len--;
	snprintf(all->directory, sizeof(all->directory), "%.*s", (int)len, full);
	free(full);
}

struct setup_file *
setup_files_add(struct setup_files *all, const char *name)
{
	const char *path = text_of("%s/%s", all->directory, name);
	struct setup_file *file;

	if (strlen(path) >= SET_PATH_MAX)
		generate_fail(
		    path, "this path is too long for svipd: choose a shorter one with --dir");
	assert(all->n < SETUP_FILES_MAX);
	file = &all->file[all->n++];
	snprintf(file->path, sizeof(file->path), "%s", path);
	file->name = file->path + strlen(path) - strlen(name);
	file->mode = 0600;
	return file;
}

static void
allocate_content(struct setup_file *file, size_t size)
{
	file->content = malloc(size);
	if (file->content == NULL)
		generate_fail(file->path, strerror(errno));
	file->size = size;
}

bool
setup_files_is_at(const struct setup_files *all, const char *name, const char *path)
{
	struct stat st;

	return path != NULL && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	       is_same_file(path, text_of("%s/%s", all->directory, name));
}

const char *
setup_files_add_password(
    struct setup_files *all, const char *name, const char *password, const char *source)
{
	struct setup_file *file = setup_files_add(all, name);
	size_t len = strlen(password);

	file->is_kept = setup_files_is_at(all, file->name, source);
	if (!file->is_kept && exists(file->path))
		generate_fail(file->path,
		    text_of(
		        "already exists, and setup never replaces a file: move it away, or name it with --%.*s-password-file",
		        (int)strcspn(name, ".-"), name));
	/* The longest password leaves no room for a line ending in a file that svipd accepts. */
	allocate_content(file, len + 1 < SET_SECRET_MAX ? len + 1 : len);
	memset(file->content, '\n', file->size);
	memcpy(file->content, password, len);
	return file->path;
}

const char *
setup_files_add_key(struct setup_files *all)
{
	struct setup_file *file = setup_files_add(all, "key");

	allocate_content(file, KEYGEN_LINE_LEN);
	keygen_make_line(file->content);
	return file->path;
}

void
setup_files_wipe(struct setup_files *all)
{
	for (struct setup_file *file = all->file; file < all->file + all->n; file++) {
		if (file->content != NULL)
			explicit_bzero(file->content, file->size);
		free(file->content);
	}
	all->n = 0;
}

/* ---- writing ---- */

/* What has been created so far. */
struct created {
	bool directory[SET_PATH_MAX]; /* by the length of its path */
	int n_files;                  /* not those among them that are kept */
};

/* Removes what has been created, and exits with errno as the cause. */
static void __attribute__((noreturn))
give_up(const struct setup_files *all, const struct created *created, const char *path)
{
	int cause = errno;

	for (int i = 0; i < created->n_files; i++) {
		if (!all->file[i].is_kept && unlink(all->file[i].path) == -1)
			generate_complain(all->file[i].path,
			    text_of("can't be removed again (%s): remove it yourself",
			        strerror(errno)));
	}
	generate_complain(path,
	    text_of("%s, so nothing was set up: %s, and run the command again", strerror(cause),
	        cause == ENOSPC || cause == EDQUOT ? "free some space" : "correct that"));
	for (int len = SET_PATH_MAX - 1; len > 0; len--) {
		/* This fails if somebody else has put a file there, which must stay. */
		if (created->directory[len])
			(void)rmdir(text_of("%.*s", len, all->directory));
	}
	exit(FAILED);
}

/* The directory gets the mode that the package gives it. svipd's user must pass those above it. */
static void
create_directories(struct setup_files *all, struct created *created)
{
	int end = (int)strlen(all->directory);

	for (int len = 1; len <= end; len++) {
		const char *path = text_of("%.*s", len, all->directory);

		if ((len < end && all->directory[len] != '/') || exists(path))
			continue;
		if (mkdir(path, len == end ? 0750 : 0755) == -1)
			give_up(all, created, path);
		created->directory[len] = true;
	}
	all->is_new_directory = created->directory[end];
}

void
setup_files_write(struct setup_files *all)
{
	struct created created = { .n_files = 0 };

	umask(0);
	create_directories(all, &created);
	for (int i = 0; i < all->n; i++) {
		const struct setup_file *file = &all->file[i];
		int fd;

		if (file->is_kept)
			continue;
		fd = open(file->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file->mode);
		if (fd == -1)
			give_up(all, &created, file->path);
		created.n_files = i + 1;
		/* A short write sets no errno, so preset the error to report. */
		errno = ENOSPC;
		if (write(fd, file->content, file->size) != (ssize_t)file->size ||
		    fsync(fd) == -1 || close(fd) == -1)
			give_up(all, &created, file->path);
	}
}
