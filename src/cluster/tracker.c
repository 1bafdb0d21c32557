/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Combines Sentinel's events with its replies to polls, which follow some milliseconds later. Must
 * not request anything.
 */
#include "tracker.h"

#include "master.h"
#include "node/context.h"
#include "os/clock.h"

bool
failover_progress_elected(int s)
{
	return master_of(s)->progress.elected != 0 &&
	       clock_ms() - master_of(s)->progress.elected < HANDOVER_MOVE_MS;
}

bool
failover_progress_selects_me(int s)
{
	return failover_progress_elected(s) && master_of(s)->progress.selects_me;
}

/*
 * Returns the Sentinel that leads a requested failover which svipd has given up on, if nothing has
 * been heard from that Sentinel since; else -1. Its last reply and events no longer count.
 */
static int
silent_leader(int s, uint64_t epoch, svip_ms now)
{
	const struct context *d = context_get();
	const struct request *r = &d->slot[s].request;
	int k;

	if (r->state != REQUEST_OPEN || r->epoch != epoch || request_pending(r, now))
		return -1;
	k = request_leader(r, &d->core);
	return k != -1 && d->core.inst[s].view[k].asked <= r->seen ? k : -1;
}

enum handover_failover
failover_progress(int s, uint64_t epoch, uint32_t hung)
{
	const struct core *c = &context_get()->core;
	const struct instance *in = &c->inst[s];
	const struct progress *p = &master_of(s)->progress;
	const struct request *request = &context_get()->slot[s].request;
	svip_ms now = clock_ms();
	int gone = silent_leader(s, epoch, now);
	bool pending = p->expedited || request_bars_another(request, now);

	if (failover_progress_elected(s) && p->epoch == epoch && p->leader != gone)
		return FAILOVER_RUNNING;
	for (int k = 0; k < c->conf.n_sentinels; k++) {
		const struct view *v = &in->view[k];

		if (k == gone || !core_fresh(c, in, v, now))
			continue;
		/*
		 * A newer epoch means a running failover, but only for a while: a Sentinel that
		 * stays ahead on its own belongs to another cluster.
		 */
		if (v->epoch > epoch && now - v->since < HANDOVER_PAUSE_MAX_MS)
			return FAILOVER_RUNNING;
		pending |=
		    (v->failing && (hung >> k & 1) == 0) || (k == p->trier && v->asked <= p->tried);
	}
	return pending ? FAILOVER_PENDING : FAILOVER_NONE;
}

bool
failover_progress_under_way(int s)
{
	const struct core *c = &context_get()->core;
	const struct instance *in = &c->inst[s];
	int k = trigger_majority(c, in, clock_ms());

	/*
	 * Prefer the majority's epoch to hold_epoch: another failover may have brought the master
	 * back here since this node held the VIP.
	 */
	return failover_progress(s, k != -1 && in->view[k].me ? in->view[k].epoch : in->hold_epoch,
	           0) != FAILOVER_NONE;
}

void
failover_progress_news(int s, int sentinel, enum sentinel_news news, bool me)
{
	struct progress *p = &master_of(s)->progress;

	if (news == NEWS_TRIES) {
		p->tried = clock_ms();
		p->trier = sentinel;
	} else if (news == NEWS_ELECTED) {
		p->elected = clock_ms();
		p->leader = sentinel;
		p->selects_me = false;
		p->epoch = context_get()->core.inst[s].view[sentinel].epoch;
	} else if (news == NEWS_SELECTED && sentinel == p->leader) {
		p->selects_me = me;
	} else if ((news == NEWS_ABORTED || news == NEWS_RESET) && sentinel == p->leader) {
		p->elected = 0;
	}
}

void
failover_progress_expedited(int s, bool asking)
{
	master_of(s)->progress.expedited = asking;
}
