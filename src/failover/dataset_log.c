/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the samples of a master. Thinning them out must never lower what a replica needs. */
#include "dataset_log.h"

#include <string.h>

static int
count(const struct dataset_log *log)
{
	return log->n_older + log->n;
}

/* Returns sample i, counting from the oldest across both arrays. */
static const struct dataset_sample *
nth(const struct dataset_log *log, int i)
{
	return i < log->n_older ? &log->older[i] : &log->sample[i - log->n_older];
}

/* Finds the older sample whose removal leaves the smallest gap, relative to its age. */
static int
least_useful(const struct dataset_log *log, svip_ms now)
{
	const struct dataset_sample *s = log->older;
	int found = 1;

	if (now - s[1].at > 2 * DATASET_SPAN_MS)
		return 0;
	for (int i = 2; i < log->n_older - 1; i++) {
		if ((s[i + 1].at - s[i - 1].at) * (now - s[found + 1].at) <
		    (s[found + 1].at - s[found - 1].at) * (now - s[i + 1].at))
			found = i;
	}
	return found;
}

static void
retire_oldest(struct dataset_log *log, svip_ms now)
{
	if (log->n_older == DATASET_OLDER) {
		int i = least_useful(log, now);

		memmove(log->older + i, log->older + i + 1,
		    (size_t)(--log->n_older - i) * sizeof(log->older[0]));
	}
	log->older[log->n_older++] = log->sample[0];
	memmove(log->sample, log->sample + 1, (size_t)--log->n * sizeof(log->sample[0]));
}

void
dataset_log_add(struct dataset_log *log, uint64_t epoch, const struct position *p, svip_ms at)
{
	if (log->epoch != epoch || log->history != p->history)
		*log = (struct dataset_log){ .epoch = epoch, .history = p->history };
	if (log->n == DATASET_SAMPLES)
		retire_oldest(log, at);
	log->sample[log->n++] = (struct dataset_sample){ at, p->offset };
}

struct position
dataset_log_needed(const struct dataset_log *log, uint64_t epoch, svip_ms alive)
{
	return dataset_log_within(log, epoch, alive, DATASET_LAG_MS);
}

struct position
dataset_log_within(const struct dataset_log *log, uint64_t epoch, svip_ms alive, svip_ms lag_ms)
{
	if (log->n == 0 || log->epoch != epoch)
		return (struct position){ 0 };
	alive = max_ms(alive, log->sample[log->n - 1].at);
	for (int i = 0; i < count(log); i++) {
		if (nth(log, i)->at >= alive - lag_ms)
			return (struct position){ log->history, nth(log, i)->offset };
	}
	return (struct position){ 0 };
}

/*
 * The first missing write came no later than the first sample above `offset`. The master's last
 * write came after every sample below its final offset. The time between those two samples is the
 * result.
 */
svip_ms
dataset_log_lag(const struct dataset_log *log, uint64_t offset)
{
	int first = 0, last = count(log) - 1;

	while (first <= last && nth(log, first)->offset <= offset)
		first++;
	while (last > first && nth(log, last)->offset >= log->sample[log->n - 1].offset)
		last--;
	return last > first ? nth(log, last)->at - nth(log, first)->at : 0;
}

uint64_t
dataset_log_offset_at(const struct dataset_log *log, svip_ms at)
{
	for (int i = 0; i < count(log); i++) {
		if (nth(log, i)->at >= at)
			return nth(log, i)->offset;
	}
	return UINT64_MAX;
}
