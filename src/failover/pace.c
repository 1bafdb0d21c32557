/* SPDX-License-Identifier: BSD-2-Clause */
/* The token bucket that paces failovers. Must not take a distant Sentinel for a busy one. */
#include "pace.h"

void
pace_begin(struct pace *p, svip_ms now)
{
	*p = (struct pace){ .began = now, .urgent = p->urgent };
}

void
pace_asked(struct pace *p, int sentinel, svip_ms now)
{
	p->sentinel[sentinel].pending = true;
	p->sentinel[sentinel].asked = now;
}

void
pace_answered(struct pace *p, int sentinel, bool replied, svip_ms now)
{
	struct pace_sentinel *s = &p->sentinel[sentinel];
	svip_ms ms = now - s->asked;
	bool counts = s->pending && replied;

	s->pending = false;
	if (!counts)
		return;
	s->fastest_ms = s->measured ? min_ms(s->fastest_ms, ms) : ms;
	s->measured = true;
	if (s->asked - p->began <= PACE_RECENT_MS)
		s->first_ms = max_ms(s->first_ms, ms);
	if (ms >= s->slowest_ms || now - s->slowest_at > PACE_RECENT_MS) {
		s->slowest_ms = ms;
		s->slowest_at = now;
	}
}

static svip_ms
cost_ms(const struct pace *p, const struct pace_sentinel *s, svip_ms now)
{
	svip_ms delay_ms = max_ms(s->slowest_ms, s->pending ? now - s->asked : 0) - s->fastest_ms;

	return p->urgent && s->first_ms - s->fastest_ms <= PACE_FAST_MS ? delay_ms / PACE_BURST
	                                                                : delay_ms;
}

void
pace_advance(struct pace *p, uint32_t alive, svip_ms ms, svip_ms now)
{
	p->cost_ms = PACE_INTERVAL_MS;
	for (int k = 0; k < SVIP_SENTINELS_MAX; k++) {
		if ((alive >> k & 1) != 0)
			p->cost_ms = max_ms(p->cost_ms, cost_ms(p, &p->sentinel[k], now));
	}
	if (now - p->began > PACE_RECENT_MS)
		p->tokens += (double)ms / (double)p->cost_ms;
	if (p->tokens > PACE_BURST)
		p->tokens = PACE_BURST;
}

bool
pace_allows(const struct pace *p, int running)
{
	return running < PACE_FREE || (p->tokens >= 1 && running * p->cost_ms < PACE_BACKLOG_MS);
}

void
pace_started(struct pace *p, bool master_is_dead)
{
	p->urgent = master_is_dead;
	p->tokens = p->tokens >= 1 ? p->tokens - 1 : 0;
}
