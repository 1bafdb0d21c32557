/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The steps from the pause of writes until Sentinel has promoted a replica. Each step must wait for
 * proof that the one before is complete.
 */
#include "handover_in.h"

#include <inttypes.h>
#include <string.h>

#include "util/text.h"

static unsigned
pause_writes(struct handover *h, const struct handover_facts *f, const char *text)
{
	if (h->opt.kind == HANDOVER_STOPPING)
		h->limit = h->now + HANDOVER_PAUSE_MAX_MS;
	h->patience = 0;
	handover_enter(h, HANDOVER_PAUSING, "%s", text);
	return handover_pause(h, f);
}

static unsigned
follow(struct handover *h)
{
	h->attempt.following = true;
	h->request.at = h->now;
	handover_forget(h, HANDOVER_SURVEY);
	handover_enter(h, HANDOVER_MOVING,
	    "following the failover that is under way; no second one is requested");
	return 0;
}

unsigned
handover_join(struct handover *h, const struct handover_facts *f)
{
	h->attempt.following = true;
	h->attempt.at = min_ms(h->attempt.at, h->now);
	if (handover_is_dead(h))
		return follow(h);
	if (h->step >= HANDOVER_PAUSING)
		return 0;
	h->limit = h->now + h->opt.limit_ms;
	return pause_writes(h, f, "Sentinel is failing over already: pausing writes");
}

unsigned
handover_proceed(struct handover *h, const struct handover_facts *f)
{
	if (!handover_is_dead(h))
		return pause_writes(h, f,
		    text_of("pausing writes; %d replica%s could be chosen: %s%s", h->n_choices,
		        h->n_choices == 1 ? "" : "s", text_host(&h->choice[0]),
		        h->n_choices == 1 ? "" : ", …"));
	handover_enter(h, HANDOVER_ASKED, "%s; %s is asked to fail over",
	    handover_is_forced(h)
	        ? "the master does not answer, so writes that the new master has not received will be lost"
	        : "every replica that Sentinel could choose has the data",
	    h->request.name);
	return 0;
}

unsigned
handover_pausing(struct handover *h, const struct handover_facts *f)
{
	bool late = h->now - h->step_began > HANDOVER_ANSWER_MS;

	if (handover_answered(h, HANDOVER_PAUSE)) {
		handover_forget(h, HANDOVER_ASK_INFO);
		handover_enter(h, HANDOVER_CATCHING_UP, "%s",
		    h->pause.lapsed ? "writes could not be paused: those from now on may be lost"
		                    : "writes are paused");
	} else if (handover_is_forced(h) && (late || f->master.error != NULL)) {
		handover_enter(h, HANDOVER_CATCHING_UP,
		    "writes could not be paused: those from now on may be lost");
	} else if (late) {
		return handover_fail(h, SEE_HUNG,
		    "the local Redis has not confirmed the pause within %d ms", HANDOVER_ANSWER_MS);
	}
	return 0;
}

/*
 * Among the replicas that Sentinel could promote, finds the one that is furthest behind h->target.
 * Sets *which to it and returns how many bytes it lacks, or UINT64_MAX if it is not connected. The
 * offset from a replica's own INFO is preferred, because the master learns it only once a second.
 */
static uint64_t
behind(const struct handover *h, const struct survey *survey, const struct svip_host **which)
{
	uint64_t most = 0;

	for (int i = 0; i < h->n_choices; i++) {
		const struct replication_replica *r = facts_connected(survey, &h->choice[i]);
		const struct replica *own = facts_answer(survey, &h->choice[i]);
		uint64_t lag = UINT64_MAX, has = r != NULL ? r->offset : 0;

		if (own != NULL && own->data.at.replid == survey->replid &&
		    own->data.at.offset > has)
			has = own->data.at.offset;
		if (r != NULL && r->online)
			lag = has < h->target ? h->target - has : 0;
		if (lag > most) {
			most = lag;
			*which = &h->choice[i];
		}
	}
	return most;
}

static unsigned
give_up_catching_up(struct handover *h, const struct svip_host *which, uint64_t lag)
{
	if (h->target == UINT64_MAX)
		return handover_fail(h, SEE_HUNG,
		    "the local Redis has not reported its offset within %d ms",
		    HANDOVER_CATCH_UP_MS);
	if (which == NULL)
		return handover_fail(h, "check DNS on this host, then try again",
		    "a replica's name has not been resolved within %d ms", HANDOVER_CATCH_UP_MS);
	if (lag == UINT64_MAX)
		return handover_fail(h, SEE_REPLICAS,
		    "the replica %s has lost its connection to this master", text_host(which));
	return handover_fail(h, SEE_REPLICAS,
	    "the replica %s is %" PRIu64 " bytes behind after %d ms", text_host(which), lag,
	    HANDOVER_CATCH_UP_MS);
}

