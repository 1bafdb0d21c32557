/* SPDX-License-Identifier: BSD-2-Clause */
/* Judges the replicas, and predicts Sentinel's choice. Must not leave out a replica that Sentinel
 * could choose, nor call one eligible without evidence. */
#include "plan.h"

#include <limits.h>

enum {
	/* Sentinel promotes no replica whose last reply to PING is older than this. */
	PONG_VALID_MS = 5000,
	/* A reply that is older than this may be too old by the time Sentinel chooses. */
	PONG_SAFE_MS = PONG_VALID_MS - 1000,
	/*
	 * A failover's first tick refreshes every INFO that is older than this, and its second tick
	 * chooses the replica (sentinelSendPeriodicCommands()).
	 */
	REFRESHED_MS = 1000,
};

const char *
plan_excluded(const struct replication_candidate *c)
{
	return c->priority == 0             ? "its priority is 0"
	       : c->down                    ? "it is down"
	       : c->pong_ms > PONG_VALID_MS ? "it does not answer Sentinel"
	       : !c->linked                 ? "it has lost its master"
	                                    : NULL;
}

/* ---- eligibility ---- */

static bool
is_named(const struct plan_facts *f, const struct replica *r)
{
	struct svip_addr addr;

	return svip_host_addr(&r->listed.host, &addr) && svip_addr_same(&addr, &f->to);
}

static bool
is_emptied(const struct plan_facts *f, const struct dataset *d)
{
	return dataset_emptied(d, f->end.keys, dataset_in_sync(d, &f->end));
}

bool
plan_has_data(const struct plan_facts *f, const struct replica *r)
{
	return r->answered && !r->data.loading && !is_emptied(f, &r->data);
}

/*
 * Returns true if a Redis that is a master itself was promoted from the lineage of the master or of
 * one of its replicas. Otherwise it may have any data at all.
 */
static bool
descends_from_master(const struct plan_facts *f, const struct dataset *d)
{
	bool related = dataset_reach(d, f->needed.replid) != 0;

	for (const struct replica *r = f->replica; r < f->replica + f->n; r++)
		related |=
		    r->answered && !r->data.master && dataset_reach(d, r->data.at.replid) != 0;
	return related;
}

/* An unfinished append-only file is no difference to warn of, but it makes a replica worse. */
static enum difference_grade
grade_of(const struct replica *r)
{
	return replica_awaits_aof(r) && r->differs < DIFFERENCE_DOUBT ? DIFFERENCE_DOUBT
	                                                              : r->differs;
}

const struct replica *
plan_find_worse(const struct plan_facts *f, const struct plan *p)
{
	for (int i = 0; i < f->n; i++) {
		if ((plan_outcomes(p) >> i & 1) != 0 &&
		    grade_of(&f->replica[i]) >= DIFFERENCE_WORSE)
			return &f->replica[i];
	}
	return NULL;
}

/*
 * Returns why a replica is not eligible, or OBSTACLE_NONE. With `any_offset`, the replica need not
 * have reached f->needed. It must still have more data than a restarted master.
 */
static enum obstacle
judge(const struct plan_facts *f, const struct replica *r, bool any_offset)
{
	const struct dataset *d = &r->data;

	if (plan_excluded(&r->listed) != NULL || r->priority == 0)
		return OBSTACLE_EXCLUDED;
	if (!r->answered || r->listed.pong_ms > PONG_SAFE_MS)
		return OBSTACLE_SILENT;
	if (r->disconnected)
		return OBSTACLE_DISCONNECTED;
	if (d->loading)
		return OBSTACLE_LOADING;
	if (d->syncing)
		return OBSTACLE_SYNCING;
	if (f->restart != NULL && !dataset_restart_lost(f->restart, d))
		return OBSTACLE_BEHIND;
	if (!any_offset && !dataset_contains(d, &f->needed))
		return d->at.replid == f->needed.replid ? OBSTACLE_BEHIND : OBSTACLE_FOREIGN;
	if (f->any_offset && d->master && !descends_from_master(f, d))
		return OBSTACLE_FOREIGN;
	if (is_emptied(f, d))
		return OBSTACLE_EMPTIED;
	if (f->avoid_disk_errors && r->disk_error)
		return OBSTACLE_DISK;
	if (r->unfit != NULL)
		return OBSTACLE_UNFIT;
	if (grade_of(r) > f->tolerated)
		return OBSTACLE_DIFFERS;
	return f->to.family == 0 || is_named(f, r) ? OBSTACLE_NONE : OBSTACLE_OTHER;
}

