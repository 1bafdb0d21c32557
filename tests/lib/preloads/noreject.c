/* SPDX-License-Identifier: BSD-2-Clause */
/* LD_PRELOAD: a kernel without the module nft_reject_inet, as far as this process can see. */
#include <errno.h>
#include <linux/netlink.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static int
has_reject(const char *buf, size_t len)
{
	for (size_t at = 0; at + sizeof("reject") <= len; at++) {
		if (memcmp(buf + at, "reject", sizeof("reject")) == 0)
			return 1;
	}
	return 0;
}

ssize_t
send(int fd, const void *buf, size_t len, int flags)
{
	int protocol = -1;
	socklen_t size = sizeof(protocol);

	if (getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size) == 0 &&
	    protocol == NETLINK_NETFILTER && has_reject(buf, len)) {
		errno = ENOENT;
		return -1;
	}
	return syscall(SYS_sendto, fd, buf, len, flags, NULL, 0);
}
