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

static void
compare_losses(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int price_ms = BOUND_MS;

	for (const struct takeover *t = with->takeover; t < with->takeover + with->n_takeovers; t++)
		price_ms += rule_bound_ms(s, t) + (rule_was_forced(t) ? t->lost * TICK_MS : 0);
	/* A run that has served for longer has more to lose in the same fault. */
	if ((with->lost - alone->lost) * TICK_MS / (s->bypass ? 2 : 1) <=
	    price_ms + MAX(alone->outage_ms - with->outage_ms, 0) * (alone->lost > 0))
		return;
	verdict_broken(NO_HARM, master_moved(s, with, alone) ? MASTER_MOVED : NO_EXCEPTION,
	    "%d writes are lost, but only %d with Sentinel alone", with->lost, alone->lost);
}

static void
compare_outages(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int price_ms =
	    CHANCE_MS + with->blocked_ms +
	    MAX(with->n_takeovers, 1) * (s->lease_ms + s->guard_ms + s->poll_ms + s->load_ms);
	int excess_ms = with->outage_ms - alone->outage_ms - price_ms;

	if (excess_ms <= 0 || (alone->lost - with->lost) * TICK_MS > BOUND_MS)
		return;
	verdict_broken(NO_HARM,
	    excess_ms <= with->unattended_ms                      ? VIP_UNATTENDED
	    : excess_ms <= with->unattended_ms + with->stalled_ms ? LEADER_STALLED
	    : master_moved(s, with, alone)                        ? MASTER_MOVED
	                                                          : NO_EXCEPTION,
	    "the outage is %d ms, but only %d ms with Sentinel alone", with->outage_ms,
	    alone->outage_ms);
}

void
rule_no_harm(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	compare_losses(s, with, alone);
	compare_outages(s, with, alone);
}
