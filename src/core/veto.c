/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks the conditions that forbid holding or acquiring; any doubt forbids it. Must not change any
 * state: decide.c acts on the results.
 */
#include "veto.h"

#include "claim.h"
#include "consent.h"
#include "joint.h"
#include "lease.h"
#include "peer.h"
#include "writes.h"

/*
 * How long one Sentinel's newer epoch forbids holding. Sentinels of one cluster update each other
 * within about 2 s (SENTINEL_PUBLISH_PERIOD), so one that stays ahead for longer may belong to
 * another cluster, and must not keep the addresses down for ever. The limit is safe, because
 * releasing early only shortens the next holder's wait.
 */
enum { AHEAD_MS = 10000 };

/*
 * Returns true if a Sentinel began to report a newer epoch less than AHEAD_MS ago. Sets *until to
 * when the first such report stops counting.
 */
static bool
newer_view(
    const struct core *c, const struct instance *in, uint64_t epoch, svip_ms now, svip_ms *until)
{
	*until = SVIP_NEVER;
	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];

		if (v->valid && v->epoch > epoch && v->since + AHEAD_MS > now)
			*until = min_ms(*until, v->since + AHEAD_MS);
	}
	return *until != SVIP_NEVER;
}

bool
veto_epoch(const struct core *c, const struct instance *in, svip_ms now)
{
	svip_ms until;

	return newer_view(c, in, in->hold_epoch, now, &until);
}

/*
 * Returns true if this node should release because a Sentinel reports a newer epoch. A node that
 * acknowledges no writes (they are paused, or Redis is no longer a master) loses nothing by holding
 * on, and clients are worse off without a holder. Such a node holds until the next holder can
 * acquire at once: until a majority reports a newer epoch, or a peer claims (veto_hold()).
 */
static bool
outdated(const struct core *c, const struct instance *in, svip_ms now)
{
	svip_ms until;
	uint32_t newer = 0;

	/*
	 * Keep holding while the peers' consent is available. If the Sentinel with the newer epoch
	 * names a peer, that peer will refuse. If no peer refuses, the Sentinel belongs to another
	 * cluster or names this node.
	 */
	if (!veto_epoch(c, in, now) || consent_keeps(c, in, now))
		return false;
	/*
	 * Release unless the local Redis is known to accept no writes. One that does not answer may
	 * still accept them: at its client limit, it keeps serving the clients that it has.
	 */
	if (!writes_wait(in, now, &until) &&
	    (!in->role_other || now - in->role_asked > c->conf.terms.lease_ms))
		return true;
	for (int s = 0; s < c->conf.n_sentinels; s++)
		newer |= (uint32_t)(in->view[s].valid && in->view[s].epoch > in->hold_epoch) << s;
	return joint_majority(c, newer);
}

bool
veto_word(const struct core *c, const struct instance *in)
{
	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];

		if (v->valid && !lease_confirms(v, in->hold_epoch, SVIP_LONG_AGO))
			return true;
	}
	return false;
}

/* Returns true if so many Sentinels see this node's Redis down that no majority is left. */
static bool
seen_down(const struct core *c, const struct instance *in, svip_ms now)
{
	uint32_t down = 0;

	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];
		bool yes = v->valid && v->me && v->down && v->asked > now - c->conf.terms.lease_ms;

		down |= (uint32_t)yes << s;
	}
	return !joint_majority(c, ~down);
}

bool
veto_hold(const struct core *c, const struct instance *in, svip_ms now, enum core_reason *why)
{
	if (claim_seen(c, in, now) > in->hold_epoch)
		*why = WHY_PEER_NEWER;
	else if (claim_twin(c, in, now, in->hold_epoch))
		*why = WHY_TWIN;
	else if (now < in->conflict_until)
		*why = WHY_CONFLICT;
	else if (!in->link_up)
		*why = WHY_LINK_DOWN;
	else if (in->redis_gone)
		*why = WHY_REDIS_GONE;
	else if (!joint_member(c))
		*why = WHY_NOT_MEMBER;
	else if (c->stopping || in->forgotten)
		*why = WHY_STOPPING;
	else if (consent_wanted(c, in, now))
		*why = WHY_ASKED;
	else
		return false;
	return true;
}

bool
veto_lease(const struct core *c, const struct instance *in, svip_ms end, svip_ms now,
    enum core_reason *why)
{
	if (outdated(c, in, now))
		*why = WHY_NEWER_EPOCH;
	else if ((in->kernel == KERNEL_ADDING && now >= in->lease_end) ||
	         (now >= end && (!c->conf.hold_on_quorum_loss || veto_word(c, in))))
		*why = seen_down(c, in, now) ? WHY_MASTER_DOWN : WHY_LEASE_EXPIRED;
	else
		return veto_hold(c, in, now, why);
	return true;
}

/* Returns true if this node holds now, or last held at this epoch, so the VIP would not move. */
static bool
resumes(const struct instance *in, uint64_t epoch)
{
	return in->kernel == KERNEL_HELD || (in->has_held && in->held_epoch == epoch);
}

bool
veto_take(const struct core *c, const struct instance *in, uint64_t epoch, svip_ms now,
    svip_ms *until, enum core_reason *why)
{
	*until = SVIP_NEVER;
	if (c->maintenance && !resumes(in, epoch)) {
		*why = WHY_MAINTENANCE;
	} else if (now < in->conflict_until) {
		*why = WHY_CONFLICT;
		*until = in->conflict_until;
	} else if (peer_config_unsafe(c, now)) {
		*why = WHY_CONFIG_MISMATCH;
	} else if (!joint_member(c)) {
		*why = WHY_NOT_MEMBER;
	} else if (!peer_guard_known(c)) {
		*why = WHY_GUARD_UNKNOWN;
	} else if (epoch < in->floor) {
		*why = WHY_PROMISED;
	} else if (now < in->consent.bar && epoch < in->consent.given_epoch) {
		/*
		 * This node has consented to a peer's hold at a newer epoch. A claim now would take
		 * the addresses back from that peer.
		 */
		*why = WHY_GRANTED;
		*until = in->consent.bar;
	} else if (newer_view(c, in, epoch, now, until)) {
		*why = WHY_NEWER_EPOCH;
	} else if (claim_seen(c, in, now) > epoch) {
		*why = WHY_PEER_NEWER;
	} else if (claim_twin(c, in, now, epoch)) {
		*why = WHY_TWIN;
	} else if (now < in->retry_at) {
		*why = WHY_ADDRESS_REFUSED;
		*until = in->retry_at;
	} else if (in->redis_gone) {
		*why = WHY_REDIS_GONE;
	} else if (!in->role_refused &&
	           (!in->role_master || now - in->role_asked > c->conf.terms.lease_ms)) {
		*why = WHY_REDIS_NOT_MASTER;
	} else {
		return false;
	}
	return true;
}

enum core_reason
veto_claim(const struct core *c, const struct instance *in, svip_ms now)
{
	enum core_reason why = WHY_SPLIT;
	uint32_t mine = 0;

	if (!joint_majority(c, joint_fresh(c, in, now)))
		return WHY_NO_QUORUM;
	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];
		uint32_t same = 0;

		for (int t = 0; t < c->conf.n_sentinels; t++) {
			const struct view *w = &in->view[t];

			same |=
			    (uint32_t)(w->valid && w->epoch == v->epoch && w->master == v->master)
			    << t;
		}
		mine |= (uint32_t)(v->valid && v->me) << s;
		if (v->valid && !v->me && joint_majority(c, same))
			why = WHY_OTHER_NAMED;
	}
	return joint_majority(c, mine) ? WHY_MASTER_DOWN : why;
}
