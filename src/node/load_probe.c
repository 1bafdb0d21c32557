/* SPDX-License-Identifier: BSD-2-Clause */
/* Pings a suspect master. Must not open a connection for each of a thousand masters at once. */
#include "load_probe.h"

#include "os/clock.h"
#include "runtime/context.h"
#include "wire/hiredis_codec.h"

enum {
	PERIOD_MS = 100,
	/* A Redis that is loading answers only after every 2 MB of a snapshot. */
	LIMIT_MS = 2000,
	/*
	 * With more loading masters than this, the others are not watched. If their svipd has
	 * restarted too, no node requests their failover, and clients wait for the load.
	 */
	RUNNING_MAX = 64,
};

static int n_running;

static void
note_result(struct load_probe *l, bool loading)
{
	l->loading = loading;
	if (!loading)
		l->unseen = clock_ms();
}

static void
on_pong(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	if (reply != NULL)
		note_result(((struct probe *)ctx)->ctx,
		    reply->type == REDIS_REPLY_ERROR && reply_error_fault(reply) == REPLY_LOADING);
}

static void
send_ping(struct probe *p)
{
	(void)rconn_ask(p->conn, RCONN_WORDS("PING"), on_pong, 0);
}

static void
on_down(struct probe *p, enum rconn_why why, const char *text)
{
	note_result(p->ctx, false);
}

void
load_probe_poll(struct load_probe *l, int instance, const struct svip_host *host, svip_ms now)
{
	static const struct probe_owner owner = { LIMIT_MS, 0, send_ping, on_down };
	const struct context *d = context_get();

	if (!l->running && n_running == RUNNING_MAX) {
		note_result(l, false);
		return;
	}
	n_running += !l->running;
	l->running = true;
	if (now - l->asked < PERIOD_MS)
		return;
	l->asked = now;
	l->probe.ctx = l;
	if (probe_idle(&l->probe))
		send_ping(&l->probe);
	else if (!probe_open_host(&l->probe, d->loop, &owner,
	             set_redis_auth(d->set, d->slot[instance].conf), host))
		note_result(l, false);
}

void
load_probe_stop(struct load_probe *l, svip_ms unseen)
{
	probe_close(&l->probe);
	n_running -= l->running;
	l->running = l->loading = false;
	l->unseen = max_ms(l->unseen, unseen);
}
