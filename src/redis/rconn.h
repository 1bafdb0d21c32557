/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One non-blocking connection that speaks RESP2, to a Sentinel or a Redis. Never decides, blocks or
 * looks up names.
 *
 * hiredis parses replies (within the limits of wire/resp_reader.h); the socket and the timeouts are
 * handled here, because hiredis' own connections abort, stall or grow on replies that anybody on
 * the path can send. Once it has ended a connection stays ended: its owner closes it and opens
 * another.
 */
#ifndef REDIS_RCONN_H
#define REDIS_RCONN_H

#include <ev.h>
#include <svip/settings.h>

#include "net/conn_error.h"
#include "net/tls.h"

struct redisReply;
struct rconn;

enum {
	/* The most commands in flight: enough for 256 polls of two commands each. */
	RCONN_QUEUE_MAX = 512,
	/* The most bytes read in one wake-up, so that a flood cannot starve the event loop. */
	RCONN_READ_MAX = 16384,
	/* The size of an error text, with the NUL: a few words and the longest host. */
	RCONN_TEXT_MAX = SVIP_TEXT_MAX + 32,
	/* Callers repeat a denied command this rarely, because each try adds to the ACL LOG. */
	RCONN_DENIED_MS = 600000,
};

/* Why a connection has ended. */
enum rconn_why {
	RCONN_FINE,            /* the connection has not ended */
	RCONN_CLOSED,          /* closed by rconn_close() */
	RCONN_REFUSED,         /* nobody listens there */
	RCONN_UNREACHABLE,     /* no route */
	RCONN_BLACKHOLE,       /* a route on this host discards the packets */
	RCONN_CONNECT_TIMEOUT, /* no answer to the connection attempt */
	RCONN_TIMEOUT,         /* a command got no answer in time */
	RCONN_RESET,           /* reset by the other side */
	RCONN_EOF,             /* closed by the other side */
	RCONN_AUTH_REFUSED,
	RCONN_FULL,   /* rejected at once: maxclients is reached */
	RCONN_DENIED, /* rejected at once: protected-mode */
	/*
	 * The TLS handshake failed, or a certificate was rejected. The error text has the details.
	 */
	RCONN_TLS,
	RCONN_PROTOCOL,  /* the reply is not valid RESP2 */
	RCONN_TOO_LARGE, /* a reply above the limits that cannot be skipped */
	RCONN_UNASKED,   /* a reply without a command */
	RCONN_SYSTEM,    /* a local error, which the error text names */
};

const char *rconn_why_word(enum rconn_why); /* "refused", "connect-timeout", … */

/*
 * Receives a command's reply, which is valid only during the call, or NULL if the connection has
 * ended first. `asked` is clock_ms() just before the command's first byte was written, or
 * SVIP_NEVER if it was never sent. A reply above the limits is skipped, and an error takes its
 * place: see reply_is_too_large().
 */
typedef void rconn_answer(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked);

/*
 * These callbacks are called only from the event loop, never from within a function below. Only
 * reply callbacks are also called from rconn_close().
 */
struct rconn_owner {
	/* Connected and authenticated. With TLS, the server has also replied to something. */
	void (*up)(void *ctx);
	/* Receives pub/sub messages. NULL if the connection does not subscribe. */
	void (*message)(void *ctx, const struct redisReply *);
	/* The connection has ended. All pending commands have already been answered with NULL. */
	void (*down)(void *ctx, enum rconn_why, const char *text);
};

struct rconn_conf {
	struct svip_addr addr;
	uint16_t port;
	/* The name that the server's certificate must have; NULL: addr. */
	const char *host;
	/* Read only during rconn_open(). With an empty password no AUTH is sent. */
	const struct set_auth *auth;
	svip_ms connect_ms; /* timeout for connecting, including the TLS handshake */
	svip_ms command_ms; /* timeout for each command's reply, including AUTH's */
	int vrf;            /* for tcp_connect() */
};

/*
 * Starts to connect. Returns NULL if out of memory; all other failures are reported later, by
 * down(). The connection must be closed with rconn_close(), even after down().
 */
struct rconn *rconn_open(
    struct ev_loop *, const struct rconn_conf *, const struct rconn_owner *, void *ctx);

/*
 * Closes and frees. Safe everywhere, also inside the connection's own callbacks. Commands in flight
 * are answered with NULL before it returns; down() is not called. NULL is accepted.
 */
void rconn_close(struct rconn *);

/* Returns the error code that goes with down()'s text. The connection may be NULL. */
enum conn_error rconn_error(const struct rconn *);

/*
 * Returns when the server's certificates expire; all zero without TLS. Call it only while the
 * connection is up.
 */
struct tls_expiry rconn_expiry(const struct rconn *);

/* The functions below accept NULL, and treat it as a connection that is not up. */

/*
 * Queues a command, RCONN_WORDS("SENTINEL", "MYID") for example; rconn_flush() sends what is queued
 * in one write. The callback is called exactly once. Returns 0, -ENOTCONN if the connection is not
 * up, or -ENOBUFS if the queue is full; nothing is queued then.
 */
int rconn_command(struct rconn *, const char **words, rconn_answer *, uint64_t tag);
#define RCONN_WORDS(...) ((const char *[]){ __VA_ARGS__, NULL })
void rconn_flush(struct rconn *);
/* Calls rconn_command(), then rconn_flush(). */
int rconn_ask(struct rconn *, const char **words, rconn_answer *, uint64_t tag);

/*
 * Flushes, and blocks for at most `ms` until a new reply has arrived, which the loop reads later.
 * With `ms` 0 it does not block. Returns 0, -ENOTCONN or -ETIMEDOUT.
 */
int rconn_wait(struct rconn *, svip_ms ms);

/*
 * Overwrites a reply that has a secret; call it from that reply's callback. The reply must lie
 * within the connection's first kilobyte, because hiredis moves its buffer's contents after that.
 */
void rconn_wipe(struct rconn *, const struct redisReply *);

/* Returns how many more commands can be queued. */
int rconn_room(const struct rconn *);
/* Returns when the oldest unanswered command was queued, or SVIP_NEVER. */
svip_ms rconn_oldest(const struct rconn *);

#endif
