/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides from a fresh survey which Sentinel is asked, and whether it may be. Must not judge a
 * replica itself: plan.c does. */
#include "handover_in.h"

#include <string.h>

#include "followup.h"
#include "moment.h"
#include "util/text.h"

enum {
	INFO_PERIOD_MS = 10000, /* between two of a Sentinel's INFOs to a replica */
	SPREAD_MS = 3000,       /* from a request until every Sentinel knows the new master */
};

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

static void
turn_to(struct handover *h, const struct handover_facts *f, int sentinel)
{
	h->request.sentinel = sentinel;
	if (sentinel != -1)
		svip_host_text(&f->sentinel[sentinel], h->request.name);
}

static bool
comes_first(const struct handover *h, const struct handover_facts *f, int a, int b)
{
	if (f->aborted[a] != f->aborted[b])
		return f->aborted[a];
	if (f->local[a] != f->local[b] && h->opt.kind != HANDOVER_OPERATOR)
		return f->local[b];
	return svip_host_order(&f->sentinel[a], &f->sentinel[b]) < 0;
}

/* Returns false if none is left. All nodes pick the same one, whatever the order of their lists, so
 * that it refuses a second request. */
static bool
pick_sentinel(struct handover *h, const struct handover_facts *f)
{
	int first = -1;

	if (h->request.sentinel >= 0 && f->usable[h->request.sentinel])
		return true;
	for (int i = 0; i < f->n_sentinels; i++) {
		if ((may_ask(h, f, i) || (is_left(h, f, i) && f->aborted[i])) &&
		    (first == -1 || comes_first(h, f, i, first)))
			first = i;
	}
	turn_to(h, f, first);
	return first != -1;
}

/* The leader of the previous failover answers INPROG until all replicas follow the new master. If
 * that master has died, this lasts for failover-timeout. */
static bool
is_reconfiguring(const struct survey_sentinel *s)
{
	return strcmp(s->monitor.failover_state, "reconf_slaves") == 0;
}

