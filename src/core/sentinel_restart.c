/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Detects restarts of Sentinels. While one process runs, its epochs only grow. A new process may
 * start with old state, for example in a container without a volume or from a restored disk. It may
 * then confirm one node while another node's lease is based on its earlier replies.
 */
#include "sentinel_restart.h"

#include "joint.h"
#include "lease.h"
#include "peer.h"

bool
sentinel_restart_fold(const struct view *old, struct view *v, svip_ms wait_ms)
{
	bool anew = false;

	if (old->valid && v->alive != SVIP_NEVER) {
		/*
		 * A master that is removed and monitored again loses its state, too, although the
		 * Sentinel's process keeps running.
		 */
		bool lost = v->epoch < old->epoch || old->alive == SVIP_NEVER;

		/*
		 * If the Sentinel's current process was already running when the previous query was
		 * sent, it also answered that query, so it has not restarted.
		 */
		anew = lost || v->alive > old->asked;
		if (lost)
			v->alive = v->heard;
		else if (!anew)
			v->alive = old->alive;
	}
	if (v->asked - wait_ms >= v->alive)
		v->alive = SVIP_LONG_AGO;
	return anew;
}

bool
sentinel_restart_old(const struct view *v)
{
	return v->alive == SVIP_LONG_AGO;
}

bool
sentinel_restart_count(const struct view *v, svip_ms agreed)
{
	return sentinel_restart_old(v) || v->alive <= agreed;
}

svip_ms
sentinel_restart_youngest(const struct core *c, const struct instance *in, uint64_t epoch)
{
	svip_ms latest = SVIP_LONG_AGO;

	for (int s = 0; s < c->conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];

		if (lease_confirms(v, epoch, in->earn_after) &&
		    !sentinel_restart_count(v, in->agreed) && v->alive > latest &&
		    v->alive != SVIP_NEVER)
			latest = v->alive;
	}
	return latest;
}

/* Returns true if Sentinel s has named this node at the epoch from `from` until `to`, at least. */
static bool
named_throughout(const struct instance *in, int s, uint64_t epoch, svip_ms from, svip_ms to)
{
	const struct view *v = &in->view[s];

	return v->me && v->epoch == epoch && in->evidence[s].named <= from && v->asked >= to;
}

svip_ms
sentinel_restart_free_at(
    const struct core *c, const struct instance *in, uint32_t list, uint64_t epoch, svip_ms now)
{
	const svip_ms wait_ms = peer_wait(c), fresh = now - c->conf.terms.lease_ms / 2;
	svip_ms at = SVIP_NEVER;

	for (int d = 0; d < c->conf.n_sentinels; d++) {
		svip_ms from = max_ms(in->evidence[d].named, in->yielded);
		int n = 0;

		if (from > now - wait_ms)
			continue;
		for (int s = 0; s < c->conf.n_sentinels; s++)
			n += (list >> s & 1) &&
			     named_throughout(in, s, epoch, from, max_ms(from + wait_ms, fresh));
		if (n >= lease_blocking(joint_size(list)))
			at = min_ms(at, from + wait_ms);
	}
	return at;
}
