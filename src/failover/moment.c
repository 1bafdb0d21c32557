/* SPDX-License-Identifier: BSD-2-Clause */
/* Predicts Sentinel's INFOs from the ages of their last answers. The result is only a forecast, so
 * whoever waits for it needs a time limit. */
#include "moment.h"

enum {
	BEST_MS = 715,   /* best age of the youngest INFO answer at the request */
	OLDEST_MS = 850, /* the oldest answer must then be no older than this */
	EARLY_MS = 35,   /* a request may come this much before the moment */
	LATE_MS = 50,    /* a request may come this much after the moment */
	APART_MS = 400,  /* with answers that are further apart, no moment is good */
	PERIOD_MS = 10050,
	OVERDUE_MS = 10300, /* a replica with an older answer is not asked regularly */
};

/* Returns how long a round of INFOs lasts, if the answer of this age is its last one. */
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
