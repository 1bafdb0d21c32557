/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Makes a handover's plan for one Sentinel, and describes the request that follows from it. Must
 * not judge a replica itself: plan.c does.
 */
#include "handover_in.h"

#include "request.h"
#include "util/text.h"

/*
 * Returns the position of a master that has been made a replica, from its own INFO. The replication
 * id is 0 if a replica may have writes that this master has given up in a resynchronisation.
 */
static struct position
demoted_position(const struct handover *h, const struct handover_plan *p)
{
	struct dataset own;

	dataset_read(&own, &h->info);
	if (own.loading)
		return (struct position){ 0 };
	for (const struct replica *r = p->facts.replica; r < p->facts.replica + p->facts.n; r++) {
		if (!r->answered || r->data.loading)
			return (struct position){ 0 };
		if (r->data.at.replid != own.at.replid && !dataset_contains(&own, &r->data.at) &&
		    r->data.keys > 0)
			return (struct position){ 0 };
	}
	return own.at;
}

/*
 * Finds out whether Sentinel would choose a replica despite a broken link. The time for which it
 * has seen the master down does not count, even if that is hours.
 */
static void
judge_link(const struct handover_facts *f, bool seen_down, struct replica *r)
{
	bool reset_unseen = !r->listed.linked && r->data.unlinked_s == INT32_MAX;

	r->link_expired = r->answered &&
	                  (dataset_link_expired(&r->data, f->master.link_limit_ms) || reset_unseen);
	r->listed.linked |= seen_down && !r->link_expired;
}

/*
 * Marks the obstacles that the target's node can remove. Those are the priority 0 of max-data-loss,
 * and a link that has been down for too long.
 */
static void
mark_removable(const struct handover *h, const struct handover_facts *f, bool unblocks,
    struct handover_plan *p)
{
	bool relinks = handover_is_dead(h) &&
	               (unblocks || f->master.released || f->master.tolerated.replid != 0);

	for (struct replica *r = p->facts.replica; r < p->facts.replica + p->facts.n; r++) {
		/*
		 * Keep the target marked as blocked while priority 0 is still reported: Sentinel
		 * lists that for a while after the target's node has changed it.
		 */
		r->blocked |= h->steered != 0 && r->listed.run_id == h->steered &&
		              (r->listed.priority == 0 || r->priority == 0);
		if (relinks)
			judge_link(f, p->facts.seen_down, r);
	}
}

/* Asks only for the best replica that is left. An emptied one is taken if there is no other. */
static void
accept_best(const struct handover_master *m, struct plan_facts *f)
{
	bool has_data = false;

	for (struct replica *r = f->replica; r < f->replica + f->n; r++) {
		/*
		 * The dead master will not complete a resynchronisation. A promotion breaks it off.
		 */
		r->data.syncing = false;
		has_data |= plan_has_data(f, r) && !r->data.master && replica_is_candidate(r);
	}
	f->any_offset = true;
	/* An older sample does not tell the lineage: the master may have restarted since. */
	f->needed = (struct position){ m->needed.replid, 0 };
	if (!has_data)
		f->end = (struct dataset_end){ 0 };
}

enum { POSITIONS_MAX = 3 };

/*
 * Lists the positions that a replica may have, the best first, and returns their number. `strict`
 * allows only those of a replica that is in sync. Otherwise a replica may catch up while a handover
 * pauses writes, and one within max-data-loss may replace a dead master.
 */
static int
list_positions(const struct handover *h, const struct handover_facts *f,
    const struct handover_plan *p, bool strict, struct position *list)
{
	const struct handover_master *m = &f->master;
	struct position least = { f->survey->replid, handover_is_forced(h) ? 0 : h->lacked };
	int n = 0;

	if (!handover_is_dead(h)) {
		list[n++] = least.offset > p->facts.needed.offset ? least : p->facts.needed;
		if (!strict)
			list[n++] = least;
		return n;
	}
	list[n++] = m->needed;
	if (m->promoted.replid != 0)
		list[n++] = m->promoted;
	else if (m->needed.replid == 0 && h->opt.demoted)
		list[n++] = demoted_position(h, p);
	if (m->tolerated.replid != 0 && !handover_is_forced(h))
		list[n++] = m->tolerated;
	return n;
}

/*
 * A master that must move does so in the end even if writes will fail: reads work, and CONFIG SET
 * cures it. Eviction cannot be undone, so only an operator accepts that while the master lives.
 */
static enum difference_grade
tolerated_difference(const struct handover *h, const struct handover_facts *f)
{
	if (handover_is_dead(h) || (handover_is_forced(h) && h->opt.kind == HANDOVER_OPERATOR))
		return DIFFERENCE_NO_HOLDER;
	return handover_is_forced(h) || f->master.overdue ? DIFFERENCE_REFUSES_WRITES
	                                                  : DIFFERENCE_DOUBT;
}

