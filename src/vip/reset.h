/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Resets the TCP connections that clients have to addresses of this host (SOCK_DESTROY), so that an
 * idle client notices at once that the VIP has moved. Knows nothing of instances, and must never
 * exceed its time budget.
 */
#ifndef VIP_RESET_H
#define VIP_RESET_H

#include <svip/types.h>

/* Opens the sock_diag socket. Returns 0 or -errno; after an error, reset_clients() tries again. */
int reset_init(void);

/*
 * Resets every TCP connection whose local address is in the list, also as ::ffff:ADDRESS, and for
 * which mine(local address) is true or `mine` is NULL. If n_addr is 0, mine() alone decides; use
 * that for more than SVIP_ADDRESSES_MAX addresses. The resets have been sent when it returns.
 *
 * The search takes 1 ms per 262,144 buckets of the kernel's connection table, which all network
 * namespaces share. The call takes up to budget_ms plus 2 ms. Consecutive calls share that budget,
 * which refills by 1 ms every 4 ms, so that they cannot starve the event loop.
 *
 * Returns 0, -ETIME if time ran out and some may be left, or another -errno if the kernel refuses
 * (-EPERM without CAP_NET_ADMIN).
 */
int reset_clients(const struct svip_addr *, int n_addr, svip_ms budget_ms,
    bool (*mine)(const struct svip_addr *));

/*
 * Aborts local programs' connection attempts from an address for which mine() is true. Takes as
 * long as the search in reset_clients(). Returns 0 or -errno.
 */
int reset_attempts(bool (*mine)(const struct svip_addr *));

/*
 * Tests SOCK_DESTROY on a loopback connection of its own. Returns 0 or a positive errno.
 * EOPNOTSUPP: no CONFIG_INET_DIAG_DESTROY; ENOENT: the module tcp_diag is missing; ENOTSUP: the
 * kernel accepts the request, but the connection lives on.
 */
int reset_probe(void);

#endif
