/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that pause the writes of a local master. */
#include "protect/protect.c"

#include "../unit/view_fixture.h"
#include "table.h"

enum { EPOCH = 5, DOWN_AFTER_MS = 30000, EARLIER = NOW - TIMING_ALONE_MS - 1 };

static struct core core;
static struct view *const views = core.inst[0].view;
static struct sentinel_ping pings[3];
static struct tracker tracker;
static struct protect state;
static struct protect_facts facts;
static struct replacement replacement;
static svip_ms uptime_ms, allowed_ms;

/* All Sentinels name the local master, and all peers are heard. */
static void
start(void)
{
	memset(&core, 0, offsetof(struct core, inst[1]));
	core.conf = (struct core_conf){
		.terms.lease_ms = 2000, .heartbeat_ms = 500, .n_sentinels = 3, .n_nodes = 3
	};
	for (int k = 0; k < 3; k++) {
		views[k] = (struct view){
			.valid = true, .asked = NOW, .epoch = EPOCH, .master = 1, .me = true
		};
		pings[k] = (struct sentinel_ping){ .down_after_ms = DOWN_AFTER_MS };
		core.peer[k] = (struct peer){ .heard = NOW, .echo_us = NOW * 1000 };
	}
	tracker = (struct tracker){ 0 };
	facts = (struct protect_facts){ .connected = true, .tracker = &tracker };
	state = (struct protect){
		.named = true, .epoch = EPOCH, .in_touch = NOW, .down_after_ms = DOWN_AFTER_MS
	};
	replacement = (struct replacement){ 0 };
	uptime_ms = NOW;
	allowed_ms = 100;
}

static void
start_after_partition(void)
{
	start();
	state.reason = PROTECT_ALONE;
	state.back = NOW;
}

static void
miss_sentinels(int n)
{
	for (int k = 0; k < n; k++)
		views[k].asked = EARLIER;
}

static void
miss_peer(void)
{
	core.peer[1] = (struct peer){ .heard = EARLIER, .echo_us = EARLIER * 1000 };
}

TABLE(is_alone, start_after_partition, is_alone(&state, view_of(&core, pings, NOW), &facts))
{
	ROW(1, "the partition goes on",
	    (miss_sentinels(2), miss_peer(), state.in_touch = EARLIER, state.back = 0), result);
	ROW(2, "there was none", (miss_sentinels(2), state.reason = PROTECT_NONE), !result);
	ROW(2, "it ended a while ago", (miss_sentinels(2), state.back -= NEWS_MS), !result);
	ROW(3, "no majority is back", miss_sentinels(2), result);
	ROW(3, "a peer and a Sentinel are missing", (miss_sentinels(1), miss_peer()), result);
	ROW(3, "all peers are back", miss_sentinels(1), !result);
	ROW(3, "all Sentinels are back", miss_peer(), !result);
}

static void
set_pause(svip_ms age_ms, svip_ms length_ms)
{
	state.began = state.sent = NOW - age_ms;
	state.until = state.long_until = state.sent + length_ms;
}

TABLE(is_pause_due, start, is_pause_due(&state, uptime_ms + allowed_ms, uptime_ms))
{
	ROW(1, "none has been sent", USUAL, result);
	/* Later, rule 3 would give the same answer, because time 0 is then long ago. */
	ROW(1, "the connection was lost right after the boot",
	    (uptime_ms = PROTECT_RENEW_MS - 1, state.until = uptime_ms + 100), result);
	REDUNDANT(1, "now >= g->until",
	    "the caller passes an end after now, so rule 2 renews an expired pause");
	ROW(2, "it expires just before the limit", set_pause(50, 100), result);
	ROW(2, "it expires at the limit", set_pause(50, 150), !result);
	ROW(2, "it expires before the limit, but not soon",
	    (set_pause(50, 1000), allowed_ms = 2000), !result);
	ROW(3, "a long one is due", set_pause(PROTECT_RENEW_MS, PROTECT_PAUSE_MS), result);
	ROW(3, "it is not due yet", set_pause(PROTECT_RENEW_MS - 1, PROTECT_PAUSE_MS), !result);
	ROW(3, "a short one is due", set_pause(PROTECT_SHORT_RENEW_MS, PROTECT_SHORT_MS), result);
}

