/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the facts for failover/write_guard.c, and passes its decisions on. Must not decide. */
#include "former_master.h"

#include "failover.h"
#include "failover_progress.h"
#include "ipc/tally.h"
#include "local/auto_failover_share.h"
#include "local/max_loss_watch.h"
#include "local/pause.h"
#include "node/context.h"
#include "node/permit.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "upstream.h"

static uint32_t
stopped_sentinels(svip_ms now)
{
	const struct context *d = context_get();
	uint32_t stopped = 0;

	for (int k = 0; k < d->set->n_sentinels; k++) {
		int node = sentinel_refuses(d->sentinels, k)
		               ? tally_node(d->set, &d->set->sentinel[k])
		               : -1;

		if (node != -1 && node != d->core.conf.self &&
		    now - trigger_exchanged(&d->core, node) < TIMING_ALONE_MS)
			stopped |= 1u << k;
	}
	return stopped;
}

static unsigned
consult(int s, struct auto_failover *a, svip_ms now)
{
	const struct context *d = context_get();
	static const struct trigger_request none;
	const struct followup *request = &d->slot[s].followup;
	/*
	 * Is the last failover request tracked in detail by followup.c? If not, use the bare report
	 * in trigger.last, which is all that a node with svipd 0.4.0 sends.
	 */
	bool followed = request->state != REQUEST_NONE && request->epoch == a->trigger.last.epoch &&
	                request->at >= a->trigger.last.at - FOLLOWUP_LOST_MS;
	struct sentinel_ping ping[SVIP_SENTINELS_MAX];
	struct write_guard_facts facts = { .connected = redis_server_trouble(d->redis, s) == NULL,
		.starting = d->slot[s].redis_refused || d->slot[s].redis_loading,
		.replica = d->slot[s].redis_replica,
		.suspect = a->checking || a->restarted,
		.hold = d->set->on_quorum_loss == SET_LOSS_HOLD,
		.pending = followup_pending(request, now),
		.selected = failover_progress_selects_me(s),
		.lag_ms = max_ms(DATASET_LAG_MS, max_loss_watch_bound(s)),
		.stopped = stopped_sentinels(now),
		.ping = ping,
		.request = followed ? &none : &a->trigger.last };
	unsigned actions = a->guard.until != 0 ? GUARD_RESUME : 0;

	if (!permit_allows(PERMIT_AUTOMATIC) && !facts.pending) {
		a->guard =
		    (struct write_guard){ .was_replica = a->guard.was_replica || facts.replica };
		return actions;
	}
	for (int k = 0; k < d->set->n_sentinels; k++)
		ping[k] = sentinel_master_ping(d->sentinels, k, s);
	return write_guard_next(&a->guard, &d->core, s, &facts, now);
}

void
former_master_check(int s)
{
	const struct context *d = context_get();
	struct auto_failover *a = auto_failover_of(s);
	enum write_guard_reason before = a->guard.until != 0 ? a->guard.reason : GUARD_NONE;
	svip_ms now = clock_ms();
	unsigned actions = consult(s, a, now);

	if ((actions & GUARD_PAUSE) != 0 && permit_allows(PERMIT_HOLD_WRITES)) {
		(void)pause_for(s, PAUSE_GUARD, a->guard.until - now);
		if (a->guard.reason != before && !failover_pauses(s))
			log_notice("%s: pausing writes: %s", d->slot[s].name,
			    write_guard_text(a->guard.reason));
	}
	if ((actions & GUARD_RESUME) != 0)
		pause_end(s, PAUSE_GUARD);
	else if (a->guard.until == 0)
		pause_let_expire(s, PAUSE_GUARD);
	else
		pause_check(s);
	upstream_check(s, (actions & GUARD_DEMOTE) != 0 && !failover_pauses(s));
}

bool
former_master_alert(int s, svip_ms now)
{
	const struct write_guard *g = &auto_failover_of(s)->guard;

	return g->until != 0 || (g->named && g->reason == GUARD_NONE &&
	                            now - g->in_touch > TIMING_ALONE_MS * 3 / 4 &&
	                            now - g->in_touch < 2 * TIMING_ALONE_MS);
}