unsigned
handover_catching_up(struct handover *h, const struct handover_facts *f)
{
	const struct svip_host *which = NULL;
	bool late = h->now - h->step_began > HANDOVER_CATCH_UP_MS;
	bool informed = handover_answered(h, HANDOVER_ASK_INFO);
	uint64_t lag = UINT64_MAX;

	if (informed && h->target == UINT64_MAX && h->info.master) {
		h->target = h->info.offset;
		h->replicas_before = replication_count_online(&h->info);
	}
	if (h->attempt.following)
		return informed || late ? follow(h) : handover_ask(h, HANDOVER_ASK_INFO);
	if (f->survey != NULL && !f->survey->resolving)
		lag = behind(h, f->survey, &which);
	if (lag == 0) {
		handover_enter(h, HANDOVER_ASKED,
		    "the replicas have all acknowledged writes (offset %" PRIu64
		    "); %s is asked to fail over",
		    h->target, h->request.name);
		return 0;
	}
	if (handover_is_forced(h) && (late || f->master.error != NULL)) {
		handover_enter(h, HANDOVER_ASKED,
		    "a replica may lack writes; %s is asked to fail over", h->request.name);
		return 0;
	}
	if (late)
		return give_up_catching_up(h, which, lag);
	if (informed && h->now - h->info_heard >= HANDOVER_LOOK_MS)
		handover_forget(h, HANDOVER_ASK_INFO);
	return handover_ask(h, HANDOVER_ASK_INFO);
}

/*
 * Rechecks the plan and requests the failover; returns actions. The recheck is needed because the
 * Sentinel may not be the one that was checked before writes were paused.
 */
static unsigned
request(struct handover *h, const struct handover_facts *f)
{
	const struct survey_sentinel *s;
	const struct svip_host *which;
	bool pause_replicas = false;

	if (f->failover != FAILOVER_NONE)
		return follow(h);
	s = handover_sentinel(h, f);
	if (s == NULL || !handover_recheck(h, f, s, &pause_replicas))
		return 0;
	h->request.at = h->now;
	h->request.said = NEWS_TRIES;
	/*
	 * `pause_replicas` pauses the replicas briefly, so that Sentinel sees the promotion sooner
	 * (HANDOVER_REPLICA_PAUSE_MS). That also stops replication, so do it only if they have
	 * caught up.
	 */
	pause_replicas &= handover_is_dead(h) || behind(h, f->survey, &which) == 0;
	(void)handover_ask(h, HANDOVER_FAIL_OVER);
	return HANDOVER_FAIL_OVER | (pause_replicas ? HANDOVER_PAUSE_REPLICAS : 0) |
	       (handover_is_dead(h) ? 0 : handover_pause(h, f));
}

unsigned
handover_asked(struct handover *h, const struct handover_facts *f)
{
	bool sent = (h->attempt.asked & HANDOVER_FAIL_OVER) != 0;

	if (h->attempt.following)
		return follow(h);
	if (h->attempt.refusal[0] != '\0')
		return handover_fail(h, h->attempt.refusal_next, "%s", h->attempt.refusal);
	if (handover_answered(h, HANDOVER_FAIL_OVER) || h->moved != 0) {
		handover_forget(h, HANDOVER_SURVEY);
		handover_enter(h, HANDOVER_MOVING, "%s fails over", h->request.name);
		return 0;
	}
	if (h->now - (sent ? h->request.at : h->step_began) > HANDOVER_ANSWER_MS)
		return handover_fail(h, SEE_SENTINELS, "no answer from %s within %d ms",
		    h->request.name, HANDOVER_ANSWER_MS);
	return sent ? 0 : request(h, f);
}

/* Fails the attempt after a failover that has ended without a new master. Returns 0. */
static unsigned
fail_after_abort(struct handover *h, const char *why)
{
	h->request.said = NEWS_ABORTED;
	h->attempt.following = false;
	return handover_fail(h,
	    "see the logs of Sentinel (-failover-abort-...) and of the replicas; every Redis must permit Sentinel's user SLAVEOF, CONFIG REWRITE and CLIENT KILL: see \"The failover is overdue\" in RUNBOOK.md",
	    "%s", why);
}

/*
 * Fails the attempt whose leader has fallen silent. The handover goes on as after an abort, because
 * writes must resume and a stop must try again. Only the message differs. Returns 0.
 */
static unsigned
fail_without_leader(struct handover *h)
{
	h->request.said = NEWS_ABORTED;
	return handover_fail(h,
	    REQUEST_SILENT_NEXT "; «svipctl status» warns until it answers again",
	    "%s no longer answers, and may still move the master%s", h->request.name,
	    handover_is_dead(h) ? ""
	                        : ": writes that are acknowledged meanwhile would then be lost");
}

unsigned
handover_moving(struct handover *h, const struct handover_facts *f)
{
	static const char aborted[] = "Sentinel has aborted the failover";

	/* 1. The master has moved, so only the outcome remains to be checked. */
	if (h->moved != 0)
		return handover_verify(h, f);

	/*
	 * 2. Wait while any failover is under way. Even after an abort, another Sentinel may have
	 * started one of its own.
	 */
	if (f->failover != FAILOVER_NONE)
		return 0;

	/* 3. The failover that somebody else had started is over. */
	if (h->attempt.following)
		return fail_after_abort(h, aborted);

	/* 4. This handover's own request has been given up, or its leader has reported an abort. */
	if (f->given_up != NULL)
		return fail_after_abort(h, f->given_up);
	if (h->request.said == NEWS_ABORTED)
		return fail_after_abort(h, aborted);

	/* 5. svipd no longer waits for a leader that does not answer. */
	if (f->leader_silent)
		return fail_without_leader(h);
	return 0;
}
