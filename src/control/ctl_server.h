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
	CTL_SERVER_CLIENTS_MAX = 16, /* more wait in the kernel's queue until one has gone */
	/* clients that are neither root nor the daemon's user; more are closed at once */
	CTL_SERVER_GUESTS_MAX = 12,
	CTL_SERVER_STREAMS_MAX = 4, /* clients that get a stream of events; they may stay */
	CTL_SERVER_LINE_MAX = 4096, /* bytes of a request, with its LF */
	/* bytes of a reply, with its LF: status of 1024 instances fits */
	CTL_SERVER_REPLY_MAX = 4 << 20,
	CTL_SERVER_IDLE_S = 10, /* time to send one request and to fetch its answer */
};

/* The client, as identified by the kernel (SO_PEERCRED). */
struct ctl_server_caller {
	uid_t uid;
	pid_t pid;
	int fd; /* a file that came with the line (SCM_RIGHTS), the module's to close; -1: none */
	/* set by the reply: after it comes a stream of events from this number on; 0: no stream */
	uint64_t events;
};

/*
 * Answers one line (without its LF; it may hold any byte but NUL and LF). Returns one line of JSON,
 * with no LF in it, that the module frees with free(); NULL: out of memory, the caller is told so.
 * Runs inside the loop: must not block.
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
