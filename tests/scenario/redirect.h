/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The compiler reads this before each file of the scenario program. It sends the system calls of
 * the few svipd sources that local.mk lists to sockets.c, so that these sources stay real.
 */
#ifndef SCENARIO_REDIRECT_H
#define SCENARIO_REDIRECT_H

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

int fake_clock_gettime(clockid_t, struct timespec *);
int fake_timerfd_create(void);
int fake_timerfd_settime(const struct itimerspec *);
ssize_t fake_send(int, const void *, size_t);
ssize_t fake_recv(int, void *, size_t);
ssize_t fake_sendmsg(const struct msghdr *);
ssize_t fake_recvmsg(struct msghdr *);
int fake_recvmmsg(struct mmsghdr *, unsigned);
int fake_poll(struct pollfd *, int ms);
int fake_close(int);
int svipd_main(int, char **);

#define clock_gettime(id, ts) fake_clock_gettime(id, ts)
#define timerfd_create(id, flags) fake_timerfd_create()
#define timerfd_settime(fd, flags, t, old) fake_timerfd_settime(t)
#define send(fd, bytes, len, flags) fake_send(fd, bytes, len)
#define recv(fd, bytes, len, flags) fake_recv(fd, bytes, len)
#define sendmsg(fd, msg, flags) fake_sendmsg(msg)
#define recvmsg(fd, msg, flags) fake_recvmsg(msg)
#define recvmmsg(fd, msg, n, flags, limit) fake_recvmmsg(msg, n)
#define close(fd) fake_close(fd)
#define ioctl(fd, request, unread) (*(unread) = 0)
/* A compound literal in the first argument has commas of its own. */
#define poll(...) fake_poll3(__VA_ARGS__)
#define main svipd_main

static inline int
fake_poll3(struct pollfd *p, nfds_t n, int ms)
{
	return fake_poll(p, ms);
}

#endif
