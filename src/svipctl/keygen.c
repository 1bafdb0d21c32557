/* SPDX-License-Identifier: BSD-2-Clause */
/* Generates a key. Must never leave a partial file, or replace an existing one. */
#include "commands.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void
keygen_make_line(char line[KEYGEN_LINE_LEN])
{
	uint8_t key[SVIP_KEY_LEN];

	if (sodium_init() == -1)
		errx(FAILED, "libsodium can't be initialised");
	randombytes_buf(key, sizeof(key));
	sodium_bin2hex(line, KEYGEN_LINE_LEN, key, sizeof(key));
	line[KEYGEN_LINE_LEN - 1] = '\n';
	sodium_memzero(key, sizeof(key));
}

int
keygen(const struct given *g)
{
	const char *path = g->n > 0 ? g->arg[0] : NULL;
	char text[KEYGEN_LINE_LEN];
	int fd = STDOUT_FILENO;
	bool written;

	keygen_make_line(text);
	if (path != NULL)
		fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd == -1) {
		warnx("%s: %s", path,
		    errno == EEXIST ? "already exists; a key that may be in use is not overwritten"
		                    : strerror(errno));
		return FAILED;
	}
	/* A short write sets no errno, so preset the error to report. */
	errno = ENOSPC;
	/* Use write(), because stdio would keep a copy of the key in its buffer. */
	written = write(fd, text, sizeof(text)) == sizeof(text);
	sodium_memzero(text, sizeof(text));
	if (written && (path == NULL || fsync(fd) == 0))
		return DONE;
	warn("%s", path != NULL ? path : "stdout");
	if (path != NULL)
		unlink(path);
	return FAILED;
}
