/* SPDX-License-Identifier: BSD-2-Clause */
/* "It ends well": soon after the last event the client is served, every running replica follows the
 * master, nothing is paused, no setting is left changed, and `svipctl health` is content. */
#include <string.h>

#include "search.h"

enum {
	STEP_MS = 500,
	STABLE_MS = 3000,
	TILT_MS = 30000,
	SYNC_DELAY_MS = 5000,
	MARGIN_MS = 15000,
};

/* Returns what is wrong, or NULL. */
typedef const char *inspection(const struct schedule *);

/* Sentinel retries a failover after twice its timeout. */
static int
retry_ms(const struct schedule *s)
{
	return 2 * s->failover_timeout_ms;
}

/* Allows for one TILT, one failover by Sentinel, and the replicas' resynchronisations in turn. */
static int
soon_ms(const struct schedule *s)
{
	return TILT_MS + MAX(s->down_after_ms, s->odd_down_after_ms) +
	       s->hosts * (SYNC_DELAY_MS + s->load_ms) + MARGIN_MS +
	       2 * (s->lease_ms + s->guard_ms + s->heartbeat_ms) +
	       (s->expedite_ms == 0 ? retry_ms(s) : MAX(s->after_ms, s->expedite_ms));
}

static const char *
inspect_service(const struct schedule *s)
{
	int m = master();

	if (m == NOBODY || !ledger_client_is_served())
		return "the client is not served";
	EACH_HOST(h)
	{
		const struct redis *r = &world->redis[h];

		if (r->running && h != m && (r->master != m || r->link != LINK_UP || r->stalled))
			return text("redis.%c does not follow the master", 'A' + h);
		if (r->running && r->pause != PAUSE_OFF)
			return text("redis.%c is paused", 'A' + h);
	}
	return NULL;
}

static const char *
inspect_settings(const struct schedule *s)
{
	EACH_HOST(h)
	{
		const struct redis *r = &world->redis[h];

		if (r->priority != s->priority[h] || r->file.priority != s->priority[h])
			return text("redis.%c has priority %d, and %d in its file", 'A' + h,
			    r->priority, r->file.priority);
		if (world->sentinel[h].failover_timeout_ms != s->failover_timeout_ms)
			return text("sentinel.%c has a failover-timeout of %d ms", 'A' + h,
			    world->sentinel[h].failover_timeout_ms);
	}
	return NULL;
}

/* Looks only at the first line, which has the worst problem, and ends with the performance data. */
static bool
warns_of(const char *health, const char *words)
{
	return story_contains(health, text("SVIPD WARNING*%s* | holding=", words));
}

/* After a failover that came to nothing, Sentinel begins no other for twice its timeout. */
bool
rule_sentinel_is_delayed(void)
{
	EACH_HOST(h)
	{
		const struct fake_sentinel *s = &world->sentinel[h];

		if (world_ms() - s->failover_start < 2 * s->failover_timeout_ms)
			return true;
	}
	return false;
}

/*
 * A leader ignores a later failover that returns to the master which it is still replacing. It also
 * waits for a replica that has refused its promotion, and svipd cancels only what it has requested.
 */
static bool
leader_is_stuck(const char *warning, bool by_name)
{
	EACH_HOST(h)
	{
		const struct fake_sentinel *s = &world->sentinel[h];
		bool waits =
		    s->state == RECONF_SLAVES || (s->state == WAIT_PROMOTION && !s->forced);
		bool same_epoch = s->config_epoch == world->sentinel[master()].config_epoch;

		if ((s->master == master() ? waits : same_epoch && !waits) &&
		    warns_of(warning, text("Sentinel %s:", by_name ? net_name(h) : net_address(h))))
			return true;
	}
	return false;
}

static bool
persists_less(const struct schedule *s, int h)
{
	enum disk own = s->disk[h], masters = s->disk[master()];

	return has_redis(s, h) && own != masters && (own == EMPTY || masters == AOF);
}

/* That warning is right, and no fault has caused it. */
static bool
warns_of_difference(const struct schedule *s, const char *health)
{
	static const char *const findings[UNLIKENESSES] = { [SMALL_MEMORY] = "maxmemory",
		[EVICTS] = "maxmemory",
		[REJECTS] = "has rejected",
		[LACKS_USER] = "ACL user" };

	EACH_HOST(h)
	{
		if (persists_less(s, h) &&
		    warns_of(health, text("%s:6379 has appendonly no", net_address(h))))
			return true;
		if (s->disk[h] == AOF && s->disk[master()] != AOF &&
		    warns_of(health, text("%s:6379 has appendonly yes", net_address(h))))
			return true;
		if (s->unlike_from_start && s->unlike[h] != ALIKE &&
		    warns_of(health, text("%s:6379*%s", net_address(h), findings[s->unlike[h]])))
			return true;
	}
	return false;
}

