/* SPDX-License-Identifier: BSD-2-Clause */
/* Plans a failover that may end a block of max-data-loss. Must never allow the request while the
 * target's priority is 0: Sentinel would refuse it, or choose another replica. */
#include "plan.h"

enum { DEFAULT_PRIORITY = 100 }; /* only the blocked replica's node knows the real one */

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
	if (p->target != -1 && f->replica[p->target].blocked && p->verdict != PLAN_TWICE &&
	    p->verdict != PLAN_UNLISTED) {
		p->verdict = PLAN_STEER;
		p->culprit = p->target;
		return;
	}
	plan_make(f, p);
}
