/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Computes majorities and leases over all active lists of Sentinels, and compares the nodes'
 * configurations. Changing the configuration is the job of joint_change.c.
 */
#include "joint.h"

#include <string.h>

#include "lease.h"
#include "peer.h"
#include "sentinel_restart.h"

int
joint_size(uint32_t set)
{
	int n = 0;

	for (; set != 0; set &= set - 1)
		n++;
	return n;
}

void
joint_init(struct core *c)
{
	c->n_lists = 1;
	c->list[0] = (1u << c->conf.n_sentinels) - 1;
	c->joint.nodes = (1u << c->conf.n_nodes) - 1;
	if (c->conf.joining)
		c->joint.nodes &= ~(1u << c->conf.self);
}

/* ---- majorities ---- */

bool
joint_majority(const struct core *c, uint32_t set)
{
	for (int l = 0; l < c->n_lists; l++) {
		if (joint_size(set & c->list[l]) < lease_majority(joint_size(c->list[l])))
			return false;
	}
	return true;
}

bool
core_fresh(const struct core *c, const struct instance *in, const struct view *v, svip_ms now)
{
	return v->valid && v->asked > now - c->conf.terms.lease_ms && v->asked >= in->earn_after;
}

uint32_t
joint_fresh(const struct core *c, const struct instance *in, svip_ms now)
{
	uint32_t fresh = 0;

	for (int s = 0; s < c->conf.n_sentinels; s++)
		fresh |= (uint32_t)core_fresh(c, in, &in->view[s], now) << s;
	return fresh;
}

/*
 * Like joint_lease_end(), but also counts every Sentinel that started no later than `agreed`, as if
 * all peers had yielded to a claim made then.
 */
static svip_ms
end_by(const struct core *c, const struct instance *in, uint64_t epoch, svip_ms agreed)
{
	svip_ms end = SVIP_NEVER;

	for (int l = 0; l < c->n_lists; l++) {
		struct view v[SVIP_SENTINELS_MAX];
		int n = 0;

		for (int s = 0; s < c->conf.n_sentinels; s++) {
			if (!(c->list[l] >> s & 1))
				continue;
			v[n] = in->view[s];
			v[n].valid = v[n].valid && sentinel_restart_count(&v[n], agreed);
			n++;
		}
		end = min_ms(end, lease_end(v, n, epoch, in->earn_after, c->conf.terms.lease_ms));
	}
	return end;
}

svip_ms
joint_lease_end(const struct core *c, const struct instance *in, uint64_t epoch)
{
	return end_by(c, in, epoch, in->agreed);
}

svip_ms
joint_named_until(const struct core *c, const struct instance *in, uint64_t *epoch)
{
	svip_ms end = SVIP_LONG_AGO;

	/* Each Sentinel has one newest view, so at most one epoch can have a majority. */
	for (int s = 0; s < c->conf.n_sentinels && end == SVIP_LONG_AGO; s++) {
		*epoch = in->view[s].epoch;
		end = end_by(c, in, *epoch, SVIP_NEVER);
	}
	return end;
}

svip_ms
core_free_at(const struct core *c, int i, uint64_t epoch, svip_ms now)
{
	const struct instance *in = &c->inst[i];
	svip_ms wait_ms = peer_wait(c);
	svip_ms at = in->yielded + wait_ms; /* after yielding to a peer, wait in full again */

	for (int l = 0; l < c->n_lists; l++) {
		struct evidence e[SVIP_SENTINELS_MAX];
		int n = 0;

		for (int s = 0; s < c->conf.n_sentinels; s++) {
			if (!(c->list[l] >> s & 1))
				continue;
			e[n] = in->evidence[s];
			/*
			 * Ignore a Sentinel that has not replied for half a lease: it may have
			 * restarted.
			 */
			if (in->view[s].asked < now - c->conf.terms.lease_ms / 2)
				e[n].since = SVIP_NEVER;
			n++;
		}
		at = max_ms(at, min_ms(lease_free_at(e, n, epoch, wait_ms),
		                    sentinel_restart_free_at(c, in, c->list[l], epoch, now)));
	}
	return at;
}

/* ---- which node has which configuration ---- */

bool
joint_member(const struct core *c)
{
	uint32_t nodes = c->joint.nodes;

	if (c->joint.on)
		nodes &= c->joint.next.nodes;
	return !c->joint.withdrawn && (nodes >> c->conf.self & 1) != 0;
}

static bool
same(const uint8_t *a, const uint8_t *b)
{
	return memcmp(a, b, SVIP_DIGEST_LEN) == 0;
}

bool
joint_withdrawn(const struct peer *p)
{
	return p->joint && same(p->digest_safety, p->digest_next);
}

bool
joint_has_next(const struct core *c, const struct peer *p)
{
	const uint8_t *next = c->joint.next.digest_safety;

	return same(p->digest_safety, next) || (p->joint && same(p->digest_next, next));
}

void
joint_tell(const struct core *c, struct heartbeat *hb)
{
	if (!c->joint.withdrawn)
		return;
	if (!hb->joint)
		memcpy(hb->digest_next, c->conf.digest_safety, SVIP_DIGEST_LEN);
	hb->joint = true;
	memcpy(hb->digest_safety, hb->digest_next, SVIP_DIGEST_LEN);
	/* Equal digests mean "withdrawn". Do not advertise that until all addresses are gone. */
	CORE_EACH(i, c) {
		if (c->inst[i].kernel != KERNEL_CLEAR)
			memset(hb->digest_safety, 0, SVIP_DIGEST_LEN);
	}
}

bool
joint_shared(const struct core *c, const struct peer *p)
{
	const uint8_t *mine = c->conf.digest_safety, *next = c->joint.next.digest_safety;

	if (joint_withdrawn(p)) /* a withdrawn peer holds nothing, so any configuration is safe */
		return true;
	return same(p->digest_safety, mine) || (p->joint && same(p->digest_next, mine)) ||
	       (c->joint.on && same(p->digest_safety, next)) ||
	       (c->joint.on && p->joint && same(p->digest_next, next));
}

bool
joint_same(const struct core *c, const struct peer *p)
{
	return p->joint == c->joint.on && same(p->digest_safety, c->conf.digest_safety) &&
	       same(p->digest_all, c->conf.digest_all) &&
	       (!p->joint || same(p->digest_next, c->joint.next.digest_safety));
}

bool
joint_follows(const struct core *c, const struct peer *p)
{
	const struct core_next *next = &c->joint.next;

	/*
	 * Ignore a peer with a lower serial. Its heartbeat may be from an earlier use of the same
	 * configuration (A, then B, then A again).
	 */
	if (!joint_has_next(c, p) || p->serial < next->serial)
		return false;
	/*
	 * If the peer is already changing from our next configuration to yet another, it counts
	 * only if that change has a higher serial. Such a change in turn waits for this node.
	 */
	return !p->joint || same(p->digest_next, next->digest_safety) ||
	       (p->serial > next->serial && !c->joint.withdrawn);
}
