/* SPDX-License-Identifier: BSD-2-Clause */
/* The fakes of restart_fixture.h, and the files of the restart check that have no rules. */
#include "restart_fixture.h"

#include "cluster/sample.h"
#include "history/move_log.h"

#include "protect/restart_sentinels.c"
#include "protect/restart_step.c"

struct fixture fixture;

/* ---- in place of the clock and of I/O ---- */

static void
ignore_stale_master(void)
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
	return fixture.failover_runs;
}

void
events_take(const struct core_event *event)
{
	fixture.effects.released = event->kind == EV_GONE;
}

int
host_names_last(const char *name, const struct svip_addr **addr)
{
	return 0;
}

void
log_fields(enum set_loglevel level, const struct log_field *field, int n, const char *fmt, ...)
{
	fixture.effects.logged = true;
}

void
move_log_restart_lost(int instance, uint64_t keys_left, uint64_t keys_before)
{
	fixture.effects.noted_loss = true;
}

int
redis_server_drop_replicas(struct redis_server *redis, int instance)
{
	fixture.effects.dropped_replicas = true;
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
	return &fixture.survey;
}

const struct replication_sentinel *
survey_sentinel(int sentinel)
{
	return NULL;
}

/* ---- situations ---- */

void
restart_start_comparing(void)
{
	static const struct svip_host host = { "10.0.0.12", 6379 };
	static struct set_instance conf;
	struct context *d = context_get();

	fixture.settings =
	    (struct settings){ .auto_failover = true, .n_nodes = 2, .n_sentinels = 1 };
	d->set = &fixture.settings;
	d->loop = ev_default_loop(0); /* it never runs */
	memset(&d->core, 0, offsetof(struct core, inst[1]));
	d->core.conf = (struct core_conf){ .terms.lease_ms = 2000, .n_nodes = 2, .n_sentinels = 1 };
	d->core.inst[0].view[0] =
	    (struct view){ .valid = true, .me = true, .asked = NOW, .master = 1 };
	d->core.inst[0].redis_gone = true;
	d->core.master[0][0] = (struct svip_host){ "10.0.0.11", 6379 };
	d->slot[0] = (struct slot){ .conf = &conf,
		.restart.data.now = { .at.replid = NEW_LINEAGE, .started_empty = true } };
	fixture.survey = (struct survey){ .majority = 1,
		.set = d->set,
		.names = &d->slot[0].names,
		.n_sentinels = 1,
		.n_answers = 1,
		.sentinel[0] = { .listed = true,
		    .n_replicas = 1,
		    .replica[0] = { .host = host, .priority = 100 } } };
	fixture.survey.answer[0] = (struct replica){
		.listed.host = host, .answered = true, .data.at = { OLD_LINEAGE, 900 }
	};
	d->redis = (struct redis_server *)&fixture; /* only the fakes get it */
	restart_check_start(ignore_stale_master);
	master_clear(0);
	fixture.state = &master_of(0)->restart;
	*fixture.state =
	    (struct restart_check){ .step = RESTART_COMPARING, .since = NOW, .hopeful = NOW };
	fixture.effects = (struct effects){ 0 };
	fixture.failover_runs = false;
}

void
restart_name_other_master(void)
{
	context_get()->core.inst[0].view[0].me = false;
	slot_of(0)->trigger.node = 1;
}

void
restart_wait_for(svip_ms ms)
{
	fixture.state->since = fixture.state->hopeful = NOW - ms;
}
