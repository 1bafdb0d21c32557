/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The door of the peers' channel, in the control process: listens on TCP at the heartbeats'
 * port, and lets nodes in as guests. Says and reads nothing itself. Closes at once what comes from
 * strangers, or is beyond the limits: few guests at once, in all and from one address, and few a
 * second that end without an answer, as each gets a process, which costs much more than the
 * connection. An answered guest only counts against a far greater limit, until its job has ended.
 */
#ifndef CONTROL_CHANNEL_LISTEN_H
#define CONTROL_CHANNEL_LISTEN_H

#include <svip/settings.h>

#include "channel_server.h"

struct ev_loop;

enum {
	CHANNEL_LISTEN_GUESTS_MAX = 8,      /* at once */
	CHANNEL_LISTEN_GUESTS_NODE_MAX = 2, /* of these from one node's address */
	CHANNEL_LISTEN_EVERY_MS = 200, /* per such guest from one node's address, in the long run */
	CHANNEL_LISTEN_AHEAD = 20,     /* so many may come in a row after a quiet while */
};

struct channel_listen_counters {
	uint64_t guests;    /* let in */
	uint64_t strangers; /* no node's address: closed at once */
	uint64_t crowded;   /* beyond the limits: closed at once */
	uint64_t unproven;  /* how guests have ended: enum channel_server_end */
	uint64_t late;
	uint64_t answers;
};

/* Serves each guest in a job, which calls channel_server_ask. now() returns the settings in force,
 * good until its next call. While the port can't be had it is tried again, for ever. */
void channel_listen_init(
    struct ev_loop *, const struct settings *(*now)(void), channel_server_ask *);

const struct channel_listen_counters *channel_listen_counters(void);

#endif
