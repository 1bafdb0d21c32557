/* SPDX-License-Identifier: BSD-2-Clause */
/* Makes TCP sockets and sets their options. Must not block. */
#include "tcp.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	KEEPALIVE_IDLE_S = 5,
	KEEPALIVE_INTERVAL_S = 1,
	KEEPALIVE_COUNT = 5,
};

static void
set_option(int fd, int level, int name, int value)
{
	/* These options are all optional, so ignore a kernel that lacks one. */
	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

int
tcp_connect(const struct svip_addr *from, int vrf, const struct svip_addr *addr, uint16_t port,
    svip_ms user_timeout_ms, int *fd)
{
	struct sockaddr_storage here, there;
	socklen_t len = svip_addr_to(addr, port, &there);

	*fd = socket(there.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (*fd == -1)
		return -errno;
	set_option(*fd, IPPROTO_TCP, TCP_NODELAY, 1);
	/*
	 * Retransmit at a constant interval while few packets are in flight. Exponential back-off
	 * would soon wait longer than a lease.
	 */
	set_option(*fd, IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS, 1);
	set_option(*fd, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)user_timeout_ms);
	set_option(*fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	set_option(*fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_IDLE_S);
	set_option(*fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S);
	set_option(*fd, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_COUNT);
	if (vrf != 0 && setsockopt(*fd, SOL_SOCKET, SO_BINDTOIFINDEX, &vrf, sizeof(vrf)) == -1)
		return -errno;
	if (from != NULL && bind(*fd, (struct sockaddr *)&here, svip_addr_to(from, 0, &here)) == -1)
		return -errno;
	if (connect(*fd, (struct sockaddr *)&there, len) == -1 && errno != EINPROGRESS)
		return -errno;
	return 0;
}

int
tcp_connected(int fd)
{
	socklen_t len = sizeof(int);
	int error = 0;

	return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) == -1 ? -errno : -error;
}

int
tcp_listen(const struct svip_addr *addr, uint16_t port, int backlog, int *fd)
{
	struct sockaddr_storage at;
	socklen_t len = svip_addr_to(addr, port, &at);
	int rc;

	*fd = socket(at.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (*fd == -1)
		return -errno;
	set_option(*fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (bind(*fd, (struct sockaddr *)&at, len) == 0 && listen(*fd, backlog) == 0)
		return 0;
	rc = -errno;
	close(*fd);
	*fd = -1;
	return rc;
}

int
tcp_accept(int listening, struct svip_addr *from)
{
	struct sockaddr_storage at;
	socklen_t len = sizeof(at);
	int fd = accept4(listening, (struct sockaddr *)&at, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd == -1)
		return -errno;
	set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	svip_addr_from((struct sockaddr *)&at, from);
	return fd;
}
