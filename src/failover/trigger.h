/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides whether this node requests a failover (auto-failover): evidence and time in, a verdict
 * and its trigger out. Pure: no sockets, clock or log. Sentinel still chooses the master, and the
 * core still decides who holds the VIP.
 *
 *   IDLE ──suspicion──► WAIT ──evidence complete, no veto, this node's turn──► ASK
 *                        └──earlier failovers did not help──► BACK_OFF
 *
 * The master's own node judges by what it knows locally. The other nodes judge by heartbeats, TCP
 * probes and the Sentinels' pings, and take turns.
 */
#ifndef FAILOVER_TRIGGER_H
#define FAILOVER_TRIGGER_H

#include <svip/core.h>

#include "cluster/tracker.h"
#include "util/timing.h"
#include "wire/sentinel_reply.h"

/* Heartbeats carry these numbers: only append. */
enum trigger_kind {
	TRIGGER_NONE,
	TRIGGER_HOST_DOWN,
	TRIGGER_REDIS_DOWN,
	TRIGGER_REDIS_RESTARTED,
	TRIGGER_REDIS_REPLICA,
	TRIGGER_SVIPD_DOWN,
	TRIGGER_CANNOT_HOLD,
	TRIGGER_CLIENTS_BLOCKED,
	TRIGGER_CANNOT_SERVE,
	TRIGGER_CANNOT_WRITE,
	TRIGGER_TRACK_SCRIPT,
	TRIGGER_MASTER_DOWN,
	TRIGGER_KINDS /* how many */
};

const char *trigger_word(enum trigger_kind);     /* "host-down", … */
const char *trigger_evidence(enum trigger_kind); /* a clause for messages */

/*
 * Returns true if the master is still alive with this trigger, so that the failover must be a
 * handover.
 */
bool trigger_master_lives(enum trigger_kind);

enum trigger_failure {
	FAILURE_NONE,
	FAILURE_LACKING,   /* Sentinel could promote a replica that lacks the data */
	FAILURE_NO_OFFSET, /* the master's offset is unknown, so no replica can be judged */
	FAILURE_OTHER,
};

enum trigger_verdict { TRIGGER_IDLE, TRIGGER_WAIT, TRIGGER_BACK_OFF, TRIGGER_ASK };

enum {
	/* A Sentinel's reply counts as evidence for this long. */
	TRIGGER_RECENT_MS = 1000,
	/* The nodes take turns to request the failover, this far apart. */
	TRIGGER_STAGGER_MS = 1500,
	TRIGGER_PROBES = 2, /* consecutive probes needed with the same result */
	/*
	 * svipd requests no failover if Sentinel's own is due within this time. A requested
	 * failover needs that long to publish its epoch, and two at once would have two leaders.
	 */
	TRIGGER_MARGIN_MS = 2000,
	/* Estimated time from s_down to the promotion, if Sentinel fails over by itself. */
	TRIGGER_ELECTION_MS = 2000,
	/*
	 * If this node has never seen the VIP held, it allows this long for the other nodes, or its
	 * own Redis, to start.
	 */
	TRIGGER_START_MS = 10000,
	/* The wait after failovers that did not help. It doubles with each further one. */
	TRIGGER_BACK_OFF_MS = 60000,
	TRIGGER_BACK_OFF_MAX_MS = 3600000,
	/* The shortest delay after a failed attempt. The delay grows with the age of the fault. */
	TRIGGER_RETRY_MS = 250,
	TRIGGER_RETRY_MAX_MS = 30000,
	/* A node reports its failover request in its heartbeats for this long. */
	TRIGGER_REPORT_MS = 10000,
};

/* The latest run of equal results of TCP connection attempts. */
struct trigger_probe {
	enum trigger_reach { REACH_UNKNOWN, REACH_CONNECTED, REACH_REFUSED, REACH_SILENT } result;
	int count;
	svip_ms since, latest; /* when the first and the last attempt of the run began */
	/* When the last attempt began that was accepted or refused; 0 if none was. */
	svip_ms answered;
};

void trigger_probed(struct trigger_probe *, enum trigger_reach, svip_ms began);

/*
 * Returns true if a Sentinel with this timeout goes first, so that svipd must leave the failover to
 * it. The master has been silent for silent_ms, and svipd needs delay_ms more until its request.
 */
bool trigger_is_sentinel_first(svip_ms down_after_ms, svip_ms silent_ms, svip_ms delay_ms);

/* The evidence that does not come from the core. */
struct trigger_facts {
	svip_ms after_ms, expedite_ms; /* the settings auto-failover-after and expedite-failover */
	bool paused;
	bool may_be_paused; /* svipd has just started, and no peer has said so yet */
	bool busy;          /* a failover or a handover of this master is under way */

