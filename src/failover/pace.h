/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides how fast the failovers of many masters may start. Pure: response times in, decisions out.
 *
 * For each failover, every Sentinel rewrites and syncs its file about twice, and answers nobody
 * meanwhile. If too many rewrites coincide, leases expire, and after 2 s Sentinel enters TILT. So
 * the longest recent delay of a Sentinel's replies is taken as the cost of one failover. It sets
 * the interval between two starts, and how many failovers may run at a time.
 *
 * Most rewrites come a second after the request. But the leader also saves its vote at its next
 * tick, so the delay shows what a rewrite costs before many are due.
 *
 * That estimate is cautious, which keeps the pauses of handovers short. The clients of a dead
 * master are already waiting, so there the delay is taken as the cost of a whole burst.
 * That needs a fast disk: otherwise the rewrites pile up, and other masters' leases expire.
 */
#ifndef FAILOVER_PACE_H
#define FAILOVER_PACE_H

#include <svip/types.h>

enum {
	PACE_FREE = 6,          /* this many failovers may always run */
	PACE_BURST = 6,         /* this many more may start at once */
	PACE_INTERVAL_MS = 10,  /* the shortest interval between further starts */
	PACE_BACKLOG_MS = 1000, /* limits the cost of all running failovers together */
	/* A delay counts for this long after the reply, which is more than one tick of Sentinel. */
	PACE_RECENT_MS = 150,
	/* A Sentinel has a fast disk if the first failovers delay it by no more than this. */
	PACE_FAST_MS = 60,
};

struct pace {
	svip_ms began;
	svip_ms cost_ms;
	bool urgent;   /* the last failover that started replaces a dead master */
	double tokens; /* one for each start; at most PACE_BURST */
	struct pace_sentinel {
		bool pending, measured;
		svip_ms asked;
		svip_ms fastest_ms; /* its shortest response time, which is due to its distance */
		svip_ms first_ms;   /* its longest one while the first failovers started */
		svip_ms slowest_ms, slowest_at; /* its longest recent one, and when that ended */
	} sentinel[SVIP_SENTINELS_MAX];
};

/* Forgets all response times. No token is given until the first delays can have shown. */
void pace_begin(struct pace *, svip_ms now);

/* A query was sent to a Sentinel that had none pending. */
void pace_asked(struct pace *, int sentinel, svip_ms now);
/* That query has ended: with a reply, or because the connection was lost. */
void pace_answered(struct pace *, int sentinel, bool replied, svip_ms now);

/* Accounts for the last `ms`. Only the Sentinels that have a bit in `alive` count. */
void pace_advance(struct pace *, uint32_t alive, svip_ms ms, svip_ms now);

/* Returns true if a failover may start beside this many others. */
bool pace_allows(const struct pace *, int running);
void pace_started(struct pace *, bool master_is_dead);

#endif
