/* SPDX-License-Identifier: BSD-2-Clause */
/* A connection to a Redis or a Sentinel for a few queries, beside the permanent ones (rkeep.h). It
 * connects only when its owner asks, and closes itself when it fails. */
#ifndef REDIS_PROBE_H
#define REDIS_PROBE_H

#include "rconn.h"

struct probe;

/*
 * A probe's settings and callbacks. Reply callbacks get the probe as their ctx. probe_close() may
 * be called in all callbacks.
 */
struct probe_owner {
	svip_ms limit_ms;           /* timeout for connecting, and for each reply */
	svip_ms retry_ms;           /* probe_open() does nothing for so long after a failure */
	void (*up)(struct probe *); /* may be NULL */
	void (*down)(struct probe *, enum rconn_why, const char *text); /* may be NULL */
};

/* A probe that is all zero is closed. */
struct probe {
	const struct probe_owner *owner;
	void *ctx; /* for the caller's use */
	/*
	 * The name that the server's certificate must have; NULL: its address. The caller sets it.
	 */
	const char *name;
	int vrf;            /* for tcp_connect(); the caller sets it */
	struct rconn *conn; /* NULL: closed */
	struct svip_addr addr;
	uint16_t port;
	bool up;
	svip_ms retry;
	enum conn_error error; /* the code of the last failure */
};

/*
 * Connects, unless it is already open to this address. Returns false if it stays closed, because it
 * must not retry yet or is out of memory.
 */
bool probe_open(struct probe *, struct ev_loop *, const struct probe_owner *,
    const struct set_auth *, const struct svip_addr *, uint16_t port);
/* Like probe_open(), for a host. Also returns false if the host is not numeric. */
bool probe_open_host(struct probe *, struct ev_loop *, const struct probe_owner *,
    const struct set_auth *, const struct svip_host *);

/* Closes the connection. Pending commands get a NULL reply; down() is not called. */
void probe_close(struct probe *);

/* Returns true if the probe is connected and no reply is pending. */
bool probe_idle(const struct probe *);

#endif
