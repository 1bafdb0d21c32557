/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Applies max-data-loss to a master and one replica. Must not end a block merely because the
 * evidence for it is gone.
 */
#include "max_loss.h"

/* Within this time a node gets samples of the master, or its peers' measurements, if any exist. */
enum { HEARD_MS = 3000 };

/*
 * limit_ms is reduced by one sample period, because the master may have lived on until its next
 * sample was due.
 */
struct position
max_loss_needed(const struct timeline *log, uint64_t epoch, svip_ms alive, svip_ms limit_ms)
{
	if (limit_ms == 0)
		return (struct position){ 0 };
	return timeline_within(log, epoch, alive, limit_ms - TIMELINE_POLL_MS);
}

bool
max_loss_all_excluded(const struct survey *f)
{
	int listed = 0;

	for (const struct survey_sentinel *s = f->sentinel; s < f->sentinel + f->n_sentinels; s++) {
		if (!s->listed)
			continue;
		listed++;
		if (s->hidden > 0 || s->too_many)
			return false;
		for (int i = 0; i < s->n_replicas; i++) {
			if (!s->replica[i].down && s->replica[i].priority != 0)
				return false;
		}
	}
	return listed >= f->majority;
}

/* ---- what the Redis of any node lacks ---- */

/* Returns true if the samples reach up to the master's last sign of life. */
static bool
is_sampled(const struct timeline *log, const struct master_view *m)
{
	return m->majority && timeline_needed(log, m->epoch, m->alive).replid != 0;
}

/*
 * Returns true if a replica is empty although its master is not. The queue of a lagging replica may
 * be empty by right, so there must be a sign that it has dropped its data.
 */
static bool
is_emptied(struct max_loss_trace *t, uint64_t master_keys, const struct dataset *d)
{
	bool dropped = (t->seen && d->keys < t->keys && d->at.offset == t->offset) ||
	               (!t->compared && master_keys != UINT64_MAX);

	t->compared |= d->linked || master_keys != UINT64_MAX;
	t->reloaded = !d->linked && (t->reloaded || d->loading || dropped || d->at.offset == 0);
	return !d->loading && !d->master && dataset_emptied(d, master_keys, !t->reloaded);
}

/*
 * Updates the trace of a Redis whose replication id is in no sample. As a rule it has gained
 * nothing since it was last located: it is loading, or has started from an append-only file, which
 * keeps no replication id.
 */
static void
trace_unknown(struct max_loss_trace *t, bool sampled, const struct dataset *d, svip_ms now)
{
	uint64_t offset = d->at.offset;
	bool old_snapshot = !d->linked && !d->master && !d->aof && offset > 0 && offset < t->offset;

	if (d->linked && !sampled)
		t->cutoff = (struct timeline_cutoff){ now, SVIP_NEVER };
	else if (!t->seen || old_snapshot)
		t->cutoff = (struct timeline_cutoff){ SVIP_LONG_AGO, SVIP_NEVER };
}

struct max_loss_lack
max_loss_measure(struct max_loss_trace *t, struct timeline *log, const struct master_view *m,
    const struct dataset *d, svip_ms now)
{
	bool emptied = is_emptied(t, timeline_keys(log), d);

	if (t->seen && now - t->at < HEARD_MS && d->master && d->at.replid == log->replid)
		timeline_discard(log, &t->cutoff);
	if (!timeline_locate(log, &d->at, now, &t->cutoff))
		trace_unknown(t, is_sampled(log, m), d, now);
	t->seen = true;
	t->at = now;
	t->keys = d->keys;
	if (!d->loading)
		t->offset = d->at.offset;
	return (struct max_loss_lack){ emptied, timeline_lack(log, &t->cutoff) };
}

bool
max_loss_exceeds(const struct max_loss_lack *lack, svip_ms limit_ms)
{
	return lack->everything || lack->ms > limit_ms;
}

/* ---- whether a node's own Redis is blocked ---- */

struct position
max_loss_position(const struct timeline *log, const struct master_view *m, const struct dataset *d)
{
	struct timeline_cutoff unused;
	bool unchanged = d->master && !d->aof && d->fork.replid != 0 && d->changes == 0;

	return unchanged && m->majority && !m->me && !timeline_locate(log, &d->at, 0, &unused)
	           ? d->fork
	           : d->at;
}

void
max_loss_adopt(
    struct max_loss_block *b, const struct max_loss_lack *lack, svip_ms limit_ms, svip_ms now)
{
	if (b->within || !max_loss_exceeds(lack, limit_ms))
		return;
	/* Each node finds a lower bound, so report the greatest recent one. */
	if (!b->behind || lack->ms >= b->lack.ms || now - b->measured > HEARD_MS) {
		b->lack = *lack;
		b->measured = now;
	}
	b->behind = true;
	b->limit_ms = limit_ms;
	b->follows_since = 0;
}

/*
 * Returns true if the replica has all that is known of a master whose node sends no samples, and
 * has been receiving more for a while.
 */
static bool
follows_unsampled(struct max_loss_block *b, const struct timeline *log, const struct master_view *m,
    const struct dataset *d, svip_ms now)
{
	if (is_sampled(log, m) || !m->well || !d->linked || b->trace.cutoff.until < now) {
		b->follows_since = 0;
		return false;
	}
	if (b->follows_since == 0) {
		b->follows_since = now;
		b->follows_from = d->at.offset;
	}
	return now - b->follows_since >= HEARD_MS && d->at.offset != b->follows_from;
}

void
max_loss_judge(struct max_loss_block *b, struct timeline *log, const struct master_view *m,
    const struct dataset *d, svip_ms limit_ms, svip_ms now)
{
	struct max_loss_lack lack = max_loss_measure(&b->trace, log, m, d, now);
	struct position in_sync = timeline_needed(log, m->epoch, m->alive);
	struct position tolerated = max_loss_needed(log, m->epoch, m->alive, limit_ms);
	bool serves = d->master && m->majority && m->me;

	b->within = serves || (m->majority && !lack.everything && !d->loading &&
	                          dataset_contains(d, &tolerated));
	/*
	 * A replica must catch up fully, so that its priority does not flap around the limit. To be
	 * within the limit is enough if it cannot catch up, or if the limit has been raised.
	 */
	if (follows_unsampled(b, log, m, d, now) || serves ||
	    (b->within && (dataset_contains(d, &in_sync) || m->down || limit_ms > b->limit_ms)))
		b->behind = false;
	/* The new master may lack the same writes, so decide afresh if the samples allow that. */
	if (b->lost_to != log->lost_to && timeline_covers(log, &b->trace.cutoff))
		b->behind = false;
	b->lost_to = log->lost_to;
	max_loss_adopt(b, &lack, limit_ms, now);
	if (b->within || !b->behind)
		b->lack = (struct max_loss_lack){ .ms = 0 };
}
