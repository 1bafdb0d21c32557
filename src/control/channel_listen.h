/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The peer channel's listener, in the control process. It accepts TCP connections on the
 * heartbeats' port, and starts a job for each. It closes at once those from non-members and those
 * beyond the limits. Because a job is costly, it limits the concurrent connections, in total and
 * per node, and the rate of those that end without a reply. An answered connection counts only
 * against a far higher limit until its job has ended.
 */
#ifndef CONTROL_CHANNEL_LISTEN_H
#define CONTROL_CHANNEL_LISTEN_H

#include <svip/settings.h>

#include "channel_server.h"

struct ev_loop;

enum {
	/* The most unanswered connections at one time. */
	CHANNEL_LISTEN_PENDING_MAX = 8,
	/* The most unanswered connections at one time from one node's address. */
	CHANNEL_LISTEN_PENDING_NODE_MAX = 2,
	CHANNEL_LISTEN_EVERY_MS = 200, /* sustained rate of unanswered connections per node */
	CHANNEL_LISTEN_AHEAD = 20,     /* burst size of that rate limit */
};

struct channel_listen_counters {
	/* Connections that were admitted. */
	uint64_t admitted;
	/* Connections that were closed at once because they came from no peer's address. */
	uint64_t strangers;
	/* Connections that were closed at once because a limit was reached. */
	uint64_t crowded;
	/*
	 * Admitted connections that failed authentication, timed out or were answered,
	 * respectively.
	 */
	uint64_t unproven;
	uint64_t late;
	uint64_t answers;
};

/*
 * Starts to listen. Each connection is served in a job that calls the callback. now() must return
 * the active settings, valid until its next call. If the port is unavailable, it retries for ever.
 */
void channel_listen_init(
    struct ev_loop *, const struct settings *(*now)(void), channel_server_ask *);

const struct channel_listen_counters *channel_listen_counters(void);

#endif
