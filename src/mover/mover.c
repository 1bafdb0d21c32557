/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides when the mover (the program that routes a VIP to this host) runs, and what its results
 * add up to. Must never attach an address on a node that does not hold the VIP, nor treat the
 * result "unknown" as "elsewhere".
 */
#include "mover.h"

#include <string.h>

const char *
mover_state_word(enum mover_state state)
{
	static const char *const words[MOVER_STATES] = {
		[MOVER_OFF] = "off",
		[MOVER_CHECKING] = "checking",
		[MOVER_READY] = "ready",
		[MOVER_ATTACHING] = "attaching",
		[MOVER_ATTACHED] = "attached",
		[MOVER_ELSEWHERE] = "elsewhere",
		[MOVER_FAILING] = "failing",
	};

	return words[state];
}

uint64_t
mover_report_encode(const struct mover_report *r)
{
	return (uint64_t)r->state << 56 | (uint64_t)r->away << 48 | (uint64_t)r->epoch << 32 |
	       (uint64_t)r->request << 16 | r->answered;
}

struct mover_report
mover_report_decode(uint64_t v)
{
	return (struct mover_report){ .state = v >> 56 < MOVER_STATES ? (uint8_t)(v >> 56) : 0,
		.away = (v >> 48 & 1) != 0,
		.epoch = (uint16_t)(v >> 32),
		.request = (uint16_t)(v >> 16),
		.answered = (uint16_t)v };
}

/* ---- roles ---- */

static void
enter(struct mover *m, enum mover_state state, svip_ms now)
{
	if (m->state != state)
		m->since = now;
	m->state = state;
}

void
mover_stop(struct mover *m, svip_ms now)
{
	struct mover fresh = { .since = now,
		.running = m->running,
		.cancelled = m->running,
		.ended = SVIP_LONG_AGO,
		.request = m->request,
		.answered = m->answered };

	memcpy(fresh.runs, m->runs, sizeof(fresh.runs));
	*m = fresh;
}

void
mover_begin(struct mover *m, int n_addresses, bool holding, bool resumed, svip_ms now)
{
	mover_stop(m, now);
	m->state = holding && !resumed ? MOVER_ATTACHING : MOVER_CHECKING;
	m->holding = holding;
	m->n_addresses = n_addresses;
	m->due = now;
	m->pause_ms = MOVER_FIRST_MS;
	for (int i = 0; i < n_addresses; i++)
		m->pending[i] = m->state == MOVER_ATTACHING;
}

bool
mover_away(const struct mover *m)
{
	return m->relapses >= MOVER_RELAPSES ||
	       memchr(m->pending, true, (size_t)m->n_addresses) != NULL;
}

bool
mover_gives_up(const struct mover *m)
{
	bool keeps_failing = m->failures >= MOVER_GIVE_UP_FAILURES &&
	                     m->ended - m->first_failure >= MOVER_GIVE_UP_MS;

	return mover_away(m) && (m->fatal || keeps_failing || m->relapses >= MOVER_RELAPSES);
}

/* ---- runs ---- */

svip_ms
mover_due(const struct mover *m)
{
	return m->state == MOVER_OFF || m->running ? SVIP_NEVER : m->due;
}

void
mover_run(struct mover *m)
{
	if (!m->begun) {
		m->begun = true;
		m->attached = m->lost = false;
		m->worst = MOVER_HERE;
		m->serving = m->request;
	}
	m->running = true;
	m->attach = m->pending[m->address];
}

/*
 * Returns the retry delay: 1, 2, 4 … 30 s, less up to 25 % of jitter, as many instances share one
 * API.
 */
static svip_ms
backoff(int count, uint32_t random)
{
	svip_ms ms =
	    min_ms((svip_ms)MOVER_FIRST_MS << (count < 6 ? count - 1 : 5), MOVER_RETRY_MAX_MS);

	return ms - random % (ms / 4);
}

/*
 * Updates the state after a round without failures on the VIP's holder. Returns the time until the
 * next round.
 */