enum obstacle
plan_obstacle(const struct plan_facts *f, const struct replica *r)
{
	return judge(f, r, false);
}

bool
plan_blames_difference(const struct plan_facts *f, const struct plan *p)
{
	const struct replica *culprit;

	if (p->culprit == -1 || p->verdict == PLAN_TWICE || p->verdict == PLAN_UNLISTED ||
	    p->verdict == PLAN_PASSES_OVER)
		return false;
	culprit = &f->replica[p->culprit];
	return p->obstacle[p->culprit] == OBSTACLE_DIFFERS ||
	       (culprit->twice && culprit->node == -1) ||
	       (p->obstacle[p->culprit] == OBSTACLE_UNFIT &&
	           culprit->differs == DIFFERENCE_NO_HOLDER);
}

static int
compare(const struct plan_facts *f, const struct replica *a, const struct replica *b)
{
	return dataset_compare(&a->data, &b->data, f->needed.replid);
}

/*
 * Makes a replica eligible although its node cannot hold the VIP, if it has more writes than every
 * eligible one. Some other Redis must be there to take the master over from it.
 */
static void
admit_unfit(const struct plan_facts *f, struct plan *p)
{
	const struct replica *best = NULL;
	bool successor = f->restart != NULL;

	for (const struct replica *r = f->replica; r < f->replica + f->n; r++) {
		successor |= r->answered && r->unfit == NULL && (r->priority != 0 || r->blocked);
		if (p->obstacle[r - f->replica] == OBSTACLE_NONE &&
		    (best == NULL || compare(f, r, best) > 0))
			best = r;
	}
	for (int i = 0; i < f->n && successor; i++) {
		if (p->obstacle[i] == OBSTACLE_UNFIT && !f->replica[i].no_handover_from &&
		    (best == NULL || compare(f, &f->replica[i], best) > 0))
			p->obstacle[i] = OBSTACLE_NONE;
	}
}

/*
 * Returns a replica that may have more writes than the target, and may be eligible in a moment, or
 * -1. One that is busy counts for as long as Sentinel would still choose it.
 */
static int
find_awaited(const struct plan_facts *f, const struct plan *p)
{
	for (int i = 0; i < f->n; i++) {
		const struct replica *r = &f->replica[i];

		if (r->priority == 0 || (!r->answered && r->listed.priority == 0))
			continue;
		if (r->busy && plan_excluded(&r->listed) == NULL)
			return i;
		if (obstacle_may_pass(p->obstacle[i]) && r->answered && !r->data.loading &&
		    p->target != -1 && compare(f, r, &f->replica[p->target]) > 0)
			return i;
	}
	return -1;
}

/* ---- Sentinel's choice ---- */

/* How Sentinel orders the replicas. */
struct rank {
	int priority; /* the lower, the better */
	uint64_t offset;
};

static bool
precedes(struct rank a, struct rank b)
{
	return a.priority != b.priority ? a.priority < b.priority : a.offset > b.offset;
}

/* Returns the rank after Sentinel's next INFO. That of a master has no offset to go by. */
static struct rank
next_rank(const struct replica *r)
{
	return (struct rank){ replica_priority(r),
		r->data.master ? r->listed.offset : r->rated_offset };
}

/*
 * Returns the best or the worst rank that Sentinel could give a replica, depending on `best`.
 * Sentinel uses either the priority and offset that it lists now, or those from its next INFO. That
 * INFO is certain to come before the choice only if the last one is older than REFRESHED_MS.
 */
