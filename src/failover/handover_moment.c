/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lets a planned handover wait for the moment at which Sentinel fails over fastest. Must not delay
 * a failover while clients are failing.
 */
#include "handover_in.h"

#include "moment.h"

/*
 * A handover that sleeps until the best moment for its request wakes this long before that moment.
 * Sentinel has sent its INFO by then, and there is still time to query it.
 */
enum { WAKE_MS = 450 };

/*
 * Returns the best moment to ask this Sentinel for the failover, from the ages of its last INFO of
 * the replicas that it could choose.
 */
static struct moment
moment_of(const struct handover_plan *p, const struct survey_sentinel *s)
{
	svip_ms age[REPLICATION_MAX];
	int n = 0;

	for (int i = 0; i < p->facts.n; i++) {
		if ((p->plan.choices >> i & 1) != 0)
			age[n++] = max_ms(p->facts.replica[i].listed.age_ms, 0) + s->listed_ms;
	}
	return moment_find(age, n);
}

/*
 * Chooses the Sentinel with the best trade-off between waiting for its fastest moment (moment.h)
 * and the length of the pause of writes, and makes the plan for that Sentinel. Returns the time
 * until its moment, or 0 if no moment comes in time.
 */
static svip_ms
turn_to_moment(struct handover *h, const struct handover_facts *f, struct handover_plan *p)
{
	enum { WORTH = 20 }; /* this many ms of waiting are worth 1 ms less of pause */
	svip_ms least = SVIP_NEVER, wait = 0;

	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];
		struct moment m;

		if (!handover_may_ask(h, f, k) || !handover_is_able(s))
			continue;
		handover_plan(h, f, s, p);
		m = moment_of(p, s);
		if (p->plan.verdict != PLAN_GO || m.in_ms > h->patience - h->now ||
		    m.in_ms + WORTH * m.loss_ms >= least)
			continue;
		least = m.in_ms + WORTH * m.loss_ms;
		wait = m.in_ms;
		handover_turn_to(h, f, k);
	}
	handover_plan(h, f, &f->survey->sentinel[h->request.sentinel], p);
	return wait;
}

/*
 * Returns true if pausing the only possible replica (HANDOVER_PAUSE_REPLICAS) would not help yet.
 * It helps only if Sentinel's choice does not depend on its next INFO, and an INFO falls due within
 * the pause.
 */
static bool
is_too_early_to_pause_replica(const struct handover_plan *p)
{
	enum { DUE_MS = 1000 - HANDOVER_REPLICA_PAUSE_MS / 2 };
	svip_ms age = p->facts.replica[p->plan.target].listed.age_ms;

	return p->plan.needs_refresh || (age >= 0 && age < DUE_MS);
}

static void
say_waiting(struct handover *h, svip_ms ms)
{
	const char *skip = h->opt.kind == HANDOVER_OPERATOR ? "; --now skips this" : "";

	if (h->steered != 0)
		handover_enter(h, HANDOVER_WAITING,
		    "waiting up to 11 s for Sentinel to read that priority, for a shorter pause of writes%s",
		    skip);
	else
		handover_enter(h, HANDOVER_WAITING,
		    "waiting about %lld s for the moment at which Sentinel fails over fastest, for a shorter pause of writes; clients are served meanwhile%s",
		    (long long)(ms + 999) / 1000, skip);
}

bool
handover_awaits_moment(struct handover *h, const struct handover_facts *f, struct handover_plan *p)
{
	bool said = h->patience != 0;
	bool urgent = h->opt.kind == HANDOVER_AUTO || handover_is_forced(h) || h->opt.now;
	svip_ms wait;

	if (urgent || !f->master.holds || (said && h->now > h->patience))
		return false;
	if (!said)
		h->patience = h->now + HANDOVER_LISTED_MS;
	if ((p->plan.choices & (p->plan.choices - 1)) == 0)
		wait = is_too_early_to_pause_replica(p) ? WAKE_MS : 0;
	else
		wait = turn_to_moment(h, f, p);
	if (wait == 0)
		return false;
	if (!said)
		say_waiting(h, wait);
	/* Stop querying during a long wait, because only a few instances can be queried at once. */
	if (wait > 2 * WAKE_MS && h->steered == 0) {
		handover_restart(h, h->now + wait - WAKE_MS);
		h->attempt.sleeps = true;
	} else {
		h->attempt.waits = true;
		handover_suspend_limits(h);
	}
	return true;
}
