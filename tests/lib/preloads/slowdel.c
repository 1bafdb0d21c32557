/* SPDX-License-Identifier: BSD-2-Clause */
/* LD_PRELOAD: a kernel that is slow to remove addresses, as if another program took its lock each
 * time. What is asked about the loopback interface stays quick: svipd tries the lock with that. */
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SLOW_MS = 300, LOOPBACK = 1 };

ssize_t
send(int fd, const void *bytes, size_t len, int flags)
{
	int left = (int)len;

	for (const struct nlmsghdr *h = bytes; NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
		const struct ifaddrmsg *a = NLMSG_DATA(h);

		if (h->nlmsg_type == RTM_DELADDR && a->ifa_index != LOOPBACK)
			poll(NULL, 0, SLOW_MS);
	}
	return syscall(SYS_sendto, fd, bytes, len, flags, NULL, 0);
}
