/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks other nodes over the peers' channel (doc/PROTOCOL.md), or this node's own control process,
 * and waits for what they say: for processes that may wait. One call is one connection. What is
 * asked and answered is the caller's business.
 */
#ifndef CONTROL_CHANNEL_CLIENT_H
#define CONTROL_CHANNEL_CLIENT_H

#include <svip/settings.h>

#include "wire/channel_msg.h"

enum { ANSWER_WHY_MAX = 256 };

struct answer {
	uint8_t *body; /* malloc'd, with a NUL behind it; NULL: none, for the reason in why */
	size_t len;
	char why[ANSWER_WHY_MAX]; /* printable */
};

void answer_free(struct answer *);

/*
 * Asks nodes[node], another node, with the first key of crypto_init(). The body has up to
 * CHANNEL_BODY_MAX bytes. Takes some 12 s at most.
 */
void channel_client_node(const struct settings *, int node, enum channel_kind, const void *body,
    size_t len, struct answer *);

/*
 * Asks this node's control process, as svipctl does: a job has only an old copy of what that knows.
 * The answer is JSON. channel_client_init() comes before the first job; the path isn't copied.
 */
void channel_client_init(const char *path);
void channel_client_own(const char *line, struct answer *);

#endif
