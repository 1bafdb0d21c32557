/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the state of the restart check: its step, and the trusted process' last sign of life. Must
 * not decide which step comes next. */
#include "cluster/master.h"
#include "cluster/survey.h"
#include "node/auto_failover.h"
#include "node/events.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "restart_in.h"
#include "runtime/context.h"

struct restart_check *
restart_of(int instance)
{
	struct restart_check *c = &master_of(instance)->restart;

	c->instance = instance;
	return c;
}

struct restart_status *
restart_status_of(const struct restart_check *c)
{
	return &slot_of(c->instance)->restart;
}

void
restart_enter(struct restart_check *c, enum restart_step step)
{
	if (step != RESTART_COMPARING)
		survey_end(c->instance, SURVEY_RESTART);
	c->step = step;
	restart_status_of(c)->checking = step == RESTART_COMPARING;
	restart_status_of(c)->withheld = restart_status_of(c)->awaits_load = false;
	restart_status_of(c)->awaits_sentinels &= step == RESTART_POSTPONED;
	restart_status_of(c)->stale = step == RESTART_STALE;
}

void
restart_trust(struct restart_check *c)
{
	c->run_id = slot_of(c->instance)->redis.run_id;
	c->loading = false;
	restart_enter(c, RESTART_TRUSTED);
	redis_server_poll(context_get()->redis, c->instance);
}

void
restart_distrust(struct restart_check *c, const struct replica *replica)
{
	const struct dataset *own = &restart_status_of(c)->data.now;

	log_warning(
	    "%s: the local Redis has restarted with less data than the replica %s, or with data of unknown age (offset %llu and %llu keys, against %llu and %llu): keeping clients and replicas from it",
	    context_get()->slot[c->instance].name, svip_host_shown(&replica->listed.host),
	    (unsigned long long)own->at.offset, (unsigned long long)own->keys,
	    (unsigned long long)replica->data.at.offset, (unsigned long long)replica->data.keys);
	c->since = c->hopeful = clock_ms();
	c->replica_keys = replica->data.keys;
	c->tilted = c->written = false;
	restart_status_of(c)->data.ahead = replica->data.at.replid;
	restart_enter(c, RESTART_STALE);
	(void)redis_server_drop_replicas(context_get()->redis, c->instance);
	events_post(.kind = EV_GONE, .instance = c->instance);
	auto_failover_soon();
}

bool
restart_check_running(int instance)
{
	return master_of(instance)->restart.step == RESTART_READING ||
	       master_of(instance)->restart.step == RESTART_COMPARING;
}

void
restart_check_answered(int instance, svip_ms asked, enum reply_fault fault)
{
	struct restart_check *c = &master_of(instance)->restart;
	/* A Redis that refuses svipd's command still serves others. A busy one serves nobody. */
	bool serves = fault == REPLY_FINE || fault == REPLY_NO_AUTH ||
	              fault == REPLY_NO_PERMISSION || fault == REPLY_NO_SENTINEL;

	if (c->step == RESTART_TRUSTED && serves)
		c->alive = max_ms(c->alive, asked);
}
