/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides for one instance whether to release, keep, acquire, wait, claim or yield. It releases on
 * any doubt, acquires only with proof, and gives a reason for every decision. It must use only the
 * facts in the core and the time that it is given.
 */
#include "decide.h"

#include <assert.h>

#include "act.h"
#include "claim.h"
#include "consent.h"
#include "joint.h"
#include "lease.h"
#include "peer.h"
#include "sentinel_restart.h"
#include "veto.h"
#include "writes.h"

enum {
	REFUSED_RETRY_MS = 1000, /* retry delay after the kernel refused to add an address */
	STUCK_RETRY_MS = 100,    /* retry delay after the kernel refused to remove one */
};

/* Sets an instance's state and reason, and reports a change. Nothing else writes the state. */
static void
transition(struct core *c, int i, enum core_state to, enum core_reason why, svip_ms now,
    struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	struct core_action *a;
	bool loud = core_unconfirmed(why) != core_unconfirmed(in->reason);

	/* MASTER requires that the addresses are present or being added. */
	assert(to != CORE_MASTER || in->kernel == KERNEL_HELD || in->kernel == KERNEL_ADDING);
	if (in->state != to || loud) {
		a = act(out, ACT_STATE, i);
		a->from = (uint8_t)in->state;
		a->to = (uint8_t)to;
		a->reason = (uint8_t)why;
		a->until = now - in->since;
		if (in->state != to) {
			in->since = now;
			act(out, ACT_SEND, i);
		}
	}
	in->state = to;
	in->reason = why;
}

/* ---- holding ---- */

static bool
may_have(const struct instance *in)
{
	return in->kernel == KERNEL_ADDING || in->kernel == KERNEL_HELD;
}

static void
let_go(struct core *c, int i, enum core_reason why, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	in->drop_reason = why;
	in->inherited = SVIP_LONG_AGO;
	claim_end(in);
	consent_end(in);
	in->consent.holds = in->consent.ordered = false;
	if (c->conf.observe) {
		in->kernel = KERNEL_CLEAR;
		return;
	}
	in->kernel = KERNEL_REMOVING;
	act(out, ACT_DROP, i);
	act(out, ACT_POLL, i);
}

/*
 * Tells the kernel to hold the addresses until `until`. Every renewal passes through here, and so
 * through the assertion that it lasts at most one lease.
 */
static void
keep_until(struct core *c, int i, svip_ms until, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	assert(until > now && until - now <= c->conf.terms.lease_ms);
	in->lease_end = until;
	in->consent.ordered = false;
	if (!c->conf.observe)
		act(out, ACT_HOLD, i)->until = until;
}

/*
 * Extends the hold if all peers have consented to a time beyond lease_end. Returns true if it did.
 */
static bool
keep_by_consent(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms until;

	if (!consent_given(c, in, now, &until) || until <= in->lease_end)
		return false;
	keep_until(c, i, until, now, out);
	in->consent.ordered = true;
	return true;
}

/*
 * For on-quorum-loss = hold: extends the hold during the last quarter of the lease, before nftables
 * would fence the addresses at `end`. Returns when to check again.
 */
static svip_ms
bridge(struct core *c, int i, svip_ms end, svip_ms now, struct core_actions *out)
{
	svip_ms from = end - c->conf.terms.lease_ms / 4;

	if (now < from)
		return from;
	if (!veto_word(c, &c->inst[i]))
		keep_until(c, i, now + c->conf.terms.lease_ms, now, out);
	return end;
}

/*
 * Makes a holder send a claim while a Sentinel that confirms it has just started. Once all peers
 * have yielded, that Sentinel's replies count at once instead of after peer_wait(). The lease then
 * survives even if more Sentinels restart.
 */
static void
keep_claim(struct core *c, int i, svip_ms now, svip_ms *due, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	if (in->kernel != KERNEL_HELD ||
	    sentinel_restart_youngest(c, in, in->hold_epoch) == SVIP_LONG_AGO) {
		if (in->kernel == KERNEL_HELD)
			claim_end(in);
		return;
	}
	if (claim_make(c, in, in->hold_epoch, now))
		act(out, ACT_SEND, i);
	*due = min_ms(*due, in->claim_next);
}

