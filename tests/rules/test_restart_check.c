/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that decide whether a restarted master may serve. */
#define auto_failover_soon fake_restart_failover_soon
#define clock_ms fake_restart_clock_ms
#define context_may_be_replaced fake_restart_may_be_replaced
#define events_take fake_restart_events_take
#define host_names_last fake_restart_host_names_last
#define log_fields fake_restart_log_fields
#define move_log_restart_lost fake_restart_note_loss
#define redis_server_drop_replicas fake_restart_drop_replicas
#define redis_server_poll fake_restart_poll
#define sample_request fake_restart_sample_request
#define sample_request_full fake_restart_sample_request_full
#define survey_read fake_restart_survey_read
#define survey_sentinel fake_restart_survey_sentinel
#include "protect/restart_check.c"

#include "table.h"

enum { OLD_LINEAGE = 1, NEW_LINEAGE = 3 };

static struct settings settings;
static struct survey survey;
static struct replica *const answer = &survey.answer[0];
static struct restart_check *state;
static bool says_master, failover_runs;
static struct effects {
	bool logged, released, dropped_replicas, noted_loss;
} effects;

/* ---- in place of the clock and of I/O ---- */

void
auto_failover_soon(void)
{
}

svip_ms
clock_ms(void)
{
	return NOW;
}

bool
context_may_be_replaced(int instance)
{
	return failover_runs;
}

void
events_take(const struct core_event *event)
{
	effects.released = event->kind == EV_GONE;
}

int
host_names_last(const char *name, const struct svip_addr **addr)
{
	return 0;
}

void
log_fields(enum set_loglevel level, const struct log_field *field, int n, const char *fmt, ...)
{
	effects.logged = true;
}

void
move_log_restart_lost(int instance, uint64_t keys_left, uint64_t keys_before)
{
	effects.noted_loss = true;
}

int
redis_server_drop_replicas(struct redis_server *redis, int instance)
{
	effects.dropped_replicas = true;
	return 0;
}

void
redis_server_poll(struct redis_server *redis, int instance)
{
}

int
sample_request(int instance, svip_ms after, redis_server_told *told)
{
	return 0;
}

int
sample_request_full(int instance, redis_server_told *told)
{
	return 0;
}

struct survey *
survey_read(int instance, enum survey_user user, const struct replication_info *info, svip_ms now)
{
	return &survey;
}

const struct replication_sentinel *
survey_sentinel(int sentinel)
{
	return NULL;
}

/* ---- the tables ---- */

/* The only Sentinel names the local master, which has restarted empty. Its replica is empty too. */
static void
start_comparing(void)
{
	static const struct svip_host host = { "10.0.0.12", 6379 };
	static struct set_instance conf;
	struct context *d = context_get();

	settings = (struct settings){ .auto_failover = true, .n_nodes = 2, .n_sentinels = 1 };
	d->set = &settings;
	d->loop = ev_default_loop(0); /* it never runs */
	memset(&d->core, 0, offsetof(struct core, inst[1]));
	d->core.conf = (struct core_conf){ .terms.lease_ms = 2000, .n_nodes = 2, .n_sentinels = 1 };
	d->core.inst[0].view[0] =
	    (struct view){ .valid = true, .me = true, .asked = NOW, .master = 1 };
	d->core.inst[0].redis_gone = true;
	d->core.master[0][0] = (struct svip_host){ "10.0.0.11", 6379 };
	d->slot[0] = (struct slot){ .conf = &conf,
		.restart.data.now = { .at.replid = NEW_LINEAGE, .started_empty = true } };
	survey = (struct survey){ .majority = 1,
		.n_sentinels = 1,
		.n_answers = 1,
		.sentinel[0] = { .listed = true,
		    .n_replicas = 1,
		    .replica[0] = { .host = host, .priority = 100 } } };
	*answer = (struct replica){
		.listed.host = host, .answered = true, .data.at = { OLD_LINEAGE, 900 }
	};
	master_clear(0);
	state = &master_of(0)->restart;
	*state = (struct restart_check){ .step = RESTART_COMPARING, .since = NOW, .hopeful = NOW };
	effects = (struct effects){ 0 };
	says_master = true;
	failover_runs = false;
}

static void
name_other_master(void)
{
	context_get()->core.inst[0].view[0].me = false;
	slot_of(0)->trigger.node = 1;
}

static void
lose_majority(void)
{
	context_get()->core.inst[0].view[0].valid = false;
}

static void
wait_for(svip_ms ms)
{
	state->since = state->hopeful = NOW - ms;
}

/* The master has loaded an old snapshot, and was started this long before its replica. */
static void
restore_backup(svip_ms head_start_ms)
{
	slot_of(0)->restart.data.now =
	    (struct dataset){ .at.replid = NEW_LINEAGE, .fork = { OLD_LINEAGE, 500 }, .keys = 5 };
	slot_of(0)->redis.save = DURABILITY_SNAPSHOT;
	answer->data.keys = 9;
	state->started = estimate_start(&answer->data) - head_start_ms;
}

static void
lose_sentinels_with_redis(void)
{
	wait_for(COMPARE_MS + 1);
	state->loaded = NOW - COMPARE_MS - 1;
	context_get()->core.inst[0].view[0].asked = state->loaded - 1;
	survey.sentinel[0].listed = false;
}

