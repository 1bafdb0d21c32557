/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the state of the restart check: its step, and the trusted process' last sign of life. Must
 * not decide which step comes next. */
#include "cluster/master.h"
#include "cluster/survey.h"
#include "node/events.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "restart_in.h"
#include "runtime/context.h"

static void (*on_stale)(void);

void
restart_check_start(void (*found_stale)(void))
{
	on_stale = found_stale;
}

struct restart_check *
restart_of(int instance)
{
	struct restart_check *c = &master_of(instance)->restart;

	c->instance = instance;
	return c;
}

struct restart_check *
restart_remote_of(int instance)
{
	struct restart_check *c = &master_of(instance)->remote_restart;

	c->instance = instance;
	c->remote = true;
	return c;
}

struct restart_status *
restart_status_of(const struct restart_check *c)
{
	struct slot *slot = slot_of(c->instance);

	return c->remote ? &slot->remote_restart : &slot->restart;
}

const char *
restart_describe(const struct restart_check *c)
{
	return c->remote ? "the master, whose svipd is not heard," : "the local Redis";
}

void
restart_drop_replicas(const struct restart_check *c)
{
	struct redis_server *redis = c->remote ? remote_master(c->instance) : context_get()->redis;

	if (redis != NULL)
		(void)redis_server_drop_replicas(redis, c->instance);
}

void
restart_enter(struct restart_check *c, enum restart_step step)
{
	struct restart_status *status = restart_status_of(c);

	if (c->step == RESTART_COMPARING && step != RESTART_COMPARING)
		survey_end(c->instance, SURVEY_RESTART);
	c->step = step;
	status->checking = step == RESTART_COMPARING;
	status->withheld = status->awaits_load = false;
	status->awaits_sentinels &= step == RESTART_POSTPONED;
	status->stale = step == RESTART_STALE;
}

void
restart_trust(struct restart_check *c)
{
	c->run_id = c->remote ? c->examined : slot_of(c->instance)->redis.run_id;
	c->loading = false;
	restart_enter(c, RESTART_TRUSTED);
	if (!c->remote)
		redis_server_poll(context_get()->redis, c->instance);
}

void
restart_distrust(struct restart_check *c, const struct replica *replica)
{
	const struct dataset *own = &restart_status_of(c)->data.now;

	log_warning(
	    "%s: %s has restarted with less data than the replica %s, or with data of unknown age (offset %llu and %llu keys, against %llu and %llu): keeping clients and replicas from it",
	    slot_of(c->instance)->name, restart_describe(c), svip_host_shown(&replica->listed.host),
	    (unsigned long long)own->at.offset, (unsigned long long)own->keys,
	    (unsigned long long)replica->data.at.offset, (unsigned long long)replica->data.keys);
	c->since = c->hopeful = clock_ms();
	c->replica_keys = replica->data.keys;
	c->tilted = c->written = false;
	restart_status_of(c)->data.ahead = replica->data.at.replid;
	restart_status_of(c)->data.has_blocked |=
	    replica->data.priority_0 || replica->data.priority_1;
	restart_enter(c, RESTART_STALE);
	restart_drop_replicas(c);
	if (!c->remote)
		events_post(.kind = EV_GONE, .instance = c->instance);
	on_stale();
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
