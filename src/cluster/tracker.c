/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Combines Sentinel's events with its replies to polls, which follow some milliseconds later. Must
 * not request anything.
 */
#include "tracker.h"

enum {
	/* A Sentinel that is ahead on its own for this long belongs to another cluster. */
	AHEAD_MS = 10000,
	/* A Sentinel shows a requested failover in its replies within this time. */
	SHOWS_MS = 300,
	/* A reported request that no Sentinel confirms or refutes counts for this long. */
	REPORT_MS = 5000,
};

/* ---- evidence ---- */

void
tracker_update(struct tracker *t, const struct master_view *m)
{
	if ((m->failing & ~t->seen.failing) != 0)
		t->seen.failing_since = m->now;
	t->seen.failing = m->failing;
	/* A requested failover may complete minutes late, or be cancelled. */
	if (m->now >= t->report.until || m->epoch > t->report.epoch)
		return;
	if (tracker_in_sentinel(m))
		t->report.until = m->now + TRACKER_OVERDUE_MS;
	else if (tracker_is_calm(m, t->report.at + SHOWS_MS))
		t->report.until = m->now;
}

void
tracker_news(
    struct tracker *t, const struct master_view *m, int sentinel, enum sentinel_news news, bool me)
{
	struct tracker_seen *seen = &t->seen;

	if (news == NEWS_TRIES) {
		seen->tried = m->now;
		seen->trier = sentinel;
	} else if (news == NEWS_ELECTED) {
		seen->elected = m->now;
		seen->leader = sentinel;
		seen->selects_me = false;
		seen->epoch = m->in->view[sentinel].epoch;
	} else if (news == NEWS_SELECTED && sentinel == seen->leader) {
		seen->selects_me = me;
	} else if ((news == NEWS_ABORTED || news == NEWS_RESET) && sentinel == seen->leader) {
		seen->elected = 0;
	}
	if (request_leader(&t->request, m->core) == sentinel)
		request_news(&t->request, news, m->now);
}

void
tracker_reported(struct tracker *t, uint64_t epoch, svip_ms now)
{
	t->report = (struct tracker_report){ epoch, now, now + TRACKER_OVERDUE_MS };
}

/* ---- answers ---- */

/*
 * Returns the Sentinel that leads a requested failover which svipd has given up on, if nothing has
 * been heard from that Sentinel since; else -1. Its last reply and events no longer count.
 */
static int
silent_leader(const struct request *r, const struct master_view *m, uint64_t epoch)
{
	int k;

	if (r->state != REQUEST_OPEN || r->epoch != epoch || request_pending(r, m->now))
		return -1;
	k = request_leader(r, m->core);
	return k != -1 && m->in->view[k].asked <= r->seen ? k : -1;
}

static bool
is_ahead(const struct view *v, uint64_t epoch, svip_ms now)
{
	return v->epoch > epoch && now - v->since < AHEAD_MS;
}

enum tracker_stage
tracker_stage(const struct tracker *t, const struct master_view *m, uint64_t epoch, uint32_t hung)
{
	int gone = silent_leader(&t->request, m, epoch);
	bool pending = t->expedited || request_bars_another(&t->request, m->now);

	if (tracker_has_leader(t, m->now) && t->seen.epoch == epoch && t->seen.leader != gone)
		return FAILOVER_RUNNING;
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		const struct view *v = &m->in->view[k];

		if (k == gone || !core_fresh(m->core, m->in, v, m->now))
			continue;
		if (is_ahead(v, epoch, m->now))
			return FAILOVER_RUNNING;
		pending |= (v->failing && (hung >> k & 1) == 0) ||
		           (k == t->seen.trier && v->asked <= t->seen.tried);
	}
	return pending ? FAILOVER_PENDING : FAILOVER_NONE;
}

/*
 * A leader whose replica refuses the promotion, for example while loading, waits for
 * failover-timeout (sentinelFailoverWaitPromotion()), unless a later epoch ends that.
 */
uint32_t
tracker_hung(const struct tracker *t, svip_ms now)
{
	return now - t->seen.failing_since >= TRACKER_OVERDUE_MS ? t->seen.failing : 0;
}

bool
tracker_is_overdue(const struct master_view *m)
{
	return m->left_ms <= -TRACKER_OVERDUE_MS;
}

bool
tracker_request_runs(const struct tracker *t, uint64_t epoch, svip_ms now)
{
	return tracker_was_requested(t, epoch, now) && tracker_hung(t, now) == 0;
}

bool
tracker_in_sentinel(const struct master_view *m)
{
	return m->failing != 0 || m->overtaken;
}

bool
tracker_is_calm(const struct master_view *m, svip_ms since)
{
	for (const struct view *v = m->in->view; v < m->in->view + m->core->conf.n_sentinels; v++) {
		if (!v->valid || v->asked < since || v->failing)
			return false;
	}
	return true;
}

bool
tracker_is_pending(const struct tracker *t, svip_ms now)
{
	return request_pending(&t->request, now);
}

bool
tracker_has_leader(const struct tracker *t, svip_ms now)
{
	return t->seen.elected != 0 && now - t->seen.elected < TRACKER_ELECTED_MS;
}

bool
tracker_selects_me(const struct tracker *t, svip_ms now)
{
	return tracker_has_leader(t, now) && t->seen.selects_me;
}

bool
tracker_may_replace_me(const struct tracker *t, const struct master_view *m)
{
	/* Another failover may have brought the master back here since this node held the VIP. */
	return tracker_stage(t, m, m->majority && m->me ? m->epoch : m->in->hold_epoch, 0) !=
	       FAILOVER_NONE;
}

/* Returns true if a request is known only from its bare report, and may have been accepted. */
static bool
is_only_reported(const struct tracker *t, const struct master_view *m, uint64_t epoch)
{
	const struct tracker_report *r = &t->report;
	bool followed = t->request.state != REQUEST_NONE && t->request.epoch == r->epoch &&
	                t->request.at >= r->at - REQUEST_LOST_MS;

	return r->at != 0 && !followed && r->epoch == epoch && m->now - r->at < REPORT_MS &&
	       !tracker_is_calm(m, r->at + SHOWS_MS);
}

bool
tracker_replaces_me(const struct tracker *t, const struct master_view *m, uint64_t epoch)
{
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		const struct view *v = &m->in->view[k];

		if (core_fresh(m->core, m->in, v, m->now) &&
		    (v->me ? v->failing && m->ping[k].elected : is_ahead(v, epoch, m->now)))
			return true;
	}
	for (int p = 0; p < m->core->conf.n_nodes; p++) {
		const struct peer_instance *pi = &m->in->peer[p];

		if (pi->known && core_peer_state(m->core, p, m->now) == PEER_ALIVE &&
		    ((pi->holding && pi->hold_epoch > epoch) ||
		        (pi->claim_id != 0 && pi->claim_epoch > epoch)))
			return true;
	}
	return tracker_is_pending(t, m->now) || is_only_reported(t, m, epoch);
}

bool
tracker_was_requested(const struct tracker *t, uint64_t epoch, svip_ms at)
{
	return t->report.epoch == epoch && at < t->report.until;
}
