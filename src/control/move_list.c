/* SPDX-License-Identifier: BSD-2-Clause */
/* Recognises records of the same move, and merges them. Must not rely on the nodes' wall clocks
 * where the epoch or the holder's own clock can tell. */
#include "move_list.h"

#include <stdlib.h>
#include <string.h>

enum {
	/*
	 * Two records of a VIP's acquisition are of the same one if their times by the holder's
	 * clock are this close. All nodes hear of an acquisition within this time.
	 */
	SAME_MS = 2000,
	/* The same tolerance, for records that can be compared only by wall clock times. */
	SAME_US = 3000000,
	/* The largest difference between the nodes' wall clocks that is allowed for. */
	SKEW_US = 60000000,
};

static bool
same_name(const struct move *a, const struct move *b)
{
	return strcmp(a->name, b->name) == 0;
}

/*
 * Returns true if the record is a mere sighting: the node did not see the move happen, but found
 * its result later.
 */
static bool
is_sighting(const struct move *m)
{
	return !m->legacy && m->process == 0;
}

/* ---- which record it belongs to ---- */

/* Returns true if m shows that the Sentinels have lost their state between the two records. */
static bool
shows_reset(const struct move *m, const struct move *early, const struct move *late)
{
	if (m->reset_us > early->wall_us && m->reset_us <= late->wall_us)
		return m->reset_us - early->reset_us > SAME_US; /* else two nodes saw one reset */
	/* If no svipd saw it, the epochs must have gone back by more than wrong clocks explain. */
	if (m->legacy || m->wall_us <= early->wall_us || m->wall_us > late->wall_us)
		return false;
	return (m->epoch > late->epoch && m->wall_us < late->wall_us - SKEW_US) ||
	       (m->epoch < early->epoch && m->wall_us > early->wall_us + SKEW_US);
}

/* Returns true if the epochs of two records cannot be compared: they were counted from 0 again. */
static bool
reset_between(const struct move_list *l, const struct move *a, const struct move *b)
{
	const struct move *early = a->wall_us < b->wall_us ? a : b, *late = early == a ? b : a;

	for (int i = 0; i < l->n; i++) {
		if (shows_reset(&l->entry[i].move, early, late) && same_name(&l->entry[i].move, a))
			return true;
	}
	return shows_reset(late, early, late);
}

static bool
same_master(const struct move_list *l, const struct move *a, const struct move *b)
{
	return a->epoch == b->epoch && same_name(a, b) && svip_addr_same(&a->to, &b->to) &&
	       !reset_between(l, a, b);
}

/*
 * Returns true if two records, which have the same epoch and holder, describe the same acquisition
 * of the VIP.
 */
static bool
same_hold(const struct move *a, const struct move *b)
{
	if (is_sighting(a) && is_sighting(b))
		return true;
	/*
	 * If b is a start of svipd well after the sighting a, it has ended an outage and is a
	 * separate event.
	 */
	if (is_sighting(a))
		return !b->resumed &&
		       (b->why != MOVE_STARTED || !a->held || b->wall_us < a->wall_us + SAME_US);
	if (is_sighting(b))
		return same_hold(b, a);
	if (a->why == MOVE_STARTED || b->why == MOVE_STARTED)
		return a->process == b->process && (!a->resumed || a->stamp_ms == 0) &&
		       (!b->resumed || b->stamp_ms == 0);
	if (a->resumed && b->resumed)
		return a->process == b->process && llabs(a->stamp_ms - b->stamp_ms) <= SAME_MS;
	return a->resumed == b->resumed;
}

/* A change of master in a dry run is not the acquisition of the VIP when svipd takes over later. */
static bool
ends_dry_run(const struct move *early, const struct move *late)
{
	return early->observed && !late->observed && late->wall_us - early->wall_us > SAME_US;
}

static bool
same_move(const struct move_list *l, const struct move *a, const struct move *b)
{
	if ((a->epoch != b->epoch && !a->legacy && !b->legacy) || !same_name(a, b) ||
	    !svip_addr_same(&a->to, &b->to))
		return false;
	if (a->legacy || b->legacy)
		return a->legacy != b->legacy && llabs(a->wall_us - b->wall_us) <= SAME_US;
	if (ends_dry_run(a, b) || ends_dry_run(b, a))
		return false;
	return same_hold(a, b) && same_master(l, a, b);
}

/* ---- merging ---- */

/* Keeps the lesser of two values, of which 0 means none. Returns true if *into has changed. */
static bool
merge_least(int64_t *into, int64_t value)
{
	if (value == 0 || (*into != 0 && *into <= value))
		return false;
	*into = value;
	return true;
}

static bool
merge_most(int64_t *into, int64_t value)
{
	if (value <= *into)
		return false;
	*into = value;
	return true;
}

