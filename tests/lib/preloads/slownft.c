/* SPDX-License-Identifier: BSD-2-Clause */
/* LD_PRELOAD: the first transaction on the self-test's tables waits, as behind a firewall's own. */
#include <poll.h>
#include <stdbool.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SLOW_MS = 300 };

ssize_t
send(int fd, const void *bytes, size_t len, int flags)
{
	static const char table[] = "check-";
	static bool has_waited;

	if (!has_waited && memmem(bytes, len, table, strlen(table)) != NULL) {
		has_waited = true;
		poll(NULL, 0, SLOW_MS);
	}
	return syscall(SYS_sendto, fd, bytes, len, flags, NULL, 0);
}
