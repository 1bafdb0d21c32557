/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Resolves a host name in a child process, so that a slow DNS server never blocks the loop.
 */
#ifndef NET_RESOLVER_H
#define NET_RESOLVER_H

#include <ev.h>
#include <svip/types.h>

struct resolver;

enum {
	RESOLVER_ADDRESSES_MAX = 8, /* further addresses of a name are ignored */
	RESOLVER_LIMIT_S = 10,      /* the child process gives up after this long */
};

/*
 * Receives n addresses, in the order to try them. If n is 0, `why` is the error. The resolver has
 * been freed by then.
 */
typedef void resolver_done(void *ctx, const struct svip_addr *, int n, const char *why);

/*
 * Starts a lookup in the default loop. `done` is called once, later. Returns NULL and sets errno if
 * no child process could be started.
 */
struct resolver *resolver_start(struct ev_loop *, const char *name, resolver_done *, void *ctx);

/* Cancels a lookup without calling `done`; accepts NULL. Must not be called from `done`. */
void resolver_cancel(struct resolver *);

#endif
