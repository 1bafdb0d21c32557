/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the facts for protect/protect.c, and passes its decisions on. Must not decide. */
#include "protect_watch.h"

#include "cluster/liveness.h"
#include "cluster/pause.h"
#include "failover/failover.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "repoint.h"
#include "runtime/context.h"
#include "runtime/permit.h"

/* The pause is renewed every 200 ms, and every second renewal reads the memory. */
enum { MEMORY_EVERY_MS = 300 };

static uint32_t
stopped_sentinels(svip_ms now)
{
	const struct context *d = context_get();
	uint32_t stopped = 0;

	for (int k = 0; k < d->set->n_sentinels; k++) {
		int node = sentinel_refuses(d->sentinels, k)
		               ? master_view_node(d->set, &d->set->sentinel[k])
		               : -1;

		if (node != -1 && node != d->core.conf.self &&
		    now - liveness_get_last_exchange(&d->core, node) < TIMING_ALONE_MS)
			stopped |= 1u << k;
	}
	return stopped;
}

static unsigned
consult(int instance, struct slot *slot, const struct master_view *m)
{
	const struct context *d = context_get();
	svip_ms now = m->now;
	struct protect_facts facts = { .connected = redis_server_error(d->redis, instance) == NULL,
		.starting =
		    d->slot[instance].redis.refused || d->slot[instance].redis.role == ROLE_LOADING,
		.replica = d->slot[instance].redis.role == ROLE_REPLICA,
		.suspect = slot->restart.checking || slot->restart.stale,
		.hold = d->set->on_quorum_loss == SET_LOSS_HOLD,
		.stopped = stopped_sentinels(now),
		.tracker = &d->slot[instance].tracker };
	unsigned actions = slot->protect.until != 0 ? PROTECT_RESUME : 0;

	if (!permit_allows(PERMIT_AUTOMATIC) && !tracker_is_pending(facts.tracker, now)) {
		slot->protect =
		    (struct protect){ .was_replica = slot->protect.was_replica || facts.replica };
		return actions;
	}
	return protect_next(&slot->protect, m, &facts);
}

static void
on_memory(int instance, const struct readiness_writes *info)
{
	struct protect_memory m = { .used = info->used_memory,
		.clients = info->clients,
		.waiting = info->blocked_clients,
		.largest_input = info->largest_input,
		.evicts_at = info->noeviction ? 0 : info->maxmemory };

	if (protect_note_memory(&slot_of(instance)->protect, &m))
		log_warning(
		    "%s: the clients' buffers take too much of Redis' memory during the pause: ending the pause; if the master has been replaced, later writes here are lost",
		    slot_of(instance)->name);
}

static void
watch_memory(int instance, svip_ms now)
{
	struct protect *g = &slot_of(instance)->protect;

	if (g->reason != PROTECT_ALONE || g->lacks_memory ||
	    now - g->memory_asked < MEMORY_EVERY_MS)
		return;
	g->memory_asked = now;
	(void)redis_server_read_memory(context_get()->redis, instance, on_memory);
}

void
protect_watch_check(int instance)
{
	const struct context *d = context_get();
	struct slot *slot = slot_of(instance);
	enum protect_reason before = slot->protect.until != 0 ? slot->protect.reason : PROTECT_NONE;
	svip_ms now = clock_ms();
	struct master_view named = context_master(instance, now);
	unsigned actions = consult(instance, slot, &named);

	if ((actions & PROTECT_PAUSE) != 0 && permit_allows(PERMIT_HOLD_WRITES)) {
		(void)pause_for(instance, PAUSE_PROTECT, slot->protect.until - now);
		watch_memory(instance, now);
		if (slot->protect.reason != before && !failover_pauses(instance))
			log_notice("%s: pausing writes: %s", d->slot[instance].name,
			    protect_text(slot->protect.reason));
	}
	if ((actions & PROTECT_RESUME) != 0)
		pause_end(instance, PAUSE_PROTECT);
	else if (slot->protect.until == 0)
		pause_let_expire(instance, PAUSE_PROTECT);
	else
		pause_resume_if_due(instance);
	repoint_check(&named, (actions & PROTECT_DEMOTE) != 0 && !failover_pauses(instance));
}

bool
protect_watch_alert(int instance, svip_ms now)
{
	const struct protect *g = &slot_of(instance)->protect;

	return g->until != 0 || (g->named && g->reason == PROTECT_NONE &&
	                            now - g->in_touch > TIMING_ALONE_MS * 3 / 4 &&
	                            now - g->in_touch < 2 * TIMING_ALONE_MS);
}
