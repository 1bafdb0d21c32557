/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides whether a requested failover is still pending, and when to cancel it. Must never cancel
 * a failover that svipd did not request. */
#include "request.h"

enum {
	CHOICE_BITS = 4,
	/*
	 * How long a node that does not know the usual failover-timeout waits for other nodes to
	 * restore it. A cancellation that this node has not heard of is given the same time.
	 */
	UNINFORMED_MS = 2000,
	/*
	 * Another node may give up on a failover request this much earlier than this node does, and
	 * make the next request at once.
	 */
	SKEW_MS = 500,
	/*
	 * TILT lasts for 30 s. The leader is reset only before this time, because afterwards it
	 * could see the promotion first, and would then name the old master at the new epoch.
	 */
	RESET_BEFORE_MS = 25000,
	/* A request repeats an aborted one if it follows within this time. */
	REPEAT_MS = 60000,
};

uint64_t
request_choice(uint64_t run_id)
{
	uint64_t bits = 0;

	for (int i = 1; i <= CHOICE_BITS; i++)
		bits |= (uint64_t)1 << (run_id >> (8 * i) & 63);
	return run_id != 0 ? bits : UINT64_MAX;
}

int
request_leader(const struct request *f, const struct core *c)
{
	int k = c->conf.n_sentinels - 1;

	while (k >= 0 && request_leader_id(c, k) != f->leader)
		k--;
	return k;
}

const char *
request_fault_text(enum request_fault fault)
{
	switch (fault) {
	case REQUEST_FINE:
		break;
	case REQUEST_OVERDUE:
		return "no replica has been promoted within 4 s";
	case REQUEST_TILT:
		return "that Sentinel has stalled, and does nothing for 30 s (TILT)";
	case REQUEST_HOPELESS:
		return "no replica has been promoted within 12 s";
	case REQUEST_TARGET_DOWN:
		return "the chosen replica has stopped";
	case REQUEST_TARGET_UNJUDGED:
		return "the chosen replica has restarted, or is not one that svipd has checked";
	}
	return "";
}

/* ---- the request ---- */

/*
 * Adopts the state that a peer reports. After a promotion it keeps the old master paused for a
 * moment, until request_next() has computed the real end of the pause.
 */
static void
hear_state(struct request *f, enum record_request_state state, svip_ms now)
{
	f->state = state;
	if (state == REQUEST_PROMOTED)
		f->pending_until = max_ms(f->pending_until, now + REQUEST_TURN_MS);
}

/* Returns true if `r` follows an aborted failover of the same master, which `f` describes. */
static bool
repeats_aborted(const struct request *f, const struct record_request *r, svip_ms now)
{
	bool aborted = f->state == REQUEST_ENDED && (f->begun || f->repeated);

	return aborted && f->epoch == r->epoch && now - f->seen < REPEAT_MS;
}

static void
adopt(struct request *f, const struct record_request *r, svip_ms now)
{
	*f = (struct request){ .id = r->id,
		.previous_id = f->id,
		.repeated = repeats_aborted(f, r, now),
		.leader = r->leader,
		.epoch = r->epoch,
		.choices = r->choices,
		.unguarded = r->unguarded,
		.begun = r->begun,
		.at = now - r->age_ms,
		.seen = now - r->seen_ms };
	f->viewed = f->watched = f->at;
	f->pending_until = r->state != REQUEST_ENDED ? f->seen + REQUEST_SEEN_MS : 0;
	hear_state(f, r->state, now);
}

static void
end(struct request *f)
{
	f->state = REQUEST_ENDED;
	f->pending_until = 0;
}

static void
sight(struct request *f, svip_ms at)
{
	f->begun = true;
	f->seen = max_ms(f->seen, at);
}

static void
find_fault(struct request *f, enum request_fault fault, svip_ms now)
{
	if (f->fault != REQUEST_FINE)
		return;
	f->fault = fault;
	f->fault_at = now;
}

void
request_begin(struct request *f, const struct record_request *r, svip_ms now)
{
	adopt(f, r, now);
	f->own = true;
}

void
request_replied(struct request *f, bool accepted, svip_ms now)
{
	if (f->state != REQUEST_OPEN || !f->own)
		return;
	f->accepted = accepted;
	if (accepted)
		sight(f, now);
	else
		end(f);
}

/*
 * Handles an event of the leading Sentinel. An abort counts only after this failover's own
 * +try-failover: events arrive in order, so an earlier abort belongs to an earlier failover. A late
 * +try-failover may have been delayed by a partition, or be about another failover. Then
 * read_leader() decides, as after any gap in watching.
 */
void
request_news(struct request *f, enum sentinel_news news, svip_ms now)
{
	if (f->state != REQUEST_OPEN)
		return;
	if (news == NEWS_TRIES && !f->tried) {
		f->tried = true;
		if (!f->begun || now - f->at < REQUEST_LOST_MS)
			sight(f, now);
		else
			f->viewed = f->at;
	} else if (news == NEWS_TRIES ||
	           ((news == NEWS_ABORTED || news == NEWS_RESET) && f->tried)) {
		end(f);
	}
}