/*
 * For on-quorum-loss = consent: asks the peers for consent to keep the addresses, starting half a
 * lease before the lease ends at `end`, so that the hold has no gap. It also asks if a Sentinel
 * reports a newer epoch, because a peer that is the new master will refuse. Returns when to check
 * again.
 */
static svip_ms
cover(struct core *c, int i, svip_ms end, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms from = end - c->conf.terms.lease_ms / 2, due = now < from ? from : SVIP_NEVER;
	bool keep = (now >= from || veto_epoch(c, in, now)) && consent_may_keep(c, in, now);

	consent_ask(c, i, keep, now, &due, out);
	/* Once now >= from, judge_leased() has already renewed up to `end`, so end <= lease_end. */
	if (keep && now >= from && end <= in->lease_end) /* GCOV_EXCL_BR_LINE */
		(void)keep_by_consent(c, i, now, out);
	return due;
}

static bool judge_consented(struct core *, int, svip_ms, svip_ms *, struct core_actions *);

static bool
judge_leased(struct core *c, int i, svip_ms now, svip_ms *due, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms own = joint_lease_end(c, in, in->hold_epoch);
	svip_ms end = max_ms(own, in->inherited);
	/*
	 * Send no second request to the kernel until the first is answered. Otherwise one could be
	 * refused and the other carried out.
	 */
	bool answered = in->kernel == KERNEL_HELD;
	bool lost = in->lease_end == SVIP_LONG_AGO; /* set by decide_lost() */
	enum core_reason why;
	svip_ms until;

	/* A Sentinel's restart does not shorten a lease that the kernel already has. */
	if (end < in->lease_end && !in->consent.ordered &&
	    sentinel_restart_youngest(c, in, in->hold_epoch) != SVIP_LONG_AGO)
		end = in->lease_end;
	/*
	 * The lease has expired, so go on by the peers' consent. To get a lease again, this node
	 * must meet the same conditions as a node that holds nothing.
	 */
	if (answered && now >= end && consent_keeps(c, in, now)) {
		in->consent.holds = true;
		return judge_consented(c, i, now, due, out);
	}
	if (veto_lease(c, in, end, now, &why)) {
		let_go(c, i, why, out);
		return false;
	}
	if (now >= end) {
		/*
		 * The lease has expired, but on-quorum-loss = hold keeps the addresses, at the risk
		 * of two holders.
		 */
		if (answered && in->lease_end - now <= c->conf.terms.lease_ms / 2)
			keep_until(c, i, now + c->conf.terms.lease_ms, now, out);
		in->take_reason = WHY_QUORUM_LOST_HELD;
		*due = in->lease_end - (answered ? c->conf.terms.lease_ms / 2 : 0);
	} else {
		/*
		 * Each Sentinel reply extends the lease a little, but kernel updates are costly.
		 * Renew only to gain at least a quarter of a lease, or if at most half of one is
		 * left, or if the hold was inherited.
		 */
		if (answered && end > in->lease_end &&
		    (in->take_reason == WHY_TAKEN_OVER ||
		        end - in->lease_end >= c->conf.terms.lease_ms / 4 ||
		        in->lease_end - now <= c->conf.terms.lease_ms / 2))
			keep_until(c, i, end, now, out);
		/* `end` is before lease_end if a Sentinel has stopped confirming this node. */
		*due = end;
		if (answered && c->conf.hold_on_quorum_loss && in->lease_end <= end)
			*due = bridge(c, i, end, now, out);
		/*
		 * If the renewal was skipped above, check again when half a lease is left, even if
		 * no more replies arrive.
		 */
		if (answered && end > in->lease_end)
			*due = in->lease_end - c->conf.terms.lease_ms / 2;
		if (in->take_reason == WHY_QUORUM_LOST_HELD ||
		    (in->take_reason == WHY_TAKEN_OVER && now < own))
			in->take_reason = WHY_QUORUM_CONFIRMED;
	}
	if (!answered)
		*due = min_ms(*due, in->lease_end);
	else if (c->conf.consent_on_quorum_loss && !lost)
		*due = min_ms(*due, cover(c, i, end, now, out));
	if (writes_wait(in, now, &until))
		*due = min_ms(*due, until);
	keep_claim(c, i, now, due, out);
	return true;
}

