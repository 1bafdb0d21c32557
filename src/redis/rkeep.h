/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps one rconn alive: connects, and connects again after a back-off with jitter. Never gives up
 * by itself, never decides what a loss means.
 */
#ifndef REDIS_RKEEP_H
#define REDIS_RKEEP_H

#include "rconn.h"

enum {
	RKEEP_RETRY_MS = 50, /* first retry; doubles up to the cap */
	RKEEP_RETRY_CAP_MS = 2000,
	/* retry delay after a refusal that needs an operator, such as of AUTH */
	RKEEP_REFUSED_MS = 5000,
	/* a hint connects at once, but not sooner than this after the last attempt */
	RKEEP_HINT_MS = 200,
	/* timeout of the first attempt, doubled twice; a new SYN is faster than a retransmission */
	RKEEP_CONNECT_MS = 500,
};

struct rkeep;

/* Answers and messages get the rkeep as their ctx. */
struct rkeep_owner {
	/*
	 * Fills in where and how to connect, except connect_ms. Returns false to be called again
	 * soon.
	 */
	bool (*where)(struct rkeep *, struct rconn_conf *);
	void (*up)(struct rkeep *);
	void (*message)(void *ctx, const struct redisReply *); /* NULL: not a subscriber */
	/* An attempt has failed (was_up false) or a connection was lost. The next attempt is on its
	 * way unless the owner stops it. */
	void (*down)(struct rkeep *, bool was_up, enum rconn_why, const char *text);
};

struct rkeep {
	struct ev_loop *loop;
	const struct rkeep_owner *owner;
	void *ctx; /* the owner's */
	struct rconn_owner events;
	struct rconn *conn; /* NULL: off, or waiting */
	struct ev_timer retry;
	bool on, up;
	svip_ms cap_ms;     /* of the back-off; 0: RKEEP_RETRY_CAP_MS */
	int failures;       /* failures since the last good reply */
	svip_ms attempted;  /* last attempt */
	unsigned connects;  /* how often it came up */
	enum rconn_why why; /* of the last loss; RCONN_FINE: none since the last proof */
	char text[RCONN_TEXT_MAX];
	enum conn_error error; /* goes with text */
};

void rkeep_init(struct rkeep *, struct ev_loop *, const struct rkeep_owner *, void *ctx);
void rkeep_start(struct rkeep *); /* the first attempt comes with the next turn of the loop */
void rkeep_stop(struct rkeep *);  /* closes; down() is not called */
void rkeep_retry(struct rkeep *); /* if it waits, tries at once: another password may help */

void rkeep_hint(struct rkeep *);   /* shortens the back-off to RKEEP_HINT_MS */
void rkeep_proved(struct rkeep *); /* a good answer has come: the next back-off starts small */

/* Ends the connection as if it had been lost; slow: retry as after a refusal. down() is called. */
void rkeep_fail(struct rkeep *, enum rconn_why, const char *text, bool slow);

/* Returns the state for display: "off", "connecting", "connected", "refused", … */
const char *rkeep_word(const struct rkeep *);

#endif