void
request_target(struct request *f, uint64_t run_id, bool down, svip_ms now)
{
	if (f->state != REQUEST_OPEN)
		return;
	if (down)
		find_fault(f, REQUEST_TARGET_DOWN, now);
	else if (run_id != 0 && (request_choice(run_id) & ~f->choices) != 0)
		find_fault(f, REQUEST_TARGET_UNJUDGED, now);
}

/* ---- the leader ---- */

static void
read_leader(struct request *f, const struct request_facts *facts, svip_ms now)
{
	const struct view *v = facts->view;

	if (v == NULL || !v->valid || v->asked <= f->viewed)
		return;
	if (v->epoch > f->epoch) {
		f->state = REQUEST_PROMOTED;
		sight(f, v->asked);
		return;
	}
	if (!v->failing) {
		if (v->asked > (f->begun ? f->seen : f->at + REQUEST_LOST_MS))
			end(f);
		return;
	}
	/* While this node was not looking, the failover may have ended and another one begun. */
	if (v->asked - f->viewed > REQUEST_SEEN_MS && !facts->ping.forced) {
		if (v->asked - f->seen > REQUEST_SEEN_MS)
			end(f);
		return;
	}
	if (v->asked - f->viewed > REQUEST_SEEN_MS) {
		f->watched = now;
		f->fault = REQUEST_FINE;
	}
	f->viewed = v->asked;
	sight(f, v->asked);
}

/*
 * Returns when the old master may accept writes again if no node sees the leading Sentinel any
 * more. A leader that is cut off cannot promote a replica on another host, and the svipd on the
 * leader's host cancels the failover. But the leader can promote a replica on its own host, and
 * that host may have no svipd. Its epoch then wins when the partition ends, and all writes that the
 * old master has acknowledged meanwhile are lost.
 */
static svip_ms
pending_end(const struct request *f, const struct request_facts *facts)
{
	svip_ms until = f->seen + REQUEST_SEEN_MS;

	if (f->state == REQUEST_NONE || f->state == REQUEST_ENDED || f->superseded)
		return 0;
	if (f->state == REQUEST_PROMOTED || (f->unguarded && !facts->stopped))
		until = max_ms(until, f->seen + facts->patience_ms);
	if (!facts->stopped)
		until = max_ms(until, f->at + REQUEST_PROMOTION_MS + REQUEST_SEEN_MS);
	return until;
}

/* Returns why a failover that is slow must be cancelled, or REQUEST_FINE to let it finish. */
static enum request_fault
judge_delay(const struct request *f, const struct request_facts *facts, svip_ms now)
{
	bool overdue = now - f->watched >= REQUEST_PROMOTION_MS;
	/* A master that has to move gains nothing from a second cancellation. */
	bool can_wait = facts->can_wait || (facts->master_lives && facts->must_move && f->repeated);

	if (overdue && facts->target_silent)
		return REQUEST_TARGET_DOWN;
	if (!can_wait && facts->tilt && facts->master_lives)
		return REQUEST_TILT;
	if (!can_wait && overdue)
		return REQUEST_OVERDUE;
	return now - max_ms(f->watched, f->tilted) >= REQUEST_HOPELESS_MS ? REQUEST_HOPELESS
	                                                                  : REQUEST_FINE;
}

static bool
may_reset(const struct request *f, const struct request_facts *facts, svip_ms now)
{
	svip_ms tilt_ms = facts->tilt_s >= 0 ? (svip_ms)facts->tilt_s * 1000 : now - f->at;

	return facts->tilt && facts->master_lives && tilt_ms < RESET_BEFORE_MS && !f->reset_denied;
}

bool
request_next(struct request *f, const struct request_facts *facts, svip_ms now)
{
	bool already_lowered, awaits_turn, just_cancelled;

	/* Once the master has taken writes again, letting the failover finish would lose them. */
	if (f->state == REQUEST_OPEN && now >= pending_end(f, facts))
		f->repeated = false;
	if (f->state == REQUEST_OPEN)
		read_leader(f, facts, now);
	f->superseded |= facts->epoch > f->epoch;
	f->pending_until = pending_end(f, facts);
	if (f->state != REQUEST_OPEN || facts->view == NULL || f->viewed == f->at ||
	    now - f->viewed > REQUEST_RETRY_MS)
		return false;
	/*
	 * Cancel only a failover that svipd has requested: the Sentinel may have begun one of its
	 * own just before the request arrived.
	 */
	if (!facts->ping.forced && !f->accepted)
		return false;
	if (facts->tilt)
		f->tilted = now;
	find_fault(f, judge_delay(f, facts, now), now);
	f->resets = may_reset(f, facts, now);
	already_lowered = facts->ping.timeout_ms == REQUEST_TIMEOUT_MS && !f->resets;
	awaits_turn = now - f->fault_at < REQUEST_TURN_MS && !(f->own && f->watched == f->at);
	just_cancelled = f->cancelled != 0 && now - f->cancelled < REQUEST_RETRY_MS;
	if (f->fault == REQUEST_FINE || already_lowered || awaits_turn || just_cancelled)
		return false;
	f->cancelled = now;
	return true;
}

