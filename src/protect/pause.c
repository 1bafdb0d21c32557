/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends CLIENT PAUSE WRITE and CLIENT UNPAUSE. Must not resume writes while a reason is left. */
#include "pause.h"

#include "ipc/tally.h"
#include "node/context.h"
#include "os/clock.h"
#include "redis/redis_server.h"

static struct pause {
	svip_ms until[PAUSE_REASONS]; /* when each reason expires; 0 if it has been removed */
	svip_ms expires;              /* Redis keeps the latest end that it was given */
	bool resume;                  /* CLIENT UNPAUSE is to be sent when no reason is left */
} pauses[SVIP_INSTANCES_MAX];

/*
 * Returns true if the local Redis is a replaced master that svipd has failed to demote. While its
 * writes are paused, each Sentinel queues another hello message with every tick. Executing those
 * would raise its offset above that of the real replicas, and Sentinel would prefer it at the next
 * failover.
 */
static bool
is_left_behind(int i)
{
	const struct context *d = context_get();
	struct tally named;

	tally_most(&d->core, i, clock_ms(), &named);
	return named.count >= core_majority(&d->core) && !named.me && !d->slot[i].redis_replica &&
	       d->slot[i].trouble->demote_error[0] != '\0';
}

static int
unpause(struct redis_server *redis, int s, bool left_behind)
{
	if (left_behind)
		redis_server_drop_clients(redis, s);
	return redis_server_unpause(redis, s);
}

static bool
is_needed(int s, svip_ms now)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[s];
	const svip_ms *until = pauses[s].until;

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
	       (now < until[PAUSE_SENTINEL] && !is_left_behind(s));
}

int
pause_for(int s, enum pause_reason reason, svip_ms ms)
{
	struct redis_server *redis = context_get()->redis;

	pauses[s].until[reason] = clock_ms() + ms;
	pauses[s].expires = max_ms(pauses[s].expires, pauses[s].until[reason]);
	return reason == PAUSE_PROTECT ? redis_server_pause_quietly(redis, s, ms)
	                               : redis_server_pause(redis, s, ms);
}

void
pause_end(int s, enum pause_reason reason)
{
	pauses[s].resume |= pauses[s].until[reason] != 0;
	pause_let_expire(s, reason);
}

void
pause_let_expire(int s, enum pause_reason reason)
{
	pauses[s].until[reason] = 0;
	pause_check(s);
}

void
pause_check(int s)
{
	if (!pauses[s].resume || is_needed(s, clock_ms()))
		return;
	/* Without a connection, try again for as long as the pause can last. */
	pauses[s].resume = unpause(context_get()->redis, s, is_left_behind(s)) != 0 &&
	                   !context_get()->slot[s].redis_refused && clock_ms() < pauses[s].expires;
}

void
pause_forget(int s)
{
	pauses[s] = (struct pause){ .resume = false };
}

void
pause_remote(struct redis_server *redis, int s, svip_ms ms)
{
	(void)redis_server_pause(redis, s, ms);
}

void
pause_remote_end(struct redis_server *redis, int s, bool left_behind)
{
	(void)unpause(redis, s, left_behind);
}
