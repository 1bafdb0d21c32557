/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gathers the facts for failover/max_loss.c about the local Redis. Sends only INFO, and must not
 * bar the Redis from promotion on a reply from before the master failed.
 */
#include "max_loss_watch.h"

#include <string.h>

#include "node/context.h"
#include "node/steering_share.h"
#include "os/clock.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"

enum { POLL_MS = 1000, URGENT_POLL_MS = 200 };

static struct watch {
	struct max_loss_master master; /* the master's state at the last check */
	struct max_loss_lack lack;
	struct max_loss_memory memory;
	uint64_t run_id;
	svip_ms polled;
	bool asking;
	bool refused; /* Redis has answered the last INFO with an error */
} watches[SVIP_INSTANCES_MAX];

static void (*on_judged)(void);

svip_ms
max_loss_watch_bound(int s)
{
	const struct context *d = context_get();

	return d->set->auto_failover && !d->set->observe && d->set->n_nodes > 1
	           ? d->slot[s].conf->max_loss_ms
	           : 0;
}

struct max_loss_master
max_loss_watch_master(int s)
{
	const struct context *d = context_get();
	struct sentinel_ping ping[SVIP_SENTINELS_MAX];

	for (int k = 0; k < d->set->n_sentinels; k++)
		ping[k] = sentinel_master_ping(d->sentinels, k, s);
	return max_loss_master(&d->core, &d->core.inst[s], ping, clock_ms());
}

static void
on_info(int s, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	struct watch *w = &watches[s];
	struct max_loss_replica replica = { .started = SVIP_NEVER };

	if (!w->asking) /* the instance is being removed */
		return;
	w->asking = false;
	w->refused = fault != REPLY_FINE && fault != REPLY_NO_CONNECTION;
	if (fault != REPLY_FINE)
		return;
	dataset_read(&replica.data, info);
	replica.linked = info->linked;
	/*
	 * Estimate when Redis started. Its uptime may be a second too long, because it is the
	 * difference of two times in whole seconds.
	 */
	if (info->uptime_s >= 0)
		replica.started = clock_ms() - ((svip_ms)info->uptime_s - 1) * 1000;
	w->run_id = svip_hash(info->run_id, strlen(info->run_id)) | 1;
	w->lack = max_loss_judge(&context_get()->slot[s].auto_failover.positions, &w->master,
	    &replica, max_loss_watch_bound(s));
	if (w->master.down && w->lack.verdict == LACK_BEYOND)
		on_judged();
}

bool
max_loss_watch_blocks(int s, const struct priority *p, void (*judged)(void))
{
	const struct context *d = context_get();
	struct watch *w = &watches[s];
	struct max_loss_master was = w->master;
	svip_ms now = clock_ms();

	if (max_loss_watch_bound(s) == 0) {
		max_loss_watch_forget(s);
		return false;
	}
	/*
	 * If the previous svipd process left replica-priority at 0, assume that Redis still lags.
	 */
	if (priority_blocks(p) && w->polled == 0)
		w->memory = (struct max_loss_memory){ .behind = true, .epoch = p->record.epoch };
	w->master = max_loss_watch_master(s);
	/*
	 * svipd is stopping, so nobody could restore replica-priority later. Leave it at 0 only if
	 * that is still needed.
	 */
	if (d->phase >= PHASE_STOPPING)
		return priority_blocks(p) && !w->master.well &&
		       max_loss_blocks(&w->memory, &w->master, &w->lack, true, now);
	if (w->master.down != was.down || w->master.epoch != was.epoch) {
		w->lack = (struct max_loss_lack){ .verdict = LACK_UNKNOWN };
		w->polled = SVIP_LONG_AGO;
	}
	on_judged = judged;
	if (!w->asking && now - w->polled >= (w->master.down ? URGENT_POLL_MS : POLL_MS)) {
		w->polled = now;
		w->asking = redis_server_info(d->redis, s, INFO_ALL, on_info) == 0;
	}
	return max_loss_blocks(&w->memory, &w->master, &w->lack, priority_blocks(p), now);
}

uint64_t
max_loss_watch_run_id(int s)
{
	return watches[s].run_id;
}

const char *
max_loss_watch_text(int s)
{
	const struct max_loss_lack *lack = &watches[s].lack;

	if (lack->verdict != LACK_BEYOND)
		return "has not caught up";
	return lack->everything ? "has never synchronised"
	                        : text_of("lacks at least %s of writes", text_age(lack->ms));
}

static struct max_loss_node
report_of(int s, int node, const char *unable)
{
	unsigned flags = steering_share_flags(s, node);

	if (unable == NULL && (flags & STEERING_BOUNDED) == 0)
		unable =
		    node == context_get()->core.conf.self
		        ? "its Redis refuses INFO: give redis-user +info"
		        : "its svipd is too old, lacks the key, or may not read INFO: run svipctl status there";
	return (struct max_loss_node){ .unable = unable,
		.beyond = (flags & STEERING_BEYOND) != 0,
		.everything = (flags & STEERING_EMPTY) != 0,
		.lacks_s = (uint16_t)(flags >> STEERING_LAG_SHIFT),
		.blocked = (flags & STEERING_BLOCKED) != 0 };
}

void
max_loss_watch_share(int s, bool blocked, const char *(*unable)(int, int))
{
	struct context *d = context_get();
	struct max_loss_status *status = &d->slot[s].max_loss;
	const struct watch *w = &watches[s];
	bool on = max_loss_watch_bound(s) != 0, beyond = on && w->lack.verdict == LACK_BEYOND;
	bool enforced = true;

	steering_share_flag(s, STEERING_BOUNDED, on && !w->refused);
	steering_share_flag(s, STEERING_BEYOND, beyond || w->memory.behind);
	steering_share_flag(s, STEERING_EMPTY, beyond && w->lack.everything);
	steering_share_flag(s, STEERING_BLOCKED, blocked);
	steering_share_lag(s, beyond ? w->lack.ms : 0);
	if (!on)
		return;
	for (int node = 0; node < d->core.conf.n_nodes; node++) {
		status->node[node] = report_of(s, node, unable(s, node));
		enforced &= status->node[node].unable == NULL;
	}
	status->master_down = w->master.down;
	status->unenforced_since = enforced ? 0 : status->unenforced_since ?: clock_ms();
}

void
max_loss_watch_connection(int s)
{
	if (watches[s].polled == 0)
		return;
	watches[s].lack = (struct max_loss_lack){ .verdict = LACK_UNKNOWN };
	watches[s].run_id = 0;
	watches[s].asking = false;
}

void
max_loss_watch_forget(int s)
{
	/* Clear only an entry that was used, so that unused memory pages stay untouched. */
	if (watches[s].polled != 0)
		watches[s] = (struct watch){ .asking = false };
}
