/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps one rconn alive: connects, and connects again after a back-off with jitter. Never gives up
 * by itself, never decides what a loss means.
 */
#ifndef REDIS_RKEEP_H
#define REDIS_RKEEP_H

#include "rconn.h"

enum {
	/* The first retry delay. It doubles with each failure, up to RKEEP_RETRY_CAP_MS. */
	RKEEP_RETRY_MS = 50,
	RKEEP_RETRY_CAP_MS = 2000,
	/* The retry delay after a refusal that an operator must fix, such as a wrong password. */
	RKEEP_REFUSED_MS = 5000,
	/* rkeep_hint() reconnects at once, but no sooner than this after the last attempt. */
	RKEEP_HINT_MS = 200,
	/*
	 * The connect timeout of the first attempt; it doubles after each of the first two
	 * failures. It is short because a new SYN is faster than a retransmission.
	 */
	RKEEP_CONNECT_MS = 500,
};

struct rkeep;

/* The caller's callbacks. Reply and message callbacks get the rkeep as their ctx. */
struct rkeep_owner {
	/*
	 * Fills in where and how to connect, except connect_ms. Returns false to be called again
	 * soon.
	 */
	bool (*where)(struct rkeep *, struct rconn_conf *);
	void (*up)(struct rkeep *);
	void (*message)(void *ctx, const struct redisReply *); /* NULL: not a subscriber */
	/*
	 * An attempt has failed (was_up false) or a connection was lost. The next attempt is
	 * already scheduled; rkeep_stop() cancels it.
	 */
	void (*down)(struct rkeep *, bool was_up, enum rconn_why, const char *text);
};

struct rkeep {
	struct ev_loop *loop;
	const struct rkeep_owner *owner;
	void *ctx; /* for the caller's use */
	struct rconn_owner events;
	struct rconn *conn; /* NULL while stopped, or waiting to retry */
	struct ev_timer retry;
	bool on, up;
	svip_ms cap_ms;    /* the longest retry delay; 0: RKEEP_RETRY_CAP_MS */
	int failures;      /* failures since the last good reply */
	svip_ms attempted; /* when the last attempt to connect began */
	unsigned connects; /* number of successful connections */
	/* Why the connection last failed; RCONN_FINE if it has not since rkeep_proved(). */
	enum rconn_why why;
	char text[RCONN_TEXT_MAX];
	enum conn_error error; /* the code for the error in `text` */
};

void rkeep_init(struct rkeep *, struct ev_loop *, const struct rkeep_owner *, void *ctx);
/* Starts connecting in the next event loop iteration. */
void rkeep_start(struct rkeep *);
/* Closes the connection and stops retrying; down() is not called. */
void rkeep_stop(struct rkeep *);
/* Retries at once if a retry is pending, as when the password has changed. */
void rkeep_retry(struct rkeep *);

/* Shortens the current retry delay to at most RKEEP_HINT_MS. */
void rkeep_hint(struct rkeep *);
/* Resets the back-off. Call it when a good reply has arrived. */
void rkeep_proved(struct rkeep *);

/*
 * Ends the connection as if it had been lost, and calls down(). With `slow`, the retry delay is
 * RKEEP_REFUSED_MS.
 */
void rkeep_fail(struct rkeep *, enum rconn_why, const char *text, bool slow);

/* Returns the state for display: "off", "connecting", "connected", "refused", … */
const char *rkeep_word(const struct rkeep *);

#endif