	/* On the master's node: */
	bool redis_down; /* the local Redis refuses connections, or is loading its data */
	/* Redis is back with its data, but gets no VIP because a failover is still under way. */
	bool redis_withheld;
	bool redis_replica;   /* it says that it is a replica */
	bool redis_restarted; /* it came back with less data than a replica */
	bool clients_fail;    /* every node that checks the VIP as a client fails to connect */
	bool track_fails;     /* this node's track-script fails */
	svip_ms misconf_ms;   /* how long Redis has refused writes because of its disk */
	/* auto_failover_report() has reported that clients are not served. */
	bool reported;

	/* On the other nodes: */
	struct trigger_probe host, vip; /* probes of the master's own address, and of the VIP */
	bool master_loading;            /* the master's node says that its Redis is loading */
	bool master_checked;   /* this node is checking its restart, in place of its own svipd */
	bool master_restarted; /* and has found that it came back with less data than a replica */
	/* Its Redis answers LOADING, and its svipd is gone or new, so only the peers can act. */
	bool loads_unattended;
	svip_ms load_unseen;    /* the last time at which this node saw no such load */
	bool vip_seen;          /* another node says that it reaches the VIP */
	bool vip_never_reached; /* this node has never reached the VIP, even while it was held */

	/* On all nodes: */
	bool history_has_holder; /* the history of moves shows that the VIP has had a holder */
};

struct trigger {
	enum trigger_verdict verdict;
	enum trigger_kind kind; /* TRIGGER_NONE while the evidence is incomplete */
	/* Why no failover may be requested despite the evidence, as a constant string; or NULL. */
	const char *veto;
	bool is_veto_standing; /* that is one of trigger_find_standing_veto() */
	/*
	 * The trigger for which some node will request a failover if the suspected fault lasts, and
	 * about when. TRIGGER_NONE if none will.
	 */
	enum trigger_kind expected;
	svip_ms expected_at;
	/* The master's address and the VIP are to be probed with TCP connections. */
	bool probe;

	/* The master that a majority of the Sentinels reported last. */
	uint64_t epoch, master;
	int sentinel; /* a Sentinel that reports it */
	int node;     /* where it runs; -1: unknown */
	svip_ms named;
	bool held, ever_held; /* a holder was seen at this epoch; at any epoch */

	svip_ms suspect;       /* since when a fault is suspected; SVIP_NEVER if none is */
	enum trigger_kind own; /* the local fault that is being timed */
	svip_ms down;          /* since when the local Redis is gone; SVIP_NEVER: it is not */
	svip_ms ready;         /* since when the evidence is complete */
	svip_ms retry;         /* no attempt before this */
	enum trigger_failure failure; /* of the last attempt for this fault */
	svip_ms alive;       /* with a dead master: its last sign of life before the fault */
	svip_ms pong;        /* the master's last answer to any Sentinel's ping */
	bool loading;        /* trigger_facts.loads_unattended */
	svip_ms before_load; /* the master's last sign of life before such a load */
	/* Since when a majority of the Sentinels answers, during the present suspicion. */
	svip_ms quorate;
	svip_ms due; /* since when Sentinel is about to fail over; SVIP_NEVER: it is not */

	/* The last failover request of any node. */
	struct trigger_request {
		enum trigger_kind kind; /* TRIGGER_NONE: there was none */
		int node;
		uint64_t epoch; /* of the master that it replaces */
		svip_ms at;
	} last;
	/* The number of failover requests since the VIP was last served reliably. */
	int ineffective;
	svip_ms served; /* since when the VIP is served; SVIP_NEVER if it is not */
};

void trigger_init(struct trigger *);

/*
 * Weighs the evidence and returns the verdict. Call it a few times a second. While the verdict is
 * not TRIGGER_IDLE, also keep the Sentinels' replies fresh by polling.
 */
enum trigger_verdict trigger_next(
    struct trigger *, const struct master_view *, const struct trigger_facts *);

/*
 * Schedules a retry after an attempt that made no new master. `paused` is true if that attempt
 * paused writes.
 */
void trigger_failed(struct trigger *, bool paused, svip_ms now);

/* Records a request that Sentinel has accepted. */
void trigger_requested(struct trigger *, const struct trigger_request *);

/*
 * Records another node's failover request, and that node's count of failovers that did not help.
 * Returns false if the request was already known.
 */
bool trigger_heard(struct trigger *, const struct trigger_request *, int ineffective);

/* Returns true if the VIP is known to have had a holder, so that applications can have used it. */
static inline bool
trigger_knows_holder(const struct trigger *t, bool history_has_holder)
{
	return t->ever_held || history_has_holder;
}

/* Returns true if Sentinel's own failover should long have begun, and is no longer waited for. */
bool trigger_overdue(const struct trigger *, svip_ms now);

/* Returns when the back-off ends, or SVIP_LONG_AGO if there is none. */
svip_ms trigger_back_off_end(const struct trigger *);

#endif
