/* SPDX-License-Identifier: BSD-2-Clause */
/* Recognises a master that came back with less data than a replica. Every step has a time limit:
 * a master that cannot be checked, or not be replaced, serves clients after all. */
#include "restart_check.h"

#include <stdlib.h>
#include <string.h>

#include "auto_failover.h"
#include "auto_failover_share.h"
#include "context.h"
#include "events.h"
#include "failover.h"
#include "former_master.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis/local_redis.h"
#include "redis/replicas.h"

enum {
	TICK_MS = 10,      /* shorter than any full resynchronisation that matters */
	COMPARE_MS = 1000, /* for the list of replicas, and their answers */
	STALE_MS = 30000,  /* for the failover, ... */
	REFUSED_MS = 3000, /* ... or so long while every attempt fails */
	/* A Redis that svipd has not seen before has restarted if it is this young. */
	YOUNG_S = 10,
};

enum step { UNCHECKED, READING, LISTING, COMPARING, STALE, TRUSTED };

/* Exists from LISTING to COMPARING. */
struct comparison {
	int instance;
	struct replicas *replicas;
	struct svip_host host[REPLICATION_MAX];
	uint32_t pending; /* bit for each replica that has not answered */
};

static struct check {
	enum step step;
	bool replica; /* its last answer to ROLE */
	bool loading; /* it has been seen loading since it was last trusted */
	char run_id[REPLICATION_ID_MAX],
	    checked_id[REPLICATION_ID_MAX]; /* trusted; being checked */
	svip_ms lost;                       /* when the connection to the trusted process ended */
	svip_ms since;   /* it first said on this connection that it is a master */
	svip_ms hopeful; /* STALE: a failover last seemed possible */
	struct comparison *comparison;
} check[SVIP_INSTANCES_MAX];

static ev_timer tick;

static void
enter(int s, enum step step)
{
	struct check *c = &check[s];

	if (c->comparison != NULL && step != COMPARING) {
		replicas_close(c->comparison->replicas);
		free(c->comparison);
		c->comparison = NULL;
	}
	c->step = step;
	auto_failover_of(s)->checking = step == LISTING || step == COMPARING;
	auto_failover_of(s)->restarted = step == STALE;
}

static void
trust(int s)
{
	strcpy(check[s].run_id, check[s].checked_id);
	check[s].loading = false;
	enter(s, TRUSTED);
	local_redis_poll(context_get()->redis, s);
}

static void
on_replica(void *ctx, int i, const struct replication_info *info)
{
	struct comparison *cmp = ctx;
	int s = cmp->instance;
	const struct dataset_restart *restart = &auto_failover_of(s)->restart;
	struct dataset data;

	cmp->pending &= ~(1u << i);
	dataset_read(&data, info);
	if (!data.loading && dataset_restart_lost(restart, &data)) {
		log_warning(
		    "%s: the local Redis has restarted with less data than the replica %s (offset %llu and %llu keys, against %llu and %llu): keeping clients and replicas from it",
		    context_get()->slot[s].name, svip_host_shown(&cmp->host[i]),
		    (unsigned long long)restart->now.at.offset,
		    (unsigned long long)restart->now.keys, (unsigned long long)data.at.offset,
		    (unsigned long long)data.keys);
		check[s].hopeful = clock_ms();
		enter(s, STALE);
		(void)local_redis_drop_replicas(context_get()->redis, s);
		events_post(.kind = EV_GONE, .instance = s);
		auto_failover_soon();
	} else if (cmp->pending == 0) {
		trust(s);
	}
}

void
restart_check_answer(int s, const struct sentinel_answer *a)
{
	const struct context *d = context_get();
	struct comparison *cmp = check[s].comparison;
	const struct svip_host *host[REPLICATION_MAX];
	int n = 0;

	if (check[s].step != LISTING || a->question != SENTINEL_REPLICAS || a->fault != REPLY_FINE)
		return;
	for (int i = 0; i < a->n && i < REPLICATION_MAX; i++) {
		if (plan_excluded(&a->replica[i]) != NULL)
			continue;
		cmp->host[n] = a->replica[i].host;
		if (!replica_names_resolve(&cmp->host[n]))
			return; /* the list is requested again */
		host[n] = &cmp->host[n];
		n++;
	}
	if (n == 0) {
		trust(s);
		return;
	}
	enter(s, COMPARING);
	cmp->pending = UINT32_MAX >> (32 - n);
	cmp->replicas = replicas_open_info(d->loop, &d->set->redis_auth, host, n, on_replica, cmp);
}

