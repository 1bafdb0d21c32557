/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reconnects an rconn with back-off and jitter. The caller decides what to send, and what a lost
 * connection means.
 */
#include "rkeep.h"

#include "os/clock.h"

#include <sodium.h>
#include <stdio.h>

/* Returns the retry delay. Half of it is random, so that connections do not all return at once. */
static svip_ms
backoff(const struct rkeep *k, bool slow)
{
	svip_ms wait = RKEEP_RETRY_MS, cap = k->cap_ms > 0 ? k->cap_ms : RKEEP_RETRY_CAP_MS;

	for (int i = 1; i < k->failures && wait < cap; i++)
		wait *= 2;
	wait = slow ? RKEEP_REFUSED_MS : min_ms(wait, cap);
	return wait / 2 + (svip_ms)randombytes_uniform((uint32_t)(wait / 2 + 1));
}

static void
lost(struct rkeep *k, enum rconn_why why, const char *text, bool slow)
{
	bool was_up = k->up;

	k->why = why;
	snprintf(k->text, sizeof(k->text), "%s", text);
	k->error = rconn_error(k->conn);
	k->up = false;
	k->failures++;
	rconn_close(k->conn);
	k->conn = NULL;
	clock_alarm(k->loop, &k->retry, backoff(k, slow));
	k->owner->down(k, was_up, why, k->text);
}

static void
on_up(void *ctx)
{
	struct rkeep *k = ctx;

	k->up = true;
	k->connects++;
	k->owner->up(k);
}

static void
on_down(void *ctx, enum rconn_why why, const char *text)
{
	lost(ctx, why, text, why == RCONN_AUTH_REFUSED);
}

static void
on_reconnect(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct rkeep *k = w->data;
	struct rconn_conf conf;

	if (!k->owner->where(k, &conf)) {
		clock_alarm(k->loop, &k->retry, RKEEP_HINT_MS);
		return;
	}
	conf.connect_ms = RKEEP_CONNECT_MS << (k->failures < 2 ? k->failures : 2);
	k->attempted = clock_ms();
	k->conn = rconn_open(loop, &conf, &k->events, k);
	if (k->conn == NULL)
		lost(k, RCONN_SYSTEM, "out of memory", false);
}

void
rkeep_init(struct rkeep *k, struct ev_loop *loop, const struct rkeep_owner *owner, void *ctx)
{
	*k = (struct rkeep){ .loop = loop,
		.owner = owner,
		.ctx = ctx,
		.events = { on_up, owner->message, on_down },
		.attempted = SVIP_LONG_AGO };
	ev_init(&k->retry, on_reconnect);
	k->retry.data = k;
}

void
rkeep_start(struct rkeep *k)
{
	if (k->on)
		return;
	k->on = true;
	k->failures = 0;
	clock_alarm(k->loop, &k->retry, 0);
}

void
rkeep_stop(struct rkeep *k)
{
	struct rconn *conn = k->conn;

	k->on = k->up = false;
	k->conn = NULL;
	ev_timer_stop(k->loop, &k->retry);
	rconn_close(conn);
}

void
rkeep_retry(struct rkeep *k)
{
	if (k->on && k->conn == NULL)
		clock_alarm(k->loop, &k->retry, 0);
}

void
rkeep_hint(struct rkeep *k)
{
	svip_ms wait = max_ms(k->attempted + RKEEP_HINT_MS - clock_ms(), 0);

	if (!k->on || k->conn != NULL || k->why == RCONN_AUTH_REFUSED)
		return;
	if (!ev_is_active(&k->retry) ||
	    ev_timer_remaining(k->loop, &k->retry) * 1000.0 > (double)wait)
		clock_alarm(k->loop, &k->retry, wait);
}

void
rkeep_proved(struct rkeep *k)
{
	k->failures = 0;
	k->why = RCONN_FINE;
}

void
rkeep_fail(struct rkeep *k, enum rconn_why why, const char *text, bool slow)
{
	if (k->conn != NULL)
		lost(k, why, text, slow);
}

const char *
rkeep_word(const struct rkeep *k)
{
	if (!k->on)
		return "off";
	if (k->up)
		return "connected";
	return k->why == RCONN_FINE ? "connecting" : rconn_why_word(k->why);
}
