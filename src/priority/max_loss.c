/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Applies max-data-loss to a master and one replica. Must not end a block merely because the
 * evidence for it is gone.
 */
#include "max_loss.h"

/* Within this time a node gets samples of the master, or its peers' measurements, if any exist. */
enum { HEARD_MS = 3000 };
/* A master's node repeats what its snapshot has at this interval. */
enum { SNAPSHOT_REPEAT_MS = 2000 };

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

bool
max_loss_note_snapshot(
    struct max_loss_snapshot *s, const struct replication_info *info, svip_ms now)
{
	struct dataset d;

	dataset_read(&d, info);
	if (!info->forgets_offset || info->aof)
		return false;
	if (s->has.replid != d.at.replid || s->saves == 0)
		*s = (struct max_loss_snapshot){ .has.replid = d.at.replid, .saves = info->saves };
	/* A snapshot has the writes from before its beginning, not those up to its end. */
	if (info->saves != s->saves) {
		s->has.offset = s->idle_offset;
		s->told = 0;
	}
	s->saves = info->saves;
	if (!info->saving)
		s->idle_offset = d.at.offset;
	if (s->told != 0 && now - s->told < SNAPSHOT_REPEAT_MS)
		return false;
	s->told = now;
	return true;
}

bool
max_loss_is_wait_futile(const struct max_loss_snapshot *s, const struct timeline *log,
    const struct dataset *d, svip_ms now)
{
	const struct timeline_sample *last = timeline_last(log);

	/* The reports end when the master turns its append-only file on. */
	if (last == NULL || s->has.replid != last->replid ||
	    last->at - s->told > SNAPSHOT_REPEAT_MS + HEARD_MS)
		return false;
	/* A master that still answers its node has every write in its memory. */
	if (now - last->at <= HEARD_MS)
		return false;
	return s->has.offset == 0 || dataset_contains(d, &s->has);
}

/* ---- what the Redis of any node lacks ---- */

/* Returns true if the samples reach up to the master's last sign of life. */
static bool
is_sampled(const struct timeline *log, const struct master_view *m)
{
	return m->majority && timeline_needed(log, m->epoch, m->alive).replid != 0;
}

/* Returns true if this INFO shows that a Redis without a link may have replaced its data. */
static bool
shows_reload(const struct max_loss_trace *t, uint64_t master_keys, const struct dataset *d)
{
	/* 1. It is loading, or has started without an offset. */
	if (d->loading || d->at.offset == 0)
		return true;

	/* 2. It has lost keys, although it has received nothing from its master. */
	if (t->seen && d->keys < t->keys && d->at.offset == t->offset)
		return true;

	/* 3. It can be compared with its master for the first time, so its past is unknown. */
	return !t->compared && master_keys != UINT64_MAX;
}

/* Records whether the Redis may have replaced its data since its link was last up. */
static void
trace_reload(struct max_loss_trace *t, uint64_t master_keys, const struct dataset *d)
{
	if (d->linked)
		t->reloaded = false;
	else if (shows_reload(t, master_keys, d))
		t->reloaded = true;
	t->compared |= d->linked || master_keys != UINT64_MAX;
}

/*
 * Returns true if a replica is empty although its master is not. The queue of a lagging replica may
 * be empty by right, so there must be a sign that it has dropped its data.
 */
static bool
is_emptied(const struct max_loss_trace *t, uint64_t master_keys, const struct dataset *d)
{
	return !d->loading && !d->master && dataset_emptied(d, master_keys, !t->reloaded);
}

/* Returns true if a replica has fallen back to an earlier offset by loading a snapshot. */
static bool
has_old_snapshot(const struct max_loss_trace *t, const struct dataset *d)
{
	if (d->linked || d->master || d->aof)
		return false;
	return d->at.offset > 0 && d->at.offset < t->offset;
}

/*
 * Updates the trace of a Redis whose replication id is in no sample. As a rule it has gained
 * nothing since it was last located: it is loading, or has started from an append-only file, which
 * keeps no replication id.
 */
static void
trace_unknown(struct max_loss_trace *t, bool sampled, const struct dataset *d, svip_ms now)
{
	if (d->linked && !sampled)
		t->cutoff = (struct timeline_cutoff){ now, SVIP_NEVER };
	else if (!t->seen || has_old_snapshot(t, d))
		t->cutoff = (struct timeline_cutoff){ SVIP_LONG_AGO, SVIP_NEVER };
}

