/* SPDX-License-Identifier: BSD-2-Clause */
/* LD_PRELOAD: netlink's receive buffers are small, so that notifications are soon lost. */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { BYTES = 65536 };

int
setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
	static const int small = BYTES;
	socklen_t size = sizeof(int);
	int domain;

	if (level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_RCVBUFFORCE) &&
	    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_NETLINK)
		value = &small;
	return (int)syscall(SYS_setsockopt, fd, level, name, value, len);
}
