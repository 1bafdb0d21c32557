/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends a request to another node over the peer channel (PROTOCOL.md), or to this node's
 * control process, and blocks for the reply. Each request uses one connection.
 */
#ifndef CONTROL_CHANNEL_CLIENT_H
#define CONTROL_CHANNEL_CLIENT_H

#include <svip/settings.h>

#include "wire/channel_msg.h"

enum { ANSWER_WHY_MAX = 256 };

struct answer {
	/*
	 * The reply, malloc'd and NUL-terminated. NULL if there is none; `why` then has the reason.
	 */
	uint8_t *body;
	size_t len;
	/* An error message, with printable characters only. */
	char why[ANSWER_WHY_MAX];
};

void answer_free(struct answer *);

/*
 * Sends a request to the peer nodes[node], with the first key of crypto_init(). The body may have
 * up to CHANNEL_BODY_MAX bytes. Blocks for about 12 s at most.
 */
void channel_client_node(const struct settings *, int node, enum channel_kind, const void *body,
    size_t len, struct answer *);

/*
 * channel_client_own() sends a command to this node's control process as svipctl does, because a
 * forked job has only an outdated copy of the state. The reply is JSON. Call channel_client_init()
 * with the socket's path before the first job; the path is not copied.
 */
void channel_client_init(const char *path);
void channel_client_own(const char *line, struct answer *);

#endif
