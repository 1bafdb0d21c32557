/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One non-blocking connection that speaks RESP2, to a Sentinel or a Redis. Never decides, blocks or
 * looks up names.
 *
 * hiredis parses replies (within the limits of wire/resp_reader.h); socket and time limits are
 * here, because hiredis' own connections abort, stall or grow on replies that anybody on the path
 * can send. Once it has ended a connection stays ended: its owner closes it and opens another.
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
	RCONN_QUEUE_MAX = 512, /* commands in flight: 256 polls of two commands */
	/* bytes read in one wake-up, so that a flood can't starve the loop */
	RCONN_READ_MAX = 16384,
	RCONN_TEXT_MAX = 128, /* bytes of an error text, with the NUL */
};

/* Why a connection has ended. */
enum rconn_why {
	RCONN_FINE,            /* it has not */
	RCONN_CLOSED,          /* by rconn_close() */
	RCONN_REFUSED,         /* nobody listens there */
	RCONN_UNREACHABLE,     /* no route */
	RCONN_CONNECT_TIMEOUT, /* no answer to the connection attempt */
	RCONN_TIMEOUT,         /* a command got no answer in time */
	RCONN_RESET,           /* by the other side */
	RCONN_EOF,             /* closed by the other side */
	RCONN_AUTH_REFUSED,
	RCONN_FULL,      /* turned away at once: maxclients is reached */
	RCONN_DENIED,    /* turned away at once: protected-mode */
	RCONN_TLS,       /* no TLS, or a certificate that isn't accepted: the text says whose */
	RCONN_PROTOCOL,  /* no RESP2 */
	RCONN_TOO_LARGE, /* a reply above the limits */
	RCONN_UNASKED,   /* a reply without a command */
	RCONN_SYSTEM,    /* an error of this host: the text says which */
};

const char *rconn_why_word(enum rconn_why); /* "refused", "connect-timeout", … */

/*
 * A command's answer. reply: valid during the call only; NULL: the connection has ended first.
 * asked: clock_ms() just before the write that took the command's first byte into the socket;
 * SVIP_NEVER: never sent.
 */
typedef void rconn_answer(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked);

/* Called from the event loop only, never from within a function below (except answers, in
 * rconn_close()). */
struct rconn_owner {
	/* Connected and authenticated. With TLS, the server has also replied to something. */
	void (*up)(void *ctx);
	void (*message)(void *ctx, const struct redisReply *); /* to a subscriber; else NULL */
	void (*down)(void *ctx, enum rconn_why,
	    const char *text); /* ended; every command has been answered */
};

struct rconn_conf {
	struct svip_addr addr;
	uint16_t port;
	const char *host;            /* whom a certificate must be for; NULL: addr */
	const struct set_auth *auth; /* not kept; an empty password: no AUTH */
	svip_ms connect_ms;          /* limit for connecting, with TLS' handshake */
	svip_ms command_ms;          /* limit for the answer to a command, AUTH among them */
};

/*
 * Starts to connect. Failures of any kind come as down(), later. NULL: no memory.
 * Must be closed with rconn_close(), also after down().
 */
struct rconn *rconn_open(
    struct ev_loop *, const struct rconn_conf *, const struct rconn_owner *, void *ctx);

/*
 * Closes and frees. Safe everywhere, also inside the connection's own callbacks. Commands in flight
 * are answered with NULL before it returns; down() is not called. NULL is accepted.
 */
void rconn_close(struct rconn *);

/* The code that goes with the text of down(). NULL is accepted. */
enum conn_error rconn_error(const struct rconn *);

/* Returns when the server's certificates expire; all zero without TLS. Valid while it is up. */
struct tls_expiry rconn_expiry(const struct rconn *);

/* All of these take NULL for a connection that isn't up. */

/*
 * Queues a command, RCONN_WORDS("SENTINEL", "MYID") for example; rconn_flush() sends what is queued
 * in one write. The answer comes exactly once.
 * 0; -ENOTCONN before up() or after the end; -ENOBUFS: the queue is full, nothing was queued.
 */
int rconn_command(struct rconn *, const char **words, rconn_answer *, uint64_t tag);
#define RCONN_WORDS(...) ((const char *[]){ __VA_ARGS__, NULL })
void rconn_flush(struct rconn *);
int rconn_ask(struct rconn *, const char **words, rconn_answer *, uint64_t tag); /* both */

/*
 * Flushes, and blocks for at most `ms` until a new reply has arrived, which the loop reads later.
 * With `ms` 0 it does not block. Returns 0, -ENOTCONN or -ETIMEDOUT.
 */
int rconn_wait(struct rconn *, svip_ms ms);

/* Returns how many more commands can be queued. */
int rconn_room(const struct rconn *);
/* Returns when the oldest unanswered command was queued, or SVIP_NEVER. */
svip_ms rconn_oldest(const struct rconn *);

#endif
