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

	return (svip_host_addr(&r->listed.host, &addr) && svip_addr_same(&addr, &f->to)) ||
	       svip_addr_same(&r->node_addr, &f->to);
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

	/* 1. These verdicts have explanations of their own. */
	if (p->culprit == -1 || p->verdict == PLAN_TWICE || p->verdict == PLAN_UNLISTED ||
	    p->verdict == PLAN_PASSES_OVER || p->verdict == PLAN_UNRANKED)
		return false;
	culprit = &f->replica[p->culprit];
	/* 2. The difference is the obstacle. */
	if (p->obstacle[p->culprit] == OBSTACLE_DIFFERS)
		return true;
	/* 3. The culprit is a replica's second entry, at an address that is no node's. */
	if (culprit->twice && culprit->node == -1)
		return true;
	/* 4. A replica at another port counts as one whose node cannot hold the VIP. */
	return p->obstacle[p->culprit] == OBSTACLE_UNFIT &&
	       culprit->differs == DIFFERENCE_NO_HOLDER;
}

static int
compare(const struct plan_facts *f, const struct replica *a, const struct replica *b)
{
	return replica_compare_data(f->replica, f->n, a, b, f->needed.replid);
}

/* Returns true if some Redis could take the master over from a node that cannot hold the VIP. */
static bool
has_later_successor(const struct plan_facts *f)
{
	/* A master that has restarted will be a replica. */
	if (f->restart != NULL)
		return true;
	for (const struct replica *r = f->replica; r < f->replica + f->n; r++) {
		if (r->answered && r->unfit == NULL && (r->priority != 0 || r->blocked))
			return true;
	}
	return false;
}

/* Returns the eligible replica that has the most writes, or NULL. */
static const struct replica *
find_most_advanced(const struct plan_facts *f, const struct plan *p)
{
	const struct replica *best = NULL;

	for (int i = 0; i < f->n; i++) {
		if (p->obstacle[i] != OBSTACLE_NONE)
			continue;
		if (best == NULL || compare(f, &f->replica[i], best) > 0)
			best = &f->replica[i];
	}
	return best;
}

/*
 * Makes a replica eligible although its node cannot hold the VIP, if it has more writes than every
 * eligible one. A handover must then be able to move the master on.
 */
static void
admit_unfit(const struct plan_facts *f, struct plan *p)
{
	const struct replica *best = find_most_advanced(f, p);

	if (!has_later_successor(f))
		return;
	for (int i = 0; i < f->n; i++) {
		if (p->obstacle[i] != OBSTACLE_UNFIT || f->replica[i].no_handover_from)
			continue;
		if (best == NULL || compare(f, &f->replica[i], best) > 0)
			p->obstacle[i] = OBSTACLE_NONE;
	}
}

/* Returns true if replica i may have more writes than the target, and may soon be eligible. */
static bool
is_worth_waiting_for(const struct plan_facts *f, const struct plan *p, int i)
{
	const struct replica *r = &f->replica[i];

	/* 1. It has priority 0, by its own answer or, without an answer, by Sentinel's list. */
	if (r->priority == 0 || (!r->answered && r->listed.priority == 0))
		return false;
	/* 2. A busy replica may have any data. It counts while Sentinel would choose it. */
	if (r->busy && plan_excluded(&r->listed) == NULL)
		return true;
	/* 3. Any other needs an obstacle that may pass, and an answer that shows its data. */
	if (!obstacle_may_pass(p->obstacle[i]) || !r->answered || r->data.loading)
		return false;
	/* 4. That answer must show more writes than the target has. */
	return p->target != -1 && compare(f, r, &f->replica[p->target]) > 0;
}

