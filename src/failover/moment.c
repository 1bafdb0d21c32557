/* SPDX-License-Identifier: BSD-2-Clause */
/* Predicts Sentinel's INFOs from the ages of their last answers. The result is only a forecast, so
 * whoever waits for it needs a time limit. */
#include "moment.h"

enum {
	/*
	 * The failover is fastest if Sentinel's youngest INFO reply from a replica is this old at
	 * the request.
	 */
	BEST_MS = 715,
	/* Sentinel's oldest INFO reply must be no older than this at the request. */
	OLDEST_MS = 850,
	EARLY_MS = 35, /* a request may come this much before the moment */
	LATE_MS = 50,  /* a request may come this much after the moment */
	/* If the replicas' INFO replies are further apart than this, no moment is good. */
	APART_MS = 400,
	PERIOD_MS = 10050,
	/* If a replica's INFO reply is older than this, Sentinel is not polling it regularly. */
	OVERDUE_MS = 10300,
};

/*
 * Sentinel polls the replicas in rounds. Returns the time from a round's first INFO reply to its
 * last, assuming that the last is the one with the age `last`.
 */
static svip_ms
round_ms(const svip_ms *age, int n, svip_ms last)
{
	svip_ms longest = 0;

	for (int i = 0; i < n; i++)
		longest = max_ms(longest, age[i] - last + (age[i] >= last ? 0 : PERIOD_MS));
	return longest;
}

struct moment
moment_find(const svip_ms *age, int n)
{
	svip_ms shortest = APART_MS + 1, last = 0, best, wait;

	for (int i = 0; i < n; i++) {
		if (age[i] < 0 || age[i] > OVERDUE_MS)
			return (struct moment){ .in_ms = SVIP_NEVER };
		if (round_ms(age, n, age[i]) < shortest) {
			shortest = round_ms(age, n, age[i]);
			last = age[i];
		}
	}
	if (shortest > APART_MS)
		return (struct moment){ .in_ms = SVIP_NEVER };
	best = min_ms(OLDEST_MS - shortest, BEST_MS);
	wait = best - last;
	if (wait < -LATE_MS)
		wait += PERIOD_MS;
	return (struct moment){ wait <= EARLY_MS ? 0 : wait, BEST_MS - best };
}
