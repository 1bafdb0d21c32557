/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * "Truth" of "failover: ready": the next crash, power loss or handover ends within the stated time,
 * with a master that accepts writes. That applies to the events of the schedule, and to one more
 * after the cluster has recovered. Before that one, some replicas are made unlike their master.
 */
#include <jansson.h>
#include <string.h>

#include "search.h"

enum {
	/* The stated time is an estimate. Clients and replicas also need a moment to reconnect. */
	ABOUT_MS = 2000,
	/* svipd needs two of its checks to see that a replica has stopped. */
	NOTICE_MS = 6000,
	/* It reads the replicas' settings less often. */
	COMPARE_MS = 15000,
	STEP_MS = 200,
	STABLE_MS = 2000,
};

/*
 * Returns the time within which this event must be over, or 0 if the node promises nothing. A
 * degraded cluster may still promise a takeover or a handover, which counts with `even_degraded`.
 */
static int
promised_ms(const struct schedule *s, enum event_kind kind, int h, bool even_degraded)
{
	json_t *status = json_loads(svipctl(h, "status"), 0, NULL);
	const json_t *f =
	    json_object_get(json_array_get(json_object_get(status, "instances"), 0), "failover");
	int ms = (int)json_integer_value(json_object_get(f, "takeover_ms"));
	bool ready = json_is_true(json_object_get(f, "ready"));

	CHECK(f != NULL && (ms > 0 || !ready));
	ready |= even_degraded && ms > 0 && json_is_false(json_object_get(f, "ready")) &&
	         json_is_true(json_object_get(f, "writable")) &&
	         (kind != HANDOVER || json_is_true(json_object_get(f, "handover")));
	json_decref(status);
	if (!ready)
		return 0;
	world_record("== svipd.%c says: ready, in %d ms", 'A' + h, ms);
	/* The time is stated for a dead host. A dead Redis has its own setting. */
	if (kind == REDIS_CRASH && s->auto_failover)
		ms += MAX((s->expedite_ms ?: s->down_after_ms) - s->after_ms, 0);
	return ms + ABOUT_MS;
}

/* So many keys expire at once that the backlog overflows, which is a fault of its own. */
static bool
keys_expire(const struct schedule *s, int from, int to)
{
	return s->cache_ttl_ms > 0 && s->cache_ttl_ms >= from && s->cache_ttl_ms <= to;
}

/*
 * Returns true if two Sentinels have begun their own failovers at once, and each has voted for
 * itself. The manual exempts that from the stated time.
 */
static bool
is_vote_split(void)
{
	int candidates = 0;

	EACH_HOST(h)
	{
		const struct fake_sentinel *s = &world->sentinel[h];

		if (s->running && s->forced && s->state != NO_FAILOVER)
			return false;
		if (s->running && s->state > WAIT_START)
			return false;
		candidates += s->running && s->state == WAIT_START && s->leader == h;
	}
	return candidates >= 2;
}

/* Some Sentinels see the master down before svipd's request, and the others only later. */
static bool
has_odd_timeout(const struct schedule *s, int limit_ms)
{
	int promotion_ms = limit_ms - ABOUT_MS - s->lease_ms - s->guard_ms;

	return s->odd_down_after_ms > 0 &&
	       MIN(s->odd_down_after_ms, s->down_after_ms) < promotion_ms;
}

static void
report(const struct schedule *s, enum event_kind kind, int h, int at, int limit_ms, bool split)
{
	enum exception excuse = has_odd_timeout(s, limit_ms) ? ODD_TIMEOUT : NO_EXCEPTION;

	if (s->stops_in_turn && kind == POWER_LOSS && s->down_after_ms < limit_ms &&
	    rule_sentinel_is_delayed())
		excuse = SENTINEL_DELAYED;
	if (split)
		excuse = SENTINEL_CHANCE;
	verdict_broken(TRUTH, kind != HANDOVER ? excuse : NO_EXCEPTION,
	    "at %d ms svipd.%c says \"ready\", but %s", at, 'A' + h,
	    kind == HANDOVER ? "a handover fails"
	                     : text("a %s is not over within %d ms",
	                           kind == POWER_LOSS ? "power loss" : "crash", limit_ms));
}

/* ---- the events of the schedule ---- */

static struct promise {
	int host, limit_ms;
	bool broken, split;
} * promises; /* by event; shared, because any process may reach a deadline */

void
rule_ready_open(void)
{
	promises = search_shared(SCHEDULE_EVENTS_MAX * sizeof(*promises));
}

