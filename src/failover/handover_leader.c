/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Chooses the best leader for the failover of a live master, once its plan is known. These are only
 * preferences, so they must not make a check fail or wait that the first Sentinel would pass.
 *
 * A leader on a third host has a price. A planned handover may wait longer for its moment. It also
 * depends on that host's disk, because the leader writes sentinel.conf. If the disk stalls, writes
 * stay paused for up to about 5.5 s. A stall of over 2 s puts the leader into TILT, and the attempt
 * fails; only a stop or a trigger then asks another Sentinel. If the disk hangs just at the
 * promotion, writes can be lost.
 */
#include "handover_in.h"

/*
 * Returns true if this Sentinel will probably promote the replica on its own host. If that host is
 * cut off, the leader completes the failover there. When the host returns, the old master becomes a
 * replica, and loses all writes since the end of its pause.
 */
static bool
promotes_own_host(const struct handover *h, const struct handover_facts *f,
    const struct survey_sentinel *s, const struct handover_plan *p, bool at_moment)
{
	struct plan_facts caught_up = p->facts;
	/* At its best moment (moment.h), Sentinel chooses by the INFO that it already has. */
	bool refreshes = !at_moment && !handover_may_pause_replicas(h, f, p);
	uint64_t offset = 0;

	/* The replicas' offsets differ now, but they will be equal when writes are paused. */
	for (int i = 0; i < caught_up.n; i++) {
		if ((p->plan.choices >> i & 1) != 0 && caught_up.replica[i].rated_offset > offset)
			offset = caught_up.replica[i].rated_offset;
	}
	for (int i = 0; i < caught_up.n; i++)
		caught_up.replica[i].rated_offset = offset;
	return s->node != -1 &&
	       s->node == caught_up.replica[plan_likely(&caught_up, &p->plan, refreshes)].node;
}

/* Returns true if the svipd on this Sentinel's host would cancel a failover behind a partition. */
static bool
is_guarded(const struct handover_facts *f, int sentinel)
{
	int node = f->survey->sentinel[sentinel].node;

	return node != -1 && f->survey->node[node].would_cancel && !f->denies_set[sentinel];
}

/* Returns true if the plan `other` passes every check of a plan that `present` passes. */
static bool
is_as_good(const struct handover_plan *other, const struct handover_plan *present)
{
	if (other->plan.verdict != PLAN_GO || other->facts.seen_down)
		return false;
	for (int i = 0; i < other->facts.n; i++) {
		if ((other->plan.choices >> i & 1) != 0 &&
		    !handover_plan_may_choose(present, &other->facts.replica[i].listed.host))
			return false;
	}
	return true;
}

/*
 * Sentinels that could lead in place of one beside its own target, with a bit for each. They also
 * replace one that has aborted the last request: saving writes comes before keeping them free.
 */
struct substitutes {
	uint32_t on_third_host, on_masters_host;
};

static struct substitutes
find_substitutes(const struct handover *h, const struct handover_facts *f,
    const struct handover_plan *present, bool at_moment)
{
	struct substitutes found = { 0 };

	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];
		struct handover_plan other;

		if (!handover_may_ask(h, f, k) || !handover_is_able(s) || !is_guarded(f, k))
			continue;
		handover_plan(h, f, s, &other);
		if (!is_as_good(&other, present) || promotes_own_host(h, f, s, &other, at_moment))
			continue;
		if (f->local[k])
			found.on_masters_host |= 1u << k;
		else
			found.on_third_host |= 1u << k;
	}
	return found;
}

/* Turns to this Sentinel, unless it is -1, and makes its plan. Returns the Sentinel to ask. */
static const struct survey_sentinel *
turn_and_plan(
    struct handover *h, const struct handover_facts *f, int sentinel, struct handover_plan *p)
{
	if (sentinel != -1 && sentinel != h->request.sentinel) {
		handover_turn_to(h, f, sentinel);
		handover_plan(h, f, &f->survey->sentinel[sentinel], p);
	}
	return &f->survey->sentinel[h->request.sentinel];
}

const struct survey_sentinel *
handover_choose_leader(struct handover *h, const struct handover_facts *f, struct handover_plan *p)
{
	const struct survey_sentinel *s = &f->survey->sentinel[h->request.sentinel];
	struct substitutes substitutes;
	int fastest;

	/* 1. All nodes must ask the same Sentinel for a dead master. Steering must end first. */
	if (handover_is_dead(h) || p->plan.verdict != PLAN_GO)
		return s;

	/* 2. A planned handover asks the Sentinel with the best moment. */
	fastest = handover_find_fastest(h, f, p, UINT32_MAX);
	s = turn_and_plan(h, f, fastest, p);

	/* 3. Any leader will do that does not run beside its own target. */
	if (!promotes_own_host(h, f, s, p, fastest != -1))
		return s;

	/* 4. Otherwise a third host leads. A slow disk on the master's would prolong the pause. */
	substitutes = find_substitutes(h, f, p, fastest != -1);
	if (fastest == -1)
		return turn_and_plan(h, f, handover_find_first(h, f, substitutes.on_third_host), p);

	/* 5. A good moment is never given up, but the master's host may have the only other one. */
	fastest = handover_find_fastest(h, f, p, substitutes.on_third_host);
	if (fastest == -1)
		fastest = handover_find_fastest(h, f, p, substitutes.on_masters_host);
	return turn_and_plan(h, f, fastest, p);
}