static struct rank
rank_of(const struct plan_facts *f, const struct replica *r, bool best)
{
	struct rank listed = { r->listed.priority, r->listed.offset };
	struct rank next = next_rank(r);

	if (r->hidden && r->priority < 0)
		return best ? (struct rank){ 1, UINT64_MAX } : (struct rank){ INT_MAX, 0 };
	if (!f->settled || !r->answered)
		listed.offset = next.offset = best ? UINT64_MAX : 0;
	if (listed.priority == 0 || r->hidden)
		listed = best ? next : (struct rank){ INT_MAX, 0 };
	if (next.priority == 0)
		return listed;
	if (r->listed.age_ms > REFRESHED_MS && !best)
		return next;
	return precedes(listed, next) == best ? listed : next;
}

static bool
may_be_chosen(const struct plan_facts *f, const struct replica *r)
{
	struct replication_candidate c = r->listed;

	c.linked |= f->seen_down;
	if (c.priority == 0 && r->priority > 0)
		c.priority = r->priority;
	return plan_excluded(&c) == NULL;
}

/*
 * Returns true if a is a better target than b: by the data if that comes first, then as Sentinel
 * ranks.
 */
static bool
is_better(const struct plan_facts *f, const struct replica *a, const struct replica *b)
{
	if (f->data_first && compare(f, a, b) != 0)
		return compare(f, a, b) > 0;
	if (replica_priority(a) != replica_priority(b))
		return replica_priority(a) < replica_priority(b);
	if (f->settled && next_rank(a).offset != next_rank(b).offset)
		return next_rank(a).offset > next_rank(b).offset;
	return a->steerable && !b->steerable;
}

/*
 * Returns true if a replica that answers only Sentinel may have writes that the target lacks, and
 * Sentinel would not choose it with a lower offset.
 */
static bool
is_left_to_sentinel(
    const struct plan_facts *f, const struct replica *r, const struct replica *target)
{
	struct rank level = { rank_of(f, r, true).priority, next_rank(target).offset };
	bool target_has_all =
	    dataset_contains(&target->data, &f->needed) && dataset_in_sync(&target->data, &f->end);

	return !r->answered && !r->busy && r->unfit == NULL && f->to.family == 0 &&
	       !target_has_all &&
	       (r->listed.offset >= level.offset || !precedes(level, rank_of(f, target, false)));
}

/*
 * Returns true if replica i is an acceptable choice. Once offsets have settled, it must have no
 * less data than the target, or writes would be lost needlessly.
 */
static bool
is_wanted(const struct plan_facts *f, const struct plan *p, int i)
{
	if (p->obstacle[i] == OBSTACLE_SILENT && p->target != -1)
		return is_left_to_sentinel(f, &f->replica[i], &f->replica[p->target]);
	return p->obstacle[i] == OBSTACLE_NONE &&
	       (!f->settled || compare(f, &f->replica[i], &f->replica[p->target]) >= 0);
}

/* Returns true if Sentinel is certain to prefer some eligible replica to replica i. */
static bool
is_outranked(const struct plan_facts *f, const struct plan *p, int i)
{
	for (int k = 0; k < f->n; k++) {
		if (k != i && p->obstacle[k] == OBSTACLE_NONE &&
		    precedes(rank_of(f, &f->replica[k], false), rank_of(f, &f->replica[i], true)))
			return true;
	}
	return false;
}

