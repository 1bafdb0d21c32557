/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks whether a local program listens on an address, even one that this host does not have now.
 */
#ifndef NET_LISTEN_PROBE_H
#define NET_LISTEN_PROBE_H

#include <svip/types.h>

/*
 * Returns 1 if a TCP socket listens on this port at this address or at all addresses, and 0 if only
 * at other addresses. Returns -1 if none listens on the port, or on an error.
 */
int listen_probe_at(const struct svip_addr *, uint16_t port);

#endif
