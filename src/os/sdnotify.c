/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends notifications to systemd's datagram socket. Must not block or make the daemon fail. */
#include "sdnotify.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static struct {
	int fd; /* -1: not run by systemd */
	struct sockaddr_un to;
	socklen_t to_len;
	svip_ms watchdog_ms;
	bool ready_lost; /* the last READY=1 could not be sent */
} manager = { .fd = -1 };

bool
sdnotify_init(void)
{
	const char *path = getenv("NOTIFY_SOCKET"), *usec = getenv("WATCHDOG_USEC"),
	           *pid = getenv("WATCHDOG_PID");
	size_t len = path == NULL ? 0 : strlen(path);

	if (manager.fd >= 0)
		close(manager.fd);
	memset(&manager, 0, sizeof(manager));
	manager.fd = -1;
	/*
	 * Ignore WATCHDOG_USEC if WATCHDOG_PID shows that it is meant for another process, such as
	 * our parent.
	 */
	if (usec != NULL && (pid == NULL || strtol(pid, NULL, 10) == getpid()))
		manager.watchdog_ms = strtoll(usec, NULL, 10) / 2000;
	if (len > 1 && len < sizeof(manager.to.sun_path) && (path[0] == '/' || path[0] == '@')) {
		manager.to.sun_family = AF_UNIX;
		memcpy(manager.to.sun_path, path, len);
		if (path[0] == '@') /* the abstract name space begins with a NUL */
			manager.to.sun_path[0] = '\0';
		manager.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		manager.to_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);
	}
	unsetenv("NOTIFY_SOCKET");
	unsetenv("WATCHDOG_USEC");
	unsetenv("WATCHDOG_PID");
	return manager.fd >= 0;
}

static int
deliver(const char *words)
{
	if (manager.fd < 0)
		return 0;
	if (sendto(manager.fd, words, strlen(words), MSG_NOSIGNAL | MSG_DONTWAIT,
	        (const struct sockaddr *)&manager.to, manager.to_len) < 0)
		return -errno;
	return 0;
}

static bool
begins(const char *words, const char *word)
{
	return strncmp(words, word, strlen(word)) == 0;
}

void
sdnotify_retry(void)
{
	if (manager.ready_lost)
		manager.ready_lost = deliver("READY=1") != 0;
}

int
sdnotify_send(const char *words)
{
	bool ready = begins(words, "READY=1");
	int rc;

	if (ready || begins(words, "STOPPING=1"))
		manager.ready_lost = false;
	sdnotify_retry();
	rc = deliver(words);
	manager.ready_lost |= ready && rc != 0;
	return rc;
}

svip_ms
sdnotify_watchdog_ms(void)
{
	return manager.watchdog_ms;
}
