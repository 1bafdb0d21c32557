/* SPDX-License-Identifier: BSD-2-Clause */
/* "No harm": the same schedule with Sentinel alone does not end much better. Data comes first, so a
 * longer outage is no harm if it has saved writes. */
#include "search.h"

/* Two runs of Sentinel alone differ by this much, depending on where its periods fall. */
enum { CHANCE_MS = 15000 };
/* Its elections differ by more, so a run with Sentinel alone is repeated so often. */
enum { SHIFTS = 6 };

/* Tests whether the run with svipd is worse than one with Sentinel alone, in one respect. */
typedef bool harm(const struct schedule *, const struct outcome *with, const struct outcome *alone);

static bool
loses_more(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int price_ms = BOUND_MS;

	for (const struct takeover *t = with->takeover; t < with->takeover + with->n_takeovers; t++)
		price_ms += rule_bound_ms(s, t) + (t->promotion.forced ? t->lost * TICK_MS : 0);
	/* A run that has served for longer has more to lose in the same fault. */
	return (with->lost - alone->lost) * TICK_MS / (s->bypass ? 2 : 1) >
	       price_ms + MAX(alone->outage_ms - with->outage_ms, 0) * (alone->lost > 0);
}

/*
 * Returns how much longer a raised auto-failover-after leaves the VIP unattended. With several
 * faults, VIP_UNATTENDED covers that time.
 */
static int
count_chosen_wait_ms(const struct schedule *s, const struct outcome *with)
{
	return s->one_fault ? MIN(with->unattended_ms, s->after_ms - DEFAULT_AFTER_MS) : 0;
}

/* Returns the part of the outage that counts as harm, or 0. */
static int
excess_outage_ms(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int price_ms =
	    CHANCE_MS + with->blocked_ms + count_chosen_wait_ms(s, with) +
	    MAX(with->n_takeovers, 1) * (s->lease_ms + s->guard_ms + s->poll_ms + s->load_ms);

	if ((alone->lost - with->lost) * TICK_MS > BOUND_MS)
		return 0;
	return MAX(with->outage_ms - alone->outage_ms - price_ms, 0);
}

static bool
serves_less(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	return excess_outage_ms(s, with, alone) > 0;
}

/* ---- control runs ---- */

/* Tests whether Sentinel alone ends as badly with some phase of its timers. */
static bool
alone_is_no_better(struct schedule *control, const struct outcome *with, harm *is_worse)
{
	bool found = false;

	for (control->shift = 0; control->shift <= SHIFTS && !found; control->shift++)
		found = !is_worse(control, with, play_alone(control));
	control->shift = 0;
	return found;
}

/*
 * With Sentinel alone, a handover is a SENTINEL FAILOVER without any check. Removes those that
 * svipd has not carried out, and returns whether there were any.
 */
static bool
omit_refused_handovers(struct schedule *control, const struct outcome *with)
{
	bool any = false;

	for (int i = 0; i < control->n_events; i++) {
		EACH_HOST(h)
		{
			if (with->episode[i][h].handover == REFUSED) {
				control->event[i].hosts = 0;
				any = true;
			}
		}
	}
	return any;
}

static bool
hit_master(const struct outcome *o, int event)
{
	EACH_HOST(h)
	{
		if (o->episode[event][h].hit_master)
			return true;
	}
	return false;
}

static void
swap_hosts(struct schedule *control, int first_event, int one, int other)
{
	const unsigned both = BIT(one) | BIT(other);

	for (int i = first_event; i < control->n_events; i++) {
		if (__builtin_popcount(control->event[i].hosts & both) == 1)
			control->event[i].hosts ^= both;
	}
}

/*
 * The two runs may have different masters when a fault begins. If it has hit the master only in
 * svipd's run, those two hosts change places from that event on. Returns whether any have.
 */
static bool
aim_at_master(struct schedule *control, const struct outcome *with)
{
	const unsigned faults = REDIS_AWAY | BIT(DISK_FULL) | BIT(DISK_STALL);
	bool any = false;

	for (int i = 1; i < control->n_events; i++) {
		const struct outcome *alone;
		int own = with->master_at[i];

		if (!(BIT(control->event[i].kind) & faults) || own == NOBODY ||
		    !with->episode[i][own].hit_master)
			continue;
		alone = play_alone(control);
		if (hit_master(alone, i) || alone->master_at[i] == NOBODY)
			continue;
		swap_hosts(control, i, __builtin_ctz(control->event[i].hosts), alone->master_at[i]);
		any = true;
	}
	return any;
}

/* Returns the exception that a control run proves. */
static enum exception
excuse(const struct schedule *s, const struct outcome *with, harm *is_worse)
{
	static struct schedule control;

	control = *s;
	if (alone_is_no_better(&control, with, is_worse))
		return SENTINEL_CHANCE;
	if (omit_refused_handovers(&control, with) && alone_is_no_better(&control, with, is_worse))
		return HANDOVER_REFUSED;
	if (aim_at_master(&control, with) && alone_is_no_better(&control, with, is_worse))
		return MASTER_MOVED;
	return NO_EXCEPTION;
}

void
rule_no_harm(const struct schedule *s, const struct outcome *with, const struct outcome *alone)
{
	int excess_ms = excess_outage_ms(s, with, alone);

	if (loses_more(s, with, alone))
		verdict_broken(NO_HARM, excuse(s, with, loses_more),
		    "%d writes are lost, but only %d with Sentinel alone", with->lost, alone->lost);
	if (with->evicted && !alone->evicted)
		verdict_broken(
		    NO_HARM, NO_EXCEPTION, "keys are evicted, but none with Sentinel alone");
	if (excess_ms == 0)
		return;
	verdict_broken(NO_HARM,
	    excess_ms <= with->unattended_ms                      ? VIP_UNATTENDED
	    : excess_ms <= with->unattended_ms + with->stalled_ms ? LEADER_STALLED
	                                                          : excuse(s, with, serves_less),
	    "the outage is %d ms, but only %d ms with Sentinel alone", with->outage_ms,
	    alone->outage_ms);
}