static void
make(const struct plan_facts *f, bool any_offset, struct plan *p)
{
	*p = (struct plan){ .target = -1, .culprit = -1 };
	for (int i = 0; i < f->n; i++)
		p->obstacle[i] = judge(f, &f->replica[i], any_offset);
	if (f->data_first && f->handover_follows)
		admit_unfit(f, p);
	for (int i = 0; i < f->n; i++) {
		if (p->obstacle[i] == OBSTACLE_NONE &&
		    (p->target == -1 || is_better(f, &f->replica[i], &f->replica[p->target])))
			p->target = i;
	}
	for (int i = 0; i < f->n; i++) {
		if (!may_be_chosen(f, &f->replica[i]) || is_outranked(f, p, i))
			continue;
		p->choices |= 1u << i;
		if (!is_wanted(f, p, i) &&
		    (p->culprit == -1 || is_better(f, &f->replica[i], &f->replica[p->culprit])))
			p->culprit = i;
	}
	p->verdict = f->unlisted                            ? PLAN_UNLISTED
	             : p->choices == 0                      ? PLAN_NO_REPLICA
	             : !any_offset && f->needed.replid == 0 ? PLAN_NO_POSITION
	             : p->target == -1                      ? PLAN_NONE_ELIGIBLE
	             : p->culprit != -1                     ? PLAN_RIVAL
	                                                    : PLAN_GO;
}

/* Returns true if Sentinel could choose the unwanted replica i even after its next INFO. */
static bool
stays_rival(const struct plan_facts *f, const struct plan *p, int i)
{
	return (p->choices >> i & 1) != 0 && !is_wanted(f, p, i) &&
	       !precedes(next_rank(&f->replica[p->target]), rank_of(f, &f->replica[i], true));
}

/*
 * Returns true if the target can get priority 1, and that would put it before every unwanted
 * replica. With more data it also comes before another one that has priority 1.
 */
static bool
can_steer(const struct plan_facts *f, const struct plan *p)
{
	const struct replica *target = &f->replica[p->target];
	struct rank steered = { 1, f->settled ? next_rank(target).offset : 0 };
	bool needed = false;

	for (int i = 0; i < f->n; i++) {
		if ((p->choices >> i & 1) == 0 || is_wanted(f, p, i) ||
		    (p->obstacle[i] == OBSTACLE_NONE && !stays_rival(f, p, i)))
			continue;
		needed = true;
		if (!precedes(steered, rank_of(f, &f->replica[i], true)))
			return false;
	}
	return needed && target->steerable && !target->data.master && target->listed.run_id != 0;
}

/*
 * Returns a replica that Sentinel lists twice, or -1. Sentinel would make such a replica replicate
 * itself after promoting it.
 */
static int
known_twice(const struct plan_facts *f)
{
	for (int i = 0; i < f->n; i++) {
		for (int k = 0; k < i; k++) {
			if (!f->replica[i].listed.down && !f->replica[k].listed.down &&
			    svip_host_same(&f->replica[i].listed.host, &f->replica[k].listed.host))
				return i;
		}
	}
	return -1;
}

static void
decide(const struct plan_facts *f, bool any_offset, struct plan *p)
{
	make(f, any_offset, p);
	if (known_twice(f) != -1) {
		p->verdict = PLAN_TWICE;
		p->culprit = known_twice(f);
	} else if (p->verdict == PLAN_RIVAL && can_steer(f, p)) {
		p->verdict = PLAN_STEER;
	} else if (f->to.family != 0 && p->target == -1 && p->verdict != PLAN_NO_POSITION) {
		p->verdict = PLAN_NOT_TARGET;
		for (p->culprit = f->n - 1;
		     p->culprit >= 0 && !is_named(f, &f->replica[p->culprit]);)
			p->culprit--;
	}
}

/* Returns true if the verdict and the choices hold even if Sentinel gets no new INFO first. */
static bool
goes_as_listed(const struct plan_facts *f, bool any_offset, uint32_t choices)
{
	static struct plan_facts young;
	struct plan p;

	young = *f;
	for (int i = 0; i < f->n; i++)
		young.replica[i].listed.age_ms = 0;
	make(&young, any_offset, &p);
	return p.verdict == PLAN_GO && (p.choices & ~choices) == 0;
}

static void
plan_once(const struct plan_facts *f, struct plan *p)
{
	bool any_offset = f->any_offset;

	decide(f, any_offset, p);
	if (!any_offset && p->verdict != PLAN_GO && p->verdict != PLAN_STEER &&
	    f->restart != NULL) {
		any_offset = true;
		decide(f, any_offset, p);
	}
	p->needs_refresh = p->verdict == PLAN_GO && !goes_as_listed(f, any_offset, p->choices);
}

