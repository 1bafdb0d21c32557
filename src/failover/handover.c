/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Runs a handover's steps, and watches for events that change its course. Must not let any step
 * outlast the handover's time limit.
 */
#include "handover_in.h"

#include <inttypes.h>
#include <string.h>

#include "util/text.h"

void
handover_begin(struct handover *h, const struct handover_options *opt, svip_ms now)
{
	memset(h, 0, sizeof(*h));
	h->opt = *opt;
	handover_set_mode(h, opt->dead, opt->force);
	h->now = h->began = h->step_began = now;
	h->limit = now + opt->limit_ms;
	h->info_heard = SVIP_LONG_AGO;
	handover_restart(h, now);
}

unsigned
handover_cancel(struct handover *h, const char *why, svip_ms now)
{
	bool resume = h->pause.on && h->moved == 0 && !handover_may_move(h);

	h->now = now;
	h->pause.on = false; /* if writes are not resumed here, the pause expires by itself */
	if (!handover_ended(h))
		handover_end(h, SEE_WHY, why);
	return resume ? HANDOVER_RESUME : 0;
}

static bool
is_master(const struct handover *h, const struct handover_facts *f)
{
	return (f->master.holds || f->master.named) && f->master.epoch == h->epoch;
}

static void
first_step(struct handover *h, const struct handover_facts *f)
{
	const struct handover_master *m = &f->master;

	h->epoch = m->epoch;
	if (!is_master(h, f))
		h->error = "not-holder";
	if (!is_master(h, f) && f->successor.holds)
		handover_end(h, "run «svipctl handover» on that node",
		    text_of("%s has the addresses: run it there", f->successor.node));
	else if (!is_master(h, f))
		handover_end(h, "«svipctl why» shows which node the Sentinels report as master",
		    text_of("this node is not the master: %s", m->state));
	else if (f->n_nodes == 1)
		handover_end(h, "add a second node to `nodes`", "there is no other node");
	else if (m->confirmations < f->majority && f->failover != FAILOVER_RUNNING &&
	         h->opt.kind != HANDOVER_STOPPING)
		handover_end(h, SEE_SENTINELS,
		    text_of("%d of %d Sentinels confirm this node, %d needed", m->confirmations,
		        f->n_sentinels, f->majority));
	else if (h->opt.kind == HANDOVER_AUTO || handover_is_dead(h) || m->connecting)
		handover_enter(h, HANDOVER_CHECKING,
		    "%d of %d Sentinels name the master at epoch %" PRIu64, m->confirmations,
		    f->n_sentinels, m->epoch);
	else
		handover_enter(h, HANDOVER_CHECKING,
		    "this node %s at epoch %" PRIu64 ", %d of %d Sentinels confirm it",
		    m->holds ? "has the addresses" : "is the master, without the addresses,",
		    m->epoch, m->confirmations, f->n_sentinels);
}

/*
 * Forces the failover when svipd is stopping and has found no lossless handover in time. Without a
 * failover, clients would be left without a master.
 */
static void
force(struct handover *h)
{
	handover_set_mode(h, handover_is_dead(h), true);
	h->opt.limit_ms = HANDOVER_LIMIT_MS;
	handover_enter(h, HANDOVER_CHECKING,
	    "no lossless handover was possible within %lld ms: requesting the failover all the same, which may lose writes",
	    (long long)(h->now - h->began));
	handover_restart(h, h->now);
}

/*
 * Checks for events that change the handover's course before Sentinel has been asked. Returns
 * actions.
 */
