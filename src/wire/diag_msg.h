/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds and parses sock_diag messages, to list the TCP connections of given local addresses and to
 * destroy one. No I/O. Source: sock_diag(7), net/ipv4/inet_diag.c and net/core/sock_diag.c in the
 * kernel.
 */
#ifndef WIRE_DIAG_MSG_H
#define WIRE_DIAG_MSG_H

#include <linux/inet_diag.h>

#include <svip/types.h>

enum {
	DIAG_DUMP_MAX = 128 + SVIP_ADDRESSES_MAX * 32, /* bytes of a dump request */
	DIAG_DESTROY_MAX = 80,                         /* bytes of a destroy request */
};

/*
 * Identifies a connection to the kernel. The cookie in `id` tells it from a later connection with
 * the same addresses and ports.
 */
struct diag_socket {
	uint8_t family; /* AF_INET or AF_INET6 */
	struct inet_diag_sockid id;
};

/*
 * Builds a dump request for the TCP sockets with one of these n local addresses (at most
 * SVIP_ADDRESSES_MAX), or for all if n is 0. An IPv4 address also matches its IPv4-mapped form.
 * `state` is one such as TCP_LISTEN, or 0 for all except listeners and connections whose end the
 * client has acknowledged. Writes up to DIAG_DUMP_MAX bytes, and returns the length. It uses the
 * older request type, which covers both families in one walk of the kernel's connection table.
 */
size_t diag_put_dump(void *out, uint32_t seq, int state, const struct svip_addr *, int n);

/*
 * Builds a request to destroy the connection: the client gets a reset, and the local program
 * ECONNABORTED. The kernel replies only if it refuses. `out` must have DIAG_DESTROY_MAX bytes.
 * Returns the length.
 */
size_t diag_put_destroy(void *out, uint32_t seq, const struct diag_socket *);

/* Returns the connection's local address, with ::ffff:10.0.0.50 converted to 10.0.0.50. */
struct svip_addr diag_local(const struct diag_socket *);
struct svip_addr diag_remote(const struct diag_socket *); /* likewise */

/* What the listening sockets of one server have in common. */
struct diag_owner {
	uint64_t cgroup; /* 0 before Linux 5.8 */
	uint32_t uid, backlog;
};

static inline bool
diag_same_owner(const struct diag_owner *a, const struct diag_owner *b)
{
	return a->cgroup == b->cgroup && a->uid == b->uid && a->backlog == b->backlog;
}

enum diag_kind { DIAG_OTHER, DIAG_SOCKET, DIAG_END };

struct diag_info {
	enum diag_kind kind;
	uint32_t seq;
	int error;     /* DIAG_END, the last answer to a request: 0 or a positive errno */
	uint8_t only6; /* not 0: a listener that takes no IPv4 (IPV6_V6ONLY) */
	struct diag_socket socket;
	struct diag_owner owner; /* of a listener */
};

/* Calls each() for every message. Returns false if the buffer is malformed. */
bool diag_parse(
    const void *in, size_t len, void (*each)(void *ctx, const struct diag_info *), void *ctx);

#endif
