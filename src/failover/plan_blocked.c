/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plans a failover whose target may be a replica that has replica-priority 0 because of
 * max-data-loss. Must never allow the request while the target's priority is still 0: Sentinel
 * would refuse the request, or choose another replica.
 */
#include "plan.h"

/* The priority assumed in place of the 0. Only the replica's own node knows the original value. */
enum { DEFAULT_PRIORITY = 100 };

void
plan_make_unblocking(const struct plan_facts *f, struct plan *p)
{
	static struct plan_facts unblocked;

	unblocked = *f;
	for (struct plan_replica *r = unblocked.replica; r < unblocked.replica + f->n; r++) {
		if (r->blocked)
			r->priority = r->listed.priority = DEFAULT_PRIORITY;
	}
	plan_make(&unblocked, p);
	if (p->verdict == PLAN_WAIT)
		return;
	if (p->target != -1 && f->replica[p->target].blocked && p->verdict != PLAN_TWICE &&
	    p->verdict != PLAN_UNLISTED) {
		p->verdict = PLAN_STEER;
		p->culprit = p->target;
		return;
	}
	plan_make(f, p);
}
