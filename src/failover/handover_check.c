/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides from a fresh survey which Sentinel is asked, and whether it may be. Must not judge a
 * replica itself: plan.c does. */
#include "handover_in.h"

#include "util/text.h"

/* ---- the Sentinel ---- */

static bool
is_left(const struct handover *h, const struct handover_facts *f, int sentinel)
{
	return f->usable[sentinel] && (h->attempt.tried & 1u << sentinel) == 0;
}

/* At a shutdown the local Sentinel stops next. Replicas that it had not reconfigured by then would
 * be left alone by the others for failover-timeout. So it is the last choice. The same
 * goes for the Sentinel on a failing host, which some nodes may reach and others not. */
static bool
may_ask(const struct handover *h, const struct handover_facts *f, int sentinel)
{
	bool avoid = h->opt.kind != HANDOVER_OPERATOR;

	for (int i = 0; avoid && f->local[sentinel] && i < f->n_sentinels; i++) {
		if (is_left(h, f, i) && !f->local[i])
			return false;
	}
	return is_left(h, f, sentinel);
}

/* False: there is none left. All nodes pick the same one, whatever the order of their lists: it
 * refuses a second request. */
static bool
pick_sentinel(struct handover *h, const struct handover_facts *f)
{
	int first = -1;

	if (h->request.sentinel >= 0 && f->usable[h->request.sentinel])
		return true;
	for (int i = 0; i < f->n_sentinels; i++) {
		if (may_ask(h, f, i) &&
		    (first == -1 || svip_host_order(&f->sentinel[i], &f->sentinel[first]) < 0))
			first = i;
	}
	h->request.sentinel = first;
	if (first != -1)
		svip_host_text(&f->sentinel[first], h->request.name);
	return first != -1;
}

const struct survey_sentinel *
handover_sentinel(struct handover *h, const struct handover_facts *f)
{
	const struct survey_sentinel *s;

	if (!pick_sentinel(h, f)) {
		handover_fail(
		    h, SEE_SENTINELS, "no Sentinel that reports this node as master is reachable");
		return NULL;
	}
	if (f->survey == NULL)
		return NULL;
	/* One in TILT would answer OK to a request, but obey only when TILT is over. It also keeps
	 * to whom it took for down before, so its CKQUORUM says nothing. */
	for (s = &f->survey->sentinel[h->request.sentinel]; s->answered && s->tilt;
	     s = &f->survey->sentinel[h->request.sentinel]) {
		handover_drop_sentinel(h);
		if (pick_sentinel(h, f))
			continue;
		handover_fail(h, "try again in 30 s",
		    "Sentinel %s is in TILT: its clock was stepped or its process stalled, so it does nothing for 30 s",
		    h->request.name);
		return NULL;
	}
	if (s->refusal[0] != '\0')
		handover_fail(h, "check sentinel-user and its permissions: svipd.conf(5)",
		    "SENTINEL REPLICAS: %s", s->refusal);
	else if (s->answered && s->no_quorum[0] != '\0')
		handover_fail(h,
		    "svipctl status shows which Sentinels are missing; check their quorum setting",
		    "the Sentinels could not fail over: %s", s->no_quorum);
	else if (s->answered && !f->survey->resolving)
		return s;
	return NULL;
}

/* ---- the plan ---- */

static struct plan_facts facts;
static struct plan plan;

static bool
allows(void)
{
	return plan.verdict == PLAN_GO || plan.verdict == PLAN_STEER;
}

/* What the most advanced replica has. */
static struct position
best_position(const struct survey *survey)
{
	struct position best = { 0 };

	for (const struct survey_answer *a = survey->answer; a < survey->answer + survey->n_answers;
	     a++) {
		if (!a->data.master && !a->data.loading && a->data.at.offset > best.offset)
			best = a->data.at;
	}
	return best;
}

/* First for a replica that is in sync. If there is none, a handover's pause may let one catch up,
 * and a forced failover takes what there is. But no stop may lose more than auto-failover would. */
static void
make_plan(const struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	bool strict = h->opt.force && h->opt.kind == HANDOVER_STOPPING && f->auto_failover;

	facts_for_plan(f->survey, s, h->opt.dead ? FACTS_DEAD : FACTS_LIVE, &facts);
	facts.to = h->opt.to;
	facts.avoid_disk_errors = h->opt.disk_full;
	if (h->opt.dead) {
		facts.needed = f->master.needed;
		facts.restart = f->master.restart;
	} else if (!h->opt.force && h->lacked > facts.needed.offset) {
		facts.needed.offset = h->lacked;
	}
	plan_make(&facts, &plan);
	if (allows() || strict || (h->opt.dead && !h->opt.force))
		return;
	if (h->opt.dead)
		facts.needed = best_position(f->survey);
	else
		facts.needed.offset = h->opt.force ? 0 : h->lacked;
	plan_make(&facts, &plan);
}

