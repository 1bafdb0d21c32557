/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Changes the configuration in three phases: a node has the old one, then both (it is joint), then
 * the new one. Two nodes cannot both hold if they need a majority of the same list of Sentinels. A
 * joint node needs a majority of each list, so it can coexist with old and with new nodes. An old
 * node and a new one have no list in common. So no node may become new until all have left the old
 * phase, and every lease based on the old list alone has expired.
 *
 * Two changes may start at once, from the same old configuration to different new ones. That is
 * safe, because all nodes still share the old one, but neither change can finish. A node can
 * therefore abandon a change, or withdraw and move to any configuration without holding
 * (PROOF.md).
 */
#include <svip/core.h>

#include <assert.h>
#include <string.h>

#include "act.h"
#include "claim.h"
#include "consent.h"
#include "decide.h"
#include "evidence.h"
#include "identity.h"
#include "joint.h"
#include "lease.h"
#include "peer.h"

/* ---- from old to joint ---- */

static void
check_next(const struct core *c, const struct core_next *next)
{
	assert(!c->joint.on && next->serial > c->conf.serial);
	assert(c->joint.withdrawn ||
	       memcmp(next->digest_safety, c->conf.digest_safety, SVIP_DIGEST_LEN) != 0);
	assert(next->n_sentinels >= c->conf.n_sentinels && next->n_sentinels <= SVIP_SENTINELS_MAX);
	assert(next->sentinels != 0 && next->sentinels >> next->n_sentinels == 0);
	assert(next->n_nodes >= c->conf.n_nodes && next->n_nodes <= SVIP_NODES_MAX);
	assert(next->nodes >> next->n_nodes == 0);
	assert(next->terms.guard.least_ms <= next->terms.guard.own_ms &&
	       next->terms.guard.least_ms <= next->terms.guard.unheard_ms);
}

/*
 * Lets a holder keep the rest of its lease, up to lease_ms, when a configuration change starts. To
 * hold beyond that, it needs a majority of the new Sentinels as well.
 */
static void
carry_over(const struct core *c, struct instance *in, svip_ms now, svip_ms lease_ms)
{
	/*
	 * Carry over no more than lease_end, which the kernel already has. The old Sentinels alone
	 * may no longer extend a hold.
	 */
	if (in->kernel == KERNEL_HELD)
		in->inherited = min_ms(
		    in->lease_end, max_ms(in->inherited, joint_lease_end(c, in, in->hold_epoch)));
	in->inherited = min_ms(in->inherited, now + lease_ms);
	/*
	 * End the claim and the consent request, so that the next ones include the new nodes.
	 * `agreed` stays valid, because the new nodes held nothing.
	 */
	claim_end(in);
	consent_end(in);
	in->below_since = SVIP_NEVER;
}

/*
 * Merges the next configuration's lease, guards and drift into this node's. `own` gets the smaller
 * lease and guards, which satisfy both configurations. `most` gets the larger ones, which peers may
 * be using.
 */
static void
join_terms(struct core_terms *own, struct core_terms *most, const struct core_terms *next)
{
	most->lease_ms = max_ms(own->lease_ms, next->lease_ms);
	most->guard.own_ms = max_ms(own->guard.own_ms, next->guard.own_ms);
	most->guard.least_ms = max_ms(own->guard.least_ms, next->guard.least_ms);
	most->guard.unheard_ms = max_ms(own->guard.unheard_ms, next->guard.unheard_ms);
	own->lease_ms = min_ms(own->lease_ms, next->lease_ms);
	own->guard.own_ms = min_ms(own->guard.own_ms, next->guard.own_ms);
	own->guard.least_ms = min_ms(own->guard.least_ms, next->guard.least_ms);
	most->drift_ppm = own->drift_ppm =
	    own->drift_ppm > next->drift_ppm ? own->drift_ppm : next->drift_ppm;
}

