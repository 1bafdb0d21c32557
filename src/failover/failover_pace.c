/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Measures the Sentinels' response times with PING, for failover/pace.h. Must send nothing unless
 * many failovers run at once.
 */
#include "failover_pace.h"

#include <ev.h>

#include "cluster/master.h"
#include "os/clock.h"
#include "pace.h"
#include "redis/rconn.h"
#include "redis/sentinel.h"
#include "runtime/context.h"

enum {
	TICK_MS = 10,
	/* The measurement ends when few failovers have been running for this long. */
	IDLE_MS = 1000,
	CHECKING_MAX = 24, /* as many as can have a survey */
};

static struct pace pace;
static int count[STAGES] = { [STAGE_NONE] = SVIP_INSTANCES_MAX };
static ev_timer timer;
static bool measuring;
static svip_ms ticked, needed;
static int subject; /* the instance that started the measurement; the PINGs are sent in its name */

static void
on_pong(int instance, int sentinel, int tag, const struct redisReply *reply, svip_ms asked)
{
	pace_answered(&pace, sentinel, reply != NULL, clock_ms());
}

static void
on_ping_sentinels(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[subject];
	svip_ms now = clock_ms();
	uint32_t alive = 0;

	measuring = in->used && now - needed < IDLE_MS;
	if (!measuring)
		return;
	for (int k = 0; k < d->set->n_sentinels; k++) {
		alive |= (uint32_t)core_fresh(&d->core, in, &in->view[k], now) << k;
		if (pace.sentinel[k].pending ||
		    sentinel_ask(d->sentinels, k, subject, RCONN_WORDS("PING"), on_pong, 0) != 0)
			continue;
		pace_asked(&pace, k, now);
		sentinel_flush(d->sentinels, k);
	}
	pace_advance(&pace, alive, now - ticked, now);
	ticked = now;
	clock_alarm(loop, w, TICK_MS);
}

static void
measure(int instance)
{
	needed = clock_ms();
	if (measuring)
		return;
	measuring = true;
	subject = instance;
	ticked = needed;
	pace_begin(&pace, ticked);
	ev_init(&timer, on_ping_sentinels);
	clock_alarm(context_get()->loop, &timer, 0);
}

bool
failover_pace_has_room(void)
{
	return count[STAGE_QUEUED] < PACE_BURST &&
	       count[STAGE_CHECKING] + count[STAGE_QUEUED] < CHECKING_MAX;
}

bool
failover_pace_allows(void)
{
	return pace_allows(&pace, count[STAGE_RUNNING]);
}

bool
failover_pace_is_active(void)
{
	return measuring;
}

static enum pace_stage
stage_of(const struct handover *h, bool surveying)
{
	if (handover_ended(h) || h->moved != 0)
		return STAGE_NONE;
	if (h->step >= HANDOVER_PAUSING)
		return STAGE_RUNNING;
	return !surveying ? STAGE_NONE : h->attempt.queued ? STAGE_QUEUED : STAGE_CHECKING;
}

void
failover_pace_note(int instance, const struct handover *h, bool surveying)
{
	enum pace_stage next = stage_of(h, surveying);

	if (next == STAGE_RUNNING && master_of(instance)->pace != STAGE_RUNNING)
		pace_started(&pace, handover_is_dead(h));
	count[master_of(instance)->pace]--;
	count[next]++;
	master_of(instance)->pace = next;
	if (count[STAGE_RUNNING] >= PACE_FREE)
		measure(instance);
}
