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
#include "rconn.h"
#include "wire/sentinel_reply.h"

struct sentinels;

/*
 * Callbacks, called from the event loop. `sentinel` is an index. Of this module's functions they
 * may call only sentinel_poll(), sentinel_poll_unsure(), sentinel_connected() and those that send
 * commands.
 */
struct sentinel_owner {
	/*
	 * Delivers a view, which is one Sentinel's report of an instance's master. It is complete
	 * except for the fields that the core sets. For one Sentinel and instance, each view was
	 * both requested and answered later than the one before.
	 */
	void (*view)(
	    int sentinel, int instance, const struct view *, const struct svip_host *master);
	/* Reports a reply that gives no view. `text` is printable ASCII. */
	void (*fault)(int sentinel, int instance, enum reply_fault, const char *text);
	/*
	 * Reports an event about the instance. `to` is the new master for NEWS_SWITCH and
	 * NEWS_SELECTED.
	 */
	void (*news)(int sentinel, int instance, enum sentinel_news, const struct svip_host *to);
	/*
	 * Reports that a PING sent at `asked` on the pub/sub connection was answered, so all
	 * earlier events have been delivered.
	 */
	void (*pong)(int sentinel, svip_ms asked);
	/*
	 * Reports that the Sentinel's events are subscribed to. None is missed until session() is
	 * called.
	 */
	void (*listening)(int sentinel);
	/*
	 * Reports that the polling or the pub/sub connection was lost or is new. If the
	 * subscription is still active, listening() follows at once.
	 */
	void (*session)(int sentinel);
	/* Reports the Sentinel's id (SENTINEL MYID), before the first view from that connection. */
	void (*identity)(int sentinel, const char *id);
	/* Is this endpoint the instance's Redis on this node? */
	bool (*is_me)(int instance, const struct svip_host *);
};

/*
 * Starts connecting to the Sentinels. The loop must be libev's default loop, because child
 * processes resolve the names. The settings must stay valid until sentinel_follow(). Returns NULL
 * if out of memory.
 */
struct sentinels *sentinel_init(
    struct ev_loop *, const struct settings *, const struct sentinel_owner *);

/* Adds an instance; its number is the caller's to choose. */
void sentinel_add(struct sentinels *, int instance, const char *name);
void sentinel_remove(struct sentinels *, int instance);

/*
 * Switches to new settings, which must stay valid until the next call. Sentinels that are still
 * listed keep their connections, even if their index changes. New ones are connected to, and
 * removed ones are closed without further callbacks. `lists` has, for each Sentinel, a bit mask of
 * the configurations (old, new) that list it, or is NULL if only one is active. No Sentinel may
 * have two names in one configuration.
 */
void sentinel_follow(struct sentinels *, const struct settings *, const unsigned *lists);

/* Resolves this Sentinel's name again, and reconnects. */
void sentinel_renew(struct sentinels *, int sentinel);
/*
 * Asks every Sentinel about the instance now. Cheap to call often: calls in quick succession are
 * merged into one query.
 */
void sentinel_poll(struct sentinels *, int instance);
/*
 * Like sentinel_poll(), but skips Sentinels that report another node as a live master, are in no
 * failover, and would announce a change by an event. Returns false if all were skipped.
 */
bool sentinel_poll_unsure(struct sentinels *, int instance);

/*
 * Receives a command's reply, like rconn_answer. It is called once, unless the instance is removed
 * first.
 */
typedef void sentinel_told(
    int instance, int sentinel, int tag, const struct redisReply *, svip_ms asked);

/*
 * Queues a command about an instance; sentinel_flush() sends what is queued in one write. Returns
 * 0, -ENOTCONN or -ENOBUFS.
 */
int sentinel_ask(
    struct sentinels *, int sentinel, int instance, const char **words, sentinel_told *, int tag);
void sentinel_flush(struct sentinels *, int sentinel);
/* Queues and sends "SENTINEL subcommand NAME". */
int sentinel_command(
    struct sentinels *, int sentinel, int instance, const char *subcommand, sentinel_told *);
/* Returns true if the command queue is nearly full, so that the rest should be left for polls. */
bool sentinel_is_busy(const struct sentinels *, int sentinel);
bool sentinel_connected(const struct sentinels *, int sentinel);
/*
 * Returns true if the last connection to the Sentinel was refused: its host is up, but it is not
 * running.
 */
bool sentinel_refuses(const struct sentinels *, int sentinel);
/* Returns the state of that Sentinel's pings to the instance's master, as of the last poll. */
struct sentinel_ping sentinel_master_ping(const struct sentinels *, int sentinel, int instance);

/* ---- for status ---- */

enum { SENTINEL_ODD_MAX = 4 };

struct sentinel_status {
	enum rconn_why why; /* why it does not answer; RCONN_FINE if no connection has failed */
	bool unresolved;    /* the lookup of its name has failed */
	/* From the last lookup that succeeded: a node's address, or the first. Family 0: none. */
	struct svip_addr addr;
	/* Only for display: "connected", "connecting", "resolving", "refused", "timeout", … */
	const char *state;
	bool up;                     /* it has replied recently, and no fault is known */
	const char *listening_state; /* like `state`, for the pub/sub connection */
	/* Why the polling or the pub/sub connection is down; empty if both are up. */
	char error[REPLY_TEXT_MAX];
	enum conn_error error_code;
	svip_ms last_reply_ms; /* time since the last reply; -1: none yet */
	svip_ms rtt_ms;        /* round-trip time of the last successful poll */
	unsigned reconnects;
	char id[41]; /* the reply to SENTINEL MYID; empty: unknown */
	/*
	 * The Sentinels that this one knows but that are not configured, and the configured ones
	 * that it does not know.
	 */
	int n_unknown, n_missing;
	struct svip_host unknown[SENTINEL_ODD_MAX], missing[SENTINEL_ODD_MAX];
};

void sentinel_status(const struct sentinels *, int sentinel, svip_ms now, struct sentinel_status *);

#endif
