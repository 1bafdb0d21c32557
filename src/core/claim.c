/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Claims and yields. A node that yields promises that it holds nothing now, and never will at the
 * claim's epoch or below. A late or duplicated yield is harmless, because it answers one claim,
 * identified by a random id.
 */
#include "claim.h"

#include <assert.h>

#include "joint.h"
#include "peer.h"
#include "sentinel_restart.h"

/* The delay before a claim is first repeated. It then doubles, up to the heartbeat interval. */
enum { REPEAT_MS = 10 };

/* splitmix64 (Steele, Lea, Flood 2014): ids must differ, but may be guessed. */
uint64_t
claim_new_id(struct core *c)
{
	uint64_t z = c->rng += 0x9e3779b97f4a7c15u;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
	z ^= z >> 31;
	return z != 0 ? z : 1;
}

/*
 * Sets `agreed` to the claim's time once all peers have yielded. No peer then holds, or relies on
 * earlier replies from Sentinels. So the replies of a Sentinel that started before the claim can
 * count at once, even if it lost its state in a restart.
 */
static void
agree(const struct core *c, struct instance *in)
{
	if (claim_granted(c, in))
		in->agreed = in->claim_made;
}

bool
claim_make(struct core *c, struct instance *in, uint64_t epoch, svip_ms now)
{
	/*
	 * Make a new claim if a Sentinel has started since the current one. Yields to the current
	 * claim would not let that Sentinel's replies count.
	 */
	bool outlived =
	    now > in->claim_made && sentinel_restart_youngest(c, in, epoch) > in->claim_made;

	if (in->claim_id == 0 || in->claim_epoch != epoch || outlived) {
		in->claim_epoch = epoch;
		in->claim_id = claim_new_id(c);
		in->claim_made = now;
		in->yields = 0;
		agree(c, in);
		in->claim_step = REPEAT_MS;
	} else if (now < in->claim_next) {
		return false;
	} else {
		in->claim_step = min_ms(2 * in->claim_step, c->conf.heartbeat_ms);
	}
	in->claim_next = now + in->claim_step;
	return true;
}

void
claim_end(struct instance *in)
{
	in->claim_id = in->claim_epoch = 0;
	in->claim_next = SVIP_NEVER;
	in->yields = 0;
}

bool
claim_granted(const struct core *c, const struct instance *in)
{
	return in->claim_id != 0 && peer_missing(c, in->yields) == 0;
}

void
claim_yielded(const struct core *c, struct instance *in, int p, uint64_t epoch, uint64_t id)
{
	if (in->claim_id == 0 || id != in->claim_id || epoch != in->claim_epoch)
		return;
	in->yields |= 1u << p;
	agree(c, in);
}

bool
claim_answer(const struct core *c, struct instance *in, svip_ms now)
{
	const struct peer_instance *best = NULL;

	for (int i = 0; i < c->conf.n_nodes; i++) {
		const struct peer_instance *pi = &in->peer[i];

		if (!pi->known || pi->claim_id == 0 || !peer_alive(c, i, now) ||
		    c->peer[i].config == CONFIG_UNSAFE)
			continue;
		if (best == NULL || pi->claim_epoch > best->claim_epoch)
			best = pi;
	}
	if (best == NULL || best->claim_id == in->yield_id)
		return false;
	/* This node claims at a newer epoch, so the peer must yield instead. */
	if (in->claim_id != 0 && in->claim_epoch > best->claim_epoch)
		return false;
	/* A node that may have the addresses must never yield. */
	assert(in->kernel == KERNEL_CLEAR);
	in->yield_epoch = best->claim_epoch;
	/* GCOV_EXCL_BR_START: a claim that gets here is always below the new floor */
	in->yield_id = best->claim_id;
	in->yielded = now + 1; /* rounded up */
	if (in->floor <= best->claim_epoch)
		in->floor = best->claim_epoch + 1;
	/*
	 * The peer relies on this yield, so restart the wait after which claim_void() cancels it.
	 */
	in->below_since = SVIP_NEVER;
	if (in->claim_id != 0 && in->claim_epoch < in->floor)
		claim_end(in);
	return true;
	/* GCOV_EXCL_BR_STOP */
}

bool
claim_void(const struct core *c, struct instance *in, svip_ms now, svip_ms *due)
{
	uint32_t below = 0;

	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];
		bool yes = v->valid && sentinel_restart_old(v) &&
		           v->asked > now - c->conf.terms.lease_ms &&
		           (v->epoch + 1 < in->floor || (v->epoch + 1 == in->floor && v->me));

		below |= (uint32_t)yes << s;
	}
	if (!joint_majority(c, below))
		in->below_since = SVIP_NEVER;
	else if (in->below_since == SVIP_NEVER)
		in->below_since = now;
	if (in->below_since == SVIP_NEVER)
		return false;
	*due = in->below_since + peer_wait(c) + 1;
	if (now < *due)
		return false;
	in->floor = 0;
	in->yield_id = in->yield_epoch = 0;
	in->below_since = *due = SVIP_NEVER;
	return true;
}

bool
claim_twin(const struct core *c, const struct instance *in, svip_ms now, uint64_t epoch)
{
	for (int i = 0; i < c->conf.n_nodes; i++) {
		const struct peer_instance *pi = &in->peer[i];

		if (pi->known && pi->holding && pi->hold_epoch == epoch && peer_alive(c, i, now))
			return true;
	}
	return false;
}

uint64_t
claim_seen(const struct core *c, const struct instance *in, svip_ms now)
{
	uint64_t most = 0;

	for (int i = 0; i < c->conf.n_nodes; i++) {
		const struct peer_instance *pi = &in->peer[i];

		if (!pi->known || !peer_alive(c, i, now) || c->peer[i].config == CONFIG_UNSAFE)
			continue;
		if (pi->holding && pi->hold_epoch > most)
			most = pi->hold_epoch;
		if (pi->claim_id != 0 && pi->claim_epoch > most)
			most = pi->claim_epoch;
	}
	return most;
}
