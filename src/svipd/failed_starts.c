/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Counts the failed starts of svipd, and delays the next automatic start. Must not delay a start
 * that an operator has just requested.
 */
#include "failed_starts.h"

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/clock.h"
#include "os/sdnotify.h"

enum {
	AT_ONCE_S = 3, /* a start this soon after a failure is systemd's, not an operator's */
	/* The longest wait. A manual start meanwhile waits too, as systemd has one in progress. */
	WAIT_MAX_S = 60,
	/* After more failures than this, the wait is WAIT_MAX_S. */
	MANY = 6,
};

/*
 * A symbolic link whose target is the number of failed starts. A regular file would be unsafe for
 * root to open, because the directory may belong to another user.
 */
static char path[PATH_MAX];
/* The number of consecutive failed starts before this one. */
static int failures;

static bool
same(const struct stat *a, const struct stat *b)
{
	return a->st_ino == b->st_ino && a->st_ctim.tv_sec == b->st_ctim.tv_sec &&
	       a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

void
failed_starts_wait(const char *pidfile, const char *conf)
{
	struct stat link, before = { .st_ino = 0 }, now;
	char words[PATH_MAX + 128], text[16] = "";
	int left;

	snprintf(path, sizeof(path), "%s.failed", pidfile);
	if (lstat(path, &link) == 0 && clock_wall_us() / 1000000 - link.st_mtime <= AT_ONCE_S &&
	    readlink(path, text, sizeof(text) - 1) > 0)
		failures = atoi(text);
	/*
	 * Remove the count now, so that the next start does not wait if svipd is stopped during
	 * this wait.
	 */
	unlink(path);
	if (failures <= 0)
		return;
	left = failures <= MANY ? 1 << (failures - 1) : WAIT_MAX_S;
	(void)stat(conf, &before);
	now = before;
	snprintf(words, sizeof(words),
	    "STATUS=failed to start, see the log; retrying in %d s, or when %s is written", left,
	    conf);
	sdnotify_send(words);
	for (; left > 0 && same(&before, &now); left--) {
		sdnotify_send("EXTEND_TIMEOUT_USEC=5000000");
		sleep(1);
		(void)stat(conf, &now);
	}
}

void
failed_starts_add(void)
{
	char text[16];

	snprintf(text, sizeof(text), "%d", failures <= MANY ? failures + 1 : failures);
	(void)!symlink(text, path);
}
