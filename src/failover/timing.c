/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Foretells Sentinel's questions by the age of their last answers. Must not be relied on: whoever
 * waits needs a limit.
 *
 * Sentinel hears of a promotion by the new master's INFO. It asks each replica for that every 10 s
 * or, once a failover has begun, as soon as the last answer is more than 1 s old
 * (sentinelSendPeriodicCommands() in sentinel.c; the same in Redis 5.0 to 8 and in Valkey). Its
 * timer ticks every 50 to 100 ms:
 *
 *   age of the last answer   0            0.72                       1.0              10 s
 *                            |-------------|-----:-----:-----:--------|- - - - - - - - -|
 *                                      fail over  elected, chosen, promoted   asked, and noticed
 *
 * If the order to fail over comes later, Sentinel may ask the replica just before its promotion. It
 * then notices the promotion only with its next question, a second later.
 *
 * Of several replicas Sentinel chooses the one that has most, as far as it knows. That is the one
 * that it asked last. If it asked a replica again between the order and the choice, it would choose
 * that one, and notice the promotion a second late. So all answers must be young enough when the
 * order is given. How far apart they are differs between Sentinels: some hundred ms after a
 * failover, and it stays so.
 */
#include "handover.h"

enum {
	PERIOD_MS = MOMENT_INFO_MS + MOMENT_TICK_MS / 2,
	/* a replica with an older answer isn't asked every 10 s */
	OLD_MS = MOMENT_INFO_MS + 3 * MOMENT_TICK_MS,
	LOOK_MS = 3 * MOMENT_TICK_MS, /* so long after a question is due its answer is there */
};

/* If the answer of age `last` is the last one of a round: how long before it the first one came. */
static svip_ms
apart(const svip_ms *age, int n, svip_ms last)
{
	svip_ms most = 0;

	for (int i = 0; i < n; i++) {
		svip_ms before = age[i] - last;

		most = max_ms(most, before >= 0 ? before : before + PERIOD_MS);
	}
	return most;
}

struct moment
timing_find(const svip_ms *age, int n, svip_ms now)
{
	svip_ms least = MOMENT_APART_MS + 1, last = 0, right, wait;

	for (int i = 0; i < n; i++) {
		svip_ms a = apart(age, n, age[i]);

		if (age[i] < 0 || age[i] > OLD_MS)
			return (struct moment){ .at = SVIP_NEVER };
		if (a < least) {
			least = a;
			last = age[i];
		}
	}
	if (least > MOMENT_APART_MS)
		return (struct moment){ .at = SVIP_NEVER };
	right = min_ms(MOMENT_OLDEST_MS - least, MOMENT_MS);
	wait = right - last;
	if (wait <= MOMENT_EARLY_MS && wait >= -MOMENT_LATE_MS)
		wait = 0;
	if (wait >= 0)
		return (struct moment){ now + wait, now + wait, MOMENT_MS - right };
	/* After the next question the moment is known to the millisecond. */
	return (struct moment){ now + wait + PERIOD_MS, now + PERIOD_MS - last + LOOK_MS,
		MOMENT_MS - right };
}