/* From each Sentinel that names the local Redis. False: none does, though some have answered. */
static bool
request_list(int s)
{
	const struct context *d = context_get();
	bool any = false, me = false;

	for (int k = 0; k < d->set->n_sentinels; k++) {
		const struct view *v = &d->core.inst[s].view[k];

		any |= v->valid;
		me |= v->valid && v->me;
		if (v->valid && v->me)
			(void)sentinel_command(d->sentinels, k, s, SENTINEL_REPLICAS);
	}
	return me || !any;
}

static void
tend_stale(int s, svip_ms now)
{
	const struct context *d = context_get();
	const struct trigger *t = &d->slot[s].auto_failover.trigger;

	if (d->slot[s].trouble->auto_error[0] == '\0' || failover_requested(s) ||
	    failover_under_way(s))
		check[s].hopeful = now;
	if (now - check[s].since < STALE_MS && now - check[s].hopeful < REFUSED_MS &&
	    auto_failover_active()) {
		if (t->node == d->core.conf.self)
			(void)local_redis_drop_replicas(d->redis, s);
		return;
	}
	if (t->node == d->core.conf.self)
		log_error(
		    "%s: no failover has replaced the restarted Redis: it serves clients again, and the replicas will lose their newer data",
		    d->slot[s].name);
	trust(s);
}

static void
on_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	static unsigned ticks;
	svip_ms now = clock_ms();
	bool busy = false;

	ticks++;
	CORE_EACH(s, &context_get()->core) {
		enum step step = check[s].step;

		if (step == UNCHECKED || step == TRUSTED)
			continue;
		busy = true;
		if (step == STALE)
			tend_stale(s, now);
		else if (now - check[s].since > COMPARE_MS ||
		         (step == LISTING && ticks % 10 == 0 && !request_list(s)))
			trust(s);
	}
	if (!busy)
		ev_timer_stop(loop, w);
}

/* A lost connection proves nothing: svipd may have been restarted, or Redis been slow. */
static bool
has_restarted(const struct check *c, const struct replication_info *info)
{
	if (c->run_id[0] != '\0')
		return strcmp(c->run_id, info->run_id) != 0;
	return info->uptime_s >= 0 && (c->loading || info->uptime_s <= YOUNG_S);
}

static void
on_info(int s, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	struct auto_failover *a = auto_failover_of(s);
	struct check *c = &check[s];
	struct comparison *cmp = NULL;

	if (fault == REPLY_NO_CONNECTION)
		return;
	strcpy(c->checked_id, info->run_id);
	if (c->step == TRUSTED)
		strcpy(c->run_id, info->run_id);
	if (c->step != READING)
		return;
	if (fault == REPLY_FINE && info->master && has_restarted(c, info))
		cmp = calloc(1, sizeof(*cmp));
	if (cmp == NULL) {
		trust(s);
		return;
	}
	cmp->instance = s;
	dataset_read(&a->restart.now, info);
	a->restart.needed = dataset_log_needed(&a->positions, a->positions.epoch, c->lost);
	a->restart.keys_before = a->polled != 0 ? a->keys : UINT64_MAX;
	enter(s, LISTING);
	c->comparison = cmp;
	former_master_check(s);
	if (!request_list(s))
		trust(s);
}

bool
restart_check_role(int s, bool master)
{
	const struct context *d = context_get();
	struct check *c = &check[s];
	bool promoted = c->replica;

	c->replica = !master;
	if (c->step == UNCHECKED)
		c->since = clock_ms();
	if (!master || promoted || !auto_failover_active()) {
		if (c->step != TRUSTED) /* for its run_id */
			(void)local_redis_info(d->redis, s, INFO_ALL, on_info);
		c->loading = false;
		enter(s, TRUSTED);
		return true;
	}
	if (c->step == UNCHECKED && local_redis_info(d->redis, s, INFO_ALL, on_info) == 0) {
		enter(s, READING);
		if (!ev_is_active(&tick)) {
			ev_timer_init(&tick, on_tick, TICK_MS / 1000.0, TICK_MS / 1000.0);
			ev_timer_start(d->loop, &tick);
		}
	}
	/* Whatever its data: writes are lost if it came back while Sentinel replaces it. */
	return c->step == TRUSTED && !(d->core.inst[s].redis_gone && failover_under_way(s) &&
	                                 clock_ms() - c->since < HANDOVER_PAUSE_MAX_MS);
}

void
restart_check_loading(int s)
{
	check[s].loading = true;
}

void
restart_check_connection(int s)
{
	if (check[s].step == TRUSTED)
		check[s].lost = clock_ms();
	check[s].replica = false;
	enter(s, UNCHECKED);
}

void
restart_check_forget(int s)
{
	enter(s, UNCHECKED);
	check[s] = (struct check){ .step = UNCHECKED };
}