/* Does as an operator who is rightly warned of a hole. The warning must then end. */
static void
repair_aof(int h, const char *health)
{
	if (world->redis[h].aof_hole && warns_of(health, "a write to its append-only file failed"))
		tell_redis(h, "BGREWRITEAOF");
}

static const char *
inspect_health(const struct schedule *s)
{
	EACH_HOST(h)
	{
		const char *answer = world->host[h].running ? svipctl_health(h) : NULL;

		if (answer == NULL || strstr(answer, "SVIPD OK") != NULL ||
		    warns_of_difference(s, answer))
			continue;
		repair_aof(h, answer);
		if (warns_of(answer, "Sentinel will not start another") &&
		    rule_sentinel_is_delayed())
			verdict_broken(ENDS_WELL, SENTINEL_DELAYED, "%s", answer);
		else if (leader_is_stuck(answer, s->sentinel_names))
			verdict_broken(ENDS_WELL, LEADER_STUCK, "%s", answer);
		else
			return text("svipd.%c says %s", 'A' + h, answer);
	}
	return NULL;
}

static const char *
inspect_everything(const struct schedule *s)
{
	return inspect_service(s) ?: inspect_settings(s) ?: inspect_health(s);
}

/* Runs until nothing has been wrong for a while. Returns what is still wrong after the limit. */
static const char *
await(inspection *inspect, const struct schedule *s, int limit_ms)
{
	int deadline = elapsed() + limit_ms;

	for (bool was_well = false;;) {
		const char *wrong;

		run(was_well ? STABLE_MS : STEP_MS);
		wrong = inspect(s);
		if (wrong == NULL ? was_well : elapsed() >= deadline)
			return wrong;
		was_well = wrong == NULL;
	}
}

/* Without a replica that has the data, it is right to wait for the master. */
static bool
survivors_can_serve(const struct schedule *s)
{
	EACH_HOST(h)
	{
		if (world->redis[h].running &&
		    (h == master() || (s->priority[h] != 0 && ledger_lacks(h) == 0)))
			return true;
	}
	return false;
}

/* A replica that has started from its AOF has no offset that shows its data, so svipd must wait. */
static bool
only_sentinel_can_promote(void)
{
	EACH_HOST(h)
	{
		const struct redis *r = &world->redis[h];

		if (r->running && (h == master() || (!r->needs_full_sync && r->priority != 0 &&
		                                        ledger_lacks(h) == 0)))
			return false;
	}
	return true;
}

/* svipd takes such a replica for one that an operator is seeding, and leaves it to Sentinel. */
static bool
a_replica_is_chained(void)
{
	EACH_HOST(h)
	{
		const struct redis *r = &world->redis[h];

		if (r->running && r->link == LINK_UP && r->master != NOBODY &&
		    world->redis[r->master].master == master() && healthy())
			return true;
	}
	return false;
}

/* Like await(), but gives Sentinel its time to repoint a chained replica. */
static const char *
await_recovery(inspection *inspect, const struct schedule *s, bool with_svipd)
{
	const char *wrong = await(inspect, s, soon_ms(s) - STABLE_MS);
	/* svipd's reports need a moment to show that Sentinel has just ended a chain. */
	bool was_chained = a_replica_is_chained();

	if (wrong != NULL)
		wrong = await(inspect, s, STABLE_MS);
	if (wrong == NULL || !with_svipd || !(was_chained || a_replica_is_chained()))
		return wrong;
	verdict_broken(ENDS_WELL, REPLICA_CHAINED, "%s", wrong);
	return await(inspect, s, s->failover_timeout_ms);
}

void
rule_survivors_recover(const struct schedule *s, bool with_svipd)
{
	const char *wrong = await_recovery(inspect_service, s, with_svipd);

	if (wrong != NULL && with_svipd && survivors_can_serve(s))
		verdict_broken(ENDS_WELL,
		    only_sentinel_can_promote() && rule_sentinel_is_delayed() ? SENTINEL_DELAYED
		                                                              : NO_EXCEPTION,
		    "at %d ms, with a minority down, %s", elapsed(), wrong);
}

bool
rule_ends_well(const struct schedule *s, bool with_svipd)
{
	const char *wrong =
	    await_recovery(with_svipd ? inspect_everything : inspect_service, s, with_svipd);

	if (wrong == NULL)
		return true;
	if (with_svipd)
		verdict_broken(ENDS_WELL, NO_EXCEPTION, "at %d ms, %d s after the last event, %s",
		    elapsed(), soon_ms(s) / 1000, wrong);
	(void)await(inspect_service, s, retry_ms(s)); /* for the totals */
	return false;
}
