/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Keeps the data for HTTP health checks up to date in shared memory. Must never read that data
 * back, nor influence the core.
 */
#include "endpoints.h"

#include <string.h>

#include "cluster/master.h"
#include "os/clock.h"
#include "readiness/replica_lag.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"
#include "wire/record.h"

enum {
	/*
	 * The interval between lag measurements. It is short because even a replica in sync appears
	 * to lag by up to two periods, and must still pass a health check with lag=1.
	 */
	PERIOD_MS = 300,
	/* The interval if there are more than MANY instances. */
	PERIOD_MANY_MS = 1000,
	MANY = 32,
	/* Health checks treat the main process as hung if an update is this much overdue. */
	LATE_MS = 2000,
	/*
	 * endpoints_add_to_heartbeat() leaves this many extension fields of a heartbeat for other
	 * modules.
	 */
	WORDS_LEFT = 2,
};

static ev_timer timer;
static bool on;
static unsigned version[SVIP_INSTANCES_MAX];

static svip_ms
peer_lag_ms(const struct core *core, int instance, svip_ms now)
{
	svip_ms least = ENDPOINT_LAG_UNKNOWN;

	for (int p = 0; p < core->conf.n_nodes; p++) {
		if (now < master_of(instance)->peer_lag[p].until &&
		    core_peer_state(core, p, now) == PEER_ALIVE)
			least = min_ms(least, master_of(instance)->peer_lag[p].lag_ms);
	}
	return least;
}

static void
put(int instance, const struct endpoint *e)
{
	endpoint_put(&ipc_server_snapshot()->endpoints, instance, &version[instance], e);
}

void
endpoints_publish(int instance)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[instance];
	struct endpoint e;

	if (!on || !in->used)
		return;
	e = (struct endpoint){
		.held_until = core_holds(&d->core, in) ? in->lease_end : SVIP_LONG_AGO,
		.reason = in->reason,
		.not_master = in->role_other,
		.peer_lag_ms = peer_lag_ms(&d->core, instance, clock_ms()),
	};
	memcpy(e.name, d->slot[instance].name, sizeof(e.name));
	replica_lag_get(instance, &e);
	put(instance, &e);
}

void
endpoints_close(int instance)
{
	if (!on)
		return;
	replica_lag_close(instance);
	memset(master_of(instance)->peer_lag, 0, sizeof(master_of(instance)->peer_lag));
	put(instance, &(struct endpoint){ .held_until = SVIP_LONG_AGO });
}

static void
on_update_endpoints(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct context *d = context_get();
	struct endpoints *all = &ipc_server_snapshot()->endpoints;
	svip_ms period = d->set->n_instances > MANY ? PERIOD_MANY_MS : PERIOD_MS;

	if (d->set->metrics.port == 0) {
		CORE_EACH(i, &d->core)
			endpoints_close(i);
		all->valid_until = SVIP_LONG_AGO;
		on = false;
		return;
	}
	on = true;
	CORE_EACH(i, &d->core) {
		replica_lag_measure(i, endpoints_publish);
		endpoints_publish(i);
	}
	all->end = d->core.end;
	all->valid_until = clock_ms() + period + LATE_MS;
	clock_alarm(loop, w, period);
}

void
endpoints_follow(void)
{
	const struct context *d = context_get();

	if (!on && d->set->metrics.port == 0)
		return;
	if (!ev_is_active(&timer))
		ev_init(&timer, on_update_endpoints);
	clock_alarm(d->loop, &timer, 0);
}

/* ---- heartbeats ---- */

/*
 * Adds the local replicas' lag to a heartbeat; the instances take turns. If there is little room,
 * it adds only one, to every second heartbeat.
 */
void
endpoints_add_to_heartbeat(struct heartbeat *hb)
{
	static unsigned turn, beats;
	const struct context *d = context_get();
	bool must = beats++ % 2 == 0;
	int n = on ? d->core.end : 0;

	for (int k = 0; k < n && (must || hb->n_words < HB_WORDS_MAX - WORDS_LEFT); k++, turn++) {
		int i = (int)(turn % (unsigned)n);
		struct endpoint e;

		if (!d->core.inst[i].used)
			continue;
		replica_lag_get(i, &e);
		if (!hb_say(hb, record_get_word_key(WORD_LAG, d->slot[i].conf->id),
		        (uint64_t)(e.role == ENDPOINT_FOLLOWS
		                       ? endpoint_worst_lag_ms(&e.lag, clock_ms())
		                       : ENDPOINT_LAG_UNKNOWN)))
			return;
		must = false;
	}
}

void
endpoints_heard(int node, const struct heartbeat *hb)
{
	const struct context *d = context_get();
	/*
	 * A peer's report of its lag stays valid until the peer's next report on the same instance
	 * is due, plus two lost heartbeats.
	 */
	svip_ms valid_ms = (2 * d->core.end + 3) * d->set->heartbeat_ms;

	for (int w = 0; on && w < hb->n_words; w++) {
		int i = core_find(&d->core, record_get_word_key(WORD_LAG, hb->word[w].key), 0);
		uint64_t lag = hb->word[w].value;

		if (i == -1)
			continue;
		master_of(i)->peer_lag[node] =
		    (struct peer_lag){ lag < INT32_MAX ? (svip_ms)lag : ENDPOINT_LAG_UNKNOWN,
			    clock_ms() + valid_ms };
		endpoints_publish(i);
	}
}
