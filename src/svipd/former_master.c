/* SPDX-License-Identifier: BSD-2-Clause */
/* Carries out the write guard's actions. REPLICAOF destroys data, so it must never go to a Redis
 * that Sentinel would not demote itself. */
#include "former_master.h"

#include <stdlib.h>
#include <string.h>

#include "auto_failover_share.h"
#include "context.h"
#include "failover.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis.h"
#include "redis/local_redis.h"
#include "redis/replicas.h"

enum {
	ATTEMPT_MS = 500, /* doubles with each one that demotes nothing */
	ATTEMPT_MAX_MS = 32000,
};

enum { LOCAL, SUCCESSOR };

/* Exists while the guard asks for a demotion. */
static struct demotion {
	int instance;
	uint64_t epoch;
	svip_ms next, attempt_ms;
	struct svip_host successor; /* as Sentinel spells it */
	bool listed;                /* Sentinel counts the local Redis among its replicas */
	struct replicas *probe;
	struct {
		bool answered;
		char run_id[REPLICATION_ID_MAX];
		struct dataset data;
	} redis[2];
} * demotion[SVIP_INSTANCES_MAX];

/* ---- demotion ---- */

static void
on_info(void *ctx, int which, const struct replication_info *info)
{
	const struct context *d = context_get();
	struct demotion *m = ctx;
	const struct dataset *local = &m->redis[LOCAL].data, *new = &m->redis[SUCCESSOR].data;

	m->redis[which].answered = true;
	strcpy(m->redis[which].run_id, info->run_id);
	dataset_read(&m->redis[which].data, info);
	if (!m->listed || !m->redis[LOCAL].answered || !m->redis[SUCCESSOR].answered ||
	    local->loading || !new->master || new->loading)
		return;
	replicas_close(m->probe);
	m->probe = NULL;
	/* Sentinel may know the local Redis by a second address, or have just promoted it. */
	if (!local->master || strcmp(m->redis[LOCAL].run_id, m->redis[SUCCESSOR].run_id) == 0 ||
	    local->fork.history == new->at.history)
		return;
	log_notice("%s: the local Redis has been replaced by %s: demoting it at offset %llu",
	    d->slot[m->instance].name, svip_host_shown(&m->successor),
	    (unsigned long long)local->at.offset);
	(void)local_redis_demote(d->redis, m->instance, &m->successor);
}

void
former_master_answer(int s, const struct sentinel_answer *a)
{
	const char *why;

	if (demotion[s] == NULL || a->question != SENTINEL_REPLICAS || a->fault != REPLY_FINE)
		return;
	for (int i = 0; i < a->n && i < REPLICATION_MAX; i++)
		demotion[s]->listed |= redis_is_own(s, &a->replica[i].host, &why);
}

static void
demote(int s, const struct write_guard *g, svip_ms now)
{
	const struct context *d = context_get();
	uint64_t epoch = d->core.inst[s].view[g->successor].epoch;
	struct svip_host resolved = d->core.master[g->successor][s];
	struct demotion *m;

	if (demotion[s] != NULL && demotion[s]->epoch != epoch)
		former_master_forget(s);
	if (demotion[s] == NULL)
		demotion[s] = calloc(1, sizeof(*demotion[s]));
	m = demotion[s];
	if (m == NULL)
		return;
	m->epoch = epoch;
	if (now < m->next || !replica_names_resolve(&resolved))
		return;
	replicas_close(m->probe);
	m->instance = s;
	m->attempt_ms = min_ms(max_ms(2 * m->attempt_ms, ATTEMPT_MS), ATTEMPT_MAX_MS);
	m->next = now + m->attempt_ms;
	m->successor = d->core.master[g->successor][s];
	m->listed = g->named;
	m->redis[LOCAL].answered = m->redis[SUCCESSOR].answered = false;
	if (!m->listed)
		(void)sentinel_command(d->sentinels, g->successor, s, SENTINEL_REPLICAS);
	m->probe = replicas_open_info(d->loop, &d->set->redis_auth,
	    (const struct svip_host *[]){ &d->slot[s].conf->redis, &resolved }, 2, on_info, m);
}

void
former_master_forget(int s)
{
	if (demotion[s] != NULL)
		replicas_close(demotion[s]->probe);
	free(demotion[s]);
	demotion[s] = NULL;
}

/* ---- the guard ---- */

static unsigned
consult(int s, struct auto_failover *a, svip_ms now)
{
	const struct context *d = context_get();
	struct sentinel_ping ping[SVIP_SENTINELS_MAX];
	struct write_guard_facts facts = { .poll_ms = d->set->poll_ms,
		.connected = local_redis_trouble(d->redis, s) == NULL,
		.starting = d->slot[s].redis_refused || d->slot[s].redis_loading,
		.replica = d->slot[s].redis_replica,
		.suspect = a->checking || a->restarted,
		.hold = d->set->on_quorum_loss == SET_LOSS_HOLD,
		.requesting = failover_requested(s),
		.ping = ping,
		.request = &a->trigger.last };
	unsigned actions = a->guard.until != 0 ? GUARD_RESUME : 0;

	if (!auto_failover_active()) {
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
		(void)local_redis_guard_writes(d->redis, s, a->guard.until - now);
		if (a->guard.reason != before && !failover_pauses(s))
			log_notice("%s: pausing writes: %s", d->slot[s].name,
			    write_guard_text(a->guard.reason));
	}
	if ((actions & GUARD_RESUME) != 0 && d->set->hold_writes)
		redis_give_writes_back(s);
	if ((actions & GUARD_DEMOTE) != 0 && !failover_pauses(s) && !d->slot[s].redis_loading &&
	    d->slot[s].trouble->demote_error[0] == '\0')
		demote(s, &a->guard, now);
	else
		former_master_forget(s);
}

bool
former_master_alert(int s, svip_ms now)
{
	const struct write_guard *g = &auto_failover_of(s)->guard;

	return g->until != 0 ||
	       (g->named && g->reason == GUARD_NONE && now - g->in_touch > GUARD_ALONE_MS * 3 / 4 &&
	           now - g->in_touch < 2 * GUARD_ALONE_MS);
}
