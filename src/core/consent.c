/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Questions and grants. A grant says: this node holds nothing, and takes nothing for as long as the
 * asker may hold by it. It may be late or repeated without harm, for it names one question, which
 * is dated before it was sent. Must not ask before Sentinel has chosen this node's Redis.
 */
#include "consent.h"

#include <assert.h>

#include "act.h"
#include "claim.h"
#include "peer.h"

enum {
	REPEAT_MS = 10,   /* the first repeat; then twice as long each time, up to a heartbeat */
	LEASES = 3,       /* a node repeats its question for so many leases */
	PROMOTED_MS = 20, /* between two looks whether the local Redis is a master yet */
	/* from Sentinel's choice to the promotion, at most. 0.2 s were measured */
	PROMOTION_MS = 1000,
};

/* ---- who asks ---- */

void
consent_end(struct instance *in)
{
	struct consent *n = &in->consent;

	n->chosen = n->quorum = n->all = false;
	n->id = 0;
	n->granted = 0;
	n->next = SVIP_NEVER;
}

/* The lowest epoch that a failover can have which has just begun. */
static uint64_t
failover_epoch(const struct core *c, const struct instance *in)
{
	uint64_t epoch = 0;

	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];

		if (v->valid && v->epoch >= epoch)
			epoch = v->epoch + 1;
	}
	return epoch;
}

/* The news of the choice may be old. So the leader must have been asked since, and still fail over,
 * or name this node. */
static bool
goes_on(const struct instance *in)
{
	const struct consent *n = &in->consent;
	const struct view *v = &in->view[n->leader];

	return v->valid && v->asked >= n->chosen_at && (v->me || v->failing);
}

/* Another node has been named since, or the failover has ended without naming this one. */
static bool
overtaken(const struct core *c, const struct instance *in)
{
	const struct consent *n = &in->consent;
	const struct view *leader = &in->view[n->leader == -1 ? 0 : n->leader];
	uint64_t epoch = leader->me ? leader->epoch : n->epoch;

	if (n->leader == -1 || (leader->asked >= n->chosen_at && !goes_on(in)))
		return true;
	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];

		if (v->valid && !v->me && v->epoch >= epoch)
			return true;
	}
	return false;
}

void
consent_news(struct core *c, int i, int sentinel, enum sentinel_news news, bool me, svip_ms now,
    struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	struct consent *n = &in->consent;

	switch (news) { /* GCOV_EXCL_BR_LINE: a closed set */
	case NEWS_ELECTED:
		if (n->holds) /* a new failover begins: the hold ends by itself */
			return;
		consent_end(in);
		n->leader = sentinel;
		return;
	case NEWS_SELECTED:
		if (sentinel != n->leader || n->holds)
			return;
		consent_end(in);
		n->chosen = me;
		n->chosen_at = now;
		n->epoch = failover_epoch(c, in);
		if (me)
			act(out, ACT_QUORUM, i)->sentinel = (uint8_t)sentinel;
		return;
	case NEWS_ABORTED:
	case NEWS_RESET:
		if (sentinel != n->leader)
			return;
		consent_end(in);
		n->leader = -1;
		return;
	case NEWS_SWITCH:
	case NEWS_CLEARED:
	case NEWS_TRIES:
	case NEWS_OTHER:
		return;
	}
}

void
consent_quorum(struct instance *in, int sentinel, bool yes, svip_ms now)
{
	struct consent *n = &in->consent;

	if (sentinel != n->leader || !n->chosen || n->quorum)
		return;
	n->quorum = yes;
	n->next = now;
}

/* Nobody asks or grants while it isn't certain who all the nodes are, or where one might hold
 * without a lease. */
static bool
may_consent(const struct core *c, const struct instance *in, svip_ms now)
{
	const struct core_conf *conf = &c->conf;

	return !c->joint.on && c->joint.absent == 0 && !conf->joining && !conf->observe &&
	       !conf->hold_on_quorum_loss && !c->maintenance && !in->forgotten &&
	       !peer_config_unsafe(c, now);
}

/* The local Redis has been promoted: it has said so since the choice, and lately. */
static bool
promoted(const struct core *c, const struct instance *in, svip_ms now)
{
	return in->role_master && !in->redis_gone && in->role_asked >= in->consent.chosen_at &&
	       now - in->role_asked <= c->conf.terms.lease_ms;
}

static bool
may_ask(const struct core *c, const struct instance *in, svip_ms now)
{
	const struct consent *n = &in->consent;

	return n->quorum && now - n->chosen_at < LEASES * c->conf.terms.lease_ms &&
	       !overtaken(c, in) && now >= n->bar && in->link_up && now >= in->conflict_until &&
	       now >= in->retry_at && !c->stopping && may_consent(c, in, now);
}