/* ---- obtaining a lease ---- */

/* The result of earn(): whether a node that a majority confirms may start a lease now. */
struct earned {
	bool yes, blocked;
	enum core_reason why; /* if blocked: what forbids acquiring */
	svip_ms due;          /* if blocked: when that reason may end */
	svip_ms end;          /* the end of the new lease, from the Sentinels whose replies count */
	svip_ms free_at;
};

/* Claims the epoch at which a majority confirms this node, and checks whether a lease may start. */
static struct earned
earn(struct core *c, int i, uint64_t epoch, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	/*
	 * After consenting to a peer's hold, this node must also wait until consent.bar. That does
	 * not apply once all peers yield to its claim, because a peer that yields gives up the
	 * consent that it has received.
	 */
	struct earned e = { .free_at = max_ms(core_free_at(c, i, epoch, now), in->consent.bar) };

	e.blocked = veto_take(c, in, epoch, now, &e.due, &e.why);
	if (e.blocked && e.why != WHY_REDIS_NOT_MASTER && e.why != WHY_ADDRESS_REFUSED &&
	    e.why != WHY_GUARD_UNKNOWN) {
		claim_end(in);
	} else if (claim_make(c, in, epoch, now)) {
		act(out, ACT_SEND, i);
		if (e.blocked && e.why == WHY_REDIS_NOT_MASTER)
			act(out, ACT_POLL, i);
	}
	e.end = joint_lease_end(c, in, epoch);
	e.yes = !e.blocked && now < e.end && (claim_granted(c, in) || now >= e.free_at);
	return e;
}

static void
begin(struct core *c, int i, uint64_t epoch, svip_ms end, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	/* Assert the conditions for acquiring, whichever path led here (doc/SAFETY.md, "Take"). */
	assert(now < end && epoch >= in->floor && peer_guard_known(c) && joint_member(c));
	assert(claim_granted(c, in) ||
	       (now >= core_free_at(c, i, epoch, now) && now >= in->consent.bar));
	in->hold_epoch = epoch;
	in->take_reason = claim_granted(c, in) ? WHY_ALL_YIELDED : WHY_QUORUM_CONFIRMED;
	in->consent.holds = false;
	consent_end(in);
	keep_until(c, i, end, now, out);
}

/* ---- by consent ---- */

/*
 * Returns true and sets *why if a hold by consent must end now. If a majority confirms this node
 * (`named`), the hold may continue until lease_end, because a lease should follow.
 */
static bool
consent_lost(
    const struct core *c, const struct instance *in, bool named, svip_ms now, enum core_reason *why)
{
	if (consent_early(in))
		return consent_over(c, in, now, why) || veto_hold(c, in, now, why);
	if (!veto_lease(c, in, named || consent_keeps(c, in, now) ? in->lease_end : now, now, why))
		return false;
	if (in->take_reason == WHY_CONSENT && in->consent.refused != 0 &&
	    (*why == WHY_LEASE_EXPIRED || *why == WHY_MASTER_DOWN))
		*why = WHY_CONSENT_REFUSED;
	return true;
}

/*
 * Renews or releases a hold that is based on the peers' consent; returns like judge_hold().
 * Confirmation by a majority of the Sentinels does not simply renew such a hold: the node must
 * obtain a lease as if it held nothing.
 */
