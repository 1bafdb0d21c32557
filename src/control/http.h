/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Serves /metrics and the health checks over HTTP, read-only, with libmicrohttpd in the event loop.
 *
 * Requests must be cheap. So the server pauses for 10 ms after each run, limits connections, closes
 * each after its reply, and caches for a second whatever needs the main process. There is no TLS
 * and no password: listen on an address that only trusted hosts can reach.
 */
#ifndef CONTROL_HTTP_H
#define CONTROL_HTTP_H

#include "health_check.h"

struct ev_loop;

enum {
	HTTP_CONNECTIONS_MAX = 256, /* more wait in the kernel's queue */
	HTTP_OF_ADDRESS_MAX = 64,   /* of one address; more are closed at once */
	HTTP_IDLE_S = 10,           /* without a byte; then a connection is closed */
	HTTP_FRESH_MS = 1000,       /* /metrics and /health are made anew at most so often */
};

/*
 * The sources of the replies. The functions must not block for long. If one has no result, the
 * previous result is served.
 */
struct http_source {
	char *(*metrics)(void);                /* malloc'd, and freed by the module; NULL: none */
	bool (*health)(struct health_check *); /* false: none, and it is untouched */
	const struct endpoints *endpoints;
};

/* Starts the server, of which a process can have only one. Returns 0 or -errno. */
int http_init(
    struct ev_loop *, const struct svip_addr *, uint16_t port, const struct http_source *);

/* Answers requests from outside the loop, while the process waits for something else. Does nothing
 * in a job, or within a request. */
void http_serve(void);

/* Closes everything; nothing to do without http_init(). */
void http_fini(void);

#endif
