/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Which replicas may replace a master, and whether Sentinel is certain to choose one of them. Pure.
 * Whatever svipd requests or reports about a failover rests on this one verdict.
 *
 * A replica is eligible if it has the data, is neither loading nor in a full resynchronisation, and
 * its node can hold the VIP. Sentinel looks at none of that: it takes the lowest priority, then the
 * greatest offset (sentinelSelectSlave() in sentinel.c). Where it could choose wrongly, the plan
 * names a target that is to get priority 1 for this failover.
 *
 * For a dead master, data comes first: the target is the replica with the most writes. Priority,
 * and whether its node can hold the VIP, decide only among equals.
 */
#ifndef FAILOVER_PLAN_H
#define FAILOVER_PLAN_H

#include "cluster/dataset.h"
#include "cluster/replica.h"

/* How long a failover waits for a Redis that may have more data, and is likely to be back. */
enum { PLAN_PATIENCE_MS = 5000 };

struct plan_facts {
	/* The master's offset no longer advances, so the replicas' offsets decide. */
	bool settled;
	bool seen_down; /* Sentinel sees the master down, and accepts longer broken links */
	/* Sentinel could choose a replica that is missing from replica[]. */
	bool unlisted;
	struct position needed; /* what a replica must have; replication id 0 if unknown */
	bool any_offset; /* `needed` gives only the lineage, by which the replicas are ranked */
	const struct dataset_restart *restart; /* NULL: the master has not lost its data */
	struct dataset_end end;                /* of a dead master */
	bool data_first;       /* the replicas' own answers show who has the most writes */
	bool handover_follows; /* if the new master's node cannot hold the VIP */
	bool patient;          /* there is still time to wait for a replica */
	bool avoid_disk_errors;
	enum difference_grade tolerated; /* a replica that differs more is not eligible */
	struct svip_addr to;             /* only this replica may be promoted; family 0: any */
	int n;
	struct replica replica[REPLICATION_MAX];
};

enum plan_verdict {
	PLAN_GO,
	PLAN_NO_POSITION, /* nothing shows what the master had */
	PLAN_NO_REPLICA,  /* Sentinel has none to choose */
	PLAN_NONE_ELIGIBLE,
	PLAN_RIVAL, /* Sentinel could choose the wrong replica */
	PLAN_UNLISTED,
	PLAN_STEER,       /* like PLAN_RIVAL, but priority 1 for the target solves it */
	PLAN_NOT_TARGET,  /* the operator's target is not eligible, or is no replica */
	PLAN_TWICE,       /* Sentinel knows one replica under two names */
	PLAN_WAIT,        /* a replica that may have more than the target is not ready yet */
	PLAN_PASSES_OVER, /* the replica with the most writes cannot be the target */
	PLAN_UNRANKED,    /* nothing shows whether the target or the culprit has more writes */
};

struct plan {
	enum plan_verdict verdict;
	int target;       /* the best eligible replica; -1: none */
	int culprit;      /* the replica that the verdict is about; -1: none */
	uint32_t choices; /* with PLAN_GO: a bit for each replica that Sentinel could choose */
	/* The verdict is PLAN_GO only if Sentinel refreshes its INFO before it chooses. */
	bool needs_refresh;
	enum obstacle obstacle[REPLICATION_MAX];
};

/* Among replicas with equal data, it prefers one that is not worse, if it can. */
void plan_make(const struct plan_facts *, struct plan *);

/* Returns a bit for each replica that may be promoted; 0 if the plan allows no failover. */
static inline uint32_t
plan_outcomes(const struct plan *p)
{
	return p->verdict == PLAN_GO ? p->choices : p->verdict == PLAN_STEER ? 1u << p->target : 0;
}

/*
 * Returns a replica that may be promoted, and would serve or keep the data less well than its
 * master. Returns NULL if there is none.
 */
const struct replica *plan_find_worse(const struct plan_facts *, const struct plan *);

/* Returns why this replica is not eligible, whatever the others have, or OBSTACLE_NONE. */
enum obstacle plan_obstacle(const struct plan_facts *, const struct replica *);

/* Returns true if the verdict is about a replica that one of its differences rules out. */
bool plan_blames_difference(const struct plan_facts *, const struct plan *);

/*
 * Like plan_make(), but the target may be `link_expired` and, with `unblock`, `blocked`. The
 * verdict is then PLAN_STEER: the target's node removes both obstacles when it is asked for
 * priority 1.
 */
void plan_make_unblocking(const struct plan_facts *, bool unblock, struct plan *);

/*
 * Changes a verdict that allows the failover to PLAN_PASSES_OVER if another replica has more writes
 * than the target. Unless an operator can be asked, only a replica_is_candidate() counts. If one
 * can, a replica that may have more changes the verdict to PLAN_UNRANKED.
 */
void plan_require_most_writes(const struct plan_facts *, bool can_ask, struct plan *);

/* Returns true if the replica has answered, and is neither loading nor emptied. */
bool plan_has_data(const struct plan_facts *, const struct replica *);

/* What an operator can do about a replica that is `link_expired`. */
#define PLAN_RELINK                                                                                \
	"on that replica, reset the link with the commands under \"A replica has stalled\" in RUNBOOK.md; then try again"

/*
 * Returns the replica that Sentinel will most probably choose, if the verdict is PLAN_GO.
 * `refreshed` means that the replicas answer the INFO that Sentinel sends when the failover begins.
 */
int plan_likely(const struct plan_facts *, const struct plan *, bool refreshed);

/* Returns the verdict as a clause for messages (util/text.h). */
const char *plan_text(const struct plan_facts *, const struct plan *);

/* Returns advice on what the operator should do about the verdict, as a constant string. */
const char *plan_next(const struct plan_facts *, const struct plan *);

/* Returns why Sentinel would not choose this replica, or NULL if it could. */
const char *plan_excluded(const struct replication_candidate *);

#endif
