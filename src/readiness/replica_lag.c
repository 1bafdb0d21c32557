/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Measures the lag by reading the master's replication offset, then the local one. A replica that
 * has reached an offset has all writes from before that offset was requested. Sends only INFO. Must
 * not trust master_link_status, which stays "up" until repl-timeout.
 */
#include "replica_lag.h"

#include <string.h>

#include "cluster/master.h"
#include "cluster/sample.h"
#include "os/clock.h"
#include "redis/probe.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "wire/replication_reply.h"

enum {
	ANSWER_MS = 2000,
	/* The delay between two attempts to connect. */
	RETRY_MS = 1000,
};

static void (*tell)(int);

/* ---- connections ---- */

static struct replica_lag *
watch_of(const struct probe *p)
{
	return p->ctx;
}

static void
set_role(struct replica_lag *w, enum endpoint_role role)
{
	w->role = role;
	tell(w->instance);
}

static void
keep_open(struct replica_lag *w, struct probe *p, const struct svip_host *to)
{
	static const struct probe_owner owner = { ANSWER_MS, RETRY_MS, NULL, NULL };
	const struct context *d = context_get();
	struct svip_host resolved = *to;

	p->ctx = w;
	if (host_names_resolve(&resolved))
		(void)probe_open_host(p, d->loop, &owner,
		    set_redis_auth(d->set, d->slot[w->instance].conf), &resolved);
}

/*
 * Parses a reply to INFO, and returns true if it is valid. If Redis refuses this login, it
 * closes the connection, because the next one logs in with the present settings.
 */
static bool
read_info(struct probe *p, const struct redisReply *reply, struct replication_info *info)
{
	enum reply_fault fault = replication_reply_info(reply, info);

	if (fault == REPLY_NO_AUTH || fault == REPLY_NO_PERMISSION) {
		p->retry = clock_ms() + RETRY_MS;
		probe_close(p);
	}
	return fault == REPLY_FINE;
}

/* ---- the local Redis ---- */

static enum endpoint_role
compare(struct replica_lag *w, const struct dataset *own)
{
	const struct timeline *master = &master_of(w->instance)->observed;
	svip_ms reached = timeline_reached(master, &own->at);

	if (own->master)
		return ENDPOINT_MASTER;
	if (own->loading)
		return ENDPOINT_LOADING;
	if (!w->answered)
		return ENDPOINT_UNKNOWN;
	if (own->at.replid !=
	    master->replid) /* offsets of different replication ids are not comparable */
		return ENDPOINT_STRAY;
	if (reached > w->reached) {
		endpoint_lag_note(&w->lag, reached, clock_ms());
		w->reached = reached;
	}
	return ENDPOINT_FOLLOWS;
}

static void
on_local(int instance, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	struct replica_lag *w = &master_of(instance)->lag;

	if (!w->asking)
		return;
	w->asking = false;
	set_role(w, fault == REPLY_FINE ? compare(w, &sample_of(instance)->data) : ENDPOINT_SILENT);
}

static void
ask_local(struct replica_lag *w)
{
	w->asking = w->asking || sample_request(w->instance, clock_ms(), on_local) == 0;
	if (!w->asking)
		set_role(w, ENDPOINT_SILENT);
}

/* ---- the master ---- */

static void
on_master(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	static struct replication_info info;
	struct replica_lag *w = watch_of(ctx);

	if (reply == NULL)
		return;
	if (read_info(&w->master, reply, &info) && info.master) {
		w->answered = true;
		timeline_observe(&master_of(w->instance)->observed, &info, asked);
	}
	ask_local(w);
}

/* ---- an instance ---- */

void
replica_lag_close(int instance)
{
	struct replica_lag *w = &master_of(instance)->lag;

	probe_close(&w->master);
	memset(w, 0, sizeof(*w));
}

void
replica_lag_measure(int instance, void (*changed)(int))
{
	struct replica_lag *w = &master_of(instance)->lag;
	svip_ms now = clock_ms();
	struct master_view named;

	tell = changed;
	w->instance = instance;
	named = context_master(instance, now);
	if (!named.majority) {
		probe_close(&w->master);
		w->asking = false;
		w->role = ENDPOINT_NO_MASTER;
		return;
	}
	if (named.me) {
		replica_lag_close(instance);
		w->role = ENDPOINT_MASTER;
		return;
	}
	if (named.id != w->master_id) {
		w->master_id = named.id;
		probe_close(&w->master);
		w->answered = false;
		w->reached = now - 1;
		w->role = ENDPOINT_UNKNOWN;
	}
	keep_open(w, &w->master, named.master);
	if (probe_idle(&w->master))
		rconn_ask(w->master.conn, RCONN_WORDS("INFO", "replication"), on_master, 0);
	else
		ask_local(w);
}

void
replica_lag_get(int instance, struct endpoint *e)
{
	e->role = master_of(instance)->lag.role;
	e->lag = master_of(instance)->lag.lag;
}
