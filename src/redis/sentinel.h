/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks every configured Sentinel about every instance and listens to its events. Reports what each
 * says; never counts votes, never decides.
 *
 * To each Sentinel there is one connection for questions and one for events, shared by all
 * instances. When answers are late, a second connection for questions is opened and the questions
 * go out on both: a lost answer is sent again by the Sentinel's kernel with a growing delay, and a
 * fresh connection doesn't wait for it.
 */
#ifndef REDIS_SENTINEL_H
#define REDIS_SENTINEL_H

#include <ev.h>
#include <svip/core.h>
#include <svip/settings.h>

#include "net/conn_error.h"
#include "wire/sentinel_reply.h"

struct sentinels;

/* Called from the event loop. sentinel is an index. In all of them the owner may call
 * both polls, send commands and ask sentinel_connected(), and nothing else of this module. */
struct sentinel_owner {
	/*
	 * Delivers a view, complete except for the fields that the core sets. For one Sentinel and
	 * instance, views come in the order of both the queries and the replies.
	 */
	void (*view)(
	    int sentinel, int instance, const struct view *, const struct svip_host *master);
	/* Reports a reply that gives no view. `text` is printable ASCII. */
	void (*fault)(int sentinel, int instance, enum reply_fault, const char *text);
	/* An event about the instance. to: the new master, with NEWS_SWITCH and NEWS_SELECTED. */
	void (*news)(int sentinel, int instance, enum sentinel_news, const struct svip_host *to);
	/* A PING on the connection for events, sent at `asked`, was answered: all earlier events
	 * have been told. */
	void (*pong)(int sentinel, svip_ms asked);
	/* Subscribed to its events: none is missed from here on, until session(). */
	void (*listening)(int sentinel);
	/* The connection that the views came by, or that of the events, was lost or is new. If the
	 * events still come, listening() follows at once. */
	void (*session)(int sentinel);
	/* Which Sentinel answers there (SENTINEL MYID): told before its first view. */
	void (*identity)(int sentinel, const char *id);
	/* Is this endpoint the instance's Redis on this node? */
	bool (*is_me)(int instance, const struct svip_host *);
};

/* Connects in the default loop (names are looked up by child processes). The settings must stay
 * until sentinel_follow() gives others. NULL: no memory. */
struct sentinels *sentinel_init(
    struct ev_loop *, const struct settings *, const struct sentinel_owner *);

/* Adds an instance; its number is the caller's to choose. */
void sentinel_add(struct sentinels *, int instance, const char *name);
void sentinel_remove(struct sentinels *, int instance);

/*
 * Switches to new settings, which must stay valid until the next call. Sentinels that are still
 * listed keep their connections, even if their index changes. New ones are connected to, and
 * removed ones are closed without further callbacks. `lists` has, for each Sentinel, a bit mask of
 * the lists that it is in, or is NULL for a single list. No Sentinel may have two names in one
 * list.
 */
void sentinel_follow(struct sentinels *, const struct settings *, const unsigned *lists);

/* Resolves this Sentinel's name again, and reconnects. */
void sentinel_renew(struct sentinels *, int sentinel);
/* Asks every Sentinel about the instance now. Cheap to call often: many hints become one
 * question. */
void sentinel_poll(struct sentinels *, int instance);
/*
 * Like sentinel_poll(), but skips Sentinels that report another node as a live master, are in no
 * failover, and would announce a change by an event. Returns false if all were skipped.
 */
bool sentinel_poll_unsure(struct sentinels *, int instance);

/* A command's reply, as for rconn_answer. It comes once, unless the instance is removed. */
typedef void sentinel_told(
    int instance, int sentinel, int tag, const struct redisReply *, svip_ms asked);

/* Queues a command about an instance; sentinel_flush() sends what is queued in one write. 0;
 * -ENOTCONN; -ENOBUFS. */
int sentinel_ask(
    struct sentinels *, int sentinel, int instance, const char **words, sentinel_told *, int tag);
void sentinel_flush(struct sentinels *, int sentinel);
/* Queues and sends "SENTINEL subcommand NAME". */
int sentinel_command(
    struct sentinels *, int sentinel, int instance, const char *subcommand, sentinel_told *);
/* true: keep the remaining queue for polls. */
bool sentinel_is_busy(const struct sentinels *, int sentinel);
bool sentinel_connected(const struct sentinels *, int sentinel);
/* Returns true if the last attempt to connect to it was refused: its host is up, but it is not. */
bool sentinel_refuses(const struct sentinels *, int sentinel);
/* Returns the state of that Sentinel's pings to the instance's master, as of its last view. */
struct sentinel_ping sentinel_master_ping(const struct sentinels *, int sentinel, int instance);

/* ---- for status ---- */

enum { SENTINEL_ODD_MAX = 4 };

struct sentinel_status {
	/* "connected", "connecting", "resolving", "refused", "auth-refused", "timeout", … */
	const char *state;
	bool up;                     /* it has replied recently, and no fault is known */
	const char *listening_state; /* the same words, of the connection for events */
	char error[REPLY_TEXT_MAX];  /* why one of the two is missing; empty: both are there */
	enum conn_error error_code;
	svip_ms last_reply_ms; /* since the last answer; -1: none yet */
	svip_ms rtt_ms;        /* of the last good one */
	unsigned reconnects;
	char id[41]; /* SENTINEL MYID; empty: not told */
	int n_unknown,
	    n_missing; /* Sentinels it knows but the configuration doesn't; the other way round */
	struct svip_host unknown[SENTINEL_ODD_MAX], missing[SENTINEL_ODD_MAX];
};

void sentinel_status(const struct sentinels *, int sentinel, svip_ms now, struct sentinel_status *);

#endif
