/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A blocking connection to a Redis or a Sentinel, plain or through svipd's TLS client. After its
 * first failure, a connection sends nothing more.
 */
#ifndef SVIPCTL_CONN_H
#define SVIPCTL_CONN_H

#include <hiredis/hiredis.h>
#include <stdarg.h>

#include <svip/settings.h>

#include "net/tls.h"

enum { CONN_LIMIT_S = 5 }; /* for connecting, and for each wait for the server */

enum conn_failure {
	CONN_FINE,
	CONN_UNREACHABLE, /* there is no TCP connection */
	CONN_TIMED_OUT,
	CONN_CLOSED,
	CONN_TLS_FAILED,
	CONN_BROKEN, /* any other error */
};

struct conn {
	int fd;
	struct ssl_st *tls; /* NULL without TLS */
	redisReader *reader;
	enum conn_failure failure;
	enum tls_fault tls_fault;    /* TLS_FAULT_OTHER unless TLS has failed */
	char why[2 * SVIP_TEXT_MAX]; /* the failure, for people */
};

/* Connects, with TLS unless the context is NULL. A failure is recorded in the connection. */
void conn_open(struct conn *, struct ssl_ctx_st *, const struct svip_host *);
void conn_close(struct conn *);

/* Send a command, formatted as for redisCommand(). They return the reply, to be freed, or NULL. */
redisReply *conn_command(struct conn *, const char *format, ...);
redisReply *conn_vcommand(struct conn *, const char *format, va_list);

/*
 * For a command whose answer is a stream of bytes. conn_receive() returns how many it has read. If
 * that is 0, the connection has failed, or it has waited for up to `wait_ms` for the next call.
 */
void conn_send(struct conn *, const char *bytes, size_t len);
size_t conn_receive(struct conn *, char *bytes, size_t size, int wait_ms);

/* Sends these words, which end with NULL, and then the secret. Leaves no copy of that in memory. */
redisReply *conn_send_secret(struct conn *, const char *const *words, const char *secret);
/* Sends AUTH in that way. `user` may be NULL. */
redisReply *conn_auth(struct conn *, const char *user, const char *password);

/* Returns a value from a reply that lists names and values, or "" if it lacks the name. */
const char *conn_field(const redisReply *, const char *name);

#endif
