/* SPDX-License-Identifier: BSD-2-Clause */
/* Sets how eagerly svipd reconnects to the local Redis. Must send no command. */
#include "reconnect.h"

#include "os/clock.h"
#include "redis/redis_server.h"
#include "runtime/context.h"

void
reconnect_choose(int instance)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[instance];
	/* A Redis that is gone may come back as the master, unless the Sentinels report another. */
	bool awaited = in->redis_gone && in->reason != WHY_OTHER_NAMED;
	/* Reconnect quickly to a former master: it accepts writes as soon as it listens again. */
	bool protected = d->slot[instance].protect.named &&
	                 clock_ms() - d->slot[instance].protect.in_touch <
	                     2 * (svip_ms)d->slot[instance].protect.down_after_ms;
	/* A restart ends a block, and Sentinel may promote that replica until it is set again. */
	bool blocked = d->slot[instance].max_loss.node[d->core.conf.self].blocked;

	redis_server_eager(d->redis, instance,
	    protected || blocked ||
	        (d->set->expedite_ms > 0 && (context_holds(instance) || awaited)));
}