void
handover_plan(const struct handover *h, const struct handover_facts *f,
    const struct survey_sentinel *s, struct handover_plan *p)
{
	/*
	 * A failover that is forced because svipd is stopping must not lose more than auto-failover
	 * would.
	 */
	bool strict = handover_is_forced(h) && h->opt.kind == HANDOVER_STOPPING && f->auto_failover;
	bool by_operator = handover_is_forced(h) && h->opt.kind == HANDOVER_OPERATOR;
	/* Only an operator, or a master with even less data, overrides max-data-loss. */
	bool unblocks = by_operator || (handover_is_dead(h) && f->master.restart != NULL);
	struct position acceptable[POSITIONS_MAX];
	int n;

	facts_for_plan(f->survey, s, handover_is_dead(h) ? FACTS_DEAD : FACTS_LIVE, &p->facts);
	p->facts.to = h->opt.to;
	p->facts.avoid_disk_errors = h->opt.disk_full;
	p->facts.tolerated = tolerated_difference(h, f);
	if (handover_is_dead(h)) {
		p->facts.restart = f->master.restart;
		p->facts.handover_follows = f->auto_failover && !handover_is_forced(h);
		p->facts.patient = h->step < HANDOVER_ASKED && !f->sentinel_soon &&
		                   h->now - max_ms(h->began, h->lived) < PLAN_PATIENCE_MS;
		p->facts.end = f->master.end;
	}
	mark_removable(h, f, unblocks, p);
	n = list_positions(h, f, p, strict, acceptable);
	for (int i = 0; i < n; i++) {
		p->facts.needed = acceptable[i];
		plan_make_unblocking(&p->facts, unblocks, &p->plan);
		if (handover_plan_allows(p))
			break;
	}
	if (!handover_plan_allows(p) && handover_is_dead(h) && !strict &&
	    (handover_is_forced(h) || f->master.released)) {
		accept_best(&f->master, &p->facts);
		plan_make_unblocking(&p->facts, unblocks, &p->plan);
	}
	/* Only an operator who names the target gives up the writes of a better replica. */
	if (handover_is_dead(h) && h->opt.to.family == 0 && (by_operator || p->facts.any_offset))
		plan_require_most_writes(&p->facts, by_operator, &p->plan);
}

/*
 * Returns true if pausing the replicas could stall one of them. If a paused replica receives data,
 * and then Sentinel's REPLICAOF, Redis may cache the link with CLIENT_PENDING_COMMAND set
 * (replicationCacheMaster()). The replica then applies nothing more. The promoted replica discards
 * its link, so the pause is safe if Sentinel can choose only one replica.
 */
static bool
pause_could_stall(const struct survey *survey, const struct handover_plan *p)
{
	for (int i = 0; i < p->facts.n && (p->plan.choices & (p->plan.choices - 1)) != 0; i++) {
		const struct replica *a = facts_answer(survey, &p->facts.replica[i].listed.host);

		if ((p->plan.choices >> i & 1) != 0 &&
		    (a == NULL || !a->answered || a->data.linked))
			return true;
	}
	return false;
}

/*
 * Returns true if the replicas may be paused to speed up the failover. With a dead master and
 * take-at = promotion they are not, because the pause would delay the promotion and thus the VIP.
 * A leader that sees the master down needs an INFO of the last 5 s, which the pause could withhold.
 * Links to a dead host are closed first, which makes its replicas like those of a crashed Redis.
 */
static bool
may_pause_replicas(
    const struct handover *h, const struct handover_facts *f, const struct handover_plan *p)
{
	return !p->plan.needs_refresh && !p->facts.seen_down &&
	       !(handover_is_dead(h) && f->takes_early) &&
	       (h->opt.host_down || !pause_could_stall(f->survey, p));
}

static void
describe_request(
    struct handover *h, const struct survey_sentinel *s, const struct handover_plan *p, bool paused)
{
	int likely = plan_likely(&p->facts, &p->plan, !paused);

	h->request.choices = 0;
	for (int i = 0; i < p->facts.n; i++) {
		const struct replica *r = &p->facts.replica[i];

		if ((p->plan.choices >> i & 1) == 0)
			continue;
		/*
		 * The leader may learn only now of an earlier restart. A live master's word on the
		 * replica counts for the new process only if that is linked.
		 */
		h->request.choices |= request_choice(r->listed.run_id);
		if (r->answered && r->run_id != 0 &&
		    (handover_is_dead(h) || (r->profile != NULL && r->profile->linked)))
			h->request.choices |= request_choice(r->run_id);
	}
	h->request.beside = s->node != -1 && s->node == p->facts.replica[likely].node;
	h->request.chosen = p->facts.replica[p->plan.target].data.at;
	if (!handover_is_dead(h) && h->target < h->request.chosen.offset)
		h->request.chosen.offset = h->target;
}

bool
handover_recheck(struct handover *h, const struct handover_facts *f,
    const struct survey_sentinel *s, bool *pause_replicas)
{
	struct handover_plan plan, *p = &plan;

	handover_plan(h, f, s, p);
	if (p->plan.verdict != PLAN_GO)
		return handover_fail(
		    h, plan_next(&p->facts, &p->plan), "%s", plan_text(&p->facts, &p->plan));
	for (int i = 0; i < p->facts.n; i++) {
		const struct svip_host *host = &p->facts.replica[i].listed.host;

		if ((p->plan.choices >> i & 1) != 0 &&
		    svip_host_find(host, h->choice, h->n_choices) == -1)
			return handover_fail(h, SEE_REPLICAS,
			    "%s could choose the replica %s, which was not waited for",
			    h->request.name, text_host(host));
	}
	*pause_replicas = may_pause_replicas(h, f, p);
	h->request.closes_links = pause_could_stall(f->survey, p);
	describe_request(h, s, p, *pause_replicas);
	return true;
}
