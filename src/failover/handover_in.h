/* SPDX-License-Identifier: BSD-2-Clause */
/* Declarations shared by the handover*.c files, and private to them. */
#ifndef FAILOVER_HANDOVER_IN_H
#define FAILOVER_HANDOVER_IN_H

#include "handover.h"

/* Advice to the operator that several failures share. */
#define SEE_SENTINELS "«svipctl status» shows the Sentinels; try again when all answer"
#define SEE_HUNG                                                                                   \
	"«svipctl status» shows the cause; if the master hangs or its host is down, repeat the handover with --force, which may lose writes"
#define SEE_REPLICAS                                                                               \
	"check the replicas with «INFO replication» and SENTINEL REPLICAS, then try again"
#define SEE_WHY "«svipctl why» shows who has the addresses now"

/* ---- handover_attempt.c: steps, failures, and what has been asked ---- */

/* Enters a step, and adds a formatted line to the progress report. */
void handover_enter(struct handover *, enum handover_step, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/*
 * Ends this attempt, and usually the handover. `next` is the advice to the operator, a constant
 * string, or NULL for h->repair. Returns 0, for no actions.
 */
unsigned handover_fail(struct handover *, const char *next, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void handover_end(struct handover *, const char *next, const char *why); /* without a retry */
/*
 * Retries after an obstacle that Sentinel removes by itself, for up to HANDOVER_SETTLE_MS. Returns
 * 0.
 */
unsigned handover_postpone(struct handover *, const char *why);
void handover_restart(struct handover *, svip_ms at); /* forgets all answers */

/* Notes an error reply that ends the attempt. Only the first one is kept. */
void handover_refuse(struct handover *, const char *next, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Marks these actions as requested, and returns those that were not requested before. */
unsigned handover_ask(struct handover *, unsigned actions);
void handover_forget(struct handover *, unsigned actions); /* allows requesting these again */
void handover_drop_sentinel(struct handover *);            /* gives up on the chosen Sentinel */

/*
 * Keeps the wait until the next check from counting against the attempt's time limits: that check
 * starts them afresh.
 */
static inline void
handover_suspend_limits(struct handover *h)
{
	h->attempt.limits_run = false;
}

static inline bool
handover_answered(const struct handover *h, unsigned actions)
{
	return (h->attempt.answered & actions) == actions;
}

/* ---- handover_check.c: whether the failover may be requested ---- */

/* Runs the step CHECKING or WAITING. Returns actions, and sets *go if the failover may be
 * requested. */
unsigned handover_check(struct handover *, const struct handover_facts *, bool *go);

/* ---- handover_sentinel.c: which Sentinel is asked ---- */

/*
 * Returns the Sentinel to ask for the failover, once it has answered this attempt's queries.
 * Returns NULL until then, and if the attempt is over.
 */
const struct survey_sentinel *handover_sentinel(struct handover *, const struct handover_facts *);

/*
 * Chooses the Sentinel to ask (h->request.sentinel), keeping the present one if it is still usable.
 * Returns false if no Sentinel is left.
 */
bool handover_pick_sentinel(struct handover *, const struct handover_facts *);
/*
 * Returns the first of the Sentinels that have a bit in `sentinels`, in the order in which all
 * nodes pick them, or -1.
 */
int handover_find_first(const struct handover *, const struct handover_facts *, uint32_t sentinels);
/* Makes this Sentinel the one to ask. */
void handover_turn_to(struct handover *, const struct handover_facts *, int sentinel);

/*
 * Returns true if the Sentinel is usable, and this attempt has not given it up. Except in an
 * operator's handover, one on the master's host counts only if no other is left.
 */
bool handover_may_ask(const struct handover *, const struct handover_facts *, int sentinel);
/* Returns true if the Sentinel has answered the queries, and would carry out a failover now. */
bool handover_is_able(const struct survey_sentinel *);

/* ---- handover_plan.c: which replicas that Sentinel could promote ---- */

struct handover_plan {
	struct plan_facts facts;
	struct plan plan;
};

/* Works out which replicas this Sentinel could promote, and whether they are eligible. */
void handover_plan(const struct handover *, const struct handover_facts *,
    const struct survey_sentinel *, struct handover_plan *);

static inline bool
handover_plan_allows(const struct handover_plan *p)
{
	return p->plan.verdict == PLAN_GO || p->plan.verdict == PLAN_STEER;
}

/* Returns true if Sentinel could choose this replica. */
bool handover_plan_may_choose(const struct handover_plan *, const struct svip_host *);

/* Returns true if the replicas may be paused to speed up the failover. */
bool handover_may_pause_replicas(
    const struct handover *, const struct handover_facts *, const struct handover_plan *);

/*
 * Checks right before the request that Sentinel can still promote only one of h->choice, and
 * describes the request in h->request. Returns false if the attempt has failed. Sets
 * *pause_replicas if those replicas may be paused to speed up the failover
 * (HANDOVER_PAUSE_REPLICAS) once they have caught up.
 */
bool handover_recheck(struct handover *, const struct handover_facts *,
    const struct survey_sentinel *, bool *pause_replicas);

/* ---- handover_moment.c ---- */

/*
 * Returns the Sentinel, among those with a bit in `sentinels`, that has the best trade-off between
 * waiting for its fastest moment (moment.h) and the length of the pause of writes. Returns -1 if no
 * moment comes in time, or if a handover with the present plan does not wait for one.
 */
int handover_find_fastest(const struct handover *, const struct handover_facts *,
    const struct handover_plan *present, uint32_t sentinels);

/*
 * Delays the request until the moment at which the chosen Sentinel fails over fastest, which
 * shortens the pause of writes by most of a second. Waits only while clients are served. Returns
 * true while the handover waits.
 */
bool handover_awaits_moment(
    struct handover *, const struct handover_facts *, const struct handover_plan *);

/* ---- handover_leader.c ---- */

/*
 * Takes the plan for the Sentinel to ask, and turns to a better leader if there is one. It then
 * overwrites the plan with that one's. Returns the Sentinel to ask.
 */
const struct survey_sentinel *handover_choose_leader(
    struct handover *, const struct handover_facts *, struct handover_plan *);

/* ---- handover_request.c: from the pause until Sentinel has promoted a replica ---- */

/* Each is one step, or begins one. They return actions. */
unsigned handover_proceed(struct handover *, const struct handover_facts *); /* after CHECKING */
unsigned handover_join(struct handover *, const struct handover_facts *); /* a running failover */
unsigned handover_pausing(struct handover *, const struct handover_facts *);
unsigned handover_catching_up(struct handover *, const struct handover_facts *);
unsigned handover_asked(struct handover *, const struct handover_facts *);
unsigned handover_moving(struct handover *, const struct handover_facts *);

/* ---- handover_move.c: the pause of writes, and the outcome of the failover ---- */

/*
 * handover_pause() starts or renews the pause of writes. handover_maintain_pause() renews or ends
 * it when that is due, and demotes the old master. Both return actions.
 */
unsigned handover_pause(struct handover *, const struct handover_facts *);
unsigned handover_maintain_pause(struct handover *, const struct handover_facts *);

/*
 * Ends the handover once its outcome is known. Call it after the master has moved (h->moved).
 * Returns actions.
 */
unsigned handover_verify(struct handover *, const struct handover_facts *);

/* Fails the handover because its time limit has passed in the step MOVING. */
void handover_overdue(struct handover *, const struct handover_facts *);

#endif
