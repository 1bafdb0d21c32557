/* SPDX-License-Identifier: BSD-2-Clause */
/* Lists this host's TCP sockets, which needs no privilege. */
#ifndef NET_TCP_LIST_H
#define NET_TCP_LIST_H

#include "wire/diag_msg.h"

/*
 * Calls each() for every socket that diag_put_dump() selects with `state` and the n addresses.
 * each() must not call this function. Never blocks. Returns 0, or -errno if the list is incomplete.
 */
int tcp_list(int state, const struct svip_addr *, int n,
    void (*each)(void *ctx, const struct diag_info *), void *ctx);

#endif
