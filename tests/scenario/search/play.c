/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Plays a schedule twice: with svipd and a client at the VIP, and without svipd and with a client
 * that asks the Sentinels. The second run needs no further processes, and so costs little.
 */
#include "search.h"

/* svipd is cautious for its first ten seconds. */
enum { WARM_UP_MS = 8000, FIRST_HOLDER_MS = 300000, CACHE_KEYS = 50000 };

static const struct schedule *schedule;
static struct outcome *outcome;

/*
 * Leaves what the earlier failovers would have left. Each has begun an epoch and a replication id,
 * and a Redis remembers only the id before its present one. A full resynchronisation has written a
 * dump even on a host that persists nothing.
 */
static void
recall_moves(void)
{
	unsigned previous_id = fake_replication_new_id(), forgotten_id = fake_replication_new_id();

	EACH_HOST(h)
	{
		struct redis *r = &world->redis[h];

		world->sentinel[h].current_epoch = world->sentinel[h].config_epoch =
		    schedule->moves;
		if (!has_redis(schedule, h))
			continue;
		r->data.previous_id = previous_id;
		r->data.second_offset = fake_redis_last(r)->offset + 1;
		r->has_dump = true;
		if (schedule->no_offset)
			r->snapshot.id = 0;
		else if (schedule->moves_since_snapshot > 0)
			r->snapshot.id =
			    schedule->moves_since_snapshot == 1 ? previous_id : forgotten_id;
	}
}

/* Does what CONFIG SET and CONFIG REWRITE would. The files of the former setting stay. */
static void
change_persistence(int unused)
{
	world_record("== the persistence settings change");
	EACH_HOST(h)
	{
		struct redis *r = &world->redis[h];
		bool had_aof = r->aof;

		r->has_dump |= r->save_ms > 0 && schedule->changed_hosts & BIT(h);
		persist(h, schedule->disk[h]);
		if (r->aof && !had_aof)
			fake_persistence_rewrite_aof(r);
	}
}

void
prepare_redis(const struct schedule *s, int h)
{
	struct redis *r = &world->redis[h];

	persist(h, s->changed_hosts & BIT(h) ? s->former_disk : s->disk[h]);
	/* Sentinel breaks a tie by the run id, and must do so alike in both runs. */
	r->run_id_seed = ((unsigned)s->seed * REDIS_HOSTS + (unsigned)h) * 2 + 1;
	r->min_replicas = s->min_replicas;
	r->priority = r->file.priority = s->priority[h];
	r->load_ms = s->load_ms;
	r->estimates_offset = s->estimates_offset;
	r->forgets_offset = s->forgets_offset;
	r->diskless = s->diskless;
	r->syncs_by_disk = s->syncs_by_disk;
	if (s->syncs_by_disk) /* the save and the transfer */
		r->transfer_ms = s->load_ms / 2;
	r->final_save_ms = s->shutdown.final_save_ms;
	if (s->shutdown.skips_replicas)
		r->shutdown_timeout_s = 0;
	r->backlog_bytes = s->backlog_bytes;
	r->backlog_ttl_s = s->backlog_ttl_s;
}

static void
prepare(void)
{
	if (schedule->moves > 0)
		recall_moves();
	EACH_HOST(h)
	{
		prepare_redis(schedule, h);
		if (schedule->unlike_from_start)
			make_unlike(schedule, h);
	}
	if (schedule->odd_down_after_ms > 0)
		world->sentinel[schedule->odd_sentinel].down_after_ms = schedule->odd_down_after_ms;
	world->client[0].ttl_ms = SESSION_MS;
	outcome = ledger_open(schedule);
}

static void
begin_workload(const struct schedule *s)
{
	world->client[0].workload = s->workload;
	if (s->cache_ttl_ms > 0)
		add_expiring_keys(A, CACHE_KEYS, WARM_UP_MS / 2 + s->cache_ttl_ms);
	if (s->bypass) {
		struct client *c = add_client();

		c->asks_sentinels = c->eager = true;
		c->workload = s->workload;
		c->ttl_ms = SESSION_MS;
	}
}

/* Returns whether the cluster has recovered in the end. */
static bool
play(const struct schedule *s, bool with_svipd)
{
	unsigned witness = s->witness ? BIT(C) : 0;
	bool recovered;

	schedule = s;
	start(.seed = s->seed ^ s->shift << 24, .hosts = s->hosts, .no_redis = witness,
	    .no_svipd = witness, .manual = !s->auto_failover, .conf = describe_settings(s, "\n"),
	    .cold = !with_svipd, .down_after_ms = s->down_after_ms,
	    .failover_timeout_ms = s->failover_timeout_ms, .names = s->names,
	    .sentinel_names = s->sentinel_names,
	    .keys = s->workload == APPENDS ? LARGE_KEYS
	            : s->unlike_from_start ? OVERFLOW_KEYS
	                                   : 0,
	    .ttl_ms = s->workload == SESSIONS ? SESSION_MS : 0,
	    .workload = s->workload == DELETES || s->workload == IDLES ? INSERTS : s->workload,
	    .before = prepare);
	world->client[0].asks_sentinels = !with_svipd;
	if (!with_svipd) {
		world_record("== the same schedule with Sentinel alone");
		run(4000);
	}
	while (with_svipd && holder() != A) {
		CHECK(elapsed() < FIRST_HOLDER_MS);
		run(1000);
	}
	if (s->changed_hosts != 0) {
		int early_ms = MAX(s->changed_ago_ms - WARM_UP_MS, 0);

		world_after((early_ms + WARM_UP_MS - s->changed_ago_ms) * INT64_C(1000),
		    change_persistence, 0);
		run(early_ms);
	}
	run(WARM_UP_MS / 2);
	begin_workload(s);
	run(WARM_UP_MS / 2);
	mark();
	outcome->outage_ms = outcome->unattended_ms = 0;
	if (events_play(s, outcome, with_svipd)) {
		rule_survivors_recover(s, with_svipd);
		events_end_all();
	}
	recovered = rule_ends_well(s, with_svipd);
	ledger_close();
	return recovered;
}

const struct outcome *
play_alone(const struct schedule *s)
{
	play(s, false);
	return outcome;
}

void
play_schedule(const struct schedule *s)
{
	struct outcome with, alone;
	bool recovered;

	rule_ready_open();
	recovered = play(s, true);
	with = *outcome;
	verdict_measure(&with);
	for (const struct takeover *t = with.takeover; t < with.takeover + with.n_takeovers; t++) {
		rule_most_data(s, t);
		rule_bound(s, t);
	}
	rule_restart(s, &with);
	rule_paused(s, &with);
	rule_ready_events(s, &with);
	if (recovered && verdict_wanted(TRUTH)) {
		rule_true_history(s, &with);
		if (!s->unlike_from_start)
			rule_ready_again(s);
	}
	if (!verdict_wanted(NO_HARM))
		return;
	alone = *play_alone(s);
	rule_no_harm(s, &with, &alone);
	verdict_compare(&with, &alone);
}
