/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Counts refused connections, and makes sure that only one failover is requested. Only a refusal
 * counts: a Redis that does not answer may still be running.
 */
#include "expedite.h"

bool
expedite_note_connect(struct expedite *e, bool refused, svip_ms limit_ms, svip_ms now)
{
	if (!refused) {
		e->begun = false; /* Redis is back, so a later fault may expedite again */
		e->n = 0;
		return false;
	}
	if (e->n == 0 || now - e->last > EXPEDITE_GAP_MS) {
		e->since = now;
		e->n = 0;
	}
	e->last = now;
	if (e->n < EXPEDITE_REFUSALS)
		e->n++;
	return limit_ms > 0 && e->n == EXPEDITE_REFUSALS && now - e->since >= limit_ms;
}

bool
expedite_begin(struct expedite *e, uint64_t epoch, svip_ms now)
{
	if (e->begun && e->epoch == epoch)
		return false;
	e->begun = true;
	e->epoch = epoch;
	e->asking = true;
	e->sentinel = -1;
	e->asked = 0;
	e->tried = 0;
	e->again = now;
	e->until = now + EXPEDITE_ASK_FOR_MS;
	return true;
}

int
expedite_ask(struct expedite *e, const bool *usable, int n, svip_ms now)
{
	e->asking &= now < e->until;
	if (!e->asking || e->sentinel != -1 || now < e->again)
		return -1;
	for (int i = 0; i < n && e->sentinel == -1; i++) {
		if (usable[i] && (e->tried & 1u << i) == 0)
			e->sentinel = i;
	}
	return e->sentinel;
}

bool
expedite_answer(struct expedite *e, int sentinel, enum replication_verdict verdict, bool lost,
    bool sent, svip_ms now)
{
	if (!e->asking || sentinel != e->sentinel)
		return false;
	e->sentinel = -1;
	if (lost && !sent) {
		e->tried |= 1u << sentinel;
		return false;
	}
	e->asked++;
	/*
	 * Never repeat a request whose reply was lost: it may have arrived, and would cause a
	 * second failover.
	 */
	e->asking = !lost && verdict == REPLICATION_NO_REPLICA && e->asked < EXPEDITE_ASK_MAX;
	e->again = now + EXPEDITE_AGAIN_MS;
	return true;
}
