/* SPDX-License-Identifier: BSD-2-Clause */
/* Keeps the samples of a master. Thinning them out must never lower what a replica needs. */
#include "timeline.h"

#include <string.h>

static int
count(const struct timeline *log)
{
	return log->n_older + log->n;
}

/* Returns sample i, counting from the oldest across both arrays. */
static const struct timeline_sample *
nth(const struct timeline *log, int i)
{
	return i < log->n_older ? &log->older[i] : &log->sample[i - log->n_older];
}

const struct timeline_sample *
timeline_last(const struct timeline *log)
{
	return log->n > 0 ? &log->sample[log->n - 1] : NULL;
}

uint64_t
timeline_keys(const struct timeline *log)
{
	return log->n > 0 ? log->keys : UINT64_MAX;
}

/* ---- adding samples ---- */

/* Finds the older sample whose removal leaves the smallest gap, relative to its age. */
static int
least_useful(const struct timeline *log, svip_ms now)
{
	const struct timeline_sample *s = log->older;
	int found = 1;

	if (log->sample[0].written > s[1].at + 2 * TIMELINE_SPAN_MS)
		return 0;
	for (int i = 2; i < log->n_older - 1; i++) {
		if ((s[i + 1].at - s[i - 1].at) * (now - s[found + 1].at) <
		    (s[found + 1].at - s[found - 1].at) * (now - s[i + 1].at))
			found = i;
	}
	return found;
}

static bool
same_writes(const struct timeline_sample *a, const struct timeline_sample *b)
{
	return a->replid == b->replid && a->end == b->end && a->written == b->written;
}

static void
retire_oldest(struct timeline *log, svip_ms now)
{
	/*
	 * Keep only the two ends of an idle time, so that it does not displace the writes before
	 * it.
	 */
	if (log->n_older >= 2 && same_writes(&log->older[log->n_older - 2], &log->sample[0]))
		log->n_older--;
	if (log->n_older == TIMELINE_OLDER) {
		int i = least_useful(log, now);

		memmove(log->older + i, log->older + i + 1,
		    (size_t)(--log->n_older - i) * sizeof(log->older[0]));
	}
	log->older[log->n_older++] = log->sample[0];
	memmove(log->sample, log->sample + 1, (size_t)--log->n * sizeof(log->sample[0]));
}

static bool
continues(const struct timeline *log, uint64_t epoch, uint64_t replid)
{
	return log->n > 0 && log->epoch == epoch && log->replid == replid;
}

void
timeline_add(struct timeline *log, uint64_t epoch, const struct position *p, svip_ms at)
{
	const struct timeline_sample *last = timeline_last(log);
	struct timeline_sample next = { .at = at,
		.replid = p->replid,
		.offset = p->offset,
		.end = p->offset,
		.written = last != NULL ? last->written : SVIP_LONG_AGO };

	if (last == NULL || !continues(log, epoch, p->replid)) {
		while (log->n > 0)
			retire_oldest(log, at);
		log->epoch = epoch;
		log->replid = p->replid;
		log->since = at;
		log->counted = SVIP_LONG_AGO;
		log->disk = (struct durability_watch){ 0 };
		log->keys = UINT64_MAX;
	} else if (log->counted < log->sample[0].at) {
		/* No recent sample was amended, so it is not just that a datagram was lost. */
		log->keys = UINT64_MAX;
		if (p->offset > last->offset)
			next.written = last->at;
	}
	if (log->n == TIMELINE_SAMPLES)
		retire_oldest(log, at);
	log->sample[log->n++] = next;
	log->changes = log->saves = 0;
}

void
timeline_observe(struct timeline *log, const struct replication_info *info, svip_ms at)
{
	struct dataset data;

	dataset_read(&data, info);
	if (log->n == 0 || at > log->sample[log->n - 1].at)
		timeline_add(log, 0, &data.at, at);
}

void
timeline_amend(struct timeline *log, uint64_t end, svip_ms written, uint64_t keys)
{
	struct timeline_sample *last = &log->sample[log->n - 1];

	for (struct timeline_sample *s = log->sample; s <= last; s++)
		s->end = s->end < end ? s->end : end;
	/* A svipd that has just started knows of no write, but its peers may. */
	last->written =
	    count(log) > 1 ? max_ms(written, nth(log, count(log) - 2)->written) : written;
	log->counted = last->at;
	log->keys = keys;
}