static bool
judge_consented(struct core *c, int i, svip_ms now, svip_ms *due, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	enum core_reason why;
	uint64_t epoch;
	bool named = now < joint_named_until(c, in, &epoch), keep;
	svip_ms until;

	if (consent_lost(c, in, named, now, &why)) {
		let_go(c, i, why, out);
		return false;
	}
	*due = in->lease_end;
	/* Send no request while the kernel is still adding the addresses. */
	if (in->kernel != KERNEL_HELD)
		return true;
	until = SVIP_NEVER;
	if (claim_void(c, in, now, &until))
		act(out, ACT_VOID, i);
	*due = min_ms(*due, until);
	if (named) {
		struct earned e = earn(c, i, epoch, now, out);

		if (e.yes && e.end >= in->lease_end) {
			begin(c, i, epoch, e.end, now, out);
			claim_end(in);
			*due = e.end - c->conf.terms.lease_ms / 2;
			return true;
		}
		until = e.blocked ? e.due : now < e.free_at ? e.free_at : SVIP_NEVER;
		*due = min_ms(*due, min_ms(in->claim_next, until));
	} else {
		claim_end(in);
	}
	keep = consent_may_keep(c, in, now);
	if (named && !keep && consent_early(in))
		return true;
	consent_ask(c, i, keep, now, due, out);
	(void)keep_by_consent(c, i, now, out);
	if (in->consent.ordered &&
	    (!consent_early(in) || (keep && in->lease_end == in->consent.until)))
		in->take_reason = WHY_CONSENT;
	if (writes_wait(in, now, &until))
		*due = min_ms(*due, until);
	return true;
}

/* Renews or releases a hold. Returns true if it continues, and sets *due to the next check. */
static bool
judge_hold(struct core *c, int i, svip_ms now, svip_ms *due, struct core_actions *out)
{
	return c->inst[i].consent.holds ? judge_consented(c, i, now, due, out)
	                                : judge_leased(c, i, now, due, out);
}

/*
 * Tries to acquire by the peers' consent while no majority of the Sentinels confirms this node.
 * That is possible if a majority last reported this node as master, or if Sentinel has promoted its
 * Redis.
 */
static void
judge_unconfirmed(struct core *c, int i, svip_ms now, svip_ms *due, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	enum core_reason why;
	svip_ms until;
	bool keep = consent_may_keep(c, in, now) &&
	            !veto_take(c, in, in->consent.named_epoch, now, &until, &why);

	consent_ask(c, i, keep, now, due, out);
	if (!consent_given(c, in, now, &until))
		return;
	/* All peers have granted: none of them holds, or will acquire before `until`. */
	assert(in->kernel == KERNEL_CLEAR && joint_member(c));
	in->kernel = KERNEL_ADDING;
	in->hold_epoch = keep ? in->consent.named_epoch : in->consent.epoch;
	in->take_reason = keep ? WHY_CONSENT : WHY_ALL_GRANTED;
	keep_until(c, i, until, now, out);
	in->consent.holds = in->consent.ordered = true;
	transition(c, i, in->state, WHY_TAKING, now, out);
	*due = until;
}

/* ---- acquiring ---- */

static void
take(struct core *c, int i, uint64_t epoch, svip_ms end, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	assert(in->kernel == KERNEL_CLEAR);
	in->kernel = KERNEL_ADDING;
	begin(c, i, epoch, end, now, out);
	if (c->conf.observe) {
		in->kernel = KERNEL_HELD;
		transition(c, i, CORE_MASTER, in->take_reason, now, out);
		return;
	}
	transition(c, i, in->state, WHY_TAKING, now, out);
}

/*
 * Returns the state of a node that a majority of the Sentinels confirms, but that cannot acquire
 * for the reason `why`. `lately` is true during the first lease period after the confirmation.
 */
static enum core_state
state_of(enum core_reason why, bool lately)
{
	switch (why) {
	case WHY_REDIS_NOT_MASTER: /* Sentinel and Redis report the new role a moment apart */
	case WHY_GUARD_UNKNOWN:    /* normal at startup, until the first heartbeats are exchanged */
		return lately ? CORE_WAITING : CORE_FAULT;
	case WHY_CONFIG_MISMATCH:
	case WHY_TWIN:
	case WHY_CONFLICT:
	case WHY_ADDRESS_REFUSED:
		return CORE_FAULT;
	default:
		return CORE_BACKUP;
	}
}

/*
 * Acquires or waits, for a node that a majority of the Sentinels confirms until `end`. That
 * majority may include Sentinels that started too recently to count for a lease. Returns when to
 * check again.
 */