/* The master is being replaced, and the pause for that must end in a second. */
static void
start_moving(void)
{
	start();
	state.reason = PROTECT_MOVING;
	state.since = NOW + 1000 - PROTECT_MOVING_MS;
}

TABLE(renew_or_end_pause, start_moving,
    renew_or_end_pause(&state, view_of(&core, pings, NOW), &replacement))
{
	ROW(1, "a request is pending", (replacement.pending = true, state.rest = NOW + 1),
	    result == PROTECT_PAUSE && state.until == NOW + PROTECT_PAUSE_MS);
	ROW(1, "none is", USUAL, result == PROTECT_PAUSE && state.until == NOW + 1000);
	ROW(1, "one is, but the pause has another reason",
	    (replacement.pending = true, state.reason = PROTECT_SUSPECT),
	    result == PROTECT_PAUSE && state.until == NOW + 1000);
	ROW(2, "the reason is gone", (set_pause(0, 1000), state.reason = PROTECT_NONE),
	    result == PROTECT_RESUME);
	ROW(2, "the limit is reached", state.since -= 1000, result == 0);
	ROW(2, "there is a break", state.rest = NOW + 1, result == 0);
	ROW(3, "it has just been sent", set_pause(0, 1000), result == 0);
	ROW(4, "the master may stay", USUAL,
	    result == PROTECT_PAUSE && state.sent == NOW && state.long_until == NOW + 1000);
	ROW(4, "it has been replaced", replacement.replaced = true,
	    result == PROTECT_PAUSE && state.until == NOW + PROTECT_PAUSE_MS);
}

static void
name_other_master(void)
{
	for (int k = 0; k < 3; k++)
		views[k] =
		    (struct view){ .valid = true, .asked = NOW, .epoch = EPOCH + 1, .master = 2 };
}

/* Writes have been paused for a second, because a Redis that is starting may have lost data. */
static void
suspect_starting_redis(void)
{
	facts.suspect = facts.starting = true;
	state.reason = PROTECT_SUSPECT;
	state.since = NOW - 1000;
}

TABLE(protect_next, start, protect_next(&state, view_of(&core, pings, NOW), &facts))
{
	ROW(1, "it is named for the first time", state = (struct protect){ 0 },
	    state.named && state.epoch == EPOCH && state.in_touch == NOW);
	ROW(1, "it is still named", USUAL, result == 0);
	ROW(1, "another is named, but a Sentinel is failing that over",
	    (name_other_master(), views[0].failing = true), (result & PROTECT_DEMOTE) == 0);
	ROW(2, "it may have lost data", facts.suspect = true, state.reason == PROTECT_SUSPECT);
	ROW(2, "all is well", USUAL, result == 0 && state.reason == PROTECT_NONE);
	ROW(2, "a hung failover has ended", state.hung = true, !state.hung);
	ROW(2, "a new failover goes before a suspicion",
	    (views[0].failing = pings[0].elected = true, facts.suspect = true),
	    state.reason == PROTECT_MOVING);
	ROW(3, "the reason is new", name_other_master(),
	    state.reason == PROTECT_MOVING && state.since == NOW);
	ROW(3, "the reason is old", (start_moving(), name_other_master()), state.since < NOW);
	ROW(3, "a request is pending", (start_moving(), tracker.request.pending_until = NOW + 1),
	    state.since == NOW);
	ROW(3, "Redis is starting", (start_moving(), name_other_master(), facts.starting = true),
	    state.since == NOW);
	ROW(3, "it is starting, and is still named", suspect_starting_redis(), state.since < NOW);
	ROW(3, "it is starting, and is not connected yet",
	    (suspect_starting_redis(), facts.connected = false), state.since == NOW);
	ROW(3, "a cut has ended, in which memory was short", state.lacks_memory = true,
	    !state.lacks_memory);
	ROW(4, "the connection is lost",
	    (name_other_master(), set_pause(0, 1000), facts.connected = false),
	    result == 0 && state.sent == 0);
	ROW(5, "it has been replaced", name_other_master(),
	    result == (PROTECT_PAUSE | PROTECT_DEMOTE));
	ROW(5, "it has been chosen again",
	    (name_other_master(), tracker.seen.elected = NOW, tracker.seen.selects_me = true),
	    result == 0);
	ROW(5, "it may still stay the master", tracker.request.pending_until = NOW + 1,
	    result == PROTECT_PAUSE);
}
