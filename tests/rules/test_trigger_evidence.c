/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that name a remote master's fault. */
#include "failover/trigger_evidence.c"

#include "trigger_fixture.h"

/* Redis has not answered the Sentinels for this long, and probes of its host have this result. */
static void
lose_redis(svip_ms ms, enum trigger_reach reach)
{
	for (int k = 0; k < 3; k++)
		pings[k].waiting_ms = pings[k].reply_ms = pings[k].pong_ms = (int32_t)ms;
	facts.host = repeat_probe(reach);
}

TABLE(remote_fault, start, remote_fault(&state, view_of(&core, pings, NOW), &facts))
{
	ROW(1, "the host is silent", lose_redis(AFTER_MS, REACH_SILENT),
	    result == TRIGGER_HOST_DOWN);
	ROW(1, "its heartbeats still pass", (lose_redis(AFTER_MS, REACH_SILENT), hear_node(0)),
	    result == TRIGGER_NONE);
	ROW(1, "it has not been silent for long enough", lose_redis(AFTER_MS - 1, REACH_SILENT),
	    result == TRIGGER_NONE);
	REDUNDANT(1, "!exchanges_heartbeats",
	    "host_is_down() needs 1 s or more without an exchange, and liveness_is_deaf() at most 750 ms");
	ROW(2, "it refuses everybody", lose_redis(AFTER_MS, REACH_REFUSED),
	    result == TRIGGER_REDIS_DOWN);
	ROW(2, "it refuses only this node", lose_redis(0, REACH_REFUSED), result == TRIGGER_NONE);
	ROW(2, "expedite-failover is off",
	    (lose_redis(AFTER_MS, REACH_REFUSED), facts.expedite_ms = 0), result == TRIGGER_NONE);
	ROW(2, "it has not refused for long enough",
	    (lose_redis(AFTER_MS, REACH_REFUSED), facts.host.since = NOW - AFTER_MS + 1),
	    result == TRIGGER_NONE);
	ROW(3, "Redis has loaded for long enough",
	    (state.loading = true, state.suspect = NOW - AFTER_MS), result == TRIGGER_REDIS_DOWN);
	ROW(3, "it has only begun to load", (state.loading = true, state.before_load = NOW - 1),
	    result == TRIGGER_NONE);
	ROW(4, "Redis hangs", lose_redis(DOWN_AFTER_MS, REACH_CONNECTED),
	    result == TRIGGER_MASTER_DOWN);
	ROW(4, "Sentinel's timeout has not passed", lose_redis(DOWN_AFTER_MS - 1, REACH_CONNECTED),
	    result == TRIGGER_SVIPD_DOWN);
	ROW(4, "that timeout is unknown",
	    (lose_redis(DOWN_AFTER_MS, REACH_CONNECTED),
	        pings[0].down_after_ms = pings[1].down_after_ms = pings[2].down_after_ms = 0),
	    result == TRIGGER_SVIPD_DOWN);
	ROW(4, "only one Sentinel's shorter timeout has passed",
	    (lose_redis(5000, REACH_CONNECTED), pings[state.sentinel].down_after_ms = 5000),
	    result == TRIGGER_SVIPD_DOWN);
	ROW(5, "the VIP and svipd are silent", USUAL, result == TRIGGER_SVIPD_DOWN);
	ROW(5, "only the VIP is silent", hear_node(0), result == TRIGGER_CANNOT_HOLD);
}
