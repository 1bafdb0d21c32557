/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Makes a handover's plan for one Sentinel, and describes the request that follows from it. Must
 * not judge a replica itself: plan.c does.
 */
#include "handover_in.h"

#include "request.h"
#include "util/text.h"

static struct handover_plan last;

/*
 * Returns the replication id and offset of the most advanced replica that could take over.
 */
static struct position
best_position(void)
{
	struct dataset best = { 0 };

	for (const struct replica *r = last.facts.replica; r < last.facts.replica + last.facts.n;
	     r++) {
		const struct dataset *d = &r->data;

		if (!r->answered || d->master || d->loading || r->unfit != NULL ||
		    (r->priority == 0 && !r->blocked) ||
		    dataset_emptied(d, last.facts.end.keys, dataset_in_sync(d, &last.facts.end)))
			continue;
		if (best.at.replid == 0 || dataset_compare(d, &best, 0) > 0)
			best = *d;
	}
	return best.at;
}

/*
 * Returns the position of a master that has been made a replica, from its own INFO. The replication id is
 * 0 if a replica may have writes that this master has given up in a resynchronisation.
 */
static struct position
demoted_position(const struct handover *h)
{
	struct dataset own;

	dataset_read(&own, &h->info);
	if (own.loading)
		return (struct position){ 0 };
	for (const struct replica *r = last.facts.replica; r < last.facts.replica + last.facts.n;
	     r++) {
		if (!r->answered || r->data.loading)
			return (struct position){ 0 };
		if (r->data.at.replid != own.at.replid && !dataset_contains(&own, &r->data.at) &&
		    r->data.keys > 0)
			return (struct position){ 0 };
	}
	return own.at;
}

static bool
is_forced(const struct handover *h)
{
	return h->opt.force && h->opt.kind == HANDOVER_OPERATOR;
}

/*
 * Finds out whether Sentinel would choose a replica despite a broken link. The time for which it
 * has seen the master down does not count, even if that is hours.
 */
static void
judge_link(const struct handover_facts *f, struct replica *r)
{
	bool reset_unseen = !r->listed.linked && r->data.unlinked_s == INT32_MAX;

	r->link_expired =
	    r->answered && (plan_link_expired(&r->data, f->master.link_limit_ms) || reset_unseen);
	r->listed.linked |= last.facts.seen_down && !r->link_expired;
}

/*
 * Makes the plan from last.facts. A replica that has replica-priority 0 because it exceeds
 * max-data-loss (`blocked`) may be the target only if an operator forces the handover, or if the
 * master has restarted with even less data than that replica.
 */
static void
plan_for(const struct handover *h, const struct handover_facts *f)
{
	bool unblocks = is_forced(h) || last.facts.restart != NULL;
	bool relinks =
	    h->opt.dead && (unblocks || f->master.released || f->master.tolerated.replid != 0);

	for (struct replica *r = last.facts.replica; r < last.facts.replica + last.facts.n; r++) {
		/*
		 * Keep the target marked as blocked while priority 0 is still reported: Sentinel
		 * lists that for a while after the target's node has changed it.
		 */
		r->blocked |= h->steered != 0 && r->listed.run_id == h->steered &&
		              (r->listed.priority == 0 || r->priority == 0);
		if (relinks)
			judge_link(f, r);
	}
	plan_make_unblocking(&last.facts, unblocks, &last.plan);
}

/* Plans for the best replica that is left. An emptied one is taken only if there is no other. */
static void
plan_last_resort(const struct handover *h, const struct handover_facts *f)
{
	/* The dead master will not complete a resynchronisation, and a promotion breaks it off. */
	for (int i = 0; i < last.facts.n; i++)
		last.facts.replica[i].data.syncing = false;
	if (best_position().replid == 0)
		last.facts.end = (struct dataset_end){ 0 };
	last.facts.needed = best_position();
	plan_for(h, f);
}

/*
 * First plans for a replica that is in sync. If there is none, a lower offset is accepted: a
 * replica may catch up while a handover pauses writes, one within max-data-loss may replace a dead
 * master, and a forced failover takes the best there is. A failover that is forced because svipd is
 * stopping must not lose more than auto-failover would.
 */
