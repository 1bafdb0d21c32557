/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that decide whether a restarted master has lost data. */
#include "restart_fixture.h"

#include "protect/restart_compare.c"

static struct replica *const answer = &fixture.survey.answer[0];

static void
lose_majority(void)
{
	context_get()->core.inst[0].view[0].valid = false;
}

/* The master has loaded an old snapshot, and was started this long before its replica. */
static void
restore_backup(svip_ms head_start_ms)
{
	slot_of(0)->restart.data.now =
	    (struct dataset){ .at.replid = NEW_LINEAGE, .fork = { OLD_LINEAGE, 500 }, .keys = 5 };
	slot_of(0)->redis.save = DURABILITY_SNAPSHOT;
	answer->data.keys = 9;
	fixture.state->started = restart_estimate_start(&answer->data) - head_start_ms;
}

/* The first replica has data. By its note, a second one has reached this offset. */
static void
add_loading_replica(uint64_t offset)
{
	static const struct svip_host host = { "10.0.0.13", 6379 };
	struct survey_sentinel *sentinel = &fixture.survey.sentinel[0];

	answer->data.keys = 9;
	sentinel->replica[sentinel->n_replicas++] =
	    (struct replication_candidate){ .host = host, .priority = 100 };
	fixture.survey.answer[fixture.survey.n_answers++] = (struct replica){ .listed.host = host,
		.answered = true,
		.durability = DURABILITY_SNAPSHOT,
		.data = { .loading = true, .past.at = { OLD_LINEAGE, offset } } };
}

static void
start_beside_blocked_replica(void)
{
	context_get()->core.started = NOW;
	answer->data.keys = 9;
	answer->data.priority_0 = true;
}

static void
lose_sentinels_with_redis(void)
{
	restart_wait_for(COMPARE_MS + 1);
	fixture.state->loaded = NOW - COMPARE_MS - 1;
	context_get()->core.inst[0].view[0].asked = fixture.state->loaded - 1;
	fixture.survey.sentinel[0].listed = false;
}

TABLE(restart_compare_with_replicas, restart_start_comparing,
    (restart_compare_with_replicas(fixture.state), fixture.state->step))
{
	ROW(1, "the replica is still loading",
	    (answer->data.loading = true, restart_wait_for(PLAN_PATIENCE_MS)),
	    result == RESTART_COMPARING);
	ROW(1, "it has finished loading", USUAL,
	    result == RESTART_TRUSTED && !fixture.effects.logged);
	ROW(1, "it is loading, but the master was empty before",
	    answer->data.loading = slot_of(0)->restart.data.was_empty = true,
	    result == RESTART_TRUSTED && !fixture.effects.logged);
	ROW(2, "svipd has just started, and the replica is blocked", start_beside_blocked_replica(),
	    result == RESTART_COMPARING && slot_of(0)->restart.data.has_blocked);
	ROW(2, "svipd has heard its peers",
	    (start_beside_blocked_replica(), context_get()->core.started = 0),
	    result == RESTART_STALE);
	ROW(2, "the replica has no data", (start_beside_blocked_replica(), answer->data.keys = 0),
	    result == RESTART_TRUSTED);
	ROW(2, "the master has old data, which the replicas could copy",
	    (start_beside_blocked_replica(), restore_backup(0)), result == RESTART_STALE);
	ROW(3, "the replica has data", answer->data.keys = 9,
	    result == RESTART_STALE && fixture.effects.released &&
	        fixture.effects.dropped_replicas);
	ROW(3, "it has none", USUAL, result == RESTART_TRUSTED);
	ROW(3, "it has more, but the master was started first", restore_backup(HEAD_START_MS + 1),
	    result == RESTART_TRUSTED && fixture.effects.logged);
	ROW(3, "both were started together", restore_backup(HEAD_START_MS),
	    result == RESTART_STALE);
	ROW(3, "the master was started first, but is empty",
	    (restore_backup(HEAD_START_MS + 1), slot_of(0)->restart.data.now.started_empty = true),
	    result == RESTART_STALE);
	ROW(3, "it was started first, but svipd has samples",
	    (restore_backup(HEAD_START_MS + 1), slot_of(0)->restart.data.needed = answer->data.at),
	    result == RESTART_STALE);
	ROW(3, "a replica that has got further is still loading", add_loading_replica(901),
	    result == RESTART_COMPARING);
	ROW(3, "that replica has not got so far", add_loading_replica(899),
	    result == RESTART_STALE);
	ROW(3, "it has, but another master is named",
	    (add_loading_replica(901), restart_name_other_master()), result == RESTART_STALE);
	ROW(4, "no Sentinel answers", lose_majority(), result == RESTART_COMPARING);
	ROW(4, "that has lasted", (lose_majority(), restart_wait_for(RESTART_YOUNG_S * 1000 + 1)),
	    result == RESTART_POSTPONED);
	ROW(5, "it may be starting", answer->answered = false, result == RESTART_COMPARING);
	ROW(5, "its time is up", (answer->answered = false, restart_wait_for(PLAN_PATIENCE_MS)),
	    result == RESTART_TRUSTED);
	ROW(5, "another master is named", (answer->answered = false, restart_name_other_master()),
	    result == RESTART_TRUSTED);
	ROW(5, "no replica is late", USUAL, result == RESTART_TRUSTED);
	ROW(6, "a query is pending", fixture.survey.asking = true, result == RESTART_COMPARING);
	ROW(6, "its time is up", (fixture.survey.asking = true, restart_wait_for(COMPARE_MS + 1)),
	    result == RESTART_TRUSTED);
	ROW(6, "another master is named",
	    (fixture.survey.asking = true, restart_name_other_master()), result == RESTART_TRUSTED);
	ROW(6, "all queries are answered", USUAL, result == RESTART_TRUSTED);
	ROW(7, "the last answers are from before the restart", lose_sentinels_with_redis(),
	    result == RESTART_COMPARING);
	ROW(7, "the master is intact", (lose_sentinels_with_redis(), fixture.state->intact = true),
	    result == RESTART_TRUSTED);
	ROW(7, "the master is on another host",
	    (lose_sentinels_with_redis(), fixture.state->remote = true), result == RESTART_TRUSTED);
	ROW(7, "the replicas have been listed since",
	    (lose_sentinels_with_redis(), fixture.survey.sentinel[0].listed = true),
	    result == RESTART_TRUSTED);
	ROW(7, "the Sentinel answers, but lists no replicas",
	    (lose_sentinels_with_redis(), context_get()->core.inst[0].view[0].asked = NOW),
	    result == RESTART_TRUSTED);
	ROW(8, "the replica has no more data", USUAL,
	    result == RESTART_TRUSTED && !fixture.effects.logged);
	ROW(8, "it has more, but has priority 0",
	    (answer->data.keys = 9, fixture.survey.sentinel[0].replica[0].priority = 0),
	    result == RESTART_TRUSTED && fixture.effects.logged);
}
