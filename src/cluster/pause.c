/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends CLIENT PAUSE WRITE and CLIENT UNPAUSE. Must not resume writes while a reason is left. */
#include "pause.h"

#include "master.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/redis_server.h"
#include "runtime/context.h"
#include "runtime/permit.h"

/*
 * Returns true if the local Redis is a replaced master that svipd has failed to demote. While its
 * writes are paused, each Sentinel queues another hello message with every tick. Executing those
 * would raise its offset above that of the real replicas, and Sentinel would prefer it at the next
 * failover.
 */
static bool
is_left_behind(int instance)
{
	const struct context *d = context_get();
	struct master_view named = context_master(instance, clock_ms());

	return named.majority && !named.me && d->slot[instance].redis.role != ROLE_REPLICA &&
	       d->slot[instance].may_not_demote;
}

static int
unpause(struct redis_server *redis, int instance, bool left_behind)
{
	if (left_behind)
		redis_server_drop_clients(redis, instance);
	return redis_server_unpause(redis, instance);
}

static bool
is_needed(int instance, svip_ms now)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[instance];
	const svip_ms *until = master_of(instance)->pause.until;

	/*
	 * In a coordinated failover Sentinel uses the pause too, to spare the clients of a demoted
	 * master READONLY errors. So a replica stays paused while this node has the addresses.
	 */
	if (core_holds(&d->core, in) && !in->role_master)
		return true;
	/*
	 * PAUSE_SENTINEL usually just expires. That must not happen to a master that is left
	 * behind, because it would execute the queued commands.
	 */
	return now < until[PAUSE_HANDOVER] || now < until[PAUSE_PROTECT] ||
	       (now < until[PAUSE_SENTINEL] && !is_left_behind(instance));
}

int
pause_for(int instance, enum pause_reason reason, svip_ms ms)
{
	struct pause *p = &master_of(instance)->pause;
	struct redis_server *redis = context_get()->redis;

	p->ended = pause_last_end(instance);
	p->began = pause_since(instance) ?: clock_ms();
	p->until[reason] = clock_ms() + ms;
	p->expires = max_ms(p->expires, p->until[reason]);
	return reason == PAUSE_PROTECT ? redis_server_pause_quietly(redis, instance, ms)
	                               : redis_server_pause(redis, instance, ms);
}

void
pause_end(int instance, enum pause_reason reason)
{
	master_of(instance)->pause.resume |= master_of(instance)->pause.until[reason] != 0;
	pause_let_expire(instance, reason);
}

void
pause_let_expire(int instance, enum pause_reason reason)
{
	master_of(instance)->pause.until[reason] = 0;
	pause_resume_if_due(instance);
}

void
pause_resume_if_due(int instance)
{
	struct pause *p = &master_of(instance)->pause;

	if (!p->resume || is_needed(instance, clock_ms()))
		return;
	if (unpause(context_get()->redis, instance, is_left_behind(instance)) == 0)
		p->expires = min_ms(p->expires, clock_ms());
	/* Without a connection, try again for as long as the pause can last. */
	p->resume = !context_get()->slot[instance].redis.refused && clock_ms() < p->expires;
}

svip_ms
pause_since(int instance)
{
	const struct pause *p = &master_of(instance)->pause;
	bool refused = context_get()->slot[instance].errors->writes_error[0] != '\0';

	return clock_ms() < p->expires && !refused ? p->began : 0;
}

svip_ms
pause_last_end(int instance)
{
	const struct pause *p = &master_of(instance)->pause;

	return p->expires <= clock_ms() ? p->expires : p->ended;
}

void
pause_remote(struct redis_server *redis, int instance, svip_ms ms)
{
	(void)redis_server_pause(redis, instance, ms);
}

void
pause_remote_end(struct redis_server *redis, int instance, bool left_behind)
{
	(void)unpause(redis, instance, left_behind);
}

void
pause_for_sentinel(int instance, svip_ms ms)
{
	if (ms <= 0)
		pause_end(instance, PAUSE_SENTINEL);
	else if (permit_allows(PERMIT_HOLD_WRITES) && pause_for(instance, PAUSE_SENTINEL, ms) != 0)
		log_warning(
		    "%s: writes are not paused for the failover: the local Redis is not connected",
		    context_get()->slot[instance].name);
}
