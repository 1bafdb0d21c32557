/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the pause switch, and combines it with the settings. Must not look at any server. */
#include "permit.h"

#include "context.h"
#include "os/clock.h"
#include "os/log.h"
#include "wire/record.h"

/*
 * The cluster-wide pause switch: the lowest bit is set if auto-failover is paused, and the other
 * bits count changes. All nodes adopt the greatest value that they receive.
 */
static uint64_t pause_word;
static svip_ms known_at = SVIP_NEVER;

bool
permit_allows(enum permit what)
{
	const struct settings *set = context_get()->set;

	if (set->observe)
		return false;
	switch (what) {
	case PERMIT_AUTOMATIC:
		return set->auto_failover && set->n_nodes > 1 && !permit_paused();
	case PERMIT_EXPEDITE:
		return !set->auto_failover && set->expedite_ms > 0;
	case PERMIT_HOLD_WRITES:
		return set->hold_writes;
	case PERMIT_BLOCK:
		return set->auto_failover && set->n_nodes > 1;
	case PERMIT_REQUESTED:
		break;
	}
	return true;
}

bool
permit_paused(void)
{
	return (pause_word & 1) != 0;
}

bool
permit_pause_known(void)
{
	known_at = min_ms(known_at, clock_ms() + TIMING_NO_REPLY_MS);
	return clock_ms() >= known_at;
}

static void
adopt(uint64_t word)
{
	struct context *d = context_get();
	bool was = permit_paused();

	pause_word = word;
	if (was != permit_paused())
		log_notice("auto-failover is %s", permit_paused() ? "paused" : "resumed");
	CORE_EACH(s, &d->core) {
		if (!permit_paused())
			d->slot[s].trigger.ineffective = 0;
	}
}

void
permit_pause(bool pause)
{
	/*
	 * Count by the wall clock, so that this change also wins over earlier ones that a restarted
	 * node has not heard of yet.
	 */
	uint64_t wall = (uint64_t)max_ms(clock_wall_us() / 1000, 0), next = (pause_word >> 1) + 1;

	adopt((wall > next ? wall : next) << 1 | pause);
}

void
permit_say(struct heartbeat *hb, bool last)
{
	if (last ? pause_word == 0 && context_get()->set->auto_failover : pause_word != 0)
		(void)hb_say(hb, record_get_word_key(WORD_PAUSE, 0), pause_word);
}

void
permit_heard(const struct heartbeat *hb)
{
	for (const struct hb_word *w = hb->word; w < hb->word + hb->n_words; w++) {
		if (w->key == record_get_word_key(WORD_PAUSE, 0))
			known_at = SVIP_LONG_AGO;
		if (w->key == record_get_word_key(WORD_PAUSE, 0) && w->value > pause_word)
			adopt(w->value);
	}
}