void
core_change(struct core *c, const struct core_next *next, svip_ms now, struct core_actions *out)
{
	struct core_conf *conf = &c->conf;
	struct core_joint *j = &c->joint;

	check_next(c, next);
	CORE_EACH(i, c)
		carry_over(c, &c->inst[i], now, min_ms(conf->terms.lease_ms, next->terms.lease_ms));
	j->on = true;
	j->next = *next;
	j->old_terms = conf->terms;
	j->since = now;
	j->absent = 0;
	c->list[1] = next->sentinels;
	c->n_lists = 2;
	join_terms(&conf->terms, &j->terms, &next->terms);
	for (int i = conf->n_nodes; i < next->n_nodes; i++)
		memcpy(conf->node[i], next->node[i], sizeof(conf->node[i]));
	for (int i = conf->n_sentinels; i < next->n_sentinels; i++) {
		identity_init(&c->who[i], next->entry[i]);
		/* Clear ids left from the slot's previous entry. */
		for (int p = 0; p < SVIP_NODES_MAX; p++)
			c->peer[p].who[i] = 0;
	}
	conf->n_sentinels = next->n_sentinels;
	conf->n_nodes = next->n_nodes;
	for (int i = 0; i < conf->n_nodes; i++) {
		c->peer[i].joined = SVIP_NEVER;
		peer_compare(c, &c->peer[i]);
	}
	decide_all(c, now, out);
	CORE_EACH(i, c)
		act(out, ACT_POLL, i);
	act(out, ACT_SEND, 0);
	c->next_due = now;
}

void
core_absent(struct core *c, uint32_t nodes, svip_ms now)
{
	c->joint.absent |= nodes;
	c->joint.since = now;
	(void)identity_judge(c, now); /* an absent node can only make more Sentinels count */
}

/* ---- from joint to new ---- */

svip_ms
core_change_at(const struct core *c)
{
	const struct core_joint *j = &c->joint;
	svip_ms since = j->since;

	if (!j->on || j->cancelled != CORE_CANCEL_NO || !(j->next.nodes >> c->conf.self & 1))
		return SVIP_NEVER;
	for (int i = 0; i < c->conf.n_nodes; i++) {
		if (i == c->conf.self || j->absent >> i & 1)
			continue;
		if (c->peer[i].joined == SVIP_NEVER)
			return SVIP_NEVER;
		since = max_ms(since, c->peer[i].joined);
	}
	/* After `since`, no node starts a lease that is based on the old Sentinels alone. */
	return since + lease_wait(peer_lease_max(c),
	                   max_ms(peer_guard_max(c), j->terms.guard.own_ms),
	                   c->conf.terms.drift_ppm);
}

static void
keep_sentinels(struct core *c)
{
	int n = 0;

	for (int s = 0; s < c->conf.n_sentinels; s++) {
		if (!(c->joint.next.sentinels >> s & 1))
			continue;
		c->listening[n] = c->listening[s];
		c->who[n] = c->who[s];
		if (n != s)
			memcpy(c->master[n], c->master[s], sizeof(c->master[n]));
		for (int p = 0; p < c->conf.n_nodes; p++)
			c->peer[p].who[n] = c->peer[p].who[s];
		CORE_EACH(i, c) {
			struct instance *in = &c->inst[i];

			in->view[n] = in->view[s];
			in->evidence[n] = in->evidence[s];
			if (in->writes_for == s)
				in->writes_for = n;
		}
		n++;
	}
	for (int s = n; s < SVIP_SENTINELS_MAX; s++) {
		c->listening[s] = SVIP_NEVER;
		identity_init(&c->who[s], 0);
		CORE_EACH(i, c) {
			c->inst[i].view[s] = (struct view){ 0 };
			evidence_init(&c->inst[i].evidence[s]);
		}
	}
	c->conf.n_sentinels = n;
}

static void
keep_nodes(struct core *c)
{
	int n = 0, self = c->conf.self;
	uint32_t absent = 0;

	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (!(c->joint.next.nodes >> p & 1))
			continue;
		if (p == self)
			c->conf.self = n;
		absent |= (c->joint.absent >> p & 1) << n;
		c->peer[n] = c->peer[p];
		memmove(c->conf.node[n], c->conf.node[p], sizeof(c->conf.node[n]));
		CORE_EACH(i, c)
			c->inst[i].peer[n] = c->inst[i].peer[p];
		n++;
	}
	for (int p = n; p < SVIP_NODES_MAX; p++) {
		peer_init(&c->peer[p]);
		CORE_EACH(i, c)
			c->inst[i].peer[p] = (struct peer_instance){ 0 };
	}
	c->conf.n_nodes = n;
	c->joint.absent = absent;
}

