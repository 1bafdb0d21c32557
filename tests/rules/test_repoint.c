/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that decide whether the local Redis gets REPLICAOF. */
#define clock_ms fake_repoint_clock_ms
#define host_names_resolve fake_repoint_resolve
#define log_fields fake_repoint_log_fields
#define redis_server_demote fake_repoint_demote
#define survey_read fake_repoint_survey_read
#include "protect/repoint.c"

#include "table.h"

enum { OLD_MASTER = 11, NEW_MASTER = 13, STRANGER = 15 }; /* ids of hosts */
enum { OTHER_LINEAGE = 3 };

static const struct svip_host old_host = { "10.0.0.11", 6379 }, new_host = { "10.0.0.12", 6379 };

static struct settings settings;
static struct survey survey;
static struct master_view view;
static struct replication_info local_info, master_info;
static struct dataset master_data;
static struct repoint *state;
static struct sample *sample;
static bool is_replaced, is_permitted, keeps_backlog, was_repointed, is_resolving;
static const struct replication_info *master_answer;

svip_ms
clock_ms(void)
{
	return NOW;
}

bool
host_names_resolve(struct svip_host *host)
{
	return !is_resolving;
}

void
log_fields(enum set_loglevel level, const struct log_field *field, int n, const char *fmt, ...)
{
}

int
redis_server_demote(struct redis_server *redis, int instance, const struct svip_host *to)
{
	was_repointed = svip_host_same(to, &new_host);
	return 0;
}

struct survey *
survey_read(int instance, enum survey_user user, const struct replication_info *info, svip_ms now)
{
	return &survey;
}

/* The local replica has missed a failover. It could resynchronise partially with the new master. */
static void
start(void)
{
	struct context *d = context_get();

	settings = (struct settings){ .auto_failover = true, .n_nodes = 3 };
	d->set = &settings;
	memset(&d->core, 0, offsetof(struct core, inst[1]));
	d->slot[0] = (struct slot){ .redis.role = ROLE_REPLICA };
	view = (struct master_view){
		.core = &d->core, .in = d->core.inst, .now = NOW, .majority = true, .id = NEW_MASTER
	};
	survey = (struct survey){ .own = { "10.0.0.13", 6379 },
		.n_sentinels = 1,
		.sentinel[0] = { .listed = true,
		    .confirms = true,
		    .n_replicas = 1,
		    .replica[0].host = old_host } };
	local_info = (struct replication_info){
		.id = "old", .offset = 900, .keys = 9, .upstream = old_host
	};
	master_info = (struct replication_info){ .master = true,
		.id = "new",
		.offset = 950,
		.previous_id = "old",
		.promoted_at = 900,
		.backlog_from = 1 };

	master_clear(0);
	master_of(0)->roster.master.answer.listed.host = new_host;
	state = &master_of(0)->repoint;
	*state = (struct repoint){ .follows = OLD_MASTER,
		.origin = ORIGIN_SENTINEL,
		.named = NEW_MASTER,
		.former = OLD_MASTER,
		.repair = { .since = NOW - TURN_MS, .began = NOW } };
	sample = &master_of(0)->sampler.last;
	*sample = (struct sample){ .asked = NOW, .upstream = OLD_MASTER };
	dataset_read(&sample->data, &local_info);
	is_permitted = true;
	is_replaced = was_repointed = is_resolving = false;
	master_answer = &master_info;
}

static void
make_local_master(void)
{
	slot_of(0)->redis.role = ROLE_MASTER;
	sample->upstream = 0;
}

TABLE(track_and_assess_upstream, start, track_and_assess_upstream(&view, is_replaced))
{
	ROW(1, "there is no majority", view.majority = false, !result);
	ROW(1, "it names the local Redis", view.me = true, !result);
	ROW(1, "it has just named another", (state->named = OLD_MASTER, state->former = 0),
	    result && state->former == OLD_MASTER);
	ROW(2, "a master has been replaced", (make_local_master(), is_replaced = true), result);
	ROW(2, "a master has not been replaced", make_local_master(),
	    !result && state->origin == ORIGIN_SENTINEL);
	ROW(3, "it follows the old master", USUAL, result);
	ROW(3, "it follows the new master", sample->upstream = NEW_MASTER, !result);
	ROW(3, "an operator has repointed it", sample->upstream = STRANGER, !result);
	ROW(3, "its INFO has not been read yet", *sample = (struct sample){ 0 }, !result);
}

