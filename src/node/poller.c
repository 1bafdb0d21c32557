/* SPDX-License-Identifier: BSD-2-Clause */
/* Polls the local Redis as often as the most demanding feature needs. Must not judge a reply. */
#include "poller.h"

#include "cluster/master.h"
#include "timeline_share.h"

enum {
	/* Slightly less than the interval, so that a caller's timer does not just miss it. */
	FAST_MS = TIMELINE_POLL_MS * 7 / 8,
	HISTORY_MS = 700,
	SLOW_MS = 16000,
};

static svip_ms
interval_ms(int s)
{
	if (timeline_share_is_source(s) || max_loss_watch_limit(s) != 0 || relink_is_wanted(s) ||
	    repoint_is_likely(s))
		return FAST_MS;
	if (loss_watch_is_tracking(s) || move_log_wants_samples(s))
		return HISTORY_MS;
	return repoint_is_unsure(s) ? SLOW_MS : SVIP_NEVER;
}

static void
on_info(int s, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	if (fault != REPLY_FINE) {
		max_loss_watch_refused(s, fault != REPLY_NO_CONNECTION);
		return;
	}
	loss_watch_sample(s, asked, info);
	move_log_sample(s, asked, info);
	timeline_share_sample(s, asked, info);
	relink_sample(s, asked, info);
	if (max_loss_watch_sample(s))
		steering_soon();
}

void
poller_check(int s, svip_ms now)
{
	struct master *m = master_of(s);

	/* Sample a new master at once: without a sample, auto-failover cannot replace it. */
	if (timeline_share_is_source(s) && !m->is_source)
		m->polled = 0;
	m->is_source = timeline_share_is_source(s);
	if (now - m->polled < interval_ms(s))
		return;
	loss_watch_asked(s, now);
	if (sample_request(s, now, on_info) == 0)
		m->polled = now;
}
