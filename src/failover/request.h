/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Follows a failover that svipd has requested until it is complete, or cancels it. Pure: facts and
 * time in, decisions out.
 *
 * Sentinel cannot be told to forget a request. If the chosen replica stops answering, the leader
 * promotes it whenever it returns within failover-timeout, with whatever data it has then. So every
 * node keeps a copy of the request, and watches its leader:
 *
 *   OPEN ──the leader names a new master──► PROMOTED
 *     └────it refuses, aborts or restarts──► ENDED
 *
 * To cancel, a node sets the leader's failover-timeout to REQUEST_TIMEOUT_MS, so that the leader
 * aborts at its next tick. No operator uses that value. So any node that finds it can restore the
 * setting, even if it knows of no request. A leader in TILT ignores its timeout, and is reset
 * instead. That needs a living master, from which it learns of the replicas again.
 *
 * A failover is cancelled only if something better can follow: the old master can serve again, or
 * the target is lost. Otherwise a second request would be just as slow, and the Sentinels that have
 * voted would start no failover of their own for twice failover-timeout.
 */
#ifndef FAILOVER_REQUEST_H
#define FAILOVER_REQUEST_H

#include <svip/core.h>

#include "wire/record.h"
#include "wire/replication_reply.h"

enum {
	REQUEST_TIMEOUT_MS = 7,
	REQUEST_DEFAULT_TIMEOUT_MS = 180000, /* Sentinel's default */
	/*
	 * The failover is overdue if the leading Sentinel has seen no promotion after this long.
	 * It normally sees one within 1.3 s.
	 */
	REQUEST_PROMOTION_MS = 4000,
	/* Head start for the node that is responsible for a step, before the others take it. */
	REQUEST_TURN_MS = 300,
	/* A report that the leading Sentinel is in the failover is valid for this long. */
	REQUEST_SEEN_MS = 1500,
	/* A request that has not reached the Sentinel after this long is taken to be lost. */
	REQUEST_LOST_MS = 2500,
	/* The interval between two attempts to cancel a failover or to restore failover-timeout. */
	REQUEST_RETRY_MS = 500,
	/*
	 * A target that a working leader has not promoted after this long counts as lost: it hangs,
	 * or has rejected the command, which Sentinel does not repeat. If a failover cannot be
	 * cancelled and its target is gone, another Sentinel may be asked after the same time.
	 */
	REQUEST_HOPELESS_MS = 12000,
};

/* The advice for a leader that no longer answers. It may complete its failover when it returns. */
#define REQUEST_SILENT_NEXT                                                                        \
	"before you bring that Sentinel back, follow \"A failover is pending\" in RUNBOOK.md"

/* Why the failover must be cancelled. */
enum request_fault {
	REQUEST_FINE,
	REQUEST_OVERDUE,
	REQUEST_TILT,
	REQUEST_HOPELESS,
	REQUEST_TARGET_DOWN,
	REQUEST_TARGET_UNJUDGED, /* it has restarted, or Sentinel has chosen another replica */
};

/*
 * A SENTINEL FAILOVER that some node has sent. The leader is the Sentinel that was asked. All zero:
 * no request is known.
 */
struct request {
	enum record_request_state state;
	uint32_t id, previous_id;
	uint32_t leader;  /* request_leader_id() */
	uint64_t epoch;   /* of the master that is to be replaced */
	uint64_t choices; /* request_choice() of each replica that may be promoted, ORed */
	/* If the leader is cut off, it may complete the failover before any svipd cancels it. */
	bool unguarded;
	bool begun; /* some node has seen the leader in this failover */
	svip_ms at; /* when it was requested */
	/* When some node last saw the leader in this failover. Initially equal to `at`. */
	svip_ms seen;

	/* What only this node knows: */
	bool own;        /* this node made the request */
	bool accepted;   /* the leader has replied OK to this node */
	bool tried;      /* this node has received the leader's +try-failover */
	bool superseded; /* a majority names a master at a later epoch */
	svip_ms viewed;  /* when this node itself last saw the leader in this failover */
	/* Since when this node has seen the leader in this failover without a gap. */
	svip_ms watched;
	svip_ms tilted; /* when it last saw the leader in TILT */
	bool repeated;  /* an earlier failover of this master has just been aborted */
	enum request_fault fault;
	svip_ms fault_at;
	svip_ms cancelled; /* when this node last told the leader to cancel; 0 if never */
	bool denied;       /* the leader has refused to cancel */
	bool resets;       /* this node cancels with SENTINEL RESET */
	bool reset_denied;
	/* Until this time the failover may still replace the master: see request_pending(). */
	svip_ms pending_until;
};