/* Returns true if it has answered the survey, and would carry a request out. */
static bool
is_able(const struct survey_sentinel *s)
{
	return s->answered && !s->tilt && !is_reconfiguring(s) && s->no_quorum[0] == '\0';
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
	for (s = &f->survey->sentinel[h->request.sentinel];
	     s->answered && (s->tilt || is_reconfiguring(s));
	     s = &f->survey->sentinel[h->request.sentinel]) {
		handover_drop_sentinel(h);
		if (pick_sentinel(h, f))
			continue;
		if (s->tilt)
			handover_fail(h, "try again in 30 s",
			    "Sentinel %s is in TILT: its clock was stepped or its process stalled, so it does nothing for 30 s",
			    h->request.name);
		else
			handover_postpone(
			    h, text_of("Sentinel %s has not finished the previous failover",
			           h->request.name));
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

/* Returns what the most advanced replica has, among those that could take over. Replicas that have
 * not synchronised since their start are all at offset 0, and differ only in their keys. */
static struct position
best_position(void)
{
	struct dataset best = { 0 };

	for (const struct plan_replica *r = facts.replica; r < facts.replica + facts.n; r++) {
		const struct dataset *d = &r->data;

		if (!r->answered || d->master || d->loading || r->unfit != NULL ||
		    (r->priority == 0 && !r->blocked))
			continue;
		if (d->at.offset != best.at.offset ? d->at.offset > best.at.offset
		                                   : best.at.history == 0 || d->keys > best.keys)
			best = *d;
	}
	return best.at;
}

/* Only an operator may end a block of max-data-loss, or a master that has returned with even less
 * data than the blocked replica. */
static void
plan_for(const struct handover *h, const struct handover_facts *f)
{
	bool forced = h->opt.force && h->opt.kind == HANDOVER_OPERATOR;

	for (struct plan_replica *r = facts.replica; r < facts.replica + facts.n; r++) {
		/* Sentinel lists the priority 0 for a while after the block has ended. */
		r->blocked |= h->steered != 0 && r->listed.run_id == h->steered &&
		              (r->listed.priority == 0 || r->priority == 0);
		/* The master may be down for hours, and Sentinel allows for that time. */
		r->listed.linked |= facts.seen_down && (forced || f->master.tolerated.history != 0);
	}
	if (forced || facts.restart != NULL)
		plan_make_unblocking(&facts, &plan);
	else
		plan_make(&facts, &plan);
}

/* First for a replica that is in sync. If there is none, a handover's pause may let one catch up,
 * one within max-data-loss may replace a dead master, and a forced failover takes what there is. But no stop may lose more than about a second. */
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
	plan_for(h, f);
	if (!allows() && h->opt.dead && f->master.promoted.history != 0) {
		facts.needed = f->master.promoted;
		plan_for(h, f);
	}
	if (allows() || strict ||
	    (h->opt.dead && !h->opt.force && f->master.tolerated.history == 0))
		return;
	if (h->opt.dead)
		facts.needed = h->opt.force ? best_position() : f->master.tolerated;
	else
		facts.needed.offset = h->opt.force ? 0 : h->lacked;
	plan_for(h, f);
}

/* If a paused replica receives data, and then Sentinel's REPLICAOF, Redis may cache the link with
 * CLIENT_PENDING_COMMAND set (replicationCacheMaster()). It then applies nothing more. The promoted
 * replica discards its link, so a single choice is safe. */
static bool
pause_could_stall(const struct survey *survey)
{
	for (int i = 0; i < facts.n && (plan.choices & (plan.choices - 1)) != 0; i++) {
		const struct survey_answer *a = facts_answer(survey, &facts.replica[i].listed.host);

		if ((plan.choices >> i & 1) != 0 && (a == NULL || a->linked))
			return true;
	}
	return false;
}

/* The pause also delays the promotion itself, at which the successor of a dead master may
 * acquire. */
static bool
may_hasten(const struct handover *h, const struct handover_facts *f)
{
	return !plan.needs_refresh && !(h->opt.dead && f->takes_early) &&
	       !pause_could_stall(f->survey);
}

/* Returns true if that Sentinel will probably promote the replica on its own host. */
static bool
is_beside(const struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	int likely = plan_likely(&facts, &plan, !may_hasten(h, f));
	struct svip_addr addr;

	return s->node != -1 && svip_host_addr(&facts.replica[likely].listed.host, &addr) &&
	       svip_addr_same(&addr, &f->survey->node[s->node].addr);
}

/* A leader that is cut off together with its target completes the failover where no other node can
 * see it. So another Sentinel is asked if its plan is as good. Leaves the plan of the one that is
 * to be asked. */
static void
avoid_beside(struct handover *h, const struct handover_facts *f)
{
	int first = h->request.sentinel, best = -1;

	if (f->aborted[first] || !is_beside(h, f, &f->survey->sentinel[first]))
		return;
	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];

		if (!is_left(h, f, k) || !is_able(s) || (best != -1 && !comes_first(h, f, k, best)))
			continue;
		make_plan(h, f, s);
		if (plan.verdict == PLAN_GO && !is_beside(h, f, s))
			best = k;
	}
	turn_to(h, f, best != -1 ? best : first);
	make_plan(h, f, &f->survey->sentinel[h->request.sentinel]);
}

static void
describe_request(
    struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	h->request.choices = 0;
	for (int i = 0; i < facts.n; i++) {
		if ((plan.choices >> i & 1) != 0)
			h->request.choices |= followup_choice(facts.replica[i].listed.run_id);
	}
	h->request.beside = is_beside(h, f, s);
	h->request.chosen = facts.replica[plan.target].data.at;
	if (!h->opt.dead && h->target < h->request.chosen.offset)
		h->request.chosen.offset = h->target;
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
	describe_request(h, f, s);
	*hasten = may_hasten(h, f);
	return true;
}

/* ---- other obstacles ---- */

static bool
is_choice(const struct svip_host *host)
{
	for (int i = 0; i < facts.n; i++) {
		if ((plan.choices >> i & 1) != 0 &&
		    svip_host_same(&facts.replica[i].listed.host, host))
			return true;
	}
	return false;
}

/*
 * Returns a sentence about a Sentinel that still lists a replica as a master, or NULL. After 8 s
 * such a Sentinel demotes the replica at the next INFO that confirms the role, even if another
 * Sentinel has just promoted it (sentinelRefreshInstanceInfo()). The leader of a failover also
 * lists its choice as a master until it has reconfigured all replicas.
 *
 * urgent: clients are failing, so only an INFO that is due during this failover counts.
 */
