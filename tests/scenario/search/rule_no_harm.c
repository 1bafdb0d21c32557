/* SPDX-License-Identifier: BSD-2-Clause */
/* "No harm": the same schedule with Sentinel alone does not end much better. Data comes first, so a
 * longer outage is no harm if it has saved writes. */
#include "search.h"

/* Two runs of Sentinel alone differ by this much, depending on where its periods fall. */
enum { CHANCE_MS = 15000 };

/*
 * After a failover that only one of the runs had, an event has hit the master in svipd's run alone.
 */
static bool
master_moved(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	for (int i = 0; i < s->n_events; i++) {
		EACH_HOST(h)
		{
			if (BIT(s->event[i].kind) &
			        (REDIS_AWAY | BIT(DISK_FULL) | BIT(DISK_STALL)) &&
			    with->episode[i][h].hit_master && !alone->episode[i][h].hit_master)
				return true;
		}
	}
	return false;
}

static bool
loses_more(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int price_ms = BOUND_MS;

	for (const struct takeover *t = with->takeover; t < with->takeover + with->n_takeovers; t++)
		price_ms += rule_bound_ms(s, t) + (rule_was_forced(t) ? t->lost * TICK_MS : 0);
	/* A run that has served for longer has more to lose in the same fault. */
	return (with->lost - alone->lost) * TICK_MS / (s->bypass ? 2 : 1) >
	       price_ms + MAX(alone->outage_ms - with->outage_ms, 0) * (alone->lost > 0);
}

/* Returns the part of the outage that counts as harm, or 0. */
static int
excess_outage_ms(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int price_ms =
	    CHANCE_MS + with->blocked_ms +
	    MAX(with->n_takeovers, 1) * (s->lease_ms + s->guard_ms + s->poll_ms + s->load_ms);

	if ((alone->lost - with->lost) * TICK_MS > BOUND_MS)
		return 0;
	return MAX(with->outage_ms - alone->outage_ms - price_ms, 0);
}

static bool
was_refused(const struct outcome *with, int event)
{
	EACH_HOST(h)
	{
		if (with->episode[event][h].handover == REFUSED)
			return true;
	}
	return false;
}

/*
 * With Sentinel alone, a handover is a SENTINEL FAILOVER without any check. Tests whether that run
 * owes its advantage to handovers that svipd has not carried out, by playing it without them.
 */
static bool
refusals_explain(const struct schedule *s, const struct outcome *with)
{
	static struct schedule rest;
	const struct outcome *alone;
	bool any = false;

	rest = *s;
	for (int i = 0; i < s->n_events; i++) {
		if (was_refused(with, i)) {
			rest.event[i].hosts = 0;
			any = true;
		}
	}
	if (!any)
		return false;
	alone = play_alone(&rest);
	return !loses_more(s, with, alone) && excess_outage_ms(s, with, alone) == 0;
}

/* Returns the exception for runs that differ because they have not had the same events. */
static enum exception
other_events(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	if (master_moved(s, with, alone))
		return MASTER_MOVED;
	return refusals_explain(s, with) ? HANDOVER_REFUSED : NO_EXCEPTION;
}

void
rule_no_harm(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int excess_ms = excess_outage_ms(s, with, alone);

	if (loses_more(s, with, alone))
		verdict_broken(NO_HARM, other_events(s, with, alone),
		    "%d writes are lost, but only %d with Sentinel alone", with->lost, alone->lost);
	if (excess_ms == 0)
		return;
	verdict_broken(NO_HARM,
	    excess_ms <= with->unattended_ms                      ? VIP_UNATTENDED
	    : excess_ms <= with->unattended_ms + with->stalled_ms ? LEADER_STALLED
	                                                          : other_events(s, with, alone),
	    "the outage is %d ms, but only %d ms with Sentinel alone", with->outage_ms,
	    alone->outage_ms);
}
