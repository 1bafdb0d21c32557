/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Applies max-data-loss to a master and one replica. Must not call a replica within that limit, or
 * beyond it, without proof.
 */
#include "max_loss.h"

#include "trigger.h"

/*
 * The master counts as down for a Sentinel whose ping has waited for this long, or for a third of
 * down-after-milliseconds if that is less. The rest of down-after-milliseconds is left for Sentinel
 * to see the replica-priority 0 of a lagging replica.
 */
enum { UNANSWERED_MS = 2000 };

/* Within this time a replica notices that its link leads to a master that has restarted. */
enum { STALE_LINK_MS = 2000 };

static bool
is_unanswered(const struct view *v, const struct sentinel_ping *p)
{
	return v->down ||
	       (p->waiting_ms > 0 && p->waiting_ms >= min_ms(UNANSWERED_MS, p->down_after_ms / 3));
}

struct max_loss_master
max_loss_master(
    const struct core *c, const struct instance *in, const struct sentinel_ping *ping, svip_ms now)
{
	int named = trigger_majority(c, in, now), majority = c->conf.n_sentinels / 2 + 1;
	int quorum = majority, unanswered = 0, answered = 0;
	struct max_loss_master m = { .named = false };

	if (named == -1)
		return m;
	m = (struct max_loss_master){ .named = true,
		.epoch = in->view[named].epoch,
		.sentinel = named,
		.alive = SVIP_LONG_AGO };
	for (int k = 0; k < c->conf.n_sentinels; k++) {
		const struct view *v = &in->view[k];

		if (!core_fresh(c, in, v, now) || v->master != in->view[named].master)
			continue;
		unanswered += is_unanswered(v, &ping[k]);
		answered += !v->down && ping[k].waiting_ms == 0;
		m.alive = max_ms(m.alive, v->asked - ping[k].pong_ms);
		if (ping[k].quorum > 0 && ping[k].quorum < quorum)
			quorum = ping[k].quorum;
	}
	m.down = unanswered >= quorum;
	m.well = !m.down && answered >= majority;
	return m;
}

/*
 * bound_ms is reduced by one sample period, because the master may have lived on until its next
 * sample was due.
 */
struct position
max_loss_needed(const struct dataset_log *log, uint64_t epoch, svip_ms alive, svip_ms bound_ms)
{
	if (bound_ms == 0)
		return (struct position){ 0 };
	return dataset_log_within(log, epoch, alive, bound_ms - DATASET_POLL_MS);
}

/*
 * Returns an offset in the master's history that the replica has not passed, or UINT64_MAX if none
 * is known.
 */
static uint64_t
offset_at_most(const struct dataset_log *log, const struct max_loss_master *m,
    const struct max_loss_replica *r)
{
	if (log->epoch != m->epoch)
		return UINT64_MAX;
	if (r->data.at.history == log->history)
		return r->data.at.offset;
	/*
	 * No offset is known if the replica may have a later replication id than the samples: that
	 * of a master that has just been promoted, or of the same master after a restart that no
	 * sample shows.
	 */
	if (r->linked || r->data.fork.history == log->history ||
	    dataset_log_needed(log, m->epoch, m->alive).history == 0)
		return UINT64_MAX;
	/*
	 * The replica has not synchronised with the master since it started. It may have loaded any
	 * write from before its start, because an append-only file has no replication offset.
	 */
	return dataset_log_offset_at(log, r->started);
}

struct max_loss_lack
max_loss_judge(const struct dataset_log *log, const struct max_loss_master *m,
    const struct max_loss_replica *r, svip_ms bound_ms)
{
	const struct dataset *d = &r->data;
	struct position needed = max_loss_needed(log, m->epoch, m->alive, bound_ms);
	struct max_loss_lack lack = { .master = d->master };

	if (d->master || d->loading || !m->named)
		return lack;
	lack.linked = r->linked && (needed.history == 0 || needed.history == d->at.history);
	lack.everything = !r->linked && d->at.offset == 0 && d->keys == 0;
	lack.ms = dataset_log_lag(log, offset_at_most(log, m, r));
	if (dataset_contains(d, &needed))
		lack.verdict = LACK_WITHIN;
	else if (lack.everything || lack.ms > bound_ms)
		lack.verdict = LACK_BEYOND;
	return lack;
}

bool
max_loss_blocks(struct max_loss_memory *memory, const struct max_loss_master *m,
    const struct max_loss_lack *lack, bool blocked, svip_ms now)
{
	svip_ms well_ms;

	if (m->down || !m->named)
		memory->well_since = 0;
	else if (m->well && memory->well_since == 0)
		memory->well_since = now;
	well_ms = memory->well_since != 0 ? now - memory->well_since : 0;
	if (m->epoch > memory->epoch || lack->verdict == LACK_WITHIN || lack->master ||
	    (lack->verdict == LACK_UNKNOWN && lack->linked && well_ms >= STALE_LINK_MS))
		memory->behind = false;
	if (lack->verdict == LACK_BEYOND && m->down) {
		memory->behind = true;
		memory->epoch = m->epoch;
	}
	return memory->behind && (m->down || (blocked && well_ms < MAX_LOSS_WELL_MS));
}
