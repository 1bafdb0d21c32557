/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Kills the program just before its Nth change, where N is KILL_AT. A change is a command that sets
 * or saves something on a server, the renaming of a file, or a reload of svipd. With
 * ONLY_STOP, the program is stopped instead, and can be continued.
 */
#include <dlfcn.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static void
count_change(void)
{
	static int changes;

	if (++changes == atoi(getenv("KILL_AT")))
		raise(getenv("ONLY_STOP") != NULL ? SIGSTOP : SIGKILL);
}

static int
contains(const void *bytes, size_t len, const char *word)
{
	return memmem(bytes, len, word, strlen(word)) != NULL;
}

ssize_t
send(int fd, const void *bytes, size_t len, int flags)
{
	static const char *const words[] = { "SET", "SAVE", "REWRITE", "FLUSHCONFIG", "KILL" };
	ssize_t (*real)(int, const void *, size_t, int) = dlsym(RTLD_NEXT, "send");

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		if (contains(bytes, len, words[i]) && !contains(bytes, len, "dry"))
			count_change();
	}
	return real(fd, bytes, len, flags);
}

ssize_t
sendmsg(int fd, const struct msghdr *message, int flags)
{
	ssize_t (*real)(int, const struct msghdr *, int) = dlsym(RTLD_NEXT, "sendmsg");

	if (contains(message->msg_iov[0].iov_base, message->msg_iov[0].iov_len, "reload"))
		count_change();
	return real(fd, message, flags);
}

int
renameat(int from_directory, const char *from, int to_directory, const char *to)
{
	int (*real)(int, const char *, int, const char *) = dlsym(RTLD_NEXT, "renameat");

	count_change();
	return real(from_directory, from, to_directory, to);
}
