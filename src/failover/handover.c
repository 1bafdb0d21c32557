/* SPDX-License-Identifier: BSD-2-Clause */
/* The steps of a handover, each with its line for people. Must not begin the next one on hope:
 * every step waits for a fact. */
#include "handover.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"

const char *
handover_step_word(enum handover_step step)
{
	static const char *const words[HANDOVER_STEPS] = {
		[HANDOVER_CHECKING] = "checking",
		[HANDOVER_WAITING] = "waiting",
		[HANDOVER_HOLDING_WRITES] = "holding-writes",
		[HANDOVER_CATCHING_UP] = "catching-up",
		[HANDOVER_ASKED] = "asked",
		[HANDOVER_MOVING] = "moving",
		[HANDOVER_DONE] = "done",
		[HANDOVER_FAILED] = "failed",
	};

	return words[step];
}

/* Next steps that several failures share. */
static const char see_sentinels[] = "svipctl status shows the Sentinels; try again when all answer";
static const char see_redis[] =
    "check the local Redis, redis-user and redis-password-file: svipctl check";
static const char see_replicas[] =
    "check the replicas with INFO replication and SENTINEL REPLICAS, then try again";
static const char see_why[] = "svipctl why shows who has the addresses now";
static const char after_tilt[] = "try again in 30 s";

void
handover_enter(struct handover *h, enum handover_step step, const char *fmt, ...)
{
	struct handover_line *l;
	va_list ap;

	if (h->n_lines == HANDOVER_LINES_MAX)
		memmove(&h->line[1], &h->line[2], (size_t)(--h->n_lines - 1) * sizeof(*l));
	l = &h->line[h->n_lines++];
	h->n_entered++;
	h->step = step;
	h->step_began = h->now;
	l->step = step;
	l->after_ms = h->now - h->began;
	va_start(ap, fmt);
	vsnprintf(l->text, sizeof(l->text), fmt, ap);
	va_end(ap);
}

/* Forgets all answers, and checks everything again at `at`. */
static void
restart(struct handover *h, svip_ms at)
{
	h->look = h->attempt_began = at;
	h->wait_until = 0;
	h->aimed = h->following = false;
	h->missed = 0;
	h->sentinel = -1;
	h->others = h->heard = h->tried = h->asked = h->answered = 0;
	h->said = NEWS_TRIES;
	h->target = UINT64_MAX;
	h->refusal[0] = '\0';
	h->latest.master = false;
	memset(h->own, 0, sizeof(h->own));
	for (int i = 0; i < SVIP_SENTINELS_MAX; i++) {
		h->moment[i].at = SVIP_NEVER;
		h->stale[i].port = 0;
	}
}

/* The same obstacle gets one line. */
static void
retry(struct handover *h, svip_ms at, const char *why)
{
	const char *text = text_of("will try again: %s", why);

	if (h->step != HANDOVER_WAITING || strcmp(h->line[h->n_lines - 1].text, text) != 0)
		handover_enter(h, HANDOVER_WAITING, "%s", text);
	restart(h, at);
}

static void
end(struct handover *h, const char *next, const char *why)
{
	if (h->error == NULL)
		h->error = "handover-failed";
	h->next = next;
	handover_enter(h, HANDOVER_FAILED, "%s%s", why,
	    h->moved == 0 && (handover_ordered(h) || h->following) && h->said != NEWS_ABORTED
	        ? text_of(
	              "; Sentinel %s, and may still move the master: writes that are acknowledged here after the pause would then be lost",
	              h->following ? "was failing over" : "was asked")
	        : "");
}

