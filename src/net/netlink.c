/* SPDX-License-Identifier: BSD-2-Clause */
/* Opens, writes and reads netlink sockets. Does not parse messages. */
#include "netlink.h"

#include <errno.h>
#include <linux/netlink.h>
#include <sys/socket.h>
#include <unistd.h>

int
netlink_open(int protocol, uint32_t groups, int bytes)
{
	/*
	 * Set the buffer sizes both ways. The FORCE options exceed the system's limit, but fail
	 * without CAP_NET_ADMIN.
	 */
	static const int sizes[] = { SO_SNDBUF, SO_RCVBUF, SO_SNDBUFFORCE, SO_RCVBUFFORCE };
	const struct sockaddr_nl self = { .nl_family = AF_NETLINK, .nl_groups = groups };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol), on = 1, rc;

	if (fd == -1)
		return -errno;
	for (size_t i = 0; bytes > 0 && i < sizeof(sizes) / sizeof(sizes[0]); i++)
		(void)setsockopt(fd, SOL_SOCKET, sizes[i], &bytes, sizeof(bytes));
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof(on));
	if (bind(fd, (const struct sockaddr *)&self, sizeof(self)) == 0)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

int
netlink_send(int fd, const void *bytes, size_t len)
{
	return send(fd, bytes, len, 0) == -1 ? -errno : 0;
}

int
netlink_read(int fd, void *to, size_t size)
{
	ssize_t n = recv(fd, to, size, MSG_DONTWAIT);

	return n == -1 ? -errno : (int)n;
}
