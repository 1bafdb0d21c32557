/* SPDX-License-Identifier: BSD-2-Clause */
/* Passes the node's events on to the modules of this directory. Must send Redis no command. */
#include "local.h"

#include "history/loss_watch.h"
#include "node/context.h"
#include "node/permit.h"
#include "os/clock.h"
#include "os/log.h"
#include "protect/pause.h"
#include "readiness/replica_lag.h"
#include "redis/redis_server.h"
#include "sample.h"
#include "timeline_share.h"

void
local_choose_reconnect(int s)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[s];
	/* A Redis that is gone may come back as the master, unless the Sentinels report another. */
	bool awaited = in->redis_gone && in->reason != WHY_OTHER_NAMED;
	/* Reconnect quickly to a former master: it accepts writes as soon as it listens again. */
	bool guarded = d->slot[s].auto_failover.protect.named &&
	               clock_ms() - d->slot[s].auto_failover.protect.in_touch <
	                   2 * (svip_ms)d->slot[s].auto_failover.protect.down_after_ms;

	redis_server_eager(
	    d->redis, s, guarded || (d->set->expedite_ms > 0 && (context_holds(s) || awaited)));
}

static void
on_pause(int s, svip_ms ms)
{
	const struct context *d = context_get();

	if (ms <= 0)
		pause_end(s, PAUSE_SENTINEL);
	else if (permit_allows(PERMIT_HOLD_WRITES) && pause_for(s, PAUSE_SENTINEL, ms) != 0)
		log_warning(
		    "%s: writes are not paused for the failover: the local Redis is not connected",
		    d->slot[s].name);
}

static void
on_state_changed(int s)
{
	local_choose_reconnect(s);
	pause_check(s);
}

void
local_start(void)
{
	static const struct local_calls calls = { .pause = on_pause,
		.state_changed = on_state_changed,
		.say = auto_failover_say,
		.look_at_master = loss_watch_look,
		.master_was_requested = loss_watch_requested,
		.lag_measure = replica_lag_measure,
		.lag_get = replica_lag_get,
		.lag_forget = replica_lag_forget };

	context_get()->local = &calls;
}

void
local_tick(void)
{
	svip_ms now = clock_ms();

	CORE_EACH(s, &context_get()->core)
		loss_watch_tick(s, now);
}

void
local_forget(int s)
{
	pause_forget(s);
	sample_forget(s);
}