/* Ends the joint phase, and makes joint.next the only active configuration. */
static void
leave_joint(struct core *c, svip_ms now, struct core_actions *out)
{
	const struct core_next *next = &c->joint.next;
	struct core_conf *conf = &c->conf;

	CORE_EACH(i, c) {
		struct instance *in = &c->inst[i];

		/*
		 * Expire holds first. A hold that has ended while both lists of Sentinels were
		 * needed must not continue under one list.
		 */
		if (c->due[i] <= now)
			decide(c, i, now, out);
		claim_end(in);
		consent_end(in); /* node indexes are about to change */
		/* Forget indexes of Sentinels, because they may be reused for others. */
		in->consent.leader = -1;
		if (in->writes_for >= 0 && !(next->sentinels >> in->writes_for & 1))
			in->writes_for = -1;
		in->below_since = SVIP_NEVER;
		/*
		 * Count only replies from now on. Earlier ones from the new Sentinels may have
		 * named this node before they learned of a holder under the old configuration.
		 */
		if (in->kernel != KERNEL_HELD && in->kernel != KERNEL_ADDING)
			in->earn_after = now + 1;
		c->due[i] = now;
		act(out, ACT_POLL, i);
	}
	keep_sentinels(c);
	keep_nodes(c);
	conf->terms = next->terms;
	conf->serial = next->serial;
	conf->joining = false;
	memcpy(conf->digest_safety, next->digest_safety, SVIP_DIGEST_LEN);
	memcpy(conf->digest_all, next->digest_all, SVIP_DIGEST_LEN);
	c->joint.on = false;
	c->joint.cancelled = CORE_CANCEL_NO;
	joint_init(c);
	for (int p = 0; p < conf->n_nodes; p++)
		peer_compare(c, &c->peer[p]);
	act(out, ACT_SEND, 0);
	c->next_due = now;
}

void
core_settle(struct core *c, svip_ms now, struct core_actions *out)
{
	assert(core_change_at(c) <= now);
	leave_joint(c, now, out);
	c->joint.withdrawn = false;
}

void
core_renumber(struct core *c, uint64_t serial, svip_ms now)
{
	assert(c->joint.on && c->joint.cancelled == CORE_CANCEL_NO);
	assert(serial > c->joint.next.serial);
	c->joint.next.serial = serial;
	c->joint.since = now;
	for (int p = 0; p < c->conf.n_nodes; p++) {
		c->peer[p].joined = SVIP_NEVER;
		peer_compare(c, &c->peer[p]);
	}
}

/* ---- out of a change that cannot finish ---- */

/*
 * Returns true if this peer can never complete the change that is to be cancelled. That is so if
 * the peer has a higher serial and lacks the change's next configuration: to complete it, the peer
 * would need a heartbeat from this node with a still higher serial, which never comes. It is also
 * so if both nodes have withdrawn.
 */
static bool
lets_cancel(const struct core *c, const struct peer *p)
{
	if (c->joint.withdrawn && joint_withdrawn(p))
		return true;
	return p->heard_config && p->serial > c->joint.next.serial && !joint_has_next(c, p);
}

bool
core_cancel(struct core *c, enum core_cancel how, uint32_t skip, svip_ms now)
{
	struct core_joint *j = &c->joint;

	assert(j->on && j->cancelled == CORE_CANCEL_NO && how != CORE_CANCEL_NO);
	if (how == CORE_CANCEL_RETURN && (j->withdrawn || c->conf.joining))
		return false;
	/*
	 * To withdraw, do not wait for the old configuration's nodes. A withdrawn node holds
	 * nothing, and its next change waits for them anyway.
	 */
	if (how == CORE_CANCEL_WITHDRAW)
		skip |= j->nodes;
	if (now >= j->since + peer_wait(c))
		skip |= j->absent;
	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (p != c->conf.self && !(skip >> p & 1) && !lets_cancel(c, &c->peer[p]))
			return false;
	}
	j->cancelled = how;
	return true;
}

void
core_withdraw(struct core *c, svip_ms now, struct core_actions *out)
{
	c->joint.withdrawn = true;
	decide_all(c, now, out);
	c->next_due = now;
}

void
core_abandon(struct core *c, svip_ms now, struct core_actions *out)
{
	struct core_joint *j = &c->joint;

	assert(j->cancelled == (j->withdrawn ? CORE_CANCEL_WITHDRAW : CORE_CANCEL_RETURN));
	j->next.terms = j->old_terms;
	j->next.sentinels = c->list[0];
	j->next.nodes = j->nodes | 1u << c->conf.self;
	memcpy(j->next.digest_safety, c->conf.digest_safety, SVIP_DIGEST_LEN);
	memcpy(j->next.digest_all, c->conf.digest_all, SVIP_DIGEST_LEN);
	leave_joint(c, now, out);
}