static svip_ms
judge_named(
    struct core *c, int i, uint64_t epoch, svip_ms end, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	struct earned e;
	svip_ms due;

	if (in->named_since == SVIP_NEVER)
		in->named_since = now;
	e = earn(c, i, epoch, now, out);
	if (e.yes) {
		take(c, i, epoch, e.end, now, out);
		return e.end;
	}
	if (e.blocked) {
		transition(c, i, state_of(e.why, now - in->named_since < c->conf.terms.lease_ms),
		    e.why, now, out);
		due = e.due;
	} else {
		transition(c, i, CORE_WAITING,
		    now >= e.end                   ? WHY_SENTINELS_NEW
		    : e.free_at == in->consent.bar ? WHY_GRANTED
		                                   : WHY_LEASE_RUNS,
		    now, out);
		due = now < e.free_at ? e.free_at : SVIP_NEVER;
	}
	return min_ms(min_ms(due, end), in->claim_next);
}

/* Sets the state and reason of a node that no majority confirms, and ends its claim. */
static void
judge_unnamed(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	enum core_reason why = veto_claim(c, in, now);
	bool early = why == WHY_NO_QUORUM && in->state == CORE_INIT &&
	             now - c->started < c->conf.terms.lease_ms;

	in->named_since = SVIP_NEVER;
	claim_end(in);
	transition(c, i, early ? CORE_INIT : CORE_BACKUP, early ? WHY_STARTING : why, now, out);
}

/* Decides for an instance that has none of its addresses here. Returns when to check again. */
static svip_ms
judge_clear(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms due = SVIP_NEVER, void_at = SVIP_NEVER, end;
	uint64_t epoch;

	if (claim_void(c, in, now, &void_at))
		act(out, ACT_VOID, i);
	if (claim_answer(c, in, now)) {
		consent_end(in); /* a node that yields gives up the grants that it has received */
		act(out, ACT_SEND, i);
		act(out, ACT_POLL, i);
	}
	if (consent_answer(c, in, now))
		act(out, ACT_SEND, i);
	end = joint_named_until(c, in, &epoch);
	if (in->consent.keep && (now < end || c->stopping || in->forgotten || !in->link_up))
		consent_end(in);
	if (c->stopping || in->forgotten || !in->link_up) {
		claim_end(in);
		in->named_since = SVIP_NEVER;
		if (c->stopping || in->forgotten)
			transition(c, i, CORE_BACKUP, WHY_STOPPING, now, out);
		else
			transition(c, i, CORE_FAULT, WHY_LINK_DOWN, now, out);
	} else if (now < end) {
		due = judge_named(c, i, epoch, end, now, out);
	} else {
		judge_unnamed(c, i, now, out);
		judge_unconfirmed(c, i, now, &due, out);
	}
	return min_ms(due, void_at);
}

void
decide(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	/* Check at least once per lease, so that the reason changes when views become stale. */
	svip_ms due = SVIP_NEVER, look = now + c->conf.terms.lease_ms;

	consent_follow(c, in, now);
	if (in->kernel == KERNEL_HELD) {
		in->has_held = true;
		in->held_epoch = in->hold_epoch;
	}
	if (may_have(in)) {
		if (judge_hold(c, i, now, &due, out)) {
			if (in->kernel == KERNEL_HELD)
				transition(c, i, CORE_MASTER, in->take_reason, now, out);
		} else if (in->kernel == KERNEL_CLEAR) {
			/*
			 * In observe mode no address is removed, so the release is complete at
			 * once.
			 */
			decide_clear(c, i, now, out);
			return;
		}
	} else if (in->kernel == KERNEL_CLEAR) {
		due = judge_clear(c, i, now, out);
	} else if (in->kernel == KERNEL_STUCK && now >= in->retry_at) {
		in->kernel = KERNEL_REMOVING;
		act(out, ACT_DROP, i);
	} else if (in->kernel == KERNEL_STUCK) {
		due = in->retry_at;
	}
	c->due[i] = max_ms(min_ms(due, look), now + 1);
	c->next_due = min_ms(c->next_due, c->due[i]);
}

void
decide_all(struct core *c, svip_ms now, struct core_actions *out)
{
	CORE_EACH(i, c)
		decide(c, i, now, out);
}

