/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Whether a failover of a master is under way, whoever has started it. Pure. The evidence is
 * Sentinel's events, its replies to polls, and the requests that the nodes report.
 */
#ifndef CLUSTER_TRACKER_H
#define CLUSTER_TRACKER_H

#include "failover/request.h"
#include "master_view.h"

enum {
	/* For this long after its election, a Sentinel is assumed to make progress. */
	TRACKER_ELECTED_MS = 5000,
	/*
	 * After this long, svipd stops waiting for a failover of Sentinel's own. That normally
	 * begins within a few seconds of being due, and is over a second later.
	 */
	TRACKER_OVERDUE_MS = 12000,
};

enum tracker_stage {
	FAILOVER_NONE,
	FAILOVER_PENDING, /* a Sentinel is failing over, but is not elected or is stuck */
	FAILOVER_RUNNING, /* a Sentinel has just been elected, or shows a newer epoch */
};

/* All zero at first. */
struct tracker {
	struct request request; /* the last failover that any node has requested */
	/* The bare report of auto-failover's last request, in case its record is lost. */
	struct tracker_report {
		uint64_t epoch;    /* of the master that it replaces */
		svip_ms at, until; /* a new master counts as its result between these times */
	} report;
	bool expedited; /* expedite-failover is about to request one */

	/* What the Sentinels have shown, by their indexes. */
	struct tracker_seen {
		svip_ms tried;   /* time of the last +try-failover event */
		int trier;       /* the Sentinel that sent it */
		svip_ms elected; /* when a leader was elected; 0 if none was, or it has aborted */
		int leader;
		uint64_t epoch;        /* the master's epoch at that election */
		bool selects_me;       /* that leader has chosen the local Redis */
		uint32_t failing;      /* as in struct master_view */
		svip_ms failing_since; /* when the latest of those failovers was first seen */
	} seen;
};

/* ---- evidence ---- */

void tracker_update(
    struct tracker *, const struct master_view *); /* call it a few times a second */
/* Notes a Sentinel's event. `me` is true if it names the local Redis as the new master. */
void tracker_news(
    struct tracker *, const struct master_view *, int sentinel, enum sentinel_news, bool me);
void tracker_reported(struct tracker *, uint64_t epoch, svip_ms now);

/* ---- answers ---- */

/*
 * Returns how far a failover of the master at this epoch has got. Failovers pending on the
 * Sentinels in the bit set `hung` are ignored.
 */
enum tracker_stage tracker_stage(
    const struct tracker *, const struct master_view *, uint64_t epoch, uint32_t hung);
/* Returns a bit for each Sentinel whose failover is overdue. */
uint32_t tracker_hung(const struct tracker *, svip_ms now);

/* The Sentinels have seen the master down for so long that they should have replaced it. */
bool tracker_is_overdue(const struct master_view *);
/* auto-failover has requested a failover of the master at this epoch, and that is getting on. */
bool tracker_request_runs(const struct tracker *, uint64_t epoch, svip_ms now);

/* Some Sentinel is failing over, or reports a new master that has no majority yet. */
bool tracker_in_sentinel(const struct master_view *);
/* Every Sentinel has answered a query sent after `since`, and shows no failover. */
bool tracker_is_calm(const struct master_view *, svip_ms since);
/* A failover that svipd has requested may still replace the master. */
bool tracker_is_pending(const struct tracker *, svip_ms now);
bool tracker_has_leader(const struct tracker *, svip_ms now); /* one was elected recently */
bool tracker_selects_me(const struct tracker *, svip_ms now); /* it chose the local Redis */
/* Some Sentinel is moving the master away from this node, or only trying to. */
bool tracker_may_replace_me(const struct tracker *, const struct master_view *);
/* The local master of this epoch is being replaced, so what it acknowledges would be lost. */
bool tracker_replaces_me(const struct tracker *, const struct master_view *, uint64_t epoch);
/* A master that followed the one of this epoch at this time is the result of auto-failover. */
bool tracker_was_requested(const struct tracker *, uint64_t epoch, svip_ms at);

#endif
