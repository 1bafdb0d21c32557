/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * "Paused": during `svipctl auto-failover pause`, svipd does nothing to replace the master unless
 * the operator asks for it. That includes a svipd that starts during the pause.
 */
#include "search.h"

/* A request may follow this long after its cause, and so may its cancellation. */
enum { UNDER_WAY_MS = 60000 };

static bool
replaces_master(const char *line)
{
	return world_matches(FAILOVER, line) || world_matches("svipd.? > *: SENTINEL RESET", line);
}

/* The pause is kept in memory, and travels in heartbeats. */
static bool
is_known(const struct schedule *s, const struct episode *p, int h, int at)
{
	return at > p->began + s->heartbeat_ms && at < p->ends &&
	       !events_touched(SVIPD_DOWN, BIT(h), p->began, at) &&
	       !events_touched(CUTS | BIT(HEARTBEATS_LOST), ALL_HOSTS, p->began, at);
}

static void
check_pause(const struct schedule *s, const struct episode *p, int h)
{
	const unsigned handovers =
	    BIT(HANDOVER) | BIT(FORCED_HANDOVER) | BIT(SVIPD_STOP) | BIT(REBOOT);
	int n;
	const struct line *all = world_lines(&n);

	for (const struct line *l = all; l < all + n; l++) {
		int at = (int)((l->at_us - world->mark_us) / 1000);

		if (!replaces_master(l->text) || at < p->began - UNDER_WAY_MS)
			continue;
		if (is_known(s, p, h, at) &&
		    !events_touched(handovers, ALL_HOSTS, at - UNDER_WAY_MS, at))
			verdict_broken(
			    PAUSED, NO_EXCEPTION, "at %d ms, despite the pause: %s", at, l->text);
		return; /* Later commands may belong to this request. */
	}
}

void
rule_paused(const struct schedule *s, const struct outcome *o)
{
	for (int i = 0; i < s->n_events && s->auto_failover; i++) {
		EACH_HOST(h)
		{
			if (o->episode[i][h].accepted)
				check_pause(s, &o->episode[i][h], h);
		}
	}
}
