/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The times of auto-failover that depend on each other. A master that is cut off must notice that,
 * and pause its writes, before any peer replaces it:
 *
 *   0           TIMING_POLL_MS ...    TIMING_ALONE_MS        TIMING_NO_REPLY_MS
 *   cut off     polls fail            writes are paused      a peer may request a failover
 *
 * These times are the same for all settings. So with auto-failover, svipd polls and sends
 * heartbeats at least as often as they require, whatever `lease`, `poll` and `heartbeat` say.
 */
#ifndef UTIL_TIMING_H
#define UTIL_TIMING_H

#include <svip/settings.h>

enum {
	/*
	 * Writes are paused once the master's node has heard neither a majority of the Sentinels
	 * nor all peers for this long.
	 */
	TIMING_ALONE_MS = 1000,
	/* The longest intervals with which two polls, and two heartbeats, fall into that time. */
	TIMING_POLL_MS = TIMING_ALONE_MS * 2 / 5,
	TIMING_HEARTBEAT_MS = TIMING_ALONE_MS / 2,
	/*
	 * A master or a node counts as silent after this long. Sentinel pings once a second, so a
	 * healthy master's last reply is never this old.
	 */
	TIMING_NO_REPLY_MS = TIMING_ALONE_MS + TIMING_HEARTBEAT_MS,
};

/* These two return the intervals at which this node really polls, and sends heartbeats. */
static inline svip_ms
timing_poll_ms(const struct settings *set)
{
	return set->auto_failover ? min_ms(set->poll_ms, TIMING_POLL_MS) : set->poll_ms;
}

static inline svip_ms
timing_heartbeat_ms(const struct settings *set)
{
	return set->auto_failover ? min_ms(set->heartbeat_ms, TIMING_HEARTBEAT_MS)
	                          : set->heartbeat_ms;
}

#endif