TABLE(compare_with_replicas, start_comparing, (compare_with_replicas(0), state->step))
{
	ROW(1, "the replica has data", answer->data.keys = 9,
	    result == RESTART_STALE && effects.released && effects.dropped_replicas);
	ROW(1, "it has none", USUAL, result == RESTART_TRUSTED);
	ROW(1, "it has more, but the master was started first", restore_backup(HEAD_START_MS + 1),
	    result == RESTART_TRUSTED && effects.logged);
	ROW(1, "both were started together", restore_backup(HEAD_START_MS),
	    result == RESTART_STALE);
	ROW(1, "the master was started first, but is empty",
	    (restore_backup(HEAD_START_MS + 1), slot_of(0)->restart.data.now.started_empty = true),
	    result == RESTART_STALE);
	ROW(1, "it was started first, but svipd has samples",
	    (restore_backup(HEAD_START_MS + 1), slot_of(0)->restart.data.needed = answer->data.at),
	    result == RESTART_STALE);
	ROW(2, "it is still loading", (answer->data.loading = true, wait_for(PLAN_PATIENCE_MS)),
	    result == RESTART_COMPARING);
	ROW(2, "it has finished loading", USUAL, result == RESTART_TRUSTED && !effects.logged);
	ROW(2, "it is loading, but the master was empty before",
	    answer->data.loading = slot_of(0)->restart.data.was_empty = true,
	    result == RESTART_TRUSTED && !effects.logged);
	ROW(3, "no Sentinel answers", lose_majority(), result == RESTART_COMPARING);
	ROW(3, "that has lasted", (lose_majority(), wait_for(YOUNG_S * 1000 + 1)),
	    result == RESTART_POSTPONED);
	ROW(4, "it may be starting", answer->answered = false, result == RESTART_COMPARING);
	ROW(4, "its time is up", (answer->answered = false, wait_for(PLAN_PATIENCE_MS)),
	    result == RESTART_TRUSTED);
	ROW(4, "another master is named", (answer->answered = false, name_other_master()),
	    result == RESTART_TRUSTED);
	ROW(4, "no replica is late", USUAL, result == RESTART_TRUSTED);
	ROW(5, "a query is pending", survey.asking = true, result == RESTART_COMPARING);
	ROW(5, "its time is up", (survey.asking = true, wait_for(COMPARE_MS + 1)),
	    result == RESTART_TRUSTED);
	ROW(5, "another master is named", (survey.asking = true, name_other_master()),
	    result == RESTART_TRUSTED);
	ROW(5, "all queries are answered", USUAL, result == RESTART_TRUSTED);
	ROW(6, "the last answers are from before the restart", lose_sentinels_with_redis(),
	    result == RESTART_COMPARING);
	ROW(6, "the master is intact", (lose_sentinels_with_redis(), state->intact = true),
	    result == RESTART_TRUSTED);
	ROW(6, "the replicas have been listed since",
	    (lose_sentinels_with_redis(), survey.sentinel[0].listed = true),
	    result == RESTART_TRUSTED);
	ROW(6, "the Sentinel answers, but lists no replicas",
	    (lose_sentinels_with_redis(), context_get()->core.inst[0].view[0].asked = NOW),
	    result == RESTART_TRUSTED);
	ROW(7, "the replica has no more data", USUAL, result == RESTART_TRUSTED && !effects.logged);
	ROW(7, "it has more, but has priority 0",
	    (answer->data.keys = 9, survey.sentinel[0].replica[0].priority = 0),
	    result == RESTART_TRUSTED && effects.logged);
}

static void
start_stale(void)
{
	start_comparing();
	state->step = RESTART_STALE;
}

/* Sentinel knows the master by a name that has no address yet, and may be this host's. */
static void
name_unresolved_master(void)
{
	context_get()->core.inst[0].view[0].me = false;
	context_get()->core.master[0][0] = (struct svip_host){ "redis.invalid", 6379 };
	slot_of(0)->trigger.node = -1;
}

TABLE(await_replacement, start_stale, (await_replacement(0, NOW), state->step))
{
	ROW(1, "auto-failover has been turned off", settings.auto_failover = false,
	    result == RESTART_TRUSTED);
	ROW(2, "it is still named", USUAL, result == RESTART_STALE && effects.dropped_replicas);
	ROW(2, "another master is named", name_other_master(),
	    result == RESTART_STALE && !effects.dropped_replicas);
	ROW(2, "it may be named by a host name", name_unresolved_master(),
	    result == RESTART_STALE && effects.dropped_replicas);
	ROW(3, "it is still named", wait_for(STALE_MS),
	    result == RESTART_TRUSTED && effects.noted_loss);
	ROW(3, "another master is named", (wait_for(STALE_MS), name_other_master()),
	    result == RESTART_TRUSTED && !effects.noted_loss);
}

static void
start_unchecked(void)
{
	start_comparing();
	state->step = RESTART_UNCHECKED;
}

TABLE(restart_check_role, start_unchecked, restart_check_role(0, says_master))
{
	ROW(1, "it is a replica", says_master = false, result && state->step == RESTART_TRUSTED);
	ROW(1, "it has been promoted", (state->step = RESTART_TRUSTED, state->replica = true),
	    result);
	ROW(1, "auto-failover is off", settings.auto_failover = false, result);
	ROW(1, "it has been promoted right after a load",
	    (restart_check_role(0, false), restart_check_loading(0)), result && !state->loading);
	ROW(2, "the connection is new", USUAL, !result && state->step == RESTART_READING);
	ROW(2, "it has failed the check", state->step = RESTART_STALE, !result);
	ROW(3, "Sentinel is replacing it", (state->step = RESTART_TRUSTED, failover_runs = true),
	    !result && slot_of(0)->restart.withheld);
	ROW(3, "nobody is", state->step = RESTART_TRUSTED, result);
}