void
decide_held(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms due;

	if (in->kernel == KERNEL_CLEAR) {
		/* The kernel has added addresses that are no longer wanted, so remove them. */
		let_go(c, i, in->reason, out);
		return;
	}
	if (in->kernel != KERNEL_ADDING)
		return;
	/* The kernel may have been slow, so check the lease again before announcing. */
	if (judge_hold(c, i, now, &due, out)) {
		in->kernel = KERNEL_HELD;
		act(out, ACT_ANNOUNCE, i);
		act(out, ACT_SEND, i);
		claim_end(in);
		writes_role(c, i, now, out);
	}
	decide(c, i, now, out);
}

void
decide_refused(struct core *c, int i, int error, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	in->kernel = KERNEL_CLEAR;
	in->consent.holds = in->consent.ordered = false;
	in->error = error;
	in->retry_at = now + REFUSED_RETRY_MS;
	transition(c, i, CORE_FAULT, WHY_ADDRESS_REFUSED, now, out);
	act(out, ACT_SEND, i);
	decide(c, i, now, out);
}

void
decide_clear(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	in->kernel = KERNEL_CLEAR;
	in->consent.holds = in->consent.ordered = false;
	in->lease_end = SVIP_LONG_AGO;
	if (in->state == CORE_MASTER || in->state == CORE_WAITING) {
		enum core_reason why = in->drop_reason;
		bool fault = why == WHY_LINK_DOWN || why == WHY_TWIN || why == WHY_CONFLICT;

		transition(c, i, fault ? CORE_FAULT : CORE_BACKUP, why, now, out);
	}
	act(out, ACT_SEND, i);
	/* Poll again, because after a clock step earlier replies do not count. */
	act(out, ACT_POLL, i);
	decide(c, i, now, out);
}

void
decide_stuck(struct core *c, int i, int error, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	in->kernel = KERNEL_STUCK;
	in->error = error;
	in->retry_at = now + STUCK_RETRY_MS;
	transition(c, i, CORE_FAULT, WHY_ADDRESS_STUCK, now, out);
	decide(c, i, now, out);
}

void
decide_lost(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	struct instance *in = &c->inst[i];
	svip_ms due;

	if (in->kernel != KERNEL_HELD)
		return;
	/*
	 * An address is gone. Reset lease_end, so that judge_hold() requests all addresses again if
	 * the lease is still valid.
	 */
	in->lease_end = SVIP_LONG_AGO;
	if (judge_hold(c, i, now, &due, out))
		in->kernel = KERNEL_ADDING;
	decide(c, i, now, out);
}

void
decide_inherit(struct core *c, int i, uint64_t epoch, svip_ms until, bool by_consent, svip_ms now,
    struct core_actions *out)
{
	struct instance *in = &c->inst[i];

	assert(in->kernel == KERNEL_UNKNOWN && !c->conf.observe);
	in->kernel = KERNEL_HELD;
	in->hold_epoch = epoch;
	in->take_reason = WHY_TAKEN_OVER;
	in->lease_end = until;
	in->inherited = by_consent ? SVIP_LONG_AGO : until;
	in->consent.holds = in->consent.ordered = by_consent;
	in->consent.named = true;
	in->consent.named_epoch = epoch;
	/* Release if the hold has expired, or if this configuration would not allow it. */
	if (now >= until || until - now > c->conf.terms.lease_ms ||
	    (by_consent && !c->conf.consent_on_quorum_loss)) {
		let_go(c, i, WHY_LEASE_EXPIRED, out);
		return;
	}
	act(out, ACT_ANNOUNCE, i);
	act(out, ACT_POLL, i);
	act(out, ACT_SEND, i);
	decide(c, i, now, out);
}

void
decide_jump(struct core *c, int i, svip_ms now, struct core_actions *out)
{
	if (may_have(&c->inst[i])) {
		let_go(c, i, WHY_CLOCK_JUMP, out);
		if (c->inst[i].kernel == KERNEL_CLEAR)
			decide_clear(c, i, now, out);
		return;
	}
	consent_end(&c->inst[i]); /* after a clock step, the age of a consent request is unknown */
	act(out, ACT_POLL, i);
	decide(c, i, now, out);
}
