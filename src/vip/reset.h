/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Resets the TCP connections that clients have to addresses of this host (SOCK_DESTROY), so that an
 * idle client hears of a move at once. Knows no instances, and must never take longer than it was
 * given.
 */
#ifndef VIP_RESET_H
#define VIP_RESET_H

#include <svip/types.h>

/* Opens the socket. 0 or -errno; after an error reset_clients() tries again. */
int reset_init(void);

/*
 * Resets every TCP connection whose local address is one of these, also as ::ffff:ADDRESS, and for
 * which mine(local address) is true; mine NULL: for all. n_addr 0: mine() alone decides, for when
 * there are more than SVIP_ADDRESSES_MAX. The resets are on their way when it returns.
 *
 * The search takes 1 ms for 262,144 places in the kernel's table of connections, which all network
 * namespaces share. The call takes up to budget_ms (and 2 ms). Calls that follow each other share
 * this budget, so that many in a row don't keep the loop from its work: a millisecond that was
 * used is given back after four others. 0; -ETIME: the time was up, and some may be left; other
 * -errno: the kernel refuses (-EPERM: no CAP_NET_ADMIN).
 */
int reset_clients(const struct svip_addr *, int n_addr, svip_ms budget_ms,
    bool (*mine)(const struct svip_addr *));

/* Ends attempts of this host's own programs to connect from a local address for which mine() is
 * true. 0 or -errno; takes as long as the search above. */
int reset_attempts(bool (*mine)(const struct svip_addr *));

/* Tries it on a connection of its own, on the loopback interface. 0, or a positive errno.
 * EOPNOTSUPP: no CONFIG_INET_DIAG_DESTROY; ENOENT: the module tcp_diag is missing; ENOTSUP: the
 * kernel accepts the request, but the connection lives on. */
int reset_probe(void);

#endif
