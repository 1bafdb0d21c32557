/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends a request to the daemon's control socket and reads the reply, with a timeout.
 */
#ifndef SVIPCTL_CLIENT_H
#define SVIPCTL_CLIENT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* The size of a request in bytes, with the NUL, and the usual timeout for a reply in seconds. */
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

/* A connection for a request that is answered by more than one line. */
struct client {
	const char *path;
	/* The timeout for the first line of the reply. Later lines have none. */
	int limit_s;
	FILE *in; /* NULL: not open; close it with fclose(3) */
};

/* Sends line, and returns the first answer as client_ask() does. */
json_t *client_open(struct client *, const char *line, int file);

/* Reads the next reply, and returns it as client_ask() does. */
json_t *client_next(struct client *);

/* Work that takes svipd longer than an answer: one request begins it, and others ask how far it is
 * until it has ended. */
struct wait {
	const char *line; /* the first request */
	/* The request that polls for progress; NULL means `line` with " progress" appended. */
	const char *progress;
	/* A descriptor to send with the first request; 0 if there is none. */
	int file;
	/* Print the last reply as JSON. */
	bool json;
	/* Called with each reply, to which it may add members. May be NULL. */
	void (*each)(json_t *answer);
};

/*
 * Starts the work and polls until it ends. Returns the last reply, to be freed with json_decref();
 * "running" is still true after a timeout. Returns NULL if there is no reply. It prints why there
 * is no reply, and also the message of a refusal that has no "steps" or "nodes".
 */
json_t *wait_for_end(const char *socket, const struct wait *);

#endif