static const char *
stale_role(const struct handover *h, const struct handover_facts *f, bool urgent)
{
	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];

		if (!f->usable[k] || !s->answered ||
		    (urgent && (k == h->request.sentinel || s->sees_down)))
			continue;
		for (const struct replication_candidate *c = s->replica;
		     c < s->replica + s->n_replicas; c++) {
			if (c->master && plan_excluded(c) == NULL &&
			    (!urgent ||
			        (c->age_ms >= INFO_PERIOD_MS - SPREAD_MS && is_choice(&c->host))))
				return text_of(
				    "Sentinel %s still reports the replica %s as a master",
				    text_host(&f->sentinel[k]), text_host(&c->host));
		}
	}
	return NULL;
}

/* Holds an urgent request back until that INFO has come. Returns true while it does. */
static bool
awaits_role(struct handover *h, const struct handover_facts *f)
{
	const char *stale = stale_role(h, f, true);

	if (stale == NULL || h->now - h->attempt.surveyed > HANDOVER_CHOICE_MS + SPREAD_MS)
		return false;
	if (!h->attempt.awaits_role)
		handover_enter(h, h->step,
		    "waiting up to 3 s: %s, and would demote it right after its promotion", stale);
	h->attempt.awaits_role = true;
	return true;
}

/* If the successor of a dead master would refuse writes, clients are served sooner when that master
 * is restarted. No such hope exists for a host that is down, or a master that has lost data. */
static bool
check_writable(struct handover *h, const struct handover_facts *f)
{
	const struct survey_answer *target =
	    facts_answer(f->survey, &facts.replica[plan.target].listed.host);
	int others = -1;

	for (int i = 0; i < facts.n; i++)
		others += facts.replica[i].answered && !facts.replica[i].listed.down;
	if (!f->master.may_return || target == NULL || others >= target->min_replicas)
		return true;
	return handover_fail(h,
	    "start the master's Redis again, or bring the missing replicas back",
	    "the new master would refuse writes: min-replicas-to-write needs %d, and it would have %d; waiting for the master to restart",
	    target->min_replicas, others);
}

