/* SPDX-License-Identifier: BSD-2-Clause */
/* Waits for the failover that replaces a stale master, and keeps the replicas from copying it
 * meanwhile. The wait must end, even if no failover comes. */
#include "cluster/master.h"
#include "cluster/sample.h"
#include "cluster/survey.h"
#include "history/move_log.h"
#include "os/log.h"
#include "restart_in.h"
#include "runtime/context.h"
#include "runtime/permit.h"

enum {
	SAMPLE_MS = 200, /* how often a stale master that is not paused is asked for new writes */
	/* Replaces RESTART_WAIT_MS while every attempt at that failover fails. */
	REFUSED_MS = 3000,
};

/* Returns true if TILT leaves no majority of the Sentinels at work. */
static bool
is_delayed_by_tilt(void)
{
	int tilted = 0, working = 0;

	for (int k = 0; k < context_get()->set->n_sentinels; k++) {
		const struct replication_sentinel *s = survey_sentinel(k);

		tilted += s != NULL && s->tilt;
		working += s != NULL && !s->tilt;
	}
	return tilted > 0 && working < core_majority(&context_get()->core);
}

/* Renews c->hopeful for each reason to expect that a failover will still succeed. */
static void
renew_hope(struct restart_check *c, svip_ms now)
{
	const struct slot *slot = slot_of(c->instance);

	/* No attempt has failed, or a failover is under way. */
	if (slot->trigger.failure == FAILURE_NONE || tracker_is_pending(&slot->tracker, now) ||
	    context_may_be_replaced(c->instance))
		c->hopeful = now;
	/* TILT ends by itself, so the next attempt may succeed. */
	if (is_delayed_by_tilt()) {
		c->hopeful = max_ms(now, slot->trigger.retry);
		c->tilted = true;
	}
	/* So does the wait for the run id, without which no Sentinel can be asked. */
	if (restart_awaits_run_id(c->instance))
		c->hopeful = max_ms(now, slot->trigger.retry);
}

/* Brings the deadlines up to date, and returns true if none of them has passed. */
static bool
renew_and_check_deadlines(struct restart_check *c, svip_ms now)
{
	svip_ms limit_ms = c->tilted ? 2 * RESTART_WAIT_MS : RESTART_WAIT_MS;

	/* A pending failover is waited for beyond the limit, but no further one is. */
	if (tracker_is_pending(&slot_of(c->instance)->tracker, now))
		c->since = max_ms(c->since, now - limit_ms + TRIGGER_RETRY_MS);
	/* A failover of Sentinel's own may have to outlast a TILT, too. */
	if (context_may_be_replaced(c->instance))
		limit_ms = 2 * RESTART_WAIT_MS;
	renew_hope(c, now);
	return now - c->since < limit_ms && now - c->hopeful < REFUSED_MS;
}

static void
on_stale_info(int instance, svip_ms asked, const struct replication_info *info,
    enum reply_fault fault, const char *text)
{
	if (fault == REPLY_FINE && info->changes > slot_of(instance)->restart.data.now.changes)
		master_of(instance)->restart.written = true;
}

/*
 * Returns true if clients that bypass the VIP have written to a master that has waited for the
 * Sentinels. Those may return in TILT, and a failover that late would discard more than it saves.
 */
static bool
is_written_after_wait(struct restart_check *c, svip_ms now)
{
	if (!c->waited || slot_of(c->instance)->protect.until != 0 ||
	    context_may_be_replaced(c->instance))
		return false;
	if (now - c->sampled >= SAMPLE_MS && sample_request_full(c->instance, on_stale_info) == 0)
		c->sampled = now;
	return c->written;
}

void
restart_await_replacement(struct restart_check *c, svip_ms now)
{
	const struct context *d = context_get();
	const struct slot *slot = slot_of(c->instance);
	bool is_named = c->remote || slot->trigger.node == d->core.conf.self;
	bool has_time = renew_and_check_deadlines(c, now) && !is_written_after_wait(c, now);

	restart_status_of(c)->awaits_sentinels =
	    !c->remote && restart_has_lost_majority(c->instance, now);

	/* 1. Without auto-failover, nobody will replace the master. */
	if (!permit_allows(PERMIT_AUTOMATIC)) {
		restart_trust(c);
		return;
	}

	/* 2. While there is time, keep the replicas from copying it, even if it is not named. */
	if (has_time) {
		restart_drop_replicas(c);
		return;
	}

	/* 3. Give up. That loses data only if this Redis is still the master. */
	if (is_named)
		log_error(
		    "%s: no failover has replaced the restarted Redis: it serves clients again, and the replicas will lose their newer data",
		    slot->name);
	if (is_named && !c->remote)
		move_log_restart_lost(c->instance, slot->restart.data.now.keys, c->replica_keys);
	restart_trust(c);
}