static void
plan_by_data(const struct plan_facts *f, struct plan *p)
{
	static struct plan_facts by_rank;
	bool stuck = false;
	int awaited;

	plan_once(f, p);
	awaited = f->patient ? find_awaited(f, p) : -1;
	if (awaited != -1) {
		p->verdict = PLAN_WAIT;
		p->culprit = awaited;
	}
	for (int i = 0; i < f->n && f->data_first && p->verdict == PLAN_RIVAL; i++)
		stuck |= stays_rival(f, p, i);
	if (!stuck)
		return;
	/*
	 * Sentinel cannot be brought to choose the replica with the most writes, nor would it after
	 * its own timeout. So waiting saves nothing, and any eligible replica will do.
	 */
	by_rank = *f;
	by_rank.data_first = false;
	plan_once(&by_rank, p);
}

void
plan_require_most_writes(const struct plan_facts *f, bool any_node, struct plan *p)
{
	int best = p->target;

	if (p->verdict != PLAN_GO && p->verdict != PLAN_STEER)
		return;
	for (int i = 0; i < f->n; i++) {
		const struct replica *r = &f->replica[i];

		if (plan_has_data(f, r) && (any_node || replica_is_candidate(r)) &&
		    (!r->data.master || descends_from_master(f, &r->data)) &&
		    compare(f, r, &f->replica[best]) > 0)
			best = i;
	}
	if (best == p->target)
		return;
	p->verdict = PLAN_PASSES_OVER;
	p->culprit = best;
}

/* Returns the worst difference of the eligible replicas that this plan may end with. */
static enum difference_grade
worst_outcome(const struct plan_facts *f, const struct plan *p)
{
	uint32_t outcomes = plan_outcomes(p);
	enum difference_grade worst = DIFFERENCE_NONE;

	for (int i = 0; i < f->n; i++) {
		if ((outcomes >> i & 1) != 0 && p->obstacle[i] == OBSTACLE_NONE &&
		    grade_of(&f->replica[i]) > worst)
			worst = grade_of(&f->replica[i]);
	}
	return worst;
}

void
plan_make(const struct plan_facts *f, struct plan *p)
{
	static struct plan_facts stricter;
	struct plan better;

	plan_by_data(f, p);
	/* Tolerate less and less, for as long as that costs neither the failover nor a write. */
	while (worst_outcome(f, p) >= DIFFERENCE_WORSE && f->replica[p->target].unfit == NULL) {
		stricter = *f;
		stricter.tolerated = worst_outcome(f, p) - 1;
		stricter.handover_follows = false;
		plan_by_data(&stricter, &better);
		if (plan_outcomes(&better) == 0 ||
		    (f->settled &&
		        compare(f, &f->replica[better.target], &f->replica[p->target]) < 0))
			return;
		*p = better;
	}
}

static struct rank
likely_rank(const struct replica *r, bool refreshed)
{
	if (refreshed && r->listed.age_ms > REFRESHED_MS && r->answered && !r->data.master)
		return (struct rank){ replica_priority(r), r->rated_offset };
	return (struct rank){ r->listed.priority, r->listed.offset };
}

int
plan_likely(const struct plan_facts *f, const struct plan *p, bool refreshed)
{
	const struct replica *best = NULL;

	for (const struct replica *r = f->replica; r < f->replica + f->n; r++) {
		struct rank its = likely_rank(r, refreshed);

		if ((p->choices >> (r - f->replica) & 1) == 0)
			continue;
		if (best == NULL || precedes(its, likely_rank(best, refreshed)) ||
		    (!precedes(likely_rank(best, refreshed), its) &&
		        r->listed.run_order < best->listed.run_order))
			best = r;
	}
	return best != NULL ? (int)(best - f->replica) : p->target;
}
