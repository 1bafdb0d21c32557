/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The server end of the peer channel (PROTOCOL.md). It serves one connection, from challenge to
 * reply, in a job. A callback interprets the request.
 */
#ifndef CONTROL_CHANNEL_SERVER_H
#define CONTROL_CHANNEL_SERVER_H

#include <svip/settings.h>

#include "channel_client.h"

struct question {
	int node, key; /* the client's node index, and the index of the key that it used */
	uint8_t kind;  /* enum channel_kind, or one that isn't known here */
	/* The request's body, followed by a NUL. */
	const uint8_t *body;
	size_t len;
};

enum channel_server_end {
	CHANNEL_SERVER_ANSWERED, /* a reply was sent, which may be a refusal */
	CHANNEL_SERVER_UNPROVEN, /* failed authentication, or a wrong protocol */
	CHANNEL_SERVER_LATE,
	CHANNEL_SERVER_FAILED, /* anything else */
};

/*
 * Answers a request by filling the zeroed answer with a malloc'd body or an error message. An
 * answer that has neither stands for "out of memory". The callback may block, but the client waits
 * only for CHANNEL_IO_SLOW_MS.
 */
typedef void channel_server_ask(const struct question *, struct answer *);

/* Serves nodes[node] on this connection, and closes it; the log says why there was no answer. Sets
 * *answered before the node can have read its answer. */
enum channel_server_end channel_server_serve(
    const struct settings *, int fd, int node, channel_server_ask *, _Atomic bool *answered);

#endif
