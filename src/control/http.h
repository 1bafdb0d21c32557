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
	/* The most connections at one time. Further ones wait in the listen queue. */
	HTTP_CONNECTIONS_MAX = 256,
	/* The most connections from one address. Further ones are closed at once. */
	HTTP_OF_ADDRESS_MAX = 64,
	/* A connection is closed after this long without traffic. */
	HTTP_IDLE_S = 10,
	/* The replies to /metrics and /health are cached for this long. */
	HTTP_FRESH_MS = 1000,
};

/*
 * The sources of the replies. The functions must not block for long. If one has no result, the
 * previous result is served, unless the main process hangs.
 */
struct http_source {
	/* Returns the metrics as a malloc'd text, which http.c frees, or NULL if there are none. */
	char *(*metrics)(void);
	/*
	 * Fills in the reply to /health. Returns false, and leaves it untouched, if there is no
	 * result.
	 */
	bool (*health)(struct health_check *);
	const struct endpoints *endpoints;
};

/* Starts the server, of which a process can have only one. Returns 0 or -errno. */
int http_init(
    struct ev_loop *, const struct svip_addr *, uint16_t port, const struct http_source *);

/* Answers requests from outside the loop, while the process waits for something else. Does nothing
 * in a job, or within a request. */
void http_serve(void);

/* Stops the server and closes its connections. Does nothing if it is not running. */
void http_fini(void);

#endif