/*
 * Merges the cause, the time without a holder and the auto-failover request of m into `into`. It
 * prefers a record whose node saw both the old and the new holder, and of those the shortest gap.
 * Returns true if `into` has changed.
 */
static bool
merge_account(struct move *into, const struct move *m)
{
	bool saw = m->gap_ms >= 0, seen = into->gap_ms >= 0, news = false;

	if (saw != seen ? saw : m->why > into->why) {
		into->why = m->why;
		news = true;
	}
	if (saw && (!seen || m->gap_ms < into->gap_ms)) {
		into->gap_ms = m->gap_ms;
		into->from = m->from;
		news = true;
	}
	news |= merge_least(&into->gap_max_ms, m->gap_max_ms);
	if (m->handover > into->handover) {
		into->handover = m->handover;
		news = true;
	}
	news |= merge_most(&into->hung_ms, m->hung_ms);
	news |= merge_most(&into->refused_ms, m->refused_ms);
	if (m->measured != into->measured ? m->measured : m->unwritable_ms > into->unwritable_ms) {
		into->unwritable_ms = m->unwritable_ms;
		into->measured = m->measured;
		news = true;
	}
	if (m->trigger != TRIGGER_NONE &&
	    (into->trigger == TRIGGER_NONE ||
	        (svip_addr_order(&m->requested_by, &into->requested_by)
	                ?: (int)m->trigger - (int)into->trigger) < 0)) {
		into->trigger = m->trigger;
		into->requested_by = m->requested_by;
		news = true;
	}
	return news;
}

/*
 * Ranks how accurate a record's time is: 2 if the move was seen to happen, 1 if the VIP's holder
 * was only found later, and 0 if only the master was known, which is before its node acquires the
 * VIP.
 */
static int
time_rank(const struct move *m)
{
	return !is_sighting(m) ? 2 : m->held;
}

static bool
merge_identity(struct move *into, const struct move *m)
{
	bool news = into->legacy || (m->held && !into->held) || (m->resumed && !into->resumed) ||
	            (into->observed && !m->observed);

	if (time_rank(m) != time_rank(into) ? time_rank(m) > time_rank(into)
	                                    : m->wall_us < into->wall_us) {
		into->wall_us = m->wall_us;
		news = true;
	}
	if (m->process != 0 &&
	    (into->process == 0 || (m->process != into->process ? m->process < into->process
	                                                        : m->stamp_ms < into->stamp_ms))) {
		into->process = m->process;
		into->stamp_ms = m->stamp_ms;
		news = true;
	}
	news |= merge_least(&into->reset_us, m->reset_us);
	if (into->legacy)
		into->epoch = m->epoch;
	into->legacy = false;
	into->held |= m->held;
	into->observed &= m->observed;
	into->resumed |= m->resumed;
	return news;
}

/*
 * Keeps the newer of two ends. A master that restarts gets a new replication id; offsets under
 * different ids are ordered by when they were recorded.
 */
static bool
merge_end(struct loss_end *into, int64_t *into_us, const struct loss_end *end, int64_t us)
{
	if (end->replid == 0 || !(end->replid == into->replid ? loss_end_newer(end, into)
	                                                      : into->replid == 0 || us > *into_us))
		return false;
	*into = *end;
	*into_us = us;
	return true;
}

static bool
merge_written(struct move *into, const struct move *m)
{
	bool news = merge_end(&into->written, &into->written_us, &m->written, m->written_us);

	return (m->end.least != 0 &&
	           merge_end(&into->written, &into->written_us, &m->end, m->end_us)) ||
	       news;
}

static bool
merge_positions(struct move *into, const struct move *m)
{
	bool news = false;

	if (m->fork.replid != into->fork.replid ? m->fork.replid > into->fork.replid
	                                        : m->has_keys && !into->has_keys) {
		into->fork = m->fork;
		into->has_keys = m->has_keys;
		news = true;
	}
	news |= m->rejected && !into->rejected;
	into->rejected |= m->rejected;
	news |= merge_least(&into->lacked_ms, m->lacked_ms);
	(void)merge_written(into, into); /* before its own end is replaced */
	news |= merge_written(into, m);
	news |= merge_end(&into->end, &into->end_us, &m->end, m->end_us);
	if (m->in_sync_us > into->in_sync_us) {
		into->in_sync = m->in_sync;
		into->in_sync_us = m->in_sync_us;
		news = true;
	}
	for (int i = 0; i < LOSS_LINKS; i++)
		news |= loss_links_add(&into->links, &m->links.link[i]);
	if (m->restart.happened && !into->restart.happened) {
		into->restart = m->restart;
		news = true;
	}
	news |= m->restarted && !into->restarted;
	into->restarted |= m->restarted;
	return news;
}

