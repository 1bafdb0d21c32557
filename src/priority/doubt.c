/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides when a stop is a reason to block the local Redis. Must never end a doubt by the facts of
 * a note: they do not show what the master has done since. */
#include "doubt.h"

#include "max_loss.h"

/* ---- the past ---- */

/* Such a replica has either kept running, or has synchronised since its start. */
static bool
was_linked(const struct dataset *d)
{
	return !d->master && (d->linked || d->unlinked_s != INT32_MAX);
}

/*
 * A former master may boot as a master, and a replica that has missed the same failover then links
 * to it. So a link counts only once the Sentinels have said who the master is.
 */
static bool
has_followed_master(const struct doubt_facts *f)
{
	return was_linked(f->data) && f->master->majority && !f->follows_other;
}

/* Without a note, only redis.conf shows whether this Redis has seen the last failover. */
static void
estimate_epoch(struct dataset_past *past, const struct doubt_facts *f)
{
	const struct master_view *m = f->master;
	bool has_missed = f->data->master || f->follows_other;

	if (past->knows_epoch || !m->majority || m->overtaken || m->me)
		return;
	past->knows_epoch = true;
	past->epoch = has_missed && m->epoch > 0 ? m->epoch - 1 : m->epoch;
}

static void
track_past(struct doubt *doubt, const struct doubt_facts *f)
{
	struct dataset_past *past = &doubt->note.past;
	const struct dataset *d = f->data;
	bool has_contact =
	    max_loss_is_named_master(f->master, f->data) || (d->linked && has_followed_master(f));

	estimate_epoch(past, f);
	if (d->loading)
		return;
	if (has_contact) {
		doubt->had_contact = past->knows_epoch = true;
		past->epoch = f->master->epoch;
	}
	/* The last host to stop has no majority any more, but its master may still take writes. */
	if (has_contact || (past->at.replid != 0 && d->at.replid == past->at.replid)) {
		past->at = d->at;
		past->empty = d->keys == 0;
	}
}

/* ---- the doubt ---- */

bool
doubt_has_met_master(const struct doubt_facts *f)
{
	return has_followed_master(f) || max_loss_is_named_master(f->master, f->data);
}

static bool
has_ended(const struct doubt_facts *f)
{
	return f->within || doubt_has_met_master(f);
}

bool
doubt_may_share(const struct doubt *doubt, const struct doubt_facts *f)
{
	const struct master_view *m = f->master;

	/* 1. A node that has seen the master has samples, which say more than a peer's note. */
	if (!f->peer_doubts || doubt->note.kind != DOUBT_NONE || doubt->had_contact)
		return false;

	/* 2. Sentinel replaces only a master that is away. */
	return m->majority && !m->me && !m->well && !has_ended(f);
}

void
doubt_judge(struct doubt *doubt, const struct doubt_facts *f)
{
	track_past(doubt, f);
	if (has_ended(f))
		doubt->note.kind = DOUBT_NONE;

	/* Without the remote check, a block would expose this copy to an empty master. */
	if (doubt_may_share(doubt, f) && f->is_remote_check_working)
		doubt->note.kind = DOUBT_SHARED;

	/* After a restart of svipd alone, the Sentinels will confirm the link in a moment. */
	doubt->blocks =
	    doubt->note.kind != DOUBT_NONE && (f->master->majority || !was_linked(f->data));
}

/* ---- the other copies ---- */

/* A failover takes an empty replica only if there is no other, whatever its offset. */
static void
rank_copies(const struct doubt_copy *copy, int n, int rank[DOUBT_COPIES_MAX])
{
	static const struct dataset nothing;
	const struct dataset *data[DOUBT_COPIES_MAX];

	for (int i = 0; i < n; i++) {
		bool counts = copy[i].runs && copy[i].reported && dataset_has_keys(&copy[i].data);

		data[i] = counts ? &copy[i].data : &nothing;
	}
	dataset_rank(data, n, 0, rank);
}

int
doubt_find_best(const struct doubt_copy *copy, int n)
{
	int rank[DOUBT_COPIES_MAX], best = -1;

	rank_copies(copy, n, rank);
	for (int i = 0; i < n; i++) {
		if (copy[i].runs && copy[i].reported && (best == -1 || rank[i] > rank[best]))
			best = i;
	}
	return best;
}

bool
doubt_is_surely_best(const struct doubt_copy *copy, int n, int best)
{
	for (int i = 0; i < n; i++) {
		if (i != best && copy[i].runs && copy[i].reported &&
		    !dataset_can_rank(&copy[i].data, &copy[best].data))
			return false;
	}
	return true;
}

/* Unknown is not smaller. A Redis without svipd shows only its offset, and whether it has keys. */
static bool
is_known_no_better(const struct doubt_copy *other, const struct dataset *own)
{
	uint64_t offset = other->data.at.offset;

	if (other->reported)
		return dataset_can_rank(&other->data, own);
	return other->data.keys == 0 ||
	       (offset != 0 && offset <= (own->at.offset ?: own->past.at.offset));
}

bool
doubt_must_waive(const struct doubt_copy *copy, int n, int own, const struct master_view *m)
{
	const struct dataset *data = &copy[own].data;
	int rank[DOUBT_COPIES_MAX];
	bool has_rival = false;

	/* 1. A master that answers is not replaced. */
	if (!m->majority || m->well || !copy[own].runs)
		return false;

	/* 2. A copy that has missed a failover may be older than a former master's. */
	if (!data->past.knows_epoch || data->past.epoch != m->epoch)
		return false;

	/* 3. Only the best copy waives it, because Sentinel may choose among several by chance. */
	rank_copies(copy, n, rank);
	for (int i = 0; i < n; i++) {
		if (i == own)
			continue;
		if (rank[i] > rank[own] ||
		    (copy[i].unblockable && !is_known_no_better(&copy[i], data)))
			return false;
		has_rival |= copy[i].unblockable;
	}

	/*
	 * 4. It does so while Sentinel could promote another Redis in spite of the block.
	 */
	return has_rival;
}