bool
handover_recheck(struct handover *h, const struct handover_facts *f,
    const struct survey_sentinel *s, bool *hasten)
{
	make_plan(h, f, s);
	if (plan.verdict != PLAN_GO)
		return handover_fail(h, plan_next(&facts, &plan), "%s", plan_text(&facts, &plan));
	for (int i = 0; i < facts.n; i++) {
		const struct svip_host *host = &facts.replica[i].listed.host;

		if ((plan.choices >> i & 1) != 0 &&
		    svip_host_find(host, h->choice, h->n_choices) == -1)
			return handover_fail(h, SEE_REPLICAS,
			    "%s could choose the replica %s, which was not waited for",
			    h->request.name, text_host(host));
	}
	*hasten = !plan.needs_refresh;
	return true;
}

/* ---- other obstacles ---- */

/* A Sentinel that has seen a replica as a master for 8 s demotes it with the next INFO that says
 * so, even if another Sentinel has just promoted it (sentinelRefreshInstanceInfo()). The leader of
 * a failover also lists its choice as a master until it has reconfigured all replicas. */
static const char *
stale_role(const struct handover_facts *f)
{
	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];

		for (int i = 0; f->usable[k] && s->answered && i < s->n_replicas; i++) {
			if (s->replica[i].master && plan_excluded(&s->replica[i]) == NULL)
				return text_of(
				    "Sentinel %s still reports the replica %s as a master",
				    text_host(&f->sentinel[k]), text_host(&s->replica[i].host));
		}
	}
	return NULL;
}

/* The new master gets the other replicas at once, and the old one only if svipd may demote it. */
static bool
check_min_replicas(struct handover *h, const struct handover_facts *f)
{
	int online = handover_online(h), left = online - 1 + f->master.may_demote;

	/* If the number can't be read, it is at least 1. */
	h->min_replicas = h->opt.dead || !h->info.needs_replicas ? 0
	                  : h->info.min_replicas > 0             ? h->info.min_replicas
	                                                         : 1;
	if (left >= h->min_replicas || h->min_replicas == 0 || h->opt.force)
		return true;
	return handover_fail(h,
	    online < h->min_replicas
	        ? "bring the missing replicas back, or lower min-replicas-to-write"
	        : "permit svipd's Redis user +replicaof, or bring another replica online",
	    "the new master would refuse writes: min-replicas-to-write needs %d, and it would have %d",
	    h->min_replicas, left);
}

static bool
check_commands(struct handover *h, const struct survey *survey)
{
	return !survey->command_disabled || h->opt.kind == HANDOVER_AUTO || h->opt.force ||
	       handover_fail(h,
	           "remove rename-command from redis.conf on every host, and restart Redis; restrict clients with an ACL instead",
	           "Sentinel can neither promote nor demote a Redis whose %s command is disabled, as it is here",
	           survey->missing_command);
}

/* ---- the step ---- */

/* A steered failover cannot be hastened while the choice depends on Sentinel's next INFO, or that
 * is not due within the replica's pause. Where clients are served, waiting saves them most of a
 * second. */
static bool
is_worth_waiting(const struct handover *h)
{
	enum { DUE_MS = 1000 - HANDOVER_HASTEN_MS / 2 };
	svip_ms age = facts.replica[plan.target].listed.age_ms;

	return h->steered != 0 && h->opt.kind != HANDOVER_AUTO && !h->opt.force && !h->opt.now &&
	       h->now - h->began <= HANDOVER_LISTED_MS &&
	       (plan.needs_refresh || (age >= 0 && age < DUE_MS));
}

