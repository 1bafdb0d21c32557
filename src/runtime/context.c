/* SPDX-License-Identifier: BSD-2-Clause */
/* Owns the main process's global state. Depends on none of the files that use it. */
#include "context.h"

#include "os/clock.h"

static struct context state;

struct context *
context_get(void)
{
	return &state;
}

bool
context_holds(int instance)
{
	const struct instance *in = &state.core.inst[instance];

	return core_holds(&state.core, in) && clock_ms() < in->lease_end;
}

bool
context_holds_any(void)
{
	CORE_EACH(i, &context_get()->core) {
		if (context_holds(i))
			return true;
	}
	return false;
}

struct master_view
context_master(int instance, svip_ms now)
{
	return master_view_read(&state.core, state.set, instance, &state.slot[instance].names,
	    state.slot[instance].ping, now);
}

bool
context_may_be_replaced(int instance)
{
	struct master_view m = context_master(instance, clock_ms());

	return tracker_may_replace_me(&state.slot[instance].tracker, &m);
}