static svip_ms
holder_succeeded(struct mover *m, svip_ms interval_ms, uint32_t random, svip_ms now)
{
	if (!m->attached)
		m->relapses = 0;
	else if (m->lost && !m->verified && m->relapses < INT8_MAX)
		m->relapses++;
	if (m->attached && m->arrived == 0)
		m->arrived = now;
	m->verified = !m->attached;
	enter(m, m->relapses >= MOVER_RELAPSES ? MOVER_ELSEWHERE : MOVER_ATTACHED, now);
	/*
	 * Check soon after an attach, and then ever less often. A late API call by the previous
	 * holder, which would undo the attach, is most likely early on.
	 */
	m->pause_ms = m->attached ? MOVER_FIRST_MS : min_ms(2 * m->pause_ms, interval_ms);
	return m->relapses > 0 ? backoff(m->relapses + 1, random) : m->pause_ms;
}

static void
end_round(struct mover *m, svip_ms interval_ms, uint32_t random, svip_ms now)
{
	m->begun = m->suspect = false;
	m->address = 0;
	m->ended = now;
	m->answered = m->serving;
	m->fatal = m->worst == MOVER_FATAL;
	m->failures = m->worst == MOVER_HERE ? 0 : m->failures + (m->failures < INT8_MAX);
	if (m->failures == 1)
		m->first_failure = now;
	if (m->failures > 0) {
		enter(m, MOVER_FAILING, now);
		m->due = now + (m->fatal ? MOVER_FATAL_MS : backoff(m->failures, random));
	} else if (m->holding) {
		m->due = now + holder_succeeded(m, interval_ms, random, now);
	} else {
		enter(m, MOVER_READY, now);
		m->due = now + MOVER_STANDBY_MS - random % (MOVER_STANDBY_MS / 10);
	}
	if (!m->holding && m->request != m->answered)
		m->due = now;
}

bool
mover_done(
    struct mover *m, enum mover_result result, svip_ms interval_ms, uint32_t random, svip_ms now)
{
	bool shown;

	m->running = false;
	if (m->cancelled) {
		m->cancelled = false;
		return false;
	}
	m->runs[result]++;
	m->due = now;
	if (result == MOVER_NOT_HERE && !m->holding)
		result = MOVER_HERE; /* on a standby, "not here" means that the check worked */
	else if (result == MOVER_NOT_HERE && m->attach)
		result = MOVER_UNKNOWN;
	shown = result >= m->worst;
	/*
	 * Schedule an attach if the check found the address routed elsewhere. Also do so if the
	 * check had no result while a peer cannot reach the VIP, because an attach can then only
	 * help.
	 */
	if (!m->attach && (result == MOVER_NOT_HERE || (result == MOVER_UNKNOWN && m->suspect))) {
		m->pending[m->address] = true;
		m->lost |= result == MOVER_NOT_HERE;
		if (result == MOVER_NOT_HERE) {
			m->suspect_full = now;
			enter(m, MOVER_ELSEWHERE, now);
		}
		return shown;
	}
	if (m->attach && result == MOVER_HERE) {
		m->pending[m->address] = false;
		m->attached = true;
	}
	if (shown)
		m->worst = result;
	if (++m->address == m->n_addresses)
		end_round(m, interval_ms, random, now);
	return shown;
}

/* ---- peers ---- */

void
mover_suspect(struct mover *m, svip_ms now)
{
	svip_ms full = max_ms(m->suspect_full, now) + MOVER_SUSPECT_EVERY_MS;

	if (!m->holding || mover_away(m) || m->suspect ||
	    full - now > (svip_ms)MOVER_SUSPECT_BURST * MOVER_SUSPECT_EVERY_MS)
		return;
	m->suspect_full = full;
	m->suspect = true;
	if (m->relapses == 0)
		m->due = min_ms(m->due, max_ms(now, m->ended + MOVER_FIRST_MS));
}

void
mover_request(struct mover *m, uint16_t request, svip_ms now)
{
	if (m->holding || request == 0 || request == m->request)
		return;
	m->request = request;
	m->due = min_ms(m->due, now);
}
