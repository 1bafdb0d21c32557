/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reads the configuration's files: regular ones only, of bounded size and number, each once.
 * Must never block on what it opens, and looks at no content.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conf_in.h"
#include "os/same_file.h"

/* Reads up to max bytes, and adds a NUL. Returns their number, or -errno; -EFBIG: too many. */
static long
slurp(int fd, char *buf, size_t max)
{
	size_t n = 0;
	ssize_t got;

	/*
	 * Try to read one byte more than max, into the room for the NUL, to detect a longer file.
	 */
	while (n <= max && (got = read(fd, buf + n, max + 1 - n)) != 0) {
		if (got > 0)
			n += (size_t)got;
		else if (errno != EINTR)
			return -errno;
	}
	if (n > max)
		return -EFBIG;
	buf[n] = '\0';
	return (long)n;
}

long
conf_slurp(const char *name, char *buf, size_t max, struct stat *st)
{
	struct stat own;
	long n;
	int fd;

	if (st == NULL)
		st = &own;
	/* Check the type first: opening a device may have side effects, and a pipe could block. */
	if (stat(name, st) != 0)
		return -errno;
	if (!S_ISREG(st->st_mode))
		return -EINVAL;
	fd = open(name, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	if (fd < 0)
		return -errno;
	n = fstat(fd, st) == 0 ? slurp(fd, buf, max) : -errno;
	close(fd);
	return n;
}

/* Returns the directory of an absolute path (text_of()). */
static const char *
format_directory(const char *path)
{
	return text_of("%.*s/", (int)(strrchr(path, '/') - path), path);
}

bool
conf_is_in_same_directory(const char *a, const char *b)
{
	const char *one = format_directory(a), *other = format_directory(b);

	return strcmp(one, other) == 0 || is_same_file(one, other);
}

/* Reads the file's text; returns NULL, or what is wrong with it. */
static const char *
read_text(struct conf_loader *l, struct conf_file *f)
{
	const char *why;
	struct stat st = { 0 };
	long n;

	f->text = malloc(2 * (CONF_SIZE_MAX + 1));
	if (f->text == NULL)
		n = -ENOMEM;
	else if (f == l->file && l->draft != NULL)
		n = slurp(*l->draft, f->text, CONF_SIZE_MAX);
	else
		n = conf_slurp(f->name, f->text, CONF_SIZE_MAX, &st);
	if (n == -EFBIG)
		return text_of("is larger than %d bytes", CONF_SIZE_MAX);
	if (n == -EINVAL)
		return "is not a regular file";
	if (n < 0)
		return conf_access_fault(l, f->name, R_OK)
		           ?: text_of("can't be read: %s", strerror((int)-n));
	why = charset_fault(f->name, f->text, (size_t)n);
	if (why != NULL)
		return why;
	/* Reject a file that was already read under any name: its keys would all be duplicates. */
	for (const struct conf_file *same = l->file; same < f; same++) {
		if (same->device == st.st_dev && same->inode == st.st_ino)
			return strcmp(same->name, f->name) == 0
			           ? "has been read already"
			           : "has been read already under another name";
	}
	f->size = charset_text(f->text, (size_t)n);
	f->device = st.st_dev;
	f->inode = st.st_ino;
	f->text = realloc(f->text, 2 * (f->size + 1)) ?: f->text;
	return NULL;
}

void
conf_file_add(struct conf_loader *l, const char *name, struct conf_at by)
{
	struct conf_file *f = &l->file[l->n_files];
	const char *why;

	if (conf_report_full(l->report))
		return;
	if (l->n_files == CONF_FILES_MAX) {
		conf_fault(
		    l, by, "more than %d files; \"%s\" exceeds the limit", CONF_FILES_MAX, name);
		return;
	}
	f->text = NULL;
	snprintf(f->name, sizeof(f->name), "%s", name);
	why = strlen(name) < sizeof(f->name)
	          ? read_text(l, f)
	          : text_of("is a path longer than %d bytes", SET_PATH_MAX - 1);
	if (why == NULL) {
		l->n_files++;
		return;
	}
	conf_fault(l, by, "\"%s\" %s", name, why);
	free(f->text);
}

/*
 * Builds the glob(3) pattern for an include. A relative pattern starts at the directory of the
 * including file, whose special characters are escaped.
 */
static void
full_pattern(const char *file, const char *text, char *out, size_t size)
{
	const char *slash = text[0] == '/' ? NULL : strrchr(file, '/');
	size_t n = 0;

	for (const char *p = file; slash != NULL && p <= slash; p++) {
		if (strchr("*?[\\", *p) != NULL)
			out[n++] = '\\';
		out[n++] = *p;
	}
	snprintf(out + n, size - n, "%s", text);
}

/* Error callback for glob(3): a missing directory counts as empty, any other error aborts. */
static int
is_fault(const char *folder, int error)
{
	return error != ENOENT;
}

static void
report_missing_include(struct conf_loader *l, const struct conf_value *v, const char *path)
{
	const char *why = conf_access_fault(l, path, F_OK);

	if (why != NULL)
		conf_wrong(l, v, why);
	else
		conf_fault(l, v->at, "\"%s\": there is no such file", v->text);
}

static void
include_pattern(struct conf_loader *l, const struct conf_value *v)
{
	char pattern[2 * SET_PATH_MAX + CONF_WORD_MAX + 1];
	glob_t found;
	int rc;

	full_pattern(l->file[v->at.file].name, v->text, pattern, sizeof(pattern));
	rc = glob(pattern, 0, is_fault, &found);
	/* A wildcard may match nothing, but a file that is named literally must exist. */
	if (rc == GLOB_NOMATCH && strpbrk(v->text, "*?[") == NULL)
		report_missing_include(l, v, pattern);
	else if (rc != 0 && rc != GLOB_NOMATCH)
		conf_wrong(
		    l, v, conf_access_fault(l, dirname(pattern), R_OK) ?: "can't be searched");
	if (rc != 0)
		return;
	if (found.gl_pathc > CONF_FILES_MAX)
		conf_fault(l, v->at, "\"%s\" matches %zu files; the maximum is %d", v->text,
		    (size_t)found.gl_pathc, CONF_FILES_MAX);
	for (size_t i = 0; i < found.gl_pathc && found.gl_pathc <= CONF_FILES_MAX; i++)
		conf_file_add(l, found.gl_pathv[i], v->at);
	globfree(&found);
}

void
conf_file_includes(struct conf_loader *l)
{
	struct conf_entry *e = &l->global.entry[conf_key_find("include", CONF_GLOBAL)];

	for (int i = 0; i < e->n && e->state != CONF_SPOILT; i++)
		include_pattern(l, &e->value[i]);
	free(e->value);
	/* Clear the entry, so that the next file may use `include`, too. */
	*e = (struct conf_entry){ 0 };
}