void
timeline_read(struct timeline *log, uint64_t epoch, const struct replication_info *info, svip_ms at)
{
	svip_ms written = SVIP_LONG_AGO;
	uint64_t end = info->offset;
	struct dataset data;

	dataset_read(&data, info);
	if (continues(log, epoch, data.at.replid)) {
		const struct timeline_sample *last = &log->sample[log->n - 1];
		bool wrote;

		if (log->saves == 0) {
			wrote = info->offset > last->offset;
		} else if (info->saves != log->saves) {
			/*
			 * A snapshot resets the counter, and may hide a write. It counts as one
			 * unless earlier changes explain it.
			 */
			wrote = (info->changes > 0 && info->changes != log->changes) ||
			        log->changes == 0;
		} else {
			wrote = info->changes != log->changes;
			end = wrote ? end : last->end;
		}
		written = wrote ? last->at : SVIP_LONG_AGO;
	}
	timeline_add(log, epoch, &data.at, at);
	timeline_amend(log, end, written, data.keys);
	log->changes = info->changes;
	log->saves = info->saves;
	durability_observe(&log->disk, info);
}

/* ---- what a replica needs ---- */

struct position
timeline_needed(const struct timeline *log, uint64_t epoch, svip_ms alive)
{
	return timeline_within(log, epoch, alive, TIMELINE_LAG_MS);
}

struct position
timeline_within(const struct timeline *log, uint64_t epoch, svip_ms alive, svip_ms lag_ms)
{
	if (log->n == 0 || log->epoch != epoch)
		return (struct position){ 0 };
	alive = max_ms(alive, log->sample[log->n - 1].at);
	for (int i = 0; i < count(log); i++) {
		if (nth(log, i)->at >= max_ms(alive - lag_ms, log->since) &&
		    nth(log, i)->replid == log->replid)
			return (struct position){ log->replid, nth(log, i)->end };
	}
	return (struct position){ 0 };
}

/* ---- what a replica lacks ---- */

svip_ms
timeline_reached(const struct timeline *log, const struct position *p)
{
	for (int i = count(log) - 1; i >= 0; i--) {
		if (nth(log, i)->replid == p->replid && nth(log, i)->offset <= p->offset)
			return nth(log, i)->at;
	}
	return SVIP_LONG_AGO;
}

bool
timeline_locate(const struct timeline *log, const struct position *p, svip_ms now,
    struct timeline_cutoff *cutoff)
{
	bool found = false;

	for (int i = 0; i < count(log); i++) {
		const struct timeline_sample *s = nth(log, i);

		if (s->replid != p->replid)
			continue;
		if (s->end > p->offset) {
			*cutoff = (struct timeline_cutoff){ s->at, s->at };
			return true;
		}
		*cutoff = (struct timeline_cutoff){ i + 1 < count(log) ? nth(log, i + 1)->at : now,
			SVIP_NEVER };
		found = true;
	}
	return found;
}

bool
timeline_covers(const struct timeline *log, const struct timeline_cutoff *cutoff)
{
	return log->n > 0 && cutoff->missing != SVIP_NEVER && nth(log, 0)->at < cutoff->missing;
}

void
timeline_discard(struct timeline *log, const struct timeline_cutoff *cutoff)
{
	if (cutoff->missing >= log->since)
		return;
	log->lost_from = cutoff->missing;
	log->lost_to = log->since;
}

svip_ms
timeline_lack(const struct timeline *log, const struct timeline_cutoff *cutoff)
{
	svip_ms missing = cutoff->missing, last, lost_ms;

	for (int i = 0; i < count(log) && missing == SVIP_NEVER; i++) {
		if (nth(log, i)->written != SVIP_LONG_AGO && nth(log, i)->written >= cutoff->until)
			missing = nth(log, i)->at;
	}
	if (missing == SVIP_NEVER || log->n == 0)
		return 0;
	last = log->sample[log->n - 1].written;
	lost_ms = min_ms(last, log->lost_to) - max_ms(missing, log->lost_from);
	return max_ms(last - missing - max_ms(lost_ms, 0), 0);
}