struct max_loss_lack
max_loss_measure(struct max_loss_trace *t, struct timeline *log, const struct master_view *m,
    const struct dataset *d, svip_ms now)
{
	bool emptied;

	trace_reload(t, timeline_keys(log), d);
	emptied = is_emptied(t, timeline_keys(log), d);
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
	if (b->within || !max_loss_exceeds(lack, limit_ms) || (b->futile && !lack->everything))
		return;
	/* Each node finds a lower bound, so report the greatest recent one. */
	if (!b->is_required || lack->ms >= b->lack.ms || now - b->measured > HEARD_MS) {
		b->lack = *lack;
		b->measured = now;
	}
	b->is_required = b->proven = true;
	b->limit_ms = limit_ms;
	b->follows_since = 0;
}

/*
 * Records since when the replica has had all that is known of a master whose node sends no samples,
 * and has been linked to it.
 */
static void
track_unsampled(struct max_loss_block *b, const struct timeline *log, const struct master_view *m,
    const struct dataset *d, svip_ms now)
{
	if (is_sampled(log, m) || !m->well || !d->linked || b->trace.cutoff.until < now) {
		b->follows_since = 0;
	} else if (b->follows_since == 0) {
		b->follows_since = now;
		b->follows_from = d->at.offset;
	}
}

/* Returns true if the replica has been receiving data from such a master for a while. */
static bool
follows_unsampled(const struct max_loss_block *b, const struct dataset *d, svip_ms now)
{
	return b->follows_since != 0 && now - b->follows_since >= HEARD_MS &&
	       d->at.offset != b->follows_from;
}

bool
max_loss_is_named_master(const struct master_view *m, const struct dataset *d)
{
	return d->master && m->majority && m->me;
}

/* Returns true if the samples prove that the local Redis lacks no more than limit_ms of writes. */
static bool
is_within_limit(const struct timeline *log, const struct master_view *m, const struct dataset *d,
    const struct max_loss_lack *lack, svip_ms limit_ms)
{
	/* The master may have lived on until its next sample was due. */
	struct position tolerated =
	    timeline_within(log, m->epoch, m->alive, limit_ms - TIMELINE_POLL_MS);

	if (max_loss_is_named_master(m, d))
		return true;
	if (!m->majority || lack->everything || d->loading)
		return false;
	return dataset_contains(d, &tolerated);
}

static bool
may_end_block(const struct max_loss_block *b, const struct timeline *log,
    const struct master_view *m, const struct dataset *d, svip_ms limit_ms, svip_ms now)
{
	struct position in_sync = timeline_needed(log, m->epoch, m->alive);

	/* 1. It is the master, or follows one against which it cannot be measured. */
	if (max_loss_is_named_master(m, d) || follows_unsampled(b, d, now))
		return true;

	/*
	 * 2. A failover has discarded writes. The new master may lack the same ones as this
	 * replica, so decide afresh if the samples allow that.
	 */
	if (b->lost_to != log->lost_to && timeline_covers(log, &b->trace.cutoff))
		return true;

	/* 3. The master would return with older data, and nothing would show that. */
	if (b->futile)
		return true;

	/* 4. Otherwise it must at least be within the limit. */
	if (!b->within)
		return false;

	/* 5. That is enough if it cannot catch up, or if the limit has been raised. */
	if (m->down || limit_ms > b->limit_ms)
		return true;

	/* 6. It must catch up fully, so that its priority does not flap around the limit. */
	return dataset_contains(d, &in_sync);
}

void
max_loss_judge(struct max_loss_block *b, struct timeline *log, const struct master_view *m,
    const struct dataset *d, svip_ms limit_ms, svip_ms now)
{
	struct max_loss_lack lack = max_loss_measure(&b->trace, log, m, d, now);

	/* 1. Record what this INFO shows. */
	b->within = is_within_limit(log, m, d, &lack, limit_ms);
	track_unsampled(b, log, m, d, now);

	/* 2. End the block if its reason is gone. */
	if (may_end_block(b, log, m, d, limit_ms, now))
		b->is_required = b->proven = false;
	b->lost_to = log->lost_to;

	/* 3. Begin one if the Redis lacks too much, even if one has just ended. */
	max_loss_adopt(b, &lack, limit_ms, now);

	/* 4. Report a lack only for a block, and only while it may exceed the limit. */
	if (b->within || !b->is_required)
		b->lack = (struct max_loss_lack){ .ms = 0 };

	/* 5. A replica that is in step cannot exceed the limit soon. */
	b->calm = d->linked && !b->is_required && lack.ms <= TIMELINE_LAG_MS;
}

void
max_loss_add_doubt(struct max_loss_block *b, svip_ms limit_ms)
{
	b->is_required = true;
	b->calm = false;
	b->limit_ms = limit_ms;
}