static int
by_time(const void *a, const void *b)
{
	const struct move *x = &((const struct move_entry *)a)->move,
	                  *y = &((const struct move_entry *)b)->move;

	return (x->wall_us > y->wall_us) - (x->wall_us < y->wall_us) ?: strcmp(x->name, y->name);
}

static bool
merge(struct move *into, const struct move *m)
{
	bool news = merge_identity(into, m);

	news |= merge_account(into, m);
	return merge_positions(into, m) || news;
}

/*
 * Merges another record of the same move into `into`, and removes that record. Such a duplicate can
 * show once `into` has learnt which svipd process acquired the VIP.
 */
static void
absorb(struct move_list *l, struct move *into)
{
	for (int i = 0; i < l->n; i++) {
		const struct move *other = &l->entry[i].move;

		if (other == into || other->legacy || is_sighting(other) ||
		    !same_move(l, into, other))
			continue;
		(void)merge(into, other);
		memmove(l->entry + i, l->entry + i + 1, (size_t)(--l->n - i) * sizeof(l->entry[0]));
		return;
	}
}

bool
move_list_add(struct move_list *l, const struct move *m)
{
	struct move *into = NULL;

	for (int i = 0; i < l->n; i++) {
		struct move *own = &l->entry[i].move;

		if (same_move(l, own, m) && (into == NULL || llabs(own->wall_us - m->wall_us) <
		                                                 llabs(into->wall_us - m->wall_us)))
			into = own;
	}
	if (into != NULL) {
		bool identified = is_sighting(into) && !m->legacy && !is_sighting(m);
		bool news = merge(into, m);

		if (identified)
			absorb(l, into);
		return news;
	}
	if (l->n == MOVE_LIST_MAX) {
		qsort(l->entry, (size_t)l->n, sizeof(l->entry[0]), by_time);
		if (m->wall_us <= l->entry[0].move.wall_us)
			return false;
		memmove(l->entry, l->entry + 1, (size_t)--l->n * sizeof(l->entry[0]));
	}
	l->entry[l->n++] = (struct move_entry){ .move = *m };
	return true;
}

/* ---- outages in which no svipd ran ---- */

/* Returns the instance's element of `last_held`, or else the oldest one. */
static struct last_held *
last_held_of(struct move_list *l, const char *name)
{
	struct last_held *oldest = l->last_held;

	for (struct last_held *h = l->last_held; h < l->last_held + SVIP_INSTANCES_MAX; h++) {
		if (strcmp(h->name, name) == 0)
			return h;
		if (h->wall_us < oldest->wall_us)
			oldest = h;
	}
	return oldest;
}

void
move_list_note_held(struct move_list *l, const struct last_held *held)
{
	if (held->wall_us > 0)
		*last_held_of(l, held->name) = *held;
}

bool
move_list_add_own(struct move_list *l, const struct move *seen)
{
	const struct last_held *held = last_held_of(l, seen->name);
	struct move m = *seen;

	if (m.why == MOVE_STARTED && strcmp(held->name, m.name) == 0 && held->wall_us < m.wall_us)
		m.gap_max_ms = (m.wall_us - held->wall_us + 999) / 1000;
	return move_list_add(l, &m);
}

bool
move_list_has_holder(const struct move_list *l, const char *name)
{
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++) {
		if (strcmp(l->last_held[i].name, name) == 0)
			return true;
	}
	/* A stored history may lack `last_held`, and peers never send it. */
	for (int i = 0; i < l->n; i++) {
		if (l->entry[i].move.held && strcmp(l->entry[i].move.name, name) == 0)
			return true;
	}
	return false;
}

/* ---- what follows from other records ---- */

/*
 * Returns the record of the master that m's master replaced, or NULL. It also searches slightly
 * later records, because a wrong clock or a late observation may have put that record after m.
 */
static const struct move *
predecessor(const struct move_list *l, const struct move *m)
{
	const struct move *found = NULL;

	for (int i = 0; i < l->n && l->entry[i].move.wall_us < m->wall_us + SKEW_US; i++) {
		const struct move *e = &l->entry[i].move;

		if (e->legacy || !same_name(e, m))
			continue;
		/* Across a reset of the epochs, only the time gives the order. */
		if (e->reset_us != 0 && e->wall_us >= m->wall_us)
			break;
		if (e->reset_us != 0)
			found = NULL;
		if (m->reset_us != 0 ? e->wall_us >= m->reset_us : e->epoch >= m->epoch)
			continue;
		if (found == NULL ||
		    (e->epoch == found->epoch
		            ? e->end_us > found->end_us
		            : e->epoch > found->epoch || e->wall_us - found->wall_us > SKEW_US))
			found = e;
	}
	return found;
}

