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

/* Returns true if clients are served, and the handover still has time to wait for a moment. */
static bool
may_await_moment(const struct handover *h, const struct handover_facts *f)
{
	bool urgent = h->opt.kind == HANDOVER_AUTO || handover_is_forced(h) || h->opt.now;

	return !urgent && f->master.holds && (h->patience == 0 || h->now <= h->patience);
}

static bool
comes_in_time(const struct handover *h, struct moment m)
{
	return m.in_ms <= (h->patience != 0 ? h->patience - h->now : HANDOVER_LISTED_MS);
}

static bool
has_one_choice(const struct handover_plan *p)
{
	return (p->plan.choices & (p->plan.choices - 1)) == 0;
}

int
handover_find_fastest(const struct handover *h, const struct handover_facts *f,
    const struct handover_plan *present, uint32_t sentinels)
{
	enum { WORTH = 20 }; /* this many ms of waiting are worth 1 ms less of pause */
	svip_ms least = SVIP_NEVER;
	int fastest = -1;

	if (!may_await_moment(h, f) || has_one_choice(present))
		return -1;
	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];
		struct handover_plan p;
		struct moment m;

		if ((sentinels >> k & 1) == 0 || !handover_may_ask(h, f, k) || !handover_is_able(s))
			continue;
		handover_plan(h, f, s, &p);
		m = moment_of(&p, s);
		if (p.plan.verdict != PLAN_GO || !comes_in_time(h, m) ||
		    m.in_ms + WORTH * m.loss_ms >= least)
			continue;
		least = m.in_ms + WORTH * m.loss_ms;
		fastest = k;
	}
	return fastest;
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
handover_awaits_moment(
    struct handover *h, const struct handover_facts *f, const struct handover_plan *p)
{
	struct moment m = moment_of(p, &f->survey->sentinel[h->request.sentinel]);
	bool said = h->patience != 0;
	svip_ms wait;

	if (!may_await_moment(h, f))
		return false;
	if (!said)
		h->patience = h->now + HANDOVER_LISTED_MS;
	if (has_one_choice(p))
		wait = is_too_early_to_pause_replica(p) ? WAKE_MS : 0;
	else
		wait = comes_in_time(h, m) ? m.in_ms : 0;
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
