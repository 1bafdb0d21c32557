/* SPDX-License-Identifier: BSD-2-Clause */
/* Listens to one Sentinel's events. Passes them on in their order; must not act on one, nor wait
 * for any. */
#include "sentinel_in.h"

#include "os/clock.h"
#include "wire/hiredis_codec.h"

#include <string.h>

/*
 * The first six events cover every way in which a Sentinel changes its master or stops seeing it as
 * down; the core relies on missing none of these. The next seven report failovers. The last two
 * only trigger a poll.
 */
static const char *const channels[] = { "+switch-master", "+promoted-slave", "-sdown",
	"+reset-master", "+monitor", "-monitor", "+try-failover", "+elected-leader",
	"+selected-slave", "-failover-abort-not-elected", "-failover-abort-no-good-slave",
	"-failover-abort-slave-timeout", "-failover-abort-master-timeout", "+sdown", "+odown" };

enum { CHANNELS = sizeof(channels) / sizeof(channels[0]) };

static void
on_subscribed(void *ctx, uint64_t channel, const struct redisReply *reply, svip_ms asked)
{
	struct server *s = ((struct rkeep *)ctx)->ctx;
	char text[REPLY_TEXT_MAX];

	if (reply == NULL)
		return;
	if (!sentinel_reply_subscribed(reply, channels[channel])) {
		reply_text(reply, REPLY_WRONG_TYPE, text);
		rkeep_fail(&s->sub, RCONN_PROTOCOL, text, true);
		return;
	}
	if (channel < CHANNELS - 1)
		return;
	rkeep_proved(&s->sub);
	s->listening = true;
	s->set->owner->listening(s->index);
	/* Poll all instances, to catch up on what happened before the subscription. */
	for (int i = 0; i < s->set->instances_end; i++)
		sentinel_poll_hint(s, i);
}

static void
on_up(struct rkeep *k)
{
	sentinel_greet(k);
	for (int i = 0; i < CHANNELS; i++)
		rconn_command(
		    k->conn, RCONN_WORDS("SUBSCRIBE", channels[i]), on_subscribed, (uint64_t)i);
	rconn_flush(k->conn);
	sentinel_session(k->ctx);
}

static void
on_message(void *ctx, const struct redisReply *reply)
{
	struct server *s = ((struct rkeep *)ctx)->ctx;
	struct sentinels *set = s->set;
	struct sentinel_message msg;

	if (!s->listening || !sentinel_reply_message(reply, &msg))
		return;
	for (int i = 0; i < set->instances_end; i++) {
		if (set->instance[i].serial == 0 || strcmp(set->instance[i].name, msg.name) != 0)
			continue;
		set->owner->news(s->index, i, msg.news, &msg.to);
		sentinel_poll_hint(s, i);
		return;
	}
}

static void
on_down(struct rkeep *k, bool was_up, enum rconn_why why, const char *text)
{
	struct server *s = k->ctx;

	sentinel_where_failed(k, was_up);
	s->listening = false;
	/* Log only if the Sentinel answers polls; otherwise its failure is logged already. */
	if (s->said_up)
		log_seldom(&s->news_limit, SAY_MS, "sentinel %s: no events: %s: %s", s->text,
		    rconn_why_word(why), text);
	if (was_up)
		sentinel_session(s);
}

void
sentinel_pubsub_init(struct server *s)
{
	static const struct rkeep_owner owner = { sentinel_where, on_up, on_message, on_down };

	rkeep_init(&s->sub, s->set->loop, &owner, s);
	rkeep_start(&s->sub);
}

/* ---- PINGs: a reply proves that all earlier events have arrived ---- */

static void
on_pong(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct server *s = ((struct rkeep *)ctx)->ctx;

	if (reply == NULL)
		return;
	if (reply->type == REDIS_REPLY_ERROR)
		rkeep_fail(&s->sub, RCONN_PROTOCOL, "PING was answered with an error", true);
	else
		s->set->owner->pong(s->index, asked);
	/*
	 * Ping again if this PING was sent before the Sentinel reported the local Redis as the
	 * master: older events could still be on their way.
	 */
	if (asked <= s->named)
		sentinel_ping(s, clock_ms());
}

void
sentinel_ping(struct server *s, svip_ms now)
{
	if (!s->listening || rconn_oldest(s->sub.conn) != SVIP_NEVER)
		return;
	s->pinged = now;
	rconn_ask(s->sub.conn, RCONN_WORDS("PING"), on_pong, 0);
}