/* Merges the positions in all records of a master, which has one per acquisition of the VIP. */
static struct move
whole_term(const struct move_list *l, const struct move *m)
{
	struct move all = *m;

	for (int i = 0; i < l->n; i++) {
		if (same_master(l, m, &l->entry[i].move))
			(void)merge_positions(&all, &l->entry[i].move);
	}
	return all;
}

/* Returns which of the writes that `term` had when it was promoted a Redis at `fork` lacks. */
static struct loss
judge_inherited(const struct move_list *l, const struct move *term, const struct position *fork)
{
	const struct move *before = predecessor(l, term);
	struct loss_end end =
	    before != NULL ? whole_term(l, before).written : (struct loss_end){ 0 };

	if (end.replid != term->fork.replid || end.least > term->fork.offset)
		return (struct loss){ .verdict = LOSS_UNKNOWN, .ms = -1 };
	if (end.most > term->fork.offset)
		end.most = term->fork.offset;
	end.final = false;
	return loss_judge(&end, &term->links, fork);
}

/*
 * Returns the data loss of the change from the old master to m's. A master that was replaced before
 * it was sampled or held the VIP is skipped, and the one before it is compared instead.
 */
static struct loss
judge(const struct move_list *l, const struct move *old, const struct move *m)
{
	const struct move *before = old->end.replid == 0 && !old->held ? predecessor(l, old) : NULL;
	struct move term = whole_term(l, before ?: old);
	struct loss_change change = { .end = term.end,
		.written = term.written,
		.links = term.links,
		.fork = m->fork,
		.has_keys = m->has_keys,
		.rejected = m->rejected,
		.lacked_ms = m->lacked_ms,
		.in_sync = svip_addr_same(&term.to, &m->to) ||
		           (loss_member(&m->to) & ~term.in_sync) == 0 };

	if (term.written.replid == 0 && m->fork.replid != term.end.replid) {
		struct loss inherited = judge_inherited(l, &term, &m->fork);

		if (inherited.verdict == LOSS_CERTAIN)
			return inherited;
	}
	/* Clients that ask Sentinel may have written to the skipped master. */
	if (before != NULL)
		change.end.final = false;
	/* If no svipd ran beside it, nothing connects its replication id with the earlier one. */
	if (before != NULL && old->fork.replid == 0)
		change.in_sync |= (loss_member(&old->to) & ~term.in_sync) == 0;
	return loss_judge_change(&change);
}

static void
review(struct move_list *l, int at, svip_ms now)
{
	struct move_entry *e = &l->entry[at];
	const struct move *m = &e->move, *line = NULL;
	const struct move *old = m->legacy || m->resumed ? NULL : predecessor(l, m);
	struct loss loss = { .ms = -1 };
	/* `again` is set if an earlier record of this instance has the same epoch. */
	bool again = false;

	for (int i = at; i-- > 0 && line == NULL;) {
		const struct move *before = &l->entry[i].move;

		if (!same_name(before, m))
			continue;
		again |= !before->legacy && before->epoch == m->epoch;
		if (l->entry[i].shown && !before->observed)
			line = before;
	}
	e->first = line == NULL;
	e->from = m->legacy || m->gap_ms >= 0 || line == NULL ? m->from : line->to;
	if (m->observed && old != NULL)
		e->from = old->to;
	e->replaces = old != NULL && !svip_addr_same(&old->to, &m->to) &&
	              (!again || m->fork.replid != 0 || m->gap_ms >= 0);
	if (m->restart.happened)
		loss = (struct loss){ .verdict = LOSS_RESTART, .ms = -1, .restart = m->restart };
	else if (e->replaces)
		loss = judge(l, old, m);
	/* A handover shows the old master's last write, unless the pause may have expired. */
	if (loss.verdict == LOSS_NONE_KNOWN && m->why == MOVE_SWITCHOVER &&
	    m->handover != MOVE_NO_HANDOVER)
		loss = (struct loss){ .verdict = LOSS_UNKNOWN, .ms = -1, .unpaused = true };
	/* The new master may have lost in a restart what the failover had kept. */
	if (m->restarted && !loss_alarming(&loss))
		loss = (struct loss){ .verdict = LOSS_UNKNOWN, .ms = -1 };
	e->replaces |= m->restart.happened;
	if (loss.verdict != e->loss.verdict || loss.bytes != e->loss.bytes ||
	    loss.final != e->loss.final)
		e->changed = now;
	e->loss = loss;
	e->shown = !is_sighting(m) || loss_alarming(&loss) ||
	           (m->held && (line == NULL || !svip_addr_same(&line->to, &m->to)));
}

void
move_list_review(struct move_list *l, svip_ms now)
{
	qsort(l->entry, (size_t)l->n, sizeof(l->entry[0]), by_time);
	for (int i = 0; i < l->n; i++)
		review(l, i, now);
}