/* True: the failover may be requested. */
static bool
judge(struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	svip_ms waited = h->now - h->attempt.surveyed;
	const char *stale = h->opt.dead || h->opt.force ? NULL : stale_role(f);

	if (stale != NULL)
		return handover_postpone(h, stale);
	if (!check_commands(h, f->survey))
		return false;
	make_plan(h, f, s);
	if (plan.verdict == PLAN_NO_REPLICA) {
		/* Another Sentinel may know better: each reads a replica's state every 10 s. */
		handover_drop_sentinel(h);
		if (pick_sentinel(h, f))
			return false;
	}
	if (allows() && !check_min_replicas(h, f))
		return false;
	if (plan.verdict == PLAN_STEER && h->steered != facts.replica[plan.target].listed.run_id) {
		h->steered = facts.replica[plan.target].listed.run_id;
		handover_enter(h, h->step, "giving the replica %s priority 1 for this failover: %s",
		    text_host(&facts.replica[plan.target].listed.host), plan_text(&facts, &plan));
	}
	/* Sentinel sees a new priority, or a dead master's final offsets, within a second. */
	if (plan.verdict != PLAN_GO &&
	    (plan.verdict == PLAN_STEER || (plan.verdict == PLAN_RIVAL && h->opt.dead)) &&
	    waited <= HANDOVER_CHOICE_MS)
		return false;
	h->lacking = plan.verdict != PLAN_GO && plan.culprit != -1 &&
	             plan.flaw[plan.culprit] >= FLAW_LOADING &&
	             plan.flaw[plan.culprit] <= FLAW_BEHIND;
	if (plan.verdict != PLAN_GO)
		return handover_fail(h, plan_next(&facts, &plan), "%s", plan_text(&facts, &plan));
	if (is_worth_waiting(h)) {
		if (!h->attempt.waits)
			handover_enter(h, HANDOVER_WAITING,
			    "waiting up to 11 s for Sentinel to read that priority, for a shorter pause of writes");
		h->attempt.waits = true;
		h->attempt.surveyed = 0;
		return false;
	}
	h->n_choices = 0;
	for (int i = 0; i < facts.n; i++) {
		if ((plan.choices >> i & 1) != 0)
			h->choice[h->n_choices++] = facts.replica[i].listed.host;
	}
	return true;
}

/* The replicas and the other Sentinels are waited for, but need not answer. */
static bool
is_complete(const struct handover *h, const struct handover_facts *f)
{
	svip_ms waited = h->now - h->attempt.surveyed;

	for (int k = 0; k < f->n_sentinels && !h->opt.dead; k++) {
		if (f->usable[k] && !f->survey->sentinel[k].answered &&
		    waited <= HANDOVER_OTHERS_MS)
			return false;
	}
	return !f->survey->asking || waited > HANDOVER_REPLICAS_MS;
}

unsigned
handover_check(struct handover *h, const struct handover_facts *f, bool *go)
{
	const struct survey_sentinel *s;
	unsigned actions;
	bool informed;

	if (h->now < h->attempt.at)
		return 0;
	/* Waiting for the movers' checks, or for a turn to survey, does not count. */
	if (h->attempt.surveyed == 0 || f->survey == NULL) {
		h->attempt.surveyed = h->now;
		h->limit = h->opt.kind == HANDOVER_STOPPING && !h->opt.force
		               ? h->limit
		               : h->now + h->opt.limit_ms;
	}
	if (f->movers_checking && !h->opt.dead && h->attempt.asked == 0 &&
	    h->now - h->began < HANDOVER_MOVERS_MS)
		return 0;
	if (h->opt.force && !h->info.master &&
	    (f->master.trouble != NULL || handover_answered(h, HANDOVER_ASK_INFO) ||
	        h->now - h->attempt.surveyed > HANDOVER_OTHERS_MS))
		h->opt.dead = true;
	actions = handover_ask(h, HANDOVER_SURVEY | (h->opt.dead ? 0 : HANDOVER_ASK_INFO));
	informed = h->opt.dead || handover_answered(h, HANDOVER_ASK_INFO);
	s = handover_sentinel(h, f);
	if (h->attempt.asked == 0 || handover_ended(h))
		return 0;
	/* The master's list of its replicas must keep up with the wait. */
	if (h->attempt.waits && informed && h->now - h->info_heard >= HANDOVER_RETRY_MS)
		handover_forget(h, HANDOVER_ASK_INFO);
	if (s != NULL && informed && (h->attempt.waits || is_complete(h, f)))
		*go = judge(h, f, s);
	else if (h->now - h->attempt.surveyed > HANDOVER_ANSWER_MS)
		return handover_fail(h, informed ? SEE_SENTINELS : SEE_HUNG,
		    "no answer from %s within %d ms",
		    !informed              ? "the local Redis"
		    : f->survey->resolving ? "DNS"
		                           : h->request.name,
		    HANDOVER_ANSWER_MS);
	return actions;
}
