/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * LD_PRELOAD: the process stops itself at one of the commands by which svipd changes and restores
 * replica-priority. $STOP_AT is 1 for just before the first, 2 for just after it, and so on.
 */
#include <dlfcn.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define HAS(word) (memmem(buf, len, word, sizeof(word) - 1) != NULL)

static int stop_at, point;

__attribute__((constructor)) static void
start(void)
{
	stop_at = atoi(getenv("STOP_AT") ?: "0");
}

ssize_t
send(int fd, const void *buf, size_t len, int flags)
{
	ssize_t (*real)(int, const void *, size_t, int) = dlsym(RTLD_NEXT, "send");
	int counts =
	    (HAS("\nreplica-priority\r") || HAS("\nREWRITE\r")) && !HAS("permission-check");
	ssize_t n;

	if (counts && ++point == stop_at)
		raise(SIGSTOP);
	n = real(fd, buf, len, flags);
	if (counts && ++point == stop_at)
		raise(SIGSTOP);
	return n;
}
