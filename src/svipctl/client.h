/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends a request to the daemon's control socket and reads the reply, with a timeout.
 */
#ifndef SVIPCTL_CLIENT_H
#define SVIPCTL_CLIENT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* Bytes of a request, with the NUL; how long to wait for an answer. */
enum { CLIENT_LINE_MAX = 4096, CLIENT_LIMIT_S = 5 };

/*
 * Joins a command and its arguments into a request, valid until the next call. Exits on a bad
 * argument.
 */
const char *client_line(const char *name, int n, char *const *arg);

/*
 * Sends a request, with the descriptor `file` unless that is 0, and waits up to limit_s seconds.
 * Returns the reply, to be freed with json_decref(), or NULL if there is none.
 */
json_t *client_ask(const char *path, const char *line, int file, int limit_s);

/* Returns a refusal's message or, for NULL, why the last request got no reply. */
const char *client_no(const json_t *answer);

/*
 * Switches from root to the user of the svipd that answered. Call it before opening a file in that
 * user's directory, where the user could have put a link.
 */
void client_step_down(void);

/* Returns true if the last request failed because this user may not open the socket. */
bool client_denied(void);

/* Prints a reply as one line of JSON. */
void client_print(const json_t *answer);

/* A question that is answered by more than one line. */
struct client {
	const char *path;
	int limit_s; /* for the first line */
	FILE *in;    /* NULL: not open; close it with fclose(3) */
};

/* Sends line, and returns the first answer as client_ask() does. */
json_t *client_open(struct client *, const char *line, int file);

/* Reads the next reply, and returns it as client_ask() does. */
json_t *client_next(struct client *);

/* Work that takes svipd longer than an answer: one request begins it, and others ask how far it is
 * until it has ended. */
struct wait {
	const char *line; /* the first request */
	/* the others; NULL: the first with "progress" behind it */
	const char *progress;
	int file;                     /* goes along with the first one; 0: none */
	bool json;                    /* the last answer is printed as it is */
	void (*each)(json_t *answer); /* may add to it; NULL: only the last one counts */
};

/*
 * Starts the work and polls until it ends. Returns the last reply, to be freed with json_decref();
 * "running" is still true after a timeout. Returns NULL if there is no reply. It prints that error,
 * and also a refusal that has no details.
 */
json_t *wait_for_end(const char *socket, const struct wait *);

#endif
