/* SPDX-License-Identifier: BSD-2-Clause */
/* One TCP connection attempt, to see whether a kernel answers. Sends no data, so a slow server
 * makes no difference. */
#ifndef NET_TCP_PROBE_H
#define NET_TCP_PROBE_H

#include <ev.h>
#include <svip/types.h>

/* A probe that is all zeros is idle. */
struct tcp_probe {
	struct ev_loop *loop;
	ev_io io;
	ev_timer limit;
	svip_ms began;
	int error;
	bool running;
	/*
	 * Called from the event loop with the result: 0, ECONNREFUSED, ETIMEDOUT, EHOSTUNREACH, …
	 */
	void (*done)(struct tcp_probe *, int error);
	void *ctx;
};

/* Starts a probe, which must be idle and have `done` set. Returns false if there is no socket. */
bool tcp_probe_start(struct tcp_probe *, struct ev_loop *, const struct svip_addr *, uint16_t port,
    svip_ms limit_ms);
void tcp_probe_stop(struct tcp_probe *); /* done() is not called */

#endif