/* Returns the first replica that is worth waiting for, or -1. */
static int
find_awaited(const struct plan_facts *f, const struct plan *p)
{
	for (int i = 0; i < f->n; i++) {
		if (is_worth_waiting_for(f, p, i))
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
 * Sentinel chooses either by the priority and offset that it lists now, or by those from its next
 * INFO. The next two functions return the best and the worst rank that a replica can get that way.
 */

static struct rank
find_best_rank(const struct plan_facts *f, const struct replica *r)
{
	struct rank listed = { r->listed.priority, r->listed.offset };
	struct rank next = next_rank(r);

	/* 1. Nothing is known of it, so it may come first. */
	if (r->hidden && r->priority < 0)
		return (struct rank){ 1, UINT64_MAX };
	/* 2. An offset that still advances, or that is unknown, may be the greatest. */
	if (!f->settled || !r->answered)
		listed.offset = next.offset = UINT64_MAX;
	/* 3. Priority 0 is no rank, and a hidden replica has none in the list. */
	if (listed.priority == 0 || r->hidden)
		return next;
	if (next.priority == 0)
		return listed;
	/* 4. Either rank may be the one that counts. */
	return precedes(listed, next) ? listed : next;
}

/* The replica must be eligible, so it has answered, and neither of its priorities is 0. */
static struct rank
find_worst_rank(const struct plan_facts *f, const struct replica *r)
{
	static const struct rank last = { INT_MAX, 0 };
	struct rank listed = { r->listed.priority, r->listed.offset };
	struct rank next = next_rank(r);

	/* 1. Nothing is known of it, so it may come last. */
	if (r->hidden && r->priority < 0)
		return last;
	/* 2. An offset that still advances may be the least. */
	if (!f->settled)
		listed.offset = next.offset = 0;
	/* 3. A hidden replica has no rank in the list. */
	if (r->hidden)
		listed = last;
	/* 4. Sentinel refreshes an old INFO before the choice, unless the replica is busy. */
	if (r->listed.age_ms > REFRESHED_MS)
		return next;
	/* 5. Either rank may be the one that counts. */
	return precedes(listed, next) ? next : listed;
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
	/* Sentinel chooses no blocked replica by itself, and `status` names the first of equals. */
	if (a->blocked && b->blocked)
		return a->node < b->node;
	if (replica_priority(a) != replica_priority(b))
		return replica_priority(a) < replica_priority(b);
	if (f->settled && next_rank(a).offset != next_rank(b).offset)
		return next_rank(a).offset > next_rank(b).offset;
	return a->steerable && !b->steerable;
}

/*
 * Returns true if Sentinel may choose between the target and a replica that does not answer svipd.
 * That replica may have writes that the target lacks, and only Sentinel can see its offset.
 */
static bool
is_left_to_sentinel(
    const struct plan_facts *f, const struct replica *r, const struct replica *target)
{
	uint64_t target_offset = next_rank(target).offset;
	struct rank if_level = { find_best_rank(f, r).priority, target_offset };

	/* 1. svipd can judge a replica that has answered, and waits for one that is busy. */
	if (r->answered || r->busy)
		return false;
	/* 2. Its node could not hold the VIP, or the operator has named the target. */
	if (r->unfit != NULL || f->to.family != 0)
		return false;
	/* 3. The target has all of the master's writes, so there is nothing to gain. */
	if (dataset_contains(&target->data, &f->needed) && dataset_in_sync(&target->data, &f->end))
		return false;
	/* 4. Sentinel has already seen it with as many writes as the target has. */
	if (r->listed.offset >= target_offset)
		return true;
	/* 5. It may have fewer, so Sentinel must not be able to prefer it unless it has more. */
	return !precedes(if_level, find_worst_rank(f, target));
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
	struct rank at_best = find_best_rank(f, &f->replica[i]);

	for (int k = 0; k < f->n; k++) {
		if (k == i || p->obstacle[k] != OBSTACLE_NONE)
			continue;
		if (precedes(find_worst_rank(f, &f->replica[k]), at_best))
			return true;
	}
	return false;
}

static bool
is_choice(const struct plan *p, int i)
{
	return (p->choices >> i & 1) != 0;
}

/* Returns the best eligible replica, or -1. */
static int
find_target(const struct plan_facts *f, const struct plan *p)
{
	int best = -1;

	for (int i = 0; i < f->n; i++) {
		if (p->obstacle[i] != OBSTACLE_NONE)
			continue;
		if (best == -1 || is_better(f, &f->replica[i], &f->replica[best]))
			best = i;
	}
	return best;
}

/* Returns a bit for each replica that Sentinel could choose. */
static uint32_t
find_choices(const struct plan_facts *f, const struct plan *p)
{
	uint32_t choices = 0;

	for (int i = 0; i < f->n; i++) {
		if (may_be_chosen(f, &f->replica[i]) && !is_outranked(f, p, i))
			choices |= 1u << i;
	}
	return choices;
}

/* Returns the best of the unwanted replicas that Sentinel could choose, or -1. */
static int
find_rival(const struct plan_facts *f, const struct plan *p)
{
	int best = -1;

	for (int i = 0; i < f->n; i++) {
		if (!is_choice(p, i) || is_wanted(f, p, i))
			continue;
		if (best == -1 || is_better(f, &f->replica[i], &f->replica[best]))
			best = i;
	}
	return best;
}

static enum plan_verdict
find_verdict(const struct plan_facts *f, bool any_offset, const struct plan *p)
{
	if (f->unlisted)
		return PLAN_UNLISTED;
	if (p->choices == 0)
		return PLAN_NO_REPLICA;
	if (!any_offset && f->needed.replid == 0)
		return PLAN_NO_POSITION;
	if (p->target == -1)
		return PLAN_NONE_ELIGIBLE;
	if (p->culprit != -1)
		return PLAN_RIVAL;
	return PLAN_GO;
}

/* Makes the plan for a failover in which svipd changes no priority. Each step uses those before. */
static void
plan_unsteered(const struct plan_facts *f, bool any_offset, struct plan *p)
{
	*p = (struct plan){ .target = -1, .culprit = -1 };
	for (int i = 0; i < f->n; i++)
		p->obstacle[i] = judge(f, &f->replica[i], any_offset);
	if (f->data_first && f->handover_follows)
		admit_unfit(f, p);
	p->target = find_target(f, p);
	p->choices = find_choices(f, p);
	p->culprit = find_rival(f, p);
	p->verdict = find_verdict(f, any_offset, p);
}

/* ---- steering ---- */

/* Returns true if replica i is unwanted, and Sentinel could choose it even after its next INFO. */
static bool
stays_rival(const struct plan_facts *f, const struct plan *p, int i)
{
	if (!is_choice(p, i) || is_wanted(f, p, i))
		return false;
	return !precedes(next_rank(&f->replica[p->target]), find_best_rank(f, &f->replica[i]));
}

/* Returns true if svipd should steer Sentinel away from replica i. */
static bool
calls_for_steering(const struct plan_facts *f, const struct plan *p, int i)
{
	if (!is_choice(p, i) || is_wanted(f, p, i))
		return false;
	/* An eligible rival only has fewer writes. Sentinel's next INFO may show that by itself. */
	return p->obstacle[i] != OBSTACLE_NONE || stays_rival(f, p, i);
}

/*
 * Returns true if priority 1 for the target is needed, is possible, and would put it before every
 * unwanted replica. With more data it also comes before another one that has priority 1.
 */
static bool
can_steer(const struct plan_facts *f, const struct plan *p)
{
	const struct replica *target = &f->replica[p->target];
	struct rank steered = { 1, f->settled ? next_rank(target).offset : 0 };
	bool needed = false;

	/* Its node changes only a replica's priority, and is told which one by the run id. */
	if (!target->steerable || target->data.master || target->listed.run_id == 0)
		return false;
	for (int i = 0; i < f->n; i++) {
		if (!calls_for_steering(f, p, i))
			continue;
		if (!precedes(steered, find_best_rank(f, &f->replica[i])))
			return false;
		needed = true;
	}
	return needed;
}

/* ---- the plan ---- */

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

/* Returns the last replica at the address that the operator has named, or -1. */
static int
find_named(const struct plan_facts *f)
{
	for (int i = f->n - 1; i >= 0; i--) {
		if (is_named(f, &f->replica[i]))
			return i;
	}
	return -1;
}

/* Makes the plan for one demand on the replicas' offsets. */
static void
plan_with_steering(const struct plan_facts *f, bool any_offset, struct plan *p)
{
	int twice = known_twice(f);

	plan_unsteered(f, any_offset, p);
	/* 1. A replica that is listed twice forbids any request to this Sentinel. */
	if (twice != -1) {
		p->verdict = PLAN_TWICE;
		p->culprit = twice;
		return;
	}
	/* 2. Priority 1 for the target keeps Sentinel from a wrong choice. */
	if (p->verdict == PLAN_RIVAL && can_steer(f, p)) {
		p->verdict = PLAN_STEER;
		return;
	}
	/* 3. An operator who has named a replica needs to know why that one is not eligible. */
	if (f->to.family != 0 && p->target == -1 && p->verdict != PLAN_NO_POSITION) {
		p->verdict = PLAN_NOT_TARGET;
		p->culprit = find_named(f);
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
	plan_unsteered(&young, any_offset, &p);
	return p.verdict == PLAN_GO && (p.choices & ~choices) == 0;
}

static bool
allows_failover(const struct plan *p)
{
	return p->verdict == PLAN_GO || p->verdict == PLAN_STEER;
}

static void
plan_once(const struct plan_facts *f, struct plan *p)
{
	bool any_offset = f->any_offset;

	plan_with_steering(f, any_offset, p);
	/* Even a replica that lacks writes is better than a master that has lost more of them. */
	if (!allows_failover(p) && !any_offset && f->restart != NULL) {
		any_offset = true;
		plan_with_steering(f, any_offset, p);
	}
	p->needs_refresh = p->verdict == PLAN_GO && !goes_as_listed(f, any_offset, p->choices);
}

static bool
has_lasting_rival(const struct plan_facts *f, const struct plan *p)
{
	if (p->verdict != PLAN_RIVAL)
		return false;
	for (int i = 0; i < f->n; i++) {
		if (stays_rival(f, p, i))
			return true;
	}
	return false;
}

/* Plans for the replica with the most writes, as far as waiting and steering can get it chosen. */
static void
plan_by_data(const struct plan_facts *f, struct plan *p)
{
	static struct plan_facts by_rank;
	int awaited;

	plan_once(f, p);
	/* 1. While there is time, wait for a replica that may have more writes than the target. */
	awaited = f->patient ? find_awaited(f, p) : -1;
	if (awaited != -1) {
		p->verdict = PLAN_WAIT;
		p->culprit = awaited;
		return;
	}
	/*
	 * 2. Sentinel cannot be brought to choose the replica with the most writes, nor would it
	 * after its own timeout. So waiting saves nothing, and any eligible replica will do.
	 */
	if (f->data_first && has_lasting_rival(f, p)) {
		by_rank = *f;
		by_rank.data_first = false;
		plan_once(&by_rank, p);
	}
}

/* Returns true if a failover to another replica would discard writes that this one could keep. */
static bool
has_writes_to_keep(const struct plan_facts *f, const struct replica *r, bool any_node)
{
	/* 1. It has not answered, is loading, or has been emptied. */
	if (!plan_has_data(f, r))
		return false;
	/* 2. The caller counts only the replicas that could be promoted and hold the VIP. */
	if (!any_node && !replica_is_candidate(r))
		return false;
	/* 3. A master of another lineage has no writes of this master, whatever its offset. */
	return !r->data.master || descends_from_master(f, &r->data);
}

void
plan_require_most_writes(const struct plan_facts *f, bool can_ask, struct plan *p)
{
	int best = p->target, unranked = -1;

	if (!allows_failover(p))
		return;
	for (int i = 0; i < f->n; i++) {
		if (i == p->target || !has_writes_to_keep(f, &f->replica[i], can_ask))
			continue;
		if (!dataset_can_rank(&f->replica[i].data, &f->replica[p->target].data))
			unranked = i;
		else if (compare(f, &f->replica[i], &f->replica[best]) > 0)
			best = i;
	}
	if (best != p->target) {
		p->verdict = PLAN_PASSES_OVER;
		p->culprit = best;
	} else if (unranked != -1 && can_ask) {
		p->verdict = PLAN_UNRANKED;
		p->culprit = unranked;
	}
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

/*
 * Replaces the plan by one whose replicas differ less from the master, if that costs neither the
 * failover nor a write. Returns true if it did.
 */
static bool
try_stricter_plan(const struct plan_facts *f, struct plan *p)
{
	static struct plan_facts stricter;
	enum difference_grade worst = worst_outcome(f, p);
	struct plan better;

	/* 1. No replica that may be promoted would be a worse master. */
	if (worst < DIFFERENCE_WORSE)
		return false;
	stricter = *f;
	stricter.tolerated = worst - 1;
	stricter.handover_follows = false;
	plan_by_data(&stricter, &better);
	/* 2. Without the worse replicas there would be no failover. */
	if (plan_outcomes(&better) == 0)
		return false;
	/* 3. Data comes first, once the offsets have settled. */
	if (f->settled && compare(f, &f->replica[better.target], &f->replica[p->target]) < 0)
		return false;
	*p = better;
	return true;
}

void
plan_make(const struct plan_facts *f, struct plan *p)
{
	plan_by_data(f, p);
	/* Each round tolerates a lower grade of difference, so there are only a few. */
	while (try_stricter_plan(f, p))
		continue;
}

static struct rank
likely_rank(const struct replica *r, bool refreshed)
{
	if (refreshed && r->listed.age_ms > REFRESHED_MS && r->answered && !r->data.master)
		return (struct rank){ replica_priority(r), r->rated_offset };
	return (struct rank){ r->listed.priority, r->listed.offset };
}

/* Returns true if Sentinel will probably prefer a to b. Between equal ranks, the run id decides. */
static bool
is_likely_preferred(const struct replica *a, const struct replica *b, bool refreshed)
{
	struct rank of_a = likely_rank(a, refreshed), of_b = likely_rank(b, refreshed);

	if (precedes(of_a, of_b))
		return true;
	if (precedes(of_b, of_a))
		return false;
	return a->listed.run_order < b->listed.run_order;
}

int
plan_likely(const struct plan_facts *f, const struct plan *p, bool refreshed)
{
	int best = -1;

	for (int i = 0; i < f->n; i++) {
		if (!is_choice(p, i))
			continue;
		if (best == -1 || is_likely_preferred(&f->replica[i], &f->replica[best], refreshed))
			best = i;
	}
	return best != -1 ? best : p->target;
}
