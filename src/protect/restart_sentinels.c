/* SPDX-License-Identifier: BSD-2-Clause */
/* Tells whether the Sentinels name a restarted master, and waits for them while most are away.
 * Must not look at the replicas. */
#include "cluster/address.h"
#include "cluster/master.h"
#include "node/events.h"
#include "os/clock.h"
#include "restart_in.h"
#include "runtime/context.h"
#include "runtime/host_names.h"

/* Returns false if the name is known to be another host's, or the virtual address. */
static bool
may_be_own_name(int instance, const struct svip_host *host)
{
	const struct svip_addr *addr;
	enum name_fault fault;

	return host_names_last(host->name, &addr) == 0 ||
	       redis_name_is_own(instance, host, &fault) || fault == NAME_LOOPBACK ||
	       fault == NAME_SHARED;
}

bool
restart_awaits_run_id(int instance)
{
	const struct context *d = context_get();

	for (int k = 0; k < d->set->n_sentinels; k++) {
		const struct view *v = &d->core.inst[instance].view[k];
		const struct svip_host *host = &d->core.master[k][instance];

		if (v->valid && !v->me && redis_goes_by_name(instance, host) &&
		    may_be_own_name(instance, host))
			return true;
	}
	return false;
}

bool
restart_may_be_named(const struct restart_check *c)
{
	const struct context *d = context_get();
	int instance = c->instance, answered = 0;
	bool me = false;

	if (c->remote)
		return true;
	for (int k = 0; k < d->set->n_sentinels; k++) {
		const struct view *v = &d->core.inst[instance].view[k];

		answered += v->valid;
		me |= v->valid && v->me;
	}
	return me || answered < core_majority(&d->core) || restart_awaits_run_id(instance);
}

bool
restart_awaits_majority(int instance)
{
	svip_ms now = clock_ms(), connected = master_of(instance)->restart.connected;

	if (context_master(instance, now).majority || context_holds(instance))
		return false;
	return !core_may_get_consent(&context_get()->core, instance, connected, now);
}

bool
restart_has_lost_majority(int instance, svip_ms now)
{
	return context_get()->core.inst[instance].consent.named &&
	       !context_master(instance, now).majority;
}

void
restart_update_wait_for_sentinels(int instance, svip_ms now)
{
	struct restart_check *c = &master_of(instance)->restart;
	bool must_serve =
	    context_holds(instance) && context_get()->set->on_quorum_loss == SET_LOSS_HOLD;
	bool waits = !c->intact && !must_serve && restart_has_lost_majority(instance, now) &&
	             now - c->loaded < RESTART_WAIT_MS;
	/* A shorter wait may be that of a svipd that has just started, and has yet to hear them. */
	bool has_lasted = now - c->loaded > COMPARE_MS;

	c->waited |= slot_of(instance)->restart.awaits_sentinels && !waits && has_lasted;
	slot_of(instance)->restart.awaits_sentinels = waits;
	/* A Redis that was back at once still has the VIP, and takes writes when its pause ends. */
	if (waits && has_lasted && context_holds(instance))
		events_post(.kind = EV_GONE, .instance = instance);
}

bool
restart_is_majority_unconfirmed(int instance, svip_ms now)
{
	const struct core *core = &context_get()->core;
	int answered = 0;

	for (int k = 0; k < core->conf.n_sentinels; k++) {
		const struct view *v = &core->inst[instance].view[k];

		answered += v->valid && v->asked >= master_of(instance)->restart.loaded;
	}
	return answered < core_majority(core) && context_master(instance, now).majority;
}