TABLE(is_repointing_due, start,
    is_repointing_due(&state->repair, slot_of(0), &view, &sample->data, is_permitted))
{
	ROW(1, "Sentinel still has time", state->repair.since++, !result);
	ROW(2, "it follows a Redis on purpose", state->repair.elsewhere = true, !result);
	ROW(2, "it is loading", sample->data.loading = true, !result);
	ROW(3, "svipd may not act, and has reported it",
	    (is_permitted = false, slot_of(0)->stranded_since = NOW), !result);
	ROW(3, "svipd may not act, and has yet to report it", is_permitted = false, result);
	ROW(3, "svipd may act, and has reported it", slot_of(0)->stranded_since = NOW, result);
	ROW(4, "a failover is running", slot_of(0)->tracker.seen.elected = NOW, !result);
	ROW(4, "none is", USUAL, result);
}

TABLE(
    is_survey_sufficient, start, is_survey_sufficient(&state->repair, master_answer, &survey, NOW))
{
	ROW(1, "the master is a replica", master_info.master = false, !result);
	ROW(1, "the master is loading", master_info.loading = true, !result);
	ROW(1, "the master has not answered", master_answer = NULL, !result);
	ROW(2, "Sentinel does not list the local Redis", survey.own.port = 0, !result);
	ROW(3, "a demotion lacks an answer", state->repair.demotes = survey.asking = true, result);
	ROW(3, "a replica lacks an answer", survey.asking = true, !result);
	ROW(3, "that answer is overdue",
	    (survey.asking = true, state->repair.began -= ATTEMPT_MS / 2), result);
	ROW(3, "all have answered", USUAL, result);
}

/* The master shows no link to the replica's data, but has a greater offset. */
static void
start_with_unrelated_master(void)
{
	start();
	master_data = (struct dataset){ .master = true, .at = { OTHER_LINEAGE, 950 } };
	keeps_backlog = true;
}

TABLE(may_have_lost, start_with_unrelated_master,
    may_have_lost(&master_data, keeps_backlog, &sample->data))
{
	ROW(1, "the replica is empty", sample->data.keys = 0, !result);
	ROW(2, "the master was promoted", master_data.fork.offset = 800, !result);
	ROW(2, "it has an append-only file", master_data.aof = true, !result);
	ROW(2, "that file is new", master_data.aof = master_data.new_aof = true, result);
	ROW(2, "it has no such file", USUAL, result);
	ROW(3, "the replica has followed it before", sample->data.at.replid = OTHER_LINEAGE,
	    !result);
	ROW(4, "it has a backlog", USUAL, result);
	ROW(4, "it has freed its backlog", keeps_backlog = false, !result);
	ROW(4, "it has none, and a lower offset",
	    (keeps_backlog = false, master_data.at.offset = 899), result);
	ROW(4, "it has none, and the replica has no offset",
	    (keeps_backlog = false, sample->data.at.offset = 0), result);
}

static void
restart_master_empty(void)
{
	master_info = (struct replication_info){ .master = true, .id = "restarted" };
}

static void
add_syncing_replica(void)
{
	survey.replica[survey.n_replicas++].online = false;
}

TABLE(repoint_if_safe, start, (repoint_if_safe(0, &local_info, &master_info), was_repointed))
{
	ROW(1, "it follows a working replica", state->origin = ORIGIN_UNKNOWN,
	    !result && !state->repair.elsewhere);
	ROW(1, "it has done so for long",
	    (state->origin = ORIGIN_UNKNOWN, state->repair.attempt_ms = ATTEMPT_MAX_MS),
	    !result && state->repair.elsewhere);
	ROW(1, "it follows a dead one",
	    (state->origin = ORIGIN_UNKNOWN, survey.sentinel[0].replica[0].down = true), result);
	ROW(1, "a name is still being looked up",
	    (state->origin = ORIGIN_UNKNOWN, state->repair.attempt_ms = ATTEMPT_MAX_MS,
	        is_resolving = true),
	    !result && !state->repair.elsewhere);
	ROW(1, "Sentinel has chosen its working upstream", USUAL, result);
	ROW(2, "an operator has repointed it", state->origin = ORIGIN_OPERATOR, !result);
	ROW(2, "Sentinel has repointed it", state->follows = NEW_MASTER, !result);
	ROW(3, "it is stranded", settings.auto_failover = false,
	    slot_of(0)->stranded_since == NOW - TURN_MS && !slot_of(0)->stranded_with_data);
	ROW(3, "it is stranded with data", restart_master_empty(), slot_of(0)->stranded_with_data);
	ROW(4, "the master may lack its data", restart_master_empty(), !result);
	ROW(4, "a full resynchronisation would be the second",
	    (master_info.backlog_from = 920, add_syncing_replica()), !result);
	ROW(4, "it would be the only one", master_info.backlog_from = 920, result);
	ROW(4, "a partial one needs no turn", add_syncing_replica(), result);
	ROW(5, "auto-failover is off", settings.auto_failover = false, !result);
	ROW(5, "Redis forbids REPLICAOF", slot_of(0)->may_not_demote = true, !result);
	ROW(5, "nothing forbids it", USUAL, result);
}
