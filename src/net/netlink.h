/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Netlink sockets of any family. The kernel handles a request inside send(), so the replies are
 * queued when that returns. Nothing here blocks, except on the kernel's own locks.
 */
#ifndef NET_NETLINK_H
#define NET_NETLINK_H

#include <stddef.h>
#include <stdint.h>

/*
 * Opens a socket that subscribes to `groups`. `bytes` is the size of both buffers, or 0 for the
 * default. Returns the descriptor or -errno.
 */
int netlink_open(int protocol, uint32_t groups, int bytes);

/* Sends a datagram. Returns 0 or -errno. */
int netlink_send(int fd, const void *, size_t len);

/*
 * Reads a datagram. Returns its length, or -errno: -EAGAIN if there is none, -ENOBUFS after a loss.
 */
int netlink_read(int fd, void *to, size_t size);

#endif