static void
on_deadline(int event)
{
	promises[event].broken = !ledger_client_is_served();
	promises[event].split = is_vote_split();
}

void
rule_ready_ask(const struct schedule *s, int event, int h)
{
	const struct scheduled_event *e = &s->event[event];
	struct promise *p = &promises[event];

	if (e->hosts != BIT(h) || e->hangs_ms > 0 ||
	    (e->kind != REDIS_CRASH && e->kind != POWER_LOSS && e->kind != HANDOVER))
		return;
	*p = (struct promise){ .host = h, .limit_ms = promised_ms(s, e->kind, h, false) };
	if (p->limit_ms > 0 && e->kind != HANDOVER)
		world_after(p->limit_ms * INT64_C(1000), on_deadline, event);
}

static bool
is_within(int at, int from, int to)
{
	return at >= from && at <= to;
}

/* Conditions that last are part of the promise, but one that begins or ends about then is not. */
static bool
is_undisturbed(const struct schedule *s, const struct outcome *o, const struct episode *own, int to)
{
	int from = own->began - NOTICE_MS - 3 * s->heartbeat_ms;

	for (int i = 0; i < s->n_events; i++) {
		EACH_HOST(h)
		{
			const struct episode *p = &o->episode[i][h];

			if (p->state != PLANNED && p != own &&
			    (is_within(p->began, from, to) ||
			        (p->ends <= to && MAX(p->ends, p->booted) >= from)))
				return false;
		}
	}
	return !keys_expire(s, own->began, to);
}

void
rule_ready_events(const struct schedule *s, const struct outcome *o)
{
	for (int i = 0; i < s->n_events; i++) {
		const struct promise *p = &promises[i];
		const struct episode *own = &o->episode[i][p->host];
		int deadline = own->began + p->limit_ms;
		bool broken = s->event[i].kind == HANDOVER ? own->handover == REFUSED
		                                           : p->broken && own->ends > deadline;

		if (p->limit_ms > 0 && broken && is_undisturbed(s, o, own, deadline))
			report(s, s->event[i].kind, p->host, own->began, p->limit_ms, p->split);
	}
}

/* ---- one more event ---- */

/*
 * Runs until another host has served the client for a while. Returns false if that takes too long.
 */
static bool
is_replaced(int old, int limit_ms)
{
	struct client *c = &world->client[0];

	for (int stable_ms = 0; stable_ms < STABLE_MS;) {
		run(STEP_MS);
		if (c->longest_gap > limit_ms || world_ms() - c->acknowledged > limit_ms)
			return false;
		stable_ms = ledger_client_is_served() ? stable_ms + STEP_MS : 0;
	}
	return master() != old && holder() == master();
}

/* Returns whether there are any, after svipd has had the time to notice. */
static bool
make_replicas_unlike(const struct schedule *s)
{
	bool any = false;

	EACH_HOST(h)
	{
		if (s->unlike[h] != ALIKE && has_redis(s, h) && h != master()) {
			if (s->unlike[h] == SMALL_MEMORY || s->unlike[h] == EVICTS)
				add_expiring_keys(master(), OVERFLOW_KEYS, SESSION_MS);
			make_unlike(s, h);
			any = true;
		}
	}
	if (!any)
		return false;
	world_record("== some replicas are now unlike their master");
	world->client[0].workload = INSERTS; /* which a full Redis refuses */
	run(COMPARE_MS);
	return true;
}

void
rule_ready_again(const struct schedule *s)
{
	static const enum event_kind kinds[] = { REDIS_CRASH, POWER_LOSS, HANDOVER };
	enum event_kind kind = kinds[s->seed % 3];
	bool begun = true, unlike = make_replicas_unlike(s);
	int m = master(), at = elapsed(), limit_ms = promised_ms(s, kind, m, unlike);

	if (limit_ms == 0 || keys_expire(s, at, at + limit_ms))
		return;
	world->client[0].longest_gap = 0;
	if (kind == REDIS_CRASH)
		crash_redis(m);
	else if (kind == POWER_LOSS)
		power_off(m);
	else
		begun = story_contains(svipctl_handover(m, ""), SUCCESS);
	if (!begun || !is_replaced(m, limit_ms))
		report(s, kind, m, at, limit_ms, is_vote_split());
	else if (world->redis[master()].evicted > 0)
		verdict_broken(TRUTH, NO_EXCEPTION,
		    "at %d ms svipd.%c says \"ready\", but its successor evicts keys", at, 'A' + m);
}