const struct handover_plan *
handover_plan(
    const struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	bool strict = h->opt.force && h->opt.kind == HANDOVER_STOPPING && f->auto_failover;

	facts_for_plan(f->survey, s, h->opt.dead ? FACTS_DEAD : FACTS_LIVE, &last.facts);
	last.facts.to = h->opt.to;
	last.facts.avoid_disk_errors = h->opt.disk_full;
	if (h->opt.dead) {
		last.facts.needed = f->master.needed;
		last.facts.restart = f->master.restart;
		last.facts.handover_follows = f->auto_failover && !h->opt.force;
		last.facts.patient = h->step < HANDOVER_ASKED && !f->sentinel_soon &&
		                     h->now - max_ms(h->began, h->lived) < PLAN_PATIENCE_MS;
		last.facts.end = f->master.end;
	} else if (!h->opt.force && h->lacked > last.facts.needed.offset) {
		last.facts.needed.offset = h->lacked;
	}
	plan_for(h, f);
	if (!handover_plan_allows(&last) && h->opt.dead && f->master.promoted.replid != 0) {
		last.facts.needed = f->master.promoted;
		plan_for(h, f);
	}
	if (last.plan.verdict == PLAN_NO_POSITION && h->opt.demoted) {
		last.facts.needed = demoted_position(h);
		plan_for(h, f);
	}
	if (handover_plan_allows(&last) || strict)
		return &last;
	if (!h->opt.dead) {
		last.facts.needed.offset = h->opt.force ? 0 : h->lacked;
		plan_for(h, f);
	} else if (h->opt.force || f->master.released) {
		plan_last_resort(h, f);
	} else if (f->master.tolerated.replid != 0) {
		last.facts.needed = f->master.tolerated;
		plan_for(h, f);
	}
	return &last;
}

/*
 * Returns true if pausing the replicas could stall one of them. If a paused replica receives data,
 * and then Sentinel's REPLICAOF, Redis may cache the link with CLIENT_PENDING_COMMAND set
 * (replicationCacheMaster()). The replica then applies nothing more. The promoted replica discards
 * its link, so the pause is safe if Sentinel can choose only one replica.
 */
static bool
pause_could_stall(const struct survey *survey)
{
	for (int i = 0; i < last.facts.n && (last.plan.choices & (last.plan.choices - 1)) != 0;
	     i++) {
		const struct replica *a = facts_answer(survey, &last.facts.replica[i].listed.host);

		if ((last.plan.choices >> i & 1) != 0 &&
		    (a == NULL || !a->answered || a->data.linked))
			return true;
	}
	return false;
}

/*
 * Returns true if the replicas may be paused to speed up the failover. With a dead master and
 * take-at = promotion they are not, because the pause would delay the promotion and thus the VIP.
 * A leader that sees the master down needs an INFO of the last 5 s, which the pause could withhold.
 */
static bool
may_pause_replicas(const struct handover *h, const struct handover_facts *f)
{
	return !last.plan.needs_refresh && !last.facts.seen_down &&
	       !(h->opt.dead && f->takes_early) && !pause_could_stall(f->survey);
}

/* Returns true if that Sentinel will probably promote the replica on its own host. */
static bool
is_beside(const struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	int likely = plan_likely(&last.facts, &last.plan, !may_pause_replicas(h, f));
	struct svip_addr addr;

	return s->node != -1 && svip_host_addr(&last.facts.replica[likely].listed.host, &addr) &&
	       svip_addr_same(&addr, &f->survey->node[s->node].addr);
}

static void
describe_request(
    struct handover *h, const struct handover_facts *f, const struct survey_sentinel *s)
{
	h->request.choices = 0;
	for (int i = 0; i < last.facts.n; i++) {
		if ((last.plan.choices >> i & 1) != 0)
			h->request.choices |= request_choice(last.facts.replica[i].listed.run_id);
	}
	h->request.beside = is_beside(h, f, s);
	h->request.chosen = last.facts.replica[last.plan.target].data.at;
	if (!h->opt.dead && h->target < h->request.chosen.offset)
		h->request.chosen.offset = h->target;
}

bool
handover_recheck(struct handover *h, const struct handover_facts *f,
    const struct survey_sentinel *s, bool *pause_replicas)
{
	handover_plan(h, f, s);
	if (last.plan.verdict != PLAN_GO)
		return handover_fail(h, plan_next(&last.facts, &last.plan), "%s",
		    plan_text(&last.facts, &last.plan));
	for (int i = 0; i < last.facts.n; i++) {
		const struct svip_host *host = &last.facts.replica[i].listed.host;

		if ((last.plan.choices >> i & 1) != 0 &&
		    svip_host_find(host, h->choice, h->n_choices) == -1)
			return handover_fail(h, SEE_REPLICAS,
			    "%s could choose the replica %s, which was not waited for",
			    h->request.name, text_host(host));
	}
	describe_request(h, f, s);
	*pause_replicas = may_pause_replicas(h, f);
	return true;
}
