/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that begin and end a block by max-data-loss. */
#include "priority/max_loss.c"

#include "table.h"

enum { LINEAGE = 1, NEW_LINEAGE = 3, EPOCH = 7, LIMIT_MS = 6000, KEYS = 9 };

static struct timeline timeline;
static struct master_view view;
static struct dataset data;
static struct max_loss_block block;
static uint64_t keys_of_master;

/* The master's offset always equals the time. A blocked replica is back within the limit. */
static void
start(void)
{
	timeline = (struct timeline){ 0 };
	for (svip_ms at = NOW - 20000; at <= NOW; at += TIMELINE_POLL_MS)
		timeline_add(&timeline, EPOCH, &(struct position){ LINEAGE, (uint64_t)at }, at);
	view = (struct master_view){ .majority = true, .epoch = EPOCH, .well = true, .alive = NOW };
	data = (struct dataset){ .at = { LINEAGE, NOW - LIMIT_MS / 2 }, .keys = KEYS };
	block = (struct max_loss_block){ .is_required = true,
		.within = true,
		.limit_ms = LIMIT_MS,
		.lack.ms = 2 * LIMIT_MS,
		.trace = {
		    .seen = true, .compared = true, .offset = data.at.offset, .keys = KEYS } };
	timeline_locate(&timeline, &data.at, NOW, &block.trace.cutoff);
	keys_of_master = KEYS;
}

TABLE(shows_reload, start, shows_reload(&block.trace, keys_of_master, &data))
{
	ROW(1, "it is loading", data.loading = true, result);
	ROW(1, "it has no offset", data.at.offset = 0, result);
	ROW(2, "it has lost a key", data.keys--, result);
	ROW(2, "its master has deleted a key", (data.keys--, data.at.offset++), !result);
	ROW(2, "it has kept its keys", USUAL, !result);
	REDUNDANT(2, "t->seen", "t->keys is 0 until the Redis has been seen");
	ROW(3, "it has never been compared", block.trace.compared = false, result);
	ROW(3, "it has been compared", USUAL, !result);
	ROW(3, "it cannot be compared yet",
	    (block.trace.compared = false, keys_of_master = UINT64_MAX), !result);
}

TABLE(may_end_block, start, may_end_block(&block, &timeline, &view, &data, LIMIT_MS, NOW))
{
	ROW(1, "it is the master", data.master = view.me = true, result);
	ROW(1, "it follows a master without samples",
	    (view.epoch++, block.within = false, block.follows_since = NOW - HEARD_MS), result);
	ROW(2, "writes have been discarded", timeline.lost_to = NOW, result);
	ROW(2, "none have been discarded since the last decision",
	    block.lost_to = timeline.lost_to = NOW, !result);
	ROW(2, "the replica is older than all samples",
	    (timeline.lost_to = NOW, block.within = false, data.at.offset = 1,
	        timeline_locate(&timeline, &data.at, NOW, &block.trace.cutoff)),
	    !result);
	ROW(3, "waiting would lose more", (block.within = false, block.futile = true), result);
	ROW(4, "it lacks too much of a dead master", (block.within = false, view.down = true),
	    !result);
	ROW(5, "the master is down", view.down = true, result);
	ROW(5, "the limit was lower", block.limit_ms--, result);
	ROW(6, "it still lags", USUAL, !result);
	ROW(6, "it has caught up", data.at.offset = NOW, result);
}

static void
fall_behind(void)
{
	data.at.offset = NOW - 2 * LIMIT_MS;
}

static void
follow_unsampled_master(void)
{
	view.epoch++;
	data.at.replid = NEW_LINEAGE;
	data.linked = true;
	block.follows_since = NOW - HEARD_MS;
}

static void
catch_up(void)
{
	data.linked = true;
	data.at.offset = NOW;
}

TABLE(max_loss_judge, start,
    (max_loss_judge(&block, &timeline, &view, &data, LIMIT_MS, NOW), block.is_required))
{
	ROW(1, "it has come within the limit", block.within = false, block.within);
	ROW(2, "it has caught up", data.at.offset = NOW, !result);
	ROW(2, "writes have been discarded", timeline.lost_to = NOW,
	    !result && block.lost_to == NOW);
	ROW(3, "it lacks too much", (block.is_required = false, fall_behind()), result);
	ROW(3, "it does so even without the discarded writes",
	    (fall_behind(), timeline.lost_from = NOW - 1000, timeline.lost_to = NOW), result);
	ROW(4, "it is within the limit", USUAL, result && block.lack.ms == 0);
	ROW(4, "it is beyond the limit", fall_behind(), result && block.lack.ms > LIMIT_MS);
	ROW(4, "the block ends without a measurement", follow_unsampled_master(),
	    !result && !block.within && block.lack.ms == 0);
	ROW(5, "it is in step", catch_up(), block.calm);
	ROW(5, "its link has just broken", (catch_up(), data.linked = false), !block.calm);
	ROW(5, "it lags within the limit", (data.linked = true, block.is_required = false),
	    !result && !block.calm);
	ROW(5, "it is blocked, and cannot be measured",
	    (timeline = (struct timeline){ 0 }, data.linked = true), result && !block.calm);
}