/* The latest that is known about the Sentinel that leads the failover. */
struct request_facts {
	const struct view *view; /* NULL: that Sentinel is not configured here */
	struct sentinel_ping ping;
	bool stopped;   /* the leader refuses connections */
	uint64_t epoch; /* the epoch that a majority reports; 0 without a majority */
	/* How long the master's writes may stay paused while no node hears from the leader. */
	svip_ms patience_ms;
	bool tilt;
	int tilt_s;         /* seconds in TILT so far; -1: not reported */
	bool target_silent; /* the chosen replica's host answers no attempt to connect */
	bool master_lives;  /* the old master has just answered as a master, and has its data */
	/* The old master cannot serve again, or its own node is there to judge that. */
	bool can_wait;
	bool must_move; /* its svipd is stopping, or auto-failover would request another failover */
};

/* Returns the number by which all nodes know this entry of `sentinels`. */
static inline uint32_t
request_leader_id(const struct core *c, int sentinel)
{
	return (uint32_t)(c->who[sentinel].entry ^ c->who[sentinel].entry >> 32);
}

/* Returns the index of the Sentinel that was asked, or -1 if it is not configured here. */
int request_leader(const struct request *, const struct core *);

/*
 * Returns a 64-bit mask with a few bits set, derived from a replica's run id as in a Bloom filter.
 * An unknown run id (0) sets all bits, and so matches any replica.
 */
uint64_t request_choice(uint64_t run_id);

/* Begins to follow this node's own request, right before it is sent. */
void request_begin(struct request *, const struct record_request *, svip_ms now);

/* Notes Sentinel's reply to this node's request. Do not call it for a reply that was lost. */
void request_replied(struct request *, bool accepted, svip_ms now);

/* Notes one of the leader's events. */
void request_news(struct request *, enum sentinel_news, svip_ms now);

/*
 * Checks the replica that the leading Sentinel has chosen, and marks the failover for cancellation
 * if that replica is `down` or is not among the expected choices.
 */
void request_target(struct request *, uint64_t run_id, bool down, svip_ms now);

/* Updates the request's state. Returns true if this node is to cancel the failover now. */
bool request_next(struct request *, const struct request_facts *, svip_ms now);

/* Returns true while the failover may still replace the master. That master must then acknowledge
 * no write. */
static inline bool
request_pending(const struct request *f, svip_ms now)
{
	return now < f->pending_until;
}

/*
 * Returns true if svipd no longer waits for the failover, although its leader, whose last reply is
 * given, has not shown that it has ended without a new master.
 */
static inline bool
request_may_complete(const struct request *f, const struct view *leader, svip_ms now)
{
	if (request_pending(f, now) || f->superseded)
		return false;
	if (f->state == REQUEST_PROMOTED)
		return leader->epoch > f->epoch || leader->asked <= f->seen;
	return f->state == REQUEST_OPEN;
}

/* Returns true while no other Sentinel may be asked to fail over. */
bool request_bars_another(const struct request *, svip_ms now);

/* Returns why a failover is cancelled, as a clause for messages. */
const char *request_fault_text(enum request_fault);

/* ---- between the nodes ---- */

void request_tell(const struct request *, svip_ms now, struct record_request *);

/*
 * Merges a peer's report of a failover request. Returns true if this node knows a later state of
 * that request, and should send its own report.
 */
bool request_heard(struct request *, const struct record_request *, svip_ms now);

/* ---- the leader's failover-timeout ---- */

/*
 * Tracks one Sentinel's failover-timeout, which svipd lowers to cancel a failover and then
 * restores. All zero at first.
 */
struct request_timeout {
	uint32_t sentinel; /* request_leader_id() */
	int32_t usual_ms;  /* the value last seen while it was not lowered; 0: not known */
	bool lowered;      /* this node has lowered it */
	svip_ms since;     /* since when this node has seen it lowered; 0 if it is not */
	svip_ms free;      /* since when no cancellation needs it lowered; 0 while one does */
	svip_ms restored;  /* when this node last tried to restore it */
	svip_ms wait_end;  /* when to end that Sentinel's wait for a replica; 0: it does not wait */
	/* The earliest next attempt at that, even for a handover. */
	svip_ms wait_retry;
};

/*
 * Updates the state from a Sentinel's latest reply. `cancelling` means that this Sentinel leads the
 * requested failover that is still open. Returns true if its failover-timeout is to be restored
 * now.
 */
bool request_timeout_next(struct request_timeout *, const struct view *,
    const struct sentinel_ping *, bool cancelling, svip_ms now);

#endif
