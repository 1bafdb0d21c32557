/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that decide how long a stale master waits for its failover. */
#include "restart_fixture.h"

#include "protect/restart_failover.c"

static void
start_stale(void)
{
	restart_start_comparing();
	fixture.state->step = RESTART_STALE;
}

TABLE(restart_await_replacement, start_stale,
    (restart_await_replacement(fixture.state, NOW), fixture.state->step))
{
	ROW(1, "auto-failover has been turned off", fixture.settings.auto_failover = false,
	    result == RESTART_TRUSTED);
	ROW(2, "it is still named", USUAL,
	    result == RESTART_STALE && fixture.effects.dropped_replicas);
	ROW(2, "another master is named", restart_name_other_master(),
	    result == RESTART_STALE && fixture.effects.dropped_replicas);
	ROW(3, "it is still named", restart_wait_for(RESTART_WAIT_MS),
	    result == RESTART_TRUSTED && fixture.effects.noted_loss);
	ROW(3, "it runs on another host, whose node keeps its history",
	    (restart_wait_for(RESTART_WAIT_MS), fixture.state->remote = true),
	    result == RESTART_TRUSTED && fixture.effects.logged && !fixture.effects.noted_loss);
	ROW(3, "another master is named",
	    (restart_wait_for(RESTART_WAIT_MS), restart_name_other_master()),
	    result == RESTART_TRUSTED && !fixture.effects.noted_loss);
}