static unsigned
reconsider(struct handover *h, const struct handover_facts *f)
{
	const struct handover_attempt *a = &h->attempt;
	svip_ms patience = f->master.gone ? 0 : h->opt.limit_ms;

	if (a->following)
		return 0;
	/*
	 * Join a running failover. A second request would make two leaders, whose chosen replicas
	 * could end up replicating each other.
	 */
	if (f->failover == FAILOVER_RUNNING)
		return handover_join(h, f);
	if (!is_master(h, f)) {
		handover_end(
		    h, SEE_WHY, text_of("this node is no longer the master: %s", f->master.state));
		return 0;
	}
	/*
	 * Give up if svipd has stopped on all other nodes: their replicas are about to stop too,
	 * and waiting would only cost writes.
	 */
	if (h->opt.kind == HANDOVER_STOPPING && f->alone && h->step < HANDOVER_PAUSING) {
		handover_end(h, "start svipd on another node first", "svipd runs on no other node");
		return 0;
	}
	if (h->opt.kind == HANDOVER_STOPPING && !handover_is_forced(h) &&
	    h->step < HANDOVER_PAUSING && h->now - h->began >= patience)
		force(h);
	/*
	 * Stop waiting for the moment at which Sentinel fails over fastest, if clients are no
	 * longer served or the master has a fault that auto-failover should handle.
	 */
	if (a->sleeps && (!f->master.holds || f->master.error != NULL))
		h->attempt.at = min_ms(a->at, h->now);
	if (h->now < a->at)
		return 0;
	if (f->failover == FAILOVER_PENDING)
		return handover_postpone(h, "a Sentinel is in a failover already");
	if (f->master.connecting && h->now - h->began < HANDOVER_ANSWER_MS)
		return handover_postpone(
		    h, "the master's svipd is gone, so this node is connecting to its Redis");
	if (f->master.error != NULL && !handover_is_forced(h) && !handover_is_dead(h))
		return handover_fail(h, SEE_HUNG, "cannot query the master: %s", f->master.error);
	return a->refusal[0] != '\0' ? handover_fail(h, a->refusal_next, "%s", a->refusal) : 0;
}

static unsigned
step(struct handover *h, const struct handover_facts *f)
{
	bool go = false;
	unsigned actions;

	switch (h->step) {
	case HANDOVER_CHECKING:
	case HANDOVER_WAITING:
		actions = handover_check(h, f, &go);
		return go ? actions | handover_proceed(h, f) : actions;
	case HANDOVER_PAUSING:
		return handover_pausing(h, f);
	case HANDOVER_CATCHING_UP:
		return handover_catching_up(h, f);
	case HANDOVER_ASKED:
		return handover_asked(h, f);
	case HANDOVER_MOVING:
		return handover_moving(h, f);
	case HANDOVER_DONE:
	case HANDOVER_FAILED:
	case HANDOVER_STEPS:
		break;
	}
	return 0;
}

static void
check_limit(struct handover *h, const struct handover_facts *f)
{
	bool pause_over = !handover_is_dead(h) && h->moved == 0 &&
	                  h->now - h->pause.since >= HANDOVER_PAUSE_MAX_MS;

	/* A svipd that stops stays for its failover: nobody else would keep the master paused. */
	if (h->step == HANDOVER_MOVING && h->opt.kind == HANDOVER_STOPPING && f->pending &&
	    h->now - h->began < HANDOVER_STOP_MS)
		h->limit = max_ms(h->limit, h->now + HANDOVER_ANSWER_MS);
	else if (h->step == HANDOVER_MOVING && (h->now >= h->limit || pause_over))
		handover_overdue(h, f);
	else if (handover_ended(h) || h->step == HANDOVER_WAITING || h->now < h->limit)
		return;
	else if (h->opt.kind != HANDOVER_STOPPING || handover_is_forced(h) || h->pause.on)
		handover_fail(h,
		    "repeat the handover with a number of seconds as its last argument",
		    "not done within %lld ms: %s", (long long)h->opt.limit_ms,
		    handover_step_word(h->step));
}

unsigned
handover_next(struct handover *h, const struct handover_facts *f, svip_ms now)
{
	struct handover_facts current = *f;
	enum handover_step before;
	unsigned actions = 0;
	bool replaced;

	h->now = now;
	if (h->n_lines == 0)
		first_step(h, f);
	replaced = h->step >= HANDOVER_ASKED && !f->master.holds && f->successor.epoch > h->epoch;
	if (replaced && h->moved == 0 && (h->pause.on || handover_is_dead(h))) {
		h->moved = now;
		handover_forget(h, HANDOVER_ASK_INFO);
	}
	do {
		before = h->step;
		actions |= h->step < HANDOVER_ASKED ? reconsider(h, f) : 0;
		if (!handover_surveys(h)) /* ignore an earlier attempt's survey */
			current.survey = NULL;
		actions |= step(h, &current);
	} while (h->step != before);
	check_limit(h, f);
	if (handover_ended(h) || now < h->attempt.at)
		actions = 0;
	return actions | handover_maintain_pause(h, f);
}
