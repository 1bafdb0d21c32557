/* SPDX-License-Identifier: BSD-2-Clause */
/* Polls the local Redis as often as the most demanding feature needs. Must not judge a reply. */
#include "poller.h"

#include "cluster/master.h"
#include "protect/restart_check.h"
#include "runtime/context.h"
#include "timeline_share.h"

enum {
	/* Slightly less than the interval, so that a caller's timer does not just miss it. */
	FAST_MS = TIMELINE_POLL_MS * 7 / 8,
	HISTORY_MS = 700,
	SLOW_MS = 16000,
};

/* A rewrite repairs the file only if it begins after the error, so the order must be seen. */
static bool
awaits_aof_repair(int instance)
{
	const struct slot *slot = slot_of(instance);

	return slot->redis.aof == AOF_FAILING || aof_damage_threatens_start(&slot->aof_damage);
}

static svip_ms
interval_ms(int instance)
{
	svip_ms for_limit_ms = max_ms(max_loss_watch_poll_ms(instance), FAST_MS);

	if (timeline_share_is_source(instance) || relink_is_wanted(instance) ||
	    repoint_is_likely(instance))
		return FAST_MS;
	if (loss_watch_is_tracking(instance) || move_log_wants_samples(instance) ||
	    awaits_aof_repair(instance))
		return min_ms(for_limit_ms, HISTORY_MS);
	return min_ms(for_limit_ms, repoint_is_unsure(instance) ? SLOW_MS : SVIP_NEVER);
}

static void
on_info(int instance, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	restart_check_answered(instance, asked, fault);
	if (fault != REPLY_FINE) {
		max_loss_watch_refused(instance, fault != REPLY_NO_CONNECTION);
		return;
	}
	loss_watch_sample(instance, asked, info);
	move_log_sample(instance, asked, info);
	timeline_share_sample(instance, asked, info);
	relink_sample(instance, asked, info);
	if (max_loss_watch_sample(instance, info))
		steering_soon();
}

void
poller_check(int instance, svip_ms now)
{
	struct master *m = master_of(instance);

	/* Sample a new master at once: without a sample, auto-failover cannot replace it. */
	if (timeline_share_is_source(instance) && !m->is_source)
		m->polled = 0;
	m->is_source = timeline_share_is_source(instance);
	if (now - m->polled < interval_ms(instance))
		return;
	loss_watch_asked(instance, now);
	if (m->is_source)
		sample_add_save_points(instance, now);
	if (sample_request(instance, now, on_info) == 0)
		m->polled = now;
}