/* All who hold nothing have granted. */
static bool
holder_is_last(const struct core *c, const struct instance *in)
{
	uint32_t missing = peer_missing(c, in->consent.granted);

	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (missing >> p & 1 && !in->peer[p].holding)
			return false;
	}
	return true;
}

bool
consent_ask(struct core *c, int i, svip_ms now, svip_ms *due, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	struct consent *n = &in->consent;
	bool all, anew = n->id == 0 || now - n->asked >= c->conf.terms.lease_ms / 2;

	if (!may_ask(c, in, now)) {
		if (n->quorum)
			consent_end(in);
		return false;
	}
	if (!promoted(c, in, now) || !goes_on(in)) {
		if (n->id != 0 || now - n->chosen_at >= PROMOTION_MS) {
			consent_end(in);
			return false;
		}
		if (now >= n->next) {
			act(out, ACT_POLL, i);
			n->next = now + PROMOTED_MS;
		}
		*due = min_ms(*due, n->next);
		return false;
	}
	all = !anew && holder_is_last(c, in);
	if (in->view[n->leader].me)
		n->epoch = in->view[n->leader].epoch;
	if (anew) {
		n->id = claim_new_id(c);
		n->asked = now; /* before anybody can have heard of it */
		n->granted = 0;
		n->step = REPEAT_MS;
	} else if (all == n->all && now < n->next) {
		*due = min_ms(*due, n->next);
		return false;
	} else {
		n->step = min_ms(2 * n->step, c->conf.heartbeat_ms);
	}
	n->all = all;
	n->next = now + n->step;
	*due = min_ms(*due, n->next);
	return true;
}

void
consent_granted(struct instance *in, int p, uint64_t id)
{
	if (id != 0 && id == in->consent.id)
		in->consent.granted |= 1u << p;
}

bool
consent_given(const struct core *c, const struct instance *in, svip_ms now, svip_ms *until)
{
	const struct consent *n = &in->consent;

	*until = n->asked + c->conf.terms.lease_ms;
	return n->id != 0 && peer_missing(c, n->granted) == 0 && now < *until && now >= n->bar &&
	       may_consent(c, in, now);
}

bool
consent_over(const struct core *c, const struct instance *in, svip_ms now, enum core_reason *why)
{
	if (now >= in->lease_end) {
		*why = WHY_LEASE_EXPIRED;
		return true;
	}
	if (in->role_other) {
		*why = WHY_REDIS_NOT_MASTER;
		return true;
	}
	*why = WHY_OTHER_NAMED;
	return overtaken(c, in);
}

/* ---- who is asked ---- */

bool
consent_hear(const struct heartbeat *hb, int k, struct peer_instance *pi)
{
	const struct hb_instance *h = &hb->instance[k + 1];

	if (k + 1 >= hb->n_instances || h->id != (hb->instance[k].id ^ HB_CONSENT))
		return false;
	pi->want_id = h->claim_id;
	pi->want_epoch = h->claim_epoch;
	pi->want_all = h->state != 0;
	pi->grant_id = h->yield_id;
	return true;
}

/* The question to be answered. If there are several, all nodes choose the same. */
static const struct peer_instance *
question(const struct core *c, const struct instance *in, svip_ms now)
{
	const struct peer_instance *best = NULL;

	if (!may_consent(c, in, now))
		return NULL;
	for (int p = 0; p < c->conf.n_nodes; p++) {
		const struct peer_instance *pi = &in->peer[p];

		if (!pi->known || pi->want_id == 0 || !peer_alive(c, p, now) || c->peer[p].joint)
			continue;
		if (best == NULL || pi->want_id > best->want_id)
			best = pi;
	}
	return best;
}

bool
consent_answer(const struct core *c, struct instance *in, svip_ms now)
{
	const struct peer_instance *q = question(c, in, now);
	struct consent *n = &in->consent;

	if (q == NULL || q->want_id == n->given || n->id > q->want_id)
		return false;
	/* A majority names this node already at that epoch, or at a later one. */
	if (in->claim_id != 0 && in->claim_epoch >= q->want_epoch)
		return false;
	/* Never two: who may have the addresses grants nothing. */
	assert(in->kernel == KERNEL_CLEAR);
	n->given = q->want_id;
	n->bar = max_ms(n->bar, now + 1 + peer_wait(c)); /* rounded up */
	consent_end(in);
	claim_end(in);
	return true;
}

bool
consent_wanted(const struct core *c, const struct instance *in, svip_ms now)
{
	const struct peer_instance *q = in->consent.holds ? NULL : question(c, in, now);

	/* This node could take only after the questions that it had granted were over. If a peer
	 * still seems to ask one of them, that is the last word of a dead process. */
	return q != NULL && q->want_all && q->want_id != in->consent.given &&
	       in->hold_epoch < q->want_epoch;
}
