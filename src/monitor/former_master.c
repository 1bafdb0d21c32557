/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Carries out the actions of failover/write_guard.c. REPLICAOF destroys data, so it must never go
 * to a Redis that Sentinel would not demote itself.
 */
#include "former_master.h"

#include <string.h>

#include "failover.h"
#include "failover_progress.h"
#include "ipc/tally.h"
#include "local/auto_failover_share.h"
#include "local/max_loss_watch.h"
#include "local/pause.h"
#include "local/sample.h"
#include "node/context.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "survey.h"

enum {
	/* The first delay between attempts to demote the local Redis. It doubles each time. */
	ATTEMPT_MS = 500,
	ATTEMPT_MAX_MS = 32000,
};

/* The state of demoting the local Redis, while write_guard_next() returns GUARD_DEMOTE. */
static struct demotion {
	uint64_t epoch; /* the new master's epoch; 0 if no demotion is under way */
	svip_ms next, attempt_ms;
	bool asked; /* INFO has been sent to the local Redis in this attempt */
} demotion[SVIP_INSTANCES_MAX];

/* ---- demotion ---- */

static void
on_local(int s, svip_ms asked, const struct replication_info *local, enum reply_fault fault,
    const char *text)
{
	const struct context *d = context_get();
	const struct replication_info *successor = survey_master(s, SURVEY_DEMOTION);
	const struct svip_host *host = &d->core.master[auto_failover_of(s)->guard.successor][s];

	/*
	 * Do not demote if the "new master" is the local Redis under another address, or if the
	 * local Redis has just been promoted in its place.
	 */
	if (fault == REPLY_FINE && successor != NULL && successor->master && local->master &&
	    !local->loading && strcmp(local->run_id, successor->run_id) != 0 &&
	    strcmp(local->previous_id, successor->id) != 0) {
		log_notice(
		    "%s: the local Redis has been replaced by %s: demoting it at offset %llu",
		    d->slot[s].name, svip_host_shown(host), (unsigned long long)local->offset);
		(void)redis_server_demote(d->redis, s, host);
	}
	survey_end(s, SURVEY_DEMOTION);
}

/*
 * Goes on with the demotion once the new master answers and Sentinel lists the local Redis as a
 * live replica. Sentinel itself demotes only a Redis that it lists so, and an operator may have
 * hidden the local one on purpose, for example to rescue writes from its append-only file.
 */
static void
on_survey(int s)
{
	const struct replication_info *successor = survey_master(s, SURVEY_DEMOTION);

	if (successor != NULL && successor->master && !successor->loading && !demotion[s].asked &&
	    survey_read(s, SURVEY_DEMOTION, NULL)->own.port != 0)
		demotion[s].asked = sample_request(s, clock_ms(), on_local) == 0;
}

static void
demote(int s, uint64_t epoch, svip_ms now)
{
	struct demotion *m = &demotion[s];

	if (m->epoch != epoch)
		*m = (struct demotion){ .epoch = epoch };
	if (now >= m->next - m->attempt_ms + SURVEY_VALID_MS)
		survey_end(s, SURVEY_DEMOTION);
	if (now < m->next || !survey_begin(s, SURVEY_DEMOTION, on_survey))
		return;
	m->asked = false;
	m->attempt_ms = min_ms(max_ms(2 * m->attempt_ms, ATTEMPT_MS), ATTEMPT_MAX_MS);
	m->next = now + m->attempt_ms;
}

void
former_master_forget(int s)
{
	if (demotion[s].epoch == 0)
		return;
	demotion[s].epoch = 0;
	survey_end(s, SURVEY_DEMOTION);
}

/* ---- the guard ---- */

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

/*
 * Returns true if a majority reports a master at a later epoch than the master that this node has
 * asked to replace. The later master may be the local Redis.
 */
static bool
is_outdated(int s, svip_ms now)
{
	const struct context *d = context_get();
	int k = trigger_majority(&d->core, &d->core.inst[s], now);

	return k != -1 && d->core.inst[s].view[k].epoch > d->slot[s].handover->epoch;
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
		.requesting = failover_requested(s) && !is_outdated(s, now),
		.pending = followup_pending(request, now),
		.selected = failover_progress_selects_me(s),
		.lag_ms = max_ms(DATASET_LAG_MS, max_loss_watch_bound(s)),
		.stopped = stopped_sentinels(now),
		.ping = ping,
		.request = followed ? &none : &a->trigger.last };
	unsigned actions = a->guard.until != 0 ? GUARD_RESUME : 0;

	if (!auto_failover_active() && !facts.pending) {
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

	if ((actions & GUARD_PAUSE) != 0 && d->set->hold_writes) {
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
	if ((actions & GUARD_DEMOTE) != 0 && !failover_pauses(s) && !d->slot[s].redis_loading &&
	    d->slot[s].trouble->demote_error[0] == '\0')
		demote(s, d->core.inst[s].view[a->guard.successor].epoch, now);
	else
		former_master_forget(s);
}

bool
former_master_alert(int s, svip_ms now)
{
	const struct write_guard *g = &auto_failover_of(s)->guard;

	return g->until != 0 || (g->named && g->reason == GUARD_NONE &&
	                            now - g->in_touch > TIMING_ALONE_MS * 3 / 4 &&
	                            now - g->in_touch < 2 * TIMING_ALONE_MS);
}