/* The new master gets the other replicas at once, and the old one only if svipd may demote it. */
static bool
check_min_replicas(struct handover *h, const struct handover_facts *f)
{
	const struct survey *survey = f->survey;
	int online = 0, left;

	if (h->opt.dead)
		return check_writable(h, f);
	for (int i = 0; i < survey->n_replicas; i++)
		online +=
		    survey->replica[i].info.online && facts_is_redis(survey, &survey->replica[i]);
	left = online - 1 + f->master.may_demote;
	/* If the number can't be read, it is at least 1. */
	h->min_replicas = !h->info.needs_replicas    ? 0
	                  : h->info.min_replicas > 0 ? h->info.min_replicas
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

/* A master that follows a Redis outside the cluster is being migrated. A failover would undo that,
 * and lose what has been written to the other Redis. */
static bool
check_upstream(struct handover *h, const struct handover_facts *f)
{
	bool inside = !h->opt.demoted || f->master.follows_itself;

	for (int i = 0; i < facts.n; i++)
		inside |= !facts.replica[i].outside &&
		          svip_host_same(&facts.replica[i].listed.host, &h->info.upstream);
	if (inside)
		return true;
	if (h->info.master)
		return handover_fail(h, SEE_WHY, "the local Redis is a master again");
	return handover_fail(h, "if that was a mistake, run REPLICAOF NO ONE on the master",
	    "the master replicates %s, which is outside the cluster: svipd takes that for a migration, and does not undo it",
	    text_host(&h->info.upstream));
}

/* Only the local Redis is known to lack the command. So the failover is tried all the same if
 * nothing else can bring the clients' service back. */
static bool
check_commands(struct handover *h, const struct handover_facts *f)
{
	const struct survey *survey = f->survey;

	return !survey->command_disabled || h->opt.force ||
	       (h->opt.kind == HANDOVER_AUTO && !f->master.may_return) ||
	       handover_fail(h,
	           "remove rename-command from redis.conf on every host, and restart Redis; restrict clients with an ACL instead",
	           "Sentinel can neither promote nor demote a Redis whose %s command is disabled, as it is here",
	           survey->missing_command);
}

/* ---- the moment ---- */

/* Returns when this Sentinel should be asked, by its plan. */
static struct moment
moment_of(const struct survey_sentinel *s)
{
	svip_ms age[REPLICATION_MAX];
	int n = 0;

	for (int i = 0; i < facts.n; i++) {
		if ((plan.choices >> i & 1) != 0)
			age[n++] = max_ms(facts.replica[i].listed.age_ms, 0) + s->listed_ms;
	}
	return moment_find(age, n);
}

/* Turns to the Sentinel whose moment is most worth waiting for, and leaves its plan. Returns the
 * time until that moment, or 0 if none comes in time. */
static svip_ms
turn_to_moment(struct handover *h, const struct handover_facts *f)
{
	enum { WORTH = 20 }; /* so many ms of waiting are worth one ms less of pause */
	svip_ms least = SVIP_NEVER, wait = 0;

	for (int k = 0; k < f->n_sentinels; k++) {
		const struct survey_sentinel *s = &f->survey->sentinel[k];
		struct moment m;

		if (!may_ask(h, f, k) || !is_able(s))
			continue;
		make_plan(h, f, s);
		m = moment_of(s);
		if (plan.verdict != PLAN_GO || m.in_ms > h->patience - h->now ||
		    m.in_ms + WORTH * m.loss_ms >= least)
			continue;
		least = m.in_ms + WORTH * m.loss_ms;
		wait = m.in_ms;
		turn_to(h, f, k);
	}
	make_plan(h, f, &f->survey->sentinel[h->request.sentinel]);
	return wait;
}

/* A single choice is paused (HANDOVER_HASTEN). That helps only if Sentinel's choice does not depend
 * on its next INFO, and an INFO falls due within that pause. */
static bool
is_too_early_to_hasten(void)
{
	enum { DUE_MS = 1000 - HANDOVER_HASTEN_MS / 2 };
	svip_ms age = facts.replica[plan.target].listed.age_ms;

	return plan.needs_refresh || (age >= 0 && age < DUE_MS);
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

/* While clients are served, waiting for the right moment saves them most of a second. Returns true
 * while the handover waits. */
static bool
awaits_moment(struct handover *h, const struct handover_facts *f)
{
	enum {
		WAKE_MS = 450
	}; /* before the moment: after Sentinel's INFO, and in time to survey */
	bool said = h->patience != 0;
	svip_ms wait;

	if (h->opt.kind == HANDOVER_AUTO || h->opt.force || h->opt.now || !f->master.holds ||
	    (said && h->now > h->patience))
		return false;
	if (!said)
		h->patience = h->now + HANDOVER_LISTED_MS;
	if ((plan.choices & (plan.choices - 1)) == 0)
		wait = is_too_early_to_hasten() ? WAKE_MS : 0;
	else
		wait = turn_to_moment(h, f);
	if (wait == 0)
		return false;
	if (!said)
		say_waiting(h, wait);
	/* Only a few instances can be surveyed at once. */
	if (wait > 2 * WAKE_MS && h->steered == 0) {
		handover_restart(h, h->now + wait - WAKE_MS);
		h->attempt.sleeps = true;
	} else {
		h->attempt.waits = true;
		h->attempt.surveyed = 0;
	}
	return true;
}

/* ---- the step ---- */

/* True: the failover may be requested. */
static bool
judge(struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	svip_ms waited = h->now - h->attempt.surveyed;
	bool urgent = h->opt.dead || h->opt.force;
	const char *stale = urgent ? NULL : stale_role(h, f, false);

	if (stale != NULL)
		return handover_postpone(h, stale);
	make_plan(h, f, s);
	if (!check_upstream(h, f) || !check_commands(h, f))
		return false;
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
	/* It refuses the request until its next INFO has shown the end of a block. */
	if (plan.verdict == PLAN_STEER && facts.replica[plan.target].blocked &&
	    h->now - h->began <= HANDOVER_LISTED_MS) {
		h->attempt.surveyed = 0;
		return false;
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
	if (h->opt.dead && h->opt.kind == HANDOVER_AUTO)
		avoid_beside(h, f);
	if (urgent && awaits_role(h, f))
		return false;
	if (awaits_moment(h, f))
		return false;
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

	for (int k = 0; k < f->n_sentinels; k++) {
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
	unsigned actions, of_master;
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
	of_master = h->opt.dead && !h->opt.demoted ? 0 : HANDOVER_ASK_INFO;
	actions = handover_ask(h, HANDOVER_SURVEY | of_master);
	informed = handover_answered(h, of_master);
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
