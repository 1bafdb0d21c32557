/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The control socket: a UNIX stream server that reads one line of text and replies with one line of
 * JSON, or a stream of them. It identifies the client, but leaves parsing and permissions to its
 * callbacks.
 */
#ifndef CONTROL_CTL_SERVER_H
#define CONTROL_CTL_SERVER_H

#include <ev.h>
#include <stdint.h>
#include <sys/types.h>

enum {
	/* The most clients at one time. Further ones wait in the listen queue. */
	CTL_SERVER_CLIENTS_MAX = 16,
	/*
	 * The most clients that are neither root nor the daemon's user. Further ones are closed at
	 * once.
	 */
	CTL_SERVER_GUESTS_MAX = 12,
	/* The most clients with a stream of events. These have no idle timeout. */
	CTL_SERVER_STREAMS_MAX = 4,
	CTL_SERVER_LINE_MAX = 4096, /* bytes of a request, with its LF */
	/* bytes of a reply, with its LF: status of 1024 instances fits */
	CTL_SERVER_REPLY_MAX = 4 << 20,
	CTL_SERVER_IDLE_S = 10, /* time to send one request and to fetch its answer */
};

/* The client, as identified by the kernel (SO_PEERCRED). */
struct ctl_server_caller {
	uid_t uid;
	pid_t pid;
	/* A descriptor that came with the request (SCM_RIGHTS), or -1. ctl_server.c closes it. */
	int fd;
	/*
	 * The reply callback sets this to the number of the first event to stream after the reply.
	 * 0 means no stream.
	 */
	uint64_t events;
};

/*
 * Answers one request line, which comes without its LF and may hold any byte but NUL and LF.
 * Returns one malloc'd line of JSON without an LF, which the server frees. After NULL, the client
 * gets an out-of-memory error. It runs in the event loop, so it must not block.
 */
typedef char *ctl_server_reply(struct ctl_server_caller *, const char *line);

/*
 * Returns a stream's next line, to be freed like a reply, and advances *at. Returns NULL if there
 * is none yet.
 */
typedef char *ctl_server_event(uint64_t *at);

/* Serves the listening socket for as long as the process lives. */
void ctl_server_init(struct ev_loop *, int fd, ctl_server_reply *, ctl_server_event *);

/* Wakes the clients with a stream, because there are new events. */
void ctl_server_wake(void);

#endif
