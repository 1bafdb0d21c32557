/* SPDX-License-Identifier: BSD-2-Clause */
/* One TCP connection attempt, to see whether a kernel answers. Sends no data, so a slow server
 * makes no difference. */
#ifndef NET_TCP_PROBE_H
#define NET_TCP_PROBE_H

#include <ev.h>
#include <svip/types.h>

/* The result of a probe that this host could not send, which proves nothing. */
enum { TCP_PROBE_UNSENT = -1 };

/* A probe that is all zeros is idle. */
struct tcp_probe {
	struct ev_loop *loop;
	ev_io io;
	ev_timer limit;
	svip_ms began;
	int error;
	bool running;
	/* Called from the event loop with 0, TCP_PROBE_UNSENT, or an errno such as ETIMEDOUT. */
	void (*done)(struct tcp_probe *, int error);
	void *ctx;
	int vrf; /* for tcp_connect(); the caller sets it */
};

/* Starts a probe, which must be idle and have `done` set. */
void tcp_probe_start(struct tcp_probe *, struct ev_loop *, const struct svip_addr *, uint16_t port,
    svip_ms limit_ms);
void tcp_probe_stop(struct tcp_probe *); /* done() is not called */

#endif