void
handover_fail(struct handover *h, const char *next, const char *fmt, ...)
{
	char why[HANDOVER_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	if (h->haste != HANDOVER_STOPPING || h->forced || h->moved != 0 || handover_may_move(h) ||
	    (handover_ordered(h) && h->said != NEWS_ABORTED)) {
		end(h, next, why);
		return;
	}
	if (h->step == HANDOVER_CATCHING_UP && h->target != UINT64_MAX)
		h->lacked = h->target;
	retry(h, h->now + (h->paused ? HANDOVER_BACKOFF_MS : HANDOVER_RETRY_MS), why);
}

#define fail(h, ...) (handover_fail(h, __VA_ARGS__), 0u)

/* For an obstacle that Sentinel removes by itself: every handover waits for that. */
static unsigned
postpone(struct handover *h, const char *why)
{
	if (h->haste == HANDOVER_STOPPING || h->now - h->began >= HANDOVER_SETTLE_MS)
		return fail(h,
		    "try again when SENTINEL MASTER and SENTINEL REPLICAS show no failover and no second master on any Sentinel",
		    "%s", why);
	retry(h, h->now + HANDOVER_RETRY_MS, why);
	return 0;
}

void
handover_begin(struct handover *h, svip_ms limit_ms, enum handover_haste haste, svip_ms now)
{
	memset(h, 0, sizeof(*h));
	h->now = h->began = h->step_began = now;
	h->limit = now + limit_ms;
	h->limit_ms = limit_ms;
	h->haste = haste;
	h->info_heard = SVIP_LONG_AGO;
	restart(h, now);
}

unsigned
handover_cancel(struct handover *h, const char *why, svip_ms now)
{
	bool resume = h->paused && h->moved == 0 && !handover_may_move(h);

	h->now = now;
	h->paused = false; /* unless it is ended here, it expires after the lease */
	if (!handover_ended(h))
		end(h, see_why, why);
	return resume ? HANDOVER_GIVE_BACK : 0;
}

/* ---- which Sentinel, and which replicas ---- */

static bool
is_left(const struct handover *h, const struct handover_facts *f, int sentinel)
{
	return f->usable[sentinel] && (h->tried & 1u << sentinel) == 0;
}

/* At a shutdown the local Sentinel stops next. Replicas that it had not reconfigured by then would
 * be left alone by the others for failover-timeout. So it is the last choice. The same
 * goes for the Sentinel on a failing host, which some nodes may reach and others not. */
static bool
may_ask(const struct handover *h, const struct handover_facts *f, int sentinel)
{
	bool avoid = h->haste == HANDOVER_STOPPING || h->haste == HANDOVER_AUTO;

	for (int i = 0; avoid && f->local[sentinel] && i < f->n_sentinels; i++) {
		if (is_left(h, f, i) && !f->local[i])
			return false;
	}
	return is_left(h, f, sentinel);
}

static void
turn_to(struct handover *h, const struct handover_facts *f, int sentinel)
{
	h->sentinel = sentinel;
	svip_host_text(&f->sentinel[sentinel], h->name);
}

/* False: there is none left. All nodes pick the same one, whatever the order of their lists: it
 * refuses a second request. */
static bool
pick_sentinel(struct handover *h, const struct handover_facts *f)
{
	int first = -1;

	for (int i = 0; i < f->n_sentinels && h->sentinel < 0; i++) {
		if (may_ask(h, f, i) &&
		    (first == -1 || svip_host_order(&f->sentinel[i], &f->sentinel[first]) < 0))
			first = i;
	}
	if (first != -1)
		turn_to(h, f, first);
	return h->sentinel >= 0;
}

/* A Sentinel in TILT would answer OK to an order, but obey only when TILT is over. */
static unsigned
in_tilt(struct handover *h, const struct handover_facts *f)
{
	handover_drop_sentinel(h);
	if (pick_sentinel(h, f))
		return 0;
	return fail(h, after_tilt,
	    "Sentinel %s is in TILT: its clock was stepped or its process stalled, so it does nothing for 30 s",
	    h->name);
}

/* The Sentinel whose moment is most worth waiting for; -1: none comes in time. */
static int
best_moment(const struct handover *h, const struct handover_facts *f, svip_ms until)
{
	enum { WORTH = 20 }; /* so many ms of waiting are worth one ms less without writes */
	svip_ms cost, least = SVIP_NEVER;
	int best = -1;

	for (int i = 0; i < f->n_sentinels; i++) {
		const struct moment *m = &h->moment[i];

		if (!may_ask(h, f, i) || m->at > until)
			continue;
		cost = m->at + WORTH * m->loss;
		if (cost < least) {
			least = cost;
			best = i;
		}
	}
	return best;
}

/* True: waiting is worth it. After it everything is asked and judged anew. */
static bool
waits(struct handover *h, const struct handover_facts *f)
{
	svip_ms wait, until = h->haste == HANDOVER_STOPPING
	                          ? h->attempt_began + HANDOVER_STOP_WAIT_MS
	                      : h->wait_until != 0 ? h->wait_until
	                                           : h->now + HANDOVER_WAIT_MS;
	int best = h->haste >= HANDOVER_NOW || h->forced ? -1 : best_moment(h, f, until);
	const struct moment *m = &h->moment[best != -1 ? best : 0];

	if (best == -1 || (best == h->sentinel && m->at <= h->now) ||
	    (h->aimed && ++h->missed > HANDOVER_MISSED_MAX))
		return false;
	wait = max_ms(m->at - h->now, 0);
	h->aimed = m->look >= m->at;
	h->wait_until = until;
	h->look = max_ms(m->look, h->now);
	turn_to(h, f, best);
	handover_forget(h, HANDOVER_OF_SENTINEL | HANDOVER_ASK_INFO);
	if (h->step != HANDOVER_WAITING)
		handover_enter(h, HANDOVER_WAITING,
		    "waiting until Sentinel will notice a promotion soonest, in about %lld.%lld s",
		    (long long)wait / 1000, (long long)wait / 100 % 10);
	return true;
}

static unsigned
pause_writes(struct handover *h, const struct handover_facts *f, const char *text)
{
	if (h->haste == HANDOVER_STOPPING)
		h->limit = h->now + HANDOVER_PAUSE_MAX_MS;
	else if (h->step == HANDOVER_WAITING) /* that doesn't count */
		h->limit = h->now + h->limit_ms;
	handover_enter(h, HANDOVER_HOLDING_WRITES, "%s", text);
	return handover_pause(h, f);
}

/* Why Sentinel would undo a promotion now; NULL: it would not. */
static const char *
stale_role(const struct handover *h, const struct handover_facts *f)
{
	for (int i = 0; i < f->n_sentinels && !h->forced; i++) {
		if (h->stale[i].port != 0)
			return text_of("Sentinel %s still reports the replica %s as a master",
			    text_host(&f->sentinel[i]), text_host(&h->stale[i]));
	}
	return NULL;
}

/* Writes are not paused again for a replica that has not even reached the previous target. */
static bool
still_behind(struct handover *h, const struct svip_host **which)
{
	bool behind;

	h->target = h->lacked;
	behind = h->lacked != 0 && !h->forced && choice_behind(h, which) != 0;
	h->target = UINT64_MAX;
	return behind;
}

static unsigned
judge_replicas(struct handover *h, const struct handover_facts *f)
{
	const char *stale = stale_role(h, f);
	const struct svip_host *which = NULL;

	if (h->dead)
		return handover_dead_begin(h, f);
	if (stale != NULL)
		return postpone(h, stale);
	/* If the number can't be read, it is at least 1. */
	h->min_replicas = !h->latest.master || !h->latest.needs_replicas ? 0
	                  : h->latest.min_replicas > 0                   ? h->latest.min_replicas
	                                                                 : 1;
	if (!choice_make(h, f))
		return fail(h, h->refusal_next, "%s", h->refusal);
	if (still_behind(h, &which))
		return fail(h, see_replicas, "the replica %s is still behind", text_host(which));
	if (h->n_candidates > 0 && waits(h, f))
		return 0;
	if (h->n_candidates > 0)
		return HANDOVER_LOOK |
		       pause_writes(h, f,
		           text_of("pausing writes; %d replica%s could be chosen: %s%s",
		               h->n_candidates, h->n_candidates == 1 ? "" : "s",
		               svip_host_shown(&h->candidate[0].host),
		               h->n_candidates == 1 ? "" : ", …"));
	/* Another Sentinel may know better: each reads a replica's state by itself, every 10 s. */
	handover_drop_sentinel(h);
	if (pick_sentinel(h, f))
		return 0;
	if (h->n_told == 0)
		return fail(h, see_replicas, "Sentinel knows of no replica");
	return fail(h, see_replicas, "none of %d replica%s could be chosen: %s: %s", h->n_told,
	    h->n_told == 1 ? "" : "s", svip_host_shown(&h->told[0].host),
	    plan_excluded(&h->told[0]));
}

/* ---- the steps ---- */

static bool
is_master(const struct handover *h, const struct handover_facts *f)
{
	return (f->holds || f->named) && f->epoch == h->epoch;
}

/* A stop has run out of time. Without a failover clients would be left without a master. */
static void
force(struct handover *h)
{
	h->forced = true;
	h->limit = h->now + HANDOVER_LIMIT_MS;
	handover_enter(h, HANDOVER_CHECKING,
	    "no lossless handover was possible within %lld ms: requesting the failover all the same, which may lose writes",
	    (long long)(h->now - h->began));
	restart(h, h->now);
}

static unsigned
follow(struct handover *h)
{
	h->following = true;
	h->ordered = h->now;
	handover_enter(h, HANDOVER_MOVING,
	    "following the failover that is under way; no second one is requested");
	return 0;
}

/* What changes the course of a handover as long as Sentinel hasn't been told to fail over. */
static unsigned
reconsider(struct handover *h, const struct handover_facts *f)
{
	svip_ms patience = f->redis_gone || f->alone ? 0 : h->limit_ms;

	/* A second request would make two leaders, whose choices may replicate each other. */
	if (f->failover == FAILOVER_RUNNING && !h->following) {
		h->following = true;
		h->attempt_began = min_ms(h->attempt_began, h->now);
		if (h->dead)
			return follow(h);
		if (h->step < HANDOVER_HOLDING_WRITES)
			return pause_writes(
			    h, f, "Sentinel is failing over already: pausing writes");
	}
	if (h->following)
		return 0;
	if (!is_master(h, f)) {
		end(h, see_why, text_of("this node is no longer the master: %s", f->state));
		return 0;
	}
	if (h->haste == HANDOVER_STOPPING && !h->forced && h->step < HANDOVER_HOLDING_WRITES &&
	    h->now - h->began >= patience)
		force(h);
	if (h->now < h->attempt_began)
		return 0;
	if (f->failover == FAILOVER_PENDING)
		return postpone(h, "a Sentinel is in a failover already");
	if (f->redis != NULL && !h->forced && !h->dead)
		return fail(h, see_redis, "cannot query the local Redis: %s", f->redis);
	return h->refusal[0] != '\0' ? fail(h, h->refusal_next, "%s", h->refusal) : 0;
}

static const char no_sentinel[] = "no Sentinel that reports this node as master is reachable";

static void
begin(struct handover *h, const struct handover_facts *f)
{
	h->epoch = f->epoch;
	if (!is_master(h, f))
		h->error = "not-holder";
	if (!is_master(h, f) && f->elsewhere)
		end(h, "run svipctl handover on that node",
		    text_of("%s has the addresses: run it there", f->elsewhere_node));
	else if (!is_master(h, f))
		end(h, "svipctl why shows which node the Sentinels report as master",
		    text_of("this node is not the master: %s", f->state));
	else if (f->n_peers == 0)
		end(h, "add a second node to `nodes`", "there is no other node");
	else if (f->confirmations < f->majority && f->failover != FAILOVER_RUNNING &&
	         h->haste != HANDOVER_STOPPING)
		end(h, see_sentinels,
		    text_of("%d of %d Sentinels confirm this node, %d needed", f->confirmations,
		        f->n_sentinels, f->majority));
	else if (h->haste == HANDOVER_AUTO)
		handover_enter(h, HANDOVER_CHECKING,
		    "%d of %d Sentinels name the master at epoch %" PRIu64, f->confirmations,
		    f->n_sentinels, f->epoch);
	else
		handover_enter(h, HANDOVER_CHECKING,
		    "this node %s at epoch %" PRIu64 ", %d of %d Sentinels confirm it",
		    f->holds ? "has the addresses" : "is the master, without the addresses,",
		    f->epoch, f->confirmations, f->n_sentinels);
}

/* What each Sentinel has to tell before it is told to fail over. */
enum {
	WHOM = HANDOVER_ASK_REPLICAS | HANDOVER_ASK_STATE,
	WHOM_AND_HIDDEN = WHOM | HANDOVER_ASK_HIDDEN,
};

static unsigned
ask_whom(struct handover *h)
{
	unsigned orders = handover_ask(h, WHOM);

	if (!handover_answered(h, WHOM))
		return orders;
	if (h->sentinel_state.replicas <= h->n_listed &&
	    handover_ask(h, HANDOVER_ASK_HIDDEN) != 0) {
		h->answered |= HANDOVER_ASK_HIDDEN;
		h->n_hidden = h->sentinel_state.replicas >= 0 ? 0 : -1;
	}
	return orders | handover_ask(h, HANDOVER_ASK_HIDDEN);
}

/* Asks the other Sentinels what they know of the replicas, once in each attempt. */
static unsigned
ask_others(struct handover *h, const struct handover_facts *f)
{
	if (handover_ask(h, HANDOVER_ASK_OTHERS) == 0)
		return 0;
	for (int i = 0; i < f->n_sentinels; i++) {
		if (f->usable[i] && i != h->sentinel)
			h->others |= 1u << i;
	}
	return h->others != 0 ? HANDOVER_ASK_OTHERS : 0;
}

static const char *
who_is_late(const struct handover *h, const struct handover_facts *f)
{
	bool looks_up =
	    !handover_ordered(h) && f->nameless && handover_answered(h, WHOM_AND_HIDDEN);

	return looks_up ? "DNS" : h->name;
}

/* Also for WAITING, which asks everything anew with each look. */
static unsigned
checking(struct handover *h, const struct handover_facts *f)
{
	svip_ms since = max_ms(h->look, h->step_began);
	unsigned orders;

	if (h->now < h->look)
		return 0;
	if (f->movers_checking && !h->dead && h->asked == 0 &&
	    h->now - h->began < HANDOVER_MOVERS_MS) {
		h->step_began = h->now;
		h->limit = h->now + h->limit_ms;
		return 0;
	}
	if (h->step == HANDOVER_WAITING && (h->asked & HANDOVER_ASK_REPLICAS) == 0 &&
	    h->sentinel >= 0 && !f->usable[h->sentinel])
		handover_drop_sentinel(h);
	if (!pick_sentinel(h, f))
		return fail(h, see_sentinels, "%s", no_sentinel);
	if (h->dead) {
		h->asked |= HANDOVER_ASK_INFO | HANDOVER_ASK_OTHERS;
		h->answered |= HANDOVER_ASK_INFO;
	}
	orders = ask_whom(h) | handover_ask(h, HANDOVER_ASK_QUORUM | HANDOVER_ASK_INFO) |
	         ask_others(h, f);
	if (h->forced && (f->redis != NULL || h->now - since > HANDOVER_OTHERS_MS))
		h->answered |= HANDOVER_ASK_INFO;
	if (handover_answered(h, HANDOVER_ASK_STATE) && h->sentinel_state.tilt)
		return (orders & HANDOVER_ASK_INFO) | in_tilt(h, f);
	if (handover_answered(h, WHOM_AND_HIDDEN | HANDOVER_ASK_QUORUM | HANDOVER_ASK_INFO) &&
	    !f->nameless && (h->others == 0 || h->now - since > HANDOVER_OTHERS_MS))
		return judge_replicas(h, f);
	if (h->now - since > HANDOVER_ANSWER_MS)
		return fail(h, handover_answered(h, HANDOVER_ASK_INFO) ? see_sentinels : see_redis,
		    "no answer from %s within %d ms",
		    handover_answered(h, HANDOVER_ASK_INFO) ? who_is_late(h, f) : "the local Redis",
		    HANDOVER_ANSWER_MS);
	return orders;
}

static unsigned
holding_writes(struct handover *h, const struct handover_facts *f)
{
	bool late = h->now - h->step_began > HANDOVER_ANSWER_MS;

	if (handover_answered(h, HANDOVER_HOLD_WRITES)) {
		handover_forget(h, HANDOVER_ASK_INFO);
		handover_enter(h, HANDOVER_CATCHING_UP, "writes are paused");
	} else if (h->forced && (late || f->redis != NULL)) {
		handover_enter(h, HANDOVER_CATCHING_UP, "writes could not be paused");
	} else if (late) {
		return fail(h, see_redis,
		    "the local Redis has not confirmed the pause within %d ms", HANDOVER_ANSWER_MS);
	}
	return 0;
}

static unsigned
order(struct handover *h, const struct handover_facts *f)
{
	if (f->failover != FAILOVER_NONE)
		return follow(h);
	h->ordered = h->now;
	h->said = NEWS_TRIES;
	h->asked |= HANDOVER_FAIL_OVER;
	return HANDOVER_FAIL_OVER | (h->dead ? 0 : handover_pause(h, f));
}

static unsigned
comparing(struct handover *h, const struct handover_facts *f)
{
	unsigned orders = 0;

	if (!handover_dead_ready(h, f, &orders))
		return orders;
	handover_enter(h, HANDOVER_ASKED,
	    "every replica that Sentinel could choose has the data; %s is asked to fail over",
	    h->name);
	return order(h, f);
}

static unsigned
catching_up(struct handover *h, const struct handover_facts *f)
{
	const struct svip_host *which = NULL;
	bool late = h->now - h->step_began > HANDOVER_CATCH_UP_MS;
	const char *host;
	uint64_t lag;

	if (handover_answered(h, HANDOVER_ASK_INFO) && h->target == UINT64_MAX &&
	    h->latest.master) {
		h->target = h->latest.offset;
		h->replicas_before = choice_online(h);
	}
	if (h->following && (handover_answered(h, HANDOVER_ASK_INFO) || late))
		return follow(h);
	if (h->following)
		return handover_ask(h, HANDOVER_ASK_INFO);
	lag = choice_behind(h, &which);
	if (lag == 0 && !f->nameless) {
		handover_enter(h, HANDOVER_ASKED,
		    "the replicas have all acknowledged writes (offset %" PRIu64
		    "); %s is asked to fail over",
		    h->target, h->name);
		return order(h, f);
	}
	if (h->forced && (late || f->redis != NULL)) {
		handover_enter(h, HANDOVER_ASKED,
		    "a replica may lack writes; %s is asked to fail over", h->name);
		return order(h, f);
	}
	if (!late) {
		if (handover_answered(h, HANDOVER_ASK_INFO) &&
		    h->now - h->info_heard >= HANDOVER_LOOK_MS)
			handover_forget(h, HANDOVER_ASK_INFO);
		return handover_ask(h, HANDOVER_ASK_INFO);
	}
	if (h->target == UINT64_MAX)
		return fail(h, see_redis,
		    "the local Redis has not reported its offset within %d ms",
		    HANDOVER_CATCH_UP_MS);
	if (which == NULL)
		return fail(h, "check DNS on this host, then try again",
		    "a replica's name has not been resolved within %d ms", HANDOVER_CATCH_UP_MS);
	host = svip_host_shown(which);
	if (lag == UINT64_MAX)
		return fail(
		    h, see_replicas, "the replica %s has lost its connection to this master", host);
	return fail(h, see_replicas, "the replica %s is %" PRIu64 " bytes behind after %d ms", host,
	    lag, HANDOVER_CATCH_UP_MS);
}

static unsigned
asked(struct handover *h, const struct handover_facts *f)
{
	bool out = (h->asked & HANDOVER_FAIL_OVER) != 0;
	struct svip_host other;
	unsigned orders;

	if (h->following)
		return follow(h);
	if (h->refusal[0] != '\0')
		return fail(h, h->refusal_next, "%s", h->refusal);
	if (handover_answered(h, HANDOVER_FAIL_OVER) || h->moved != 0) {
		handover_forget(h, HANDOVER_ASK_STATE);
		handover_enter(h, HANDOVER_MOVING, "%s fails over", h->name);
		return 0;
	}
	if (h->now - (out ? h->ordered : h->step_began) > HANDOVER_ANSWER_MS)
		return fail(h, see_sentinels, "no answer from %s within %d ms",
		    h->sentinel >= 0 ? who_is_late(h, f) : "Sentinel", HANDOVER_ANSWER_MS);
	if (out)
		return 0;
	/* This isn't the Sentinel that was asked before writes waited: it may know other replicas,
	 * or choose differently. */
	if (!pick_sentinel(h, f))
		return fail(h, see_sentinels, "%s", no_sentinel);
	orders = ask_whom(h);
	if (handover_answered(h, HANDOVER_ASK_STATE) && h->sentinel_state.tilt)
		return in_tilt(h, f);
	if (!handover_answered(h, WHOM_AND_HIDDEN) || f->nameless)
		return orders;
	if (!h->forced && choice_other(h, &other))
		return fail(h, see_replicas,
		    "%s could choose the replica %s, which was not waited for", h->name,
		    svip_host_shown(&other));
	return order(h, f);
}

/* The Sentinel has answered OK, but is in TILT. It will fail over when TILT ends, unless it has
 * heard of a later epoch by then. So another Sentinel may fail over if there is time enough before
 * that: two that promote at once would leave two masters. */
static unsigned
asleep(struct handover *h, const struct handover_facts *f)
{
	int tilt_s = h->sentinel_state.tilt_s;
	char name[SVIP_TEXT_MAX];

	strcpy(name, h->name);
	h->asleep = true;
	handover_drop_sentinel(h);
	if (tilt_s < 0 || tilt_s > HANDOVER_TILT_S || !pick_sentinel(h, f))
		return fail(h, "SENTINEL RESET NAME on that Sentinel cancels the request",
		    "%s has answered OK and is in TILT: it does nothing for 30 s", name);
	handover_enter(h, HANDOVER_ASKED,
	    "%s has answered OK and is in TILT; another Sentinel is asked", name);
	return 0;
}

static unsigned
moving(struct handover *h, const struct handover_facts *f)
{
	if (h->moved != 0)
		return handover_verify(h, f);
	/* Another Sentinel may have started a failover of its own meanwhile. */
	if ((h->said == NEWS_ABORTED || h->following) && f->failover == FAILOVER_NONE) {
		h->said = NEWS_ABORTED;
		h->following = false;
		return fail(h, "Sentinel's log has the reason (-failover-abort-...)",
		    "Sentinel has aborted the failover");
	}
	if (h->said != NEWS_TRIES || h->following || !is_master(h, f) ||
	    h->now - h->ordered < HANDOVER_BEGIN_MS)
		return 0;
	if (handover_answered(h, HANDOVER_ASK_STATE) && h->sentinel_state.tilt)
		return asleep(h, f);
	return handover_ask(h, HANDOVER_ASK_STATE);
}

static unsigned
step(struct handover *h, const struct handover_facts *f)
{
	switch (h->step) {
	case HANDOVER_CHECKING:
	case HANDOVER_WAITING:
		return checking(h, f);
	case HANDOVER_HOLDING_WRITES:
		return holding_writes(h, f);
	case HANDOVER_CATCHING_UP:
		return h->dead ? comparing(h, f) : catching_up(h, f);
	case HANDOVER_ASKED:
		return asked(h, f);
	case HANDOVER_MOVING:
		return moving(h, f);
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
	bool pause_over =
	    !h->dead && h->moved == 0 && h->now - h->paused_since >= HANDOVER_PAUSE_MAX_MS;

	if (h->step == HANDOVER_MOVING && (h->now >= h->limit || pause_over))
		handover_overdue(h, f);
	else if (handover_ended(h) || h->step == HANDOVER_WAITING || h->now < h->limit)
		return;
	else if (h->haste != HANDOVER_STOPPING || h->forced || h->paused)
		handover_fail(h, "try again with more time: svipctl handover NAME SECONDS",
		    "not done within %lld ms: %s", (long long)h->limit_ms,
		    handover_step_word(h->step));
}

unsigned
handover_next(struct handover *h, const struct handover_facts *f, svip_ms now)
{
	enum handover_step before;
	unsigned orders = 0;

	h->now = now;
	if (h->n_lines == 0)
		begin(h, f);
	if ((h->paused || h->dead) && h->moved == 0 && !f->holds && f->master_epoch > h->epoch &&
	    h->step >= HANDOVER_ASKED) {
		h->moved = now;
		handover_forget(h, HANDOVER_ASK_INFO);
	}
	do {
		before = h->step;
		orders |= h->step < HANDOVER_ASKED ? reconsider(h, f) : 0;
		orders |= step(h, f);
	} while (h->step != before);
	check_limit(h, f);
	if (handover_ended(h) || now < h->attempt_began)
		orders = 0;
	return orders | handover_tend(h, f);
}
