/* SPDX-License-Identifier: BSD-2-Clause */
/* Predicts the failover of a master that is still alive. Must not influence a real failover. */
#include "takeover.h"

#include "failover/trigger.h"

enum {
	/* Sentinel adds up to a ping period and two ticks to down-after-milliseconds. */
	PING_MS = 1200,
	/*
	 * Estimated time that auto-failover takes beyond auto-failover-after: the last probe of the
	 * silent host, and the failover itself.
	 */
	PROMOTION_MS = 1700,
	/* Steering waits until Sentinel's last INFO of the target is old enough to be refreshed. */
	STEERING_MS = 1000,
	/* The time for the last probe of a silent host to time out. */
	PROBE_MS = 1000,
	/* The delay between two attempts. */
	RETRY_MS = 1000,
	/*
	 * Estimated time for each further master on the host. Every failover makes the Sentinels
	 * sync their files, and their own failovers do so more often, and all at once.
	 */
	SENTINEL_EACH_MS = 300,
	AUTOMATIC_EACH_MS = 100,
};

/* ---- who ---- */

static bool
may_replace_host(const struct settings *set, bool permitted)
{
	return permitted && set->on_quorum_loss != SET_LOSS_HOLD;
}

/* Returns true if most Sentinels would go first while svipd waits so long. */
static bool
is_majority_sooner(const struct survey *f, svip_ms wait_ms)
{
	int sooner = 0;

	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++)
		sooner +=
		    s->answered && trigger_is_sentinel_first(s->monitor.down_after_ms, 0, wait_ms);
	return sooner >= f->majority;
}

/* The result is valid until the next call. */
static const struct plan_facts *
plan_if_dead(const struct survey *f, const struct survey_sentinel *s, struct plan *plan)
{
	static struct plan_facts facts;

	facts_for_plan(f, s, FACTS_IF_DEAD, &facts);
	plan_make(&facts, plan);
	return &facts;
}

/* Returns true if svipd would first wait for a crashed master, because its successor is worse. */
static bool
waits_before_steering(const struct survey *f, const struct plan_facts *facts, const struct plan *p)
{
	const struct replica *worse = plan_find_worse(facts, p);

	return worse != NULL && facts_pair(f, worse).master.durability != DURABILITY_NOTHING;
}

static bool
has_worse_replica(const struct plan_facts *facts)
{
	for (int i = 0; i < facts->n; i++) {
		if (facts->replica[i].differs >= DIFFERENCE_WORSE)
			return true;
	}
	return false;
}

/* Returns true if svipd would have to steer, but Sentinel may fail over before that is done. */
static bool
may_steer_too_late(const struct survey *f)
{
	bool is_tight_after_wait = is_majority_sooner(f, PLAN_PATIENCE_MS + RETRY_MS + STEERING_MS);
	bool is_tight_for_dead_host =
	    is_majority_sooner(f, f->set->auto_failover_after_ms + PROBE_MS + STEERING_MS);

	if (!is_tight_after_wait && !is_tight_for_dead_host)
		return false;
	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++) {
		const struct plan_facts *facts;
		const struct replica *worse;
		struct plan plan;

		if (!s->confirms || !s->answered)
			continue;
		facts = plan_if_dead(f, s, &plan);
		worse = plan_find_worse(facts, &plan);
		/* A successor with an obstacle is reported as such, with or without steering. */
		if (plan.verdict != PLAN_STEER ||
		    (worse != NULL && worse->differs >= DIFFERENCE_REFUSES_WRITES))
			continue;
		if (is_tight_after_wait && waits_before_steering(f, facts, &plan))
			return true;
		/* That is rarely too late, so it matters only if Sentinel could choose badly. */
		if (is_tight_for_dead_host && has_worse_replica(facts))
			return true;
	}
	return false;
}

void
takeover_predict(struct survey *f, bool permitted)
{
	const struct settings *set = f->set;

	f->automatic =
	    may_replace_host(set, permitted) && !is_majority_sooner(f, set->auto_failover_after_ms);
	f->leaves_crash = set->expedite_ms == 0 || is_majority_sooner(f, set->expedite_ms);
	/* This comes last, because its plans depend on the two fields. */
	f->leaves_crash |= may_steer_too_late(f);
}

/* ---- how soon ---- */

struct takeover_delays
takeover_find_delays(const struct survey *f, const struct survey_sentinel *s)
{
	struct takeover_delays delays = { 0 };
	struct plan plan;

	if (!f->automatic || s == NULL)
		return delays;
	delays.worse_target = plan_find_worse(plan_if_dead(f, s, &plan), &plan) != NULL;
	/* With `leaves_crash` the plan assumes no steering, but svipd tries it for a dead host. */
	delays.steering = plan.verdict == PLAN_STEER || (f->leaves_crash && delays.worse_target);
	return delays;
}

/*
 * Estimates how long auto-failover waits before its request. A Redis that stops before its host
 * does may only be restarting, and gets time for that if its successor would be worse. A longer
 * expedite-failover includes that time, and is the operator's own choice.
 */
static svip_ms
estimate_wait_ms(const struct settings *set, const struct takeover_delays *delays)
{
	bool awaits_master =
	    delays->worse_target && set->expedite_ms > 0 && set->expedite_ms <= PLAN_PATIENCE_MS;

	return max_ms(set->auto_failover_after_ms, awaits_master ? PLAN_PATIENCE_MS : 0) +
	       (delays->steering ? STEERING_MS : 0);
}

/*
 * The old lease counts from when the Sentinels see the master down, or from the promotion if svipd
 * requests that earlier.
 */
svip_ms
takeover_estimate_ms(const struct takeover_facts *f)
{
	const struct settings *set = f->set;
	svip_ms down = PING_MS + f->down_after_ms, lease = set->lease_ms + set->guard_ms;
	svip_ms begins = max_ms(down, f->barred_ms);
	svip_ms alone = max_ms(begins + TRIGGER_ELECTION_MS, down + lease) +
	                f->other_masters * SENTINEL_EACH_MS;
	svip_ms automatic = estimate_wait_ms(set, &f->delays) + PROMOTION_MS + lease +
	                    f->other_masters * AUTOMATIC_EACH_MS;

	if (f->down_after_ms == 0)
		return -1;
	if (!may_replace_host(set, f->permitted))
		return alone;
	/* svipd lets a Sentinel go first that is about to fail over, until that is overdue. */
	if (trigger_is_sentinel_first(f->down_after_ms, 0, set->auto_failover_after_ms))
		return begins > down ? min_ms(alone, automatic + TRACKER_OVERDUE_MS) : alone;
	return automatic;
}