/*
 * A second request is allowed early only if the pending failover cannot be cancelled and its chosen
 * replica is gone: another Sentinel's failover then ends it by a later epoch. In any other case the
 * second failover would hang for the same reason as the first.
 */
bool
request_bars_another(const struct request *f, svip_ms now)
{
	bool gone = f->fault == REQUEST_TARGET_DOWN || f->fault == REQUEST_TARGET_UNJUDGED;

	return request_pending(f, now) &&
	       !(f->denied && gone && now - f->at >= REQUEST_HOPELESS_MS);
}

/* ---- between the nodes ---- */

void
request_tell(const struct request *f, svip_ms now, struct record_request *r)
{
	*r = (struct record_request){ .state = f->state,
		.id = f->id,
		.leader = f->leader,
		.epoch = f->epoch,
		.choices = f->choices,
		.unguarded = f->unguarded,
		.begun = f->begun,
		.age_ms = now - f->at,
		.seen_ms = now - f->seen };
}

/* Returns true if the peer's request `r` should replace `f`, which this node follows. */
static bool
should_replace(const struct request *f, const struct record_request *r, svip_ms now)
{
	bool newer = now - r->age_ms > f->at;

	/* 1. Never go back to the previous request, or to one that has ended. */
	if (r->id == f->previous_id || r->state == REQUEST_ENDED)
		return false;

	/* 2. `f` is no longer pending, or the node that has made `r` may have given up on `f`. */
	if (!request_pending(f, newer ? now + SKEW_MS : now))
		return true;

	/* 3. The request to replace the later master wins. */
	if (r->epoch != f->epoch)
		return r->epoch > f->epoch;

	/* 4. Of two concurrent requests, the one that a Sentinel has started on wins. */
	if (r->begun != f->begun)
		return r->begun;

	/* 5. If Sentinels have started on both, the newer one wins. If on neither, `f` stays. */
	return r->begun && newer;
}

bool
request_heard(struct request *f, const struct record_request *r, svip_ms now)
{
	if (r->id != f->id) {
		if (should_replace(f, r, now))
			adopt(f, r, now);
		return false;
	}
	if (f->state != REQUEST_OPEN)
		return r->state == REQUEST_OPEN;
	f->unguarded |= r->unguarded;
	if (r->begun)
		sight(f, now - r->seen_ms);
	if (r->state == REQUEST_ENDED)
		end(f);
	else
		hear_state(f, r->state, now);
	return false;
}

/* ---- the leader's failover-timeout ---- */

/* Records a failover-timeout that svipd has not lowered. */
static void
note_usual_timeout(struct request_timeout *t, int32_t timeout_ms, bool cancelling)
{
	t->usual_ms = timeout_ms;
	/* `lowered` stays set only while this node's cancellation has yet to show in a reply. */
	if (t->since != 0 || !cancelling)
		t->lowered = false;
	t->since = t->free = t->restored = 0;
}

/* Returns true if a cancellation may still need the lowered failover-timeout. */
static bool
needs_low_timeout(const struct request_timeout *t, const struct view *v,
    const struct sentinel_ping *ping, bool cancelling, svip_ms now)
{
	if (!v->failing)
		return false;
	if (cancelling)
		return true;
	/* Another node may be cancelling a request that this node has not heard of. */
	return ping->forced && now - t->since < UNINFORMED_MS;
}

/*
 * Returns how long this node leaves the restoring to others. The node that has lowered the timeout
 * goes first, and one that does not know the usual value goes last.
 */
static svip_ms
find_restore_delay_ms(const struct request_timeout *t)
{
	if (t->usual_ms == 0)
		return UNINFORMED_MS;
	return t->lowered ? 0 : REQUEST_TURN_MS;
}

bool
request_timeout_next(struct request_timeout *t, const struct view *v,
    const struct sentinel_ping *ping, bool cancelling, svip_ms now)
{
	/* 1. There is nothing to restore if the timeout is unknown, or is not lowered. */
	if (!v->valid || ping->timeout_ms == 0)
		return false;
	if (ping->timeout_ms != REQUEST_TIMEOUT_MS) {
		note_usual_timeout(t, ping->timeout_ms, cancelling);
		return false;
	}
	if (t->since == 0)
		t->since = now;

	/* 2. It stays lowered until the Sentinel has aborted the failover. */
	if (needs_low_timeout(t, v, ping, cancelling, now)) {
		t->free = 0;
		return false;
	}
	if (t->free == 0)
		t->free = now;

	/* 3. The nodes take turns. */
	if (now - t->free < find_restore_delay_ms(t))
		return false;

	/* 4. Do not act on an old reply, because the timeout may have been changed since. */
	if (now - v->asked > REQUEST_RETRY_MS)
		return false;

	/* 5. Give the last attempt time to take effect. */
	if (t->restored != 0 && now - t->restored < REQUEST_RETRY_MS)
		return false;
	t->restored = now;
	return true;
}
