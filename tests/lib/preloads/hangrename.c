/* SPDX-License-Identifier: BSD-2-Clause */
/* LD_PRELOAD: a process that has renamed a file to svipd.conf hangs, so that a test can kill it at
 * just that point. */
#include <dlfcn.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

enum { HANG_MS = 60000 };

int
rename(const char *from, const char *to)
{
	int (*real)(const char *, const char *) = dlsym(RTLD_NEXT, "rename");
	const char *name = strrchr(to, '/');
	int rc = real(from, to);

	if (rc == 0 && name != NULL && strcmp(name, "/svipd.conf") == 0)
		poll(NULL, 0, HANG_MS);
	return rc;
}
