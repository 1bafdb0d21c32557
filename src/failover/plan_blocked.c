/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plans a failover to a replica that Sentinel would pass over as it is. Must never allow the
 * request before Sentinel has seen that change: it would refuse the request, or choose another
 * replica.
 */
#include "plan.h"

/* The priority assumed in place of the 0. Only the replica's own node knows the original value. */
enum { DEFAULT_PRIORITY = 100 };

void
plan_make_unblocking(const struct plan_facts *f, bool unblock, struct plan *p)
{
	static struct plan_facts unblocked;

	unblocked = *f;
	for (struct replica *r = unblocked.replica; r < unblocked.replica + f->n; r++) {
		if (r->blocked && unblock)
			r->priority = r->listed.priority = DEFAULT_PRIORITY;
		r->listed.linked |= r->link_expired;
	}
	plan_make(&unblocked, p);
	if (p->verdict == PLAN_WAIT)
		return;
	if (p->target != -1 &&
	    (f->replica[p->target].blocked || f->replica[p->target].link_expired) &&
	    p->verdict != PLAN_TWICE && p->verdict != PLAN_UNLISTED) {
		p->verdict = PLAN_STEER;
		p->culprit = p->target;
		return;
	}
	plan_make(f, p);
}
