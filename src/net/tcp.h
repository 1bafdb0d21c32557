/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Creates TCP sockets with options that suit short requests over a bad network. Knows no protocol.
 */
#ifndef NET_TCP_H
#define NET_TCP_H

#include <errno.h>
#include <svip/types.h>

/*
 * Starts a non-blocking connection from the local address `from` (same family; NULL for any). Sets
 * *fd to its descriptor even on failure, or to -1 if there is none. Call tcp_connected() when it
 * becomes writable. user_timeout_ms is for TCP_USER_TIMEOUT. vrf is the interface index of the VRF
 * to connect in, or 0. Returns 0 or -errno.
 */
int tcp_connect(const struct svip_addr *from, int vrf, const struct svip_addr *, uint16_t port,
    svip_ms user_timeout_ms, int *fd);

/*
 * Returns true if tcp_connect() has failed for a reason that says nothing about the destination,
 * such as a lack of local ports, descriptors or memory. A refusal does say something, and so does a
 * missing route or a blackhole route (EINVAL; fib_props[] in the kernel's fib_semantics.c).
 */
static inline bool
tcp_failed_locally(int rc)
{
	return rc != 0 && rc != -ENETUNREACH && rc != -EHOSTUNREACH && rc != -EINVAL &&
	       rc != -ECONNREFUSED;
}

/*
 * Opens a non-blocking listening socket with SO_REUSEADDR in *fd. Returns 0, or -errno with *fd =
 * -1.
 */
int tcp_listen(const struct svip_addr *, uint16_t port, int backlog, int *fd);

/*
 * Accepts a connection, non-blocking and close-on-exec, and stores the client's address in *from.
 * Returns the descriptor or -errno.
 */
int tcp_accept(int fd, struct svip_addr *from);

/* Returns the result of a connection attempt: 0 or -errno. */
int tcp_connected(int fd);

#endif
