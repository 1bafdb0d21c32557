/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Records a handover's steps with their messages, and ends or retries an attempt. Must not try
 * again while Sentinel can still act on an earlier request.
 */
#include "handover_in.h"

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
		[HANDOVER_PAUSING] = "holding-writes",
		[HANDOVER_CATCHING_UP] = "catching-up",
		[HANDOVER_ASKED] = "asked",
		[HANDOVER_MOVING] = "moving",
		[HANDOVER_DONE] = "done",
		[HANDOVER_FAILED] = "failed",
	};

	return words[step];
}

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

void
handover_set_mode(struct handover *h, bool dead, bool forced)
{
	if (dead)
		h->mode = forced ? HANDOVER_DEAD_FORCED : HANDOVER_DEAD;
	else
		h->mode = forced ? HANDOVER_FORCED : HANDOVER_LOSSLESS;
}

/* ---- what has been asked ---- */

unsigned
handover_ask(struct handover *h, unsigned actions)
{
	actions &= ~h->attempt.asked;
	h->attempt.asked |= actions;
	return actions;
}

void
handover_forget(struct handover *h, unsigned actions)
{
	h->attempt.asked &= ~actions;
	h->attempt.answered &= ~actions;
}

void
handover_drop_sentinel(struct handover *h)
{
	if (h->request.sentinel >= 0)
		h->attempt.tried |= 1u << h->request.sentinel;
	h->request.sentinel = -1;
	handover_forget(h, HANDOVER_FAIL_OVER);
}

bool
handover_may_move(const struct handover *h)
{
	if (h->attempt.following)
		return true;
	return (h->attempt.asked & HANDOVER_FAIL_OVER) != 0 && h->request.said != NEWS_ABORTED &&
	       (handover_answered(h, HANDOVER_FAIL_OVER) || h->request.said == NEWS_ELECTED ||
	           h->now - h->request.at <= HANDOVER_ANSWER_MS);
}

/* ---- the end of an attempt ---- */

void
handover_restart(struct handover *h, svip_ms at)
{
	h->attempt = (struct handover_attempt){ .at = at };
	h->request.sentinel = -1;
	h->request.said = NEWS_TRIES;
	h->target = UINT64_MAX;
	h->steered = 0;
	h->info.master = false;
}

/*
 * Schedules another attempt at `at`. Adds a line to the progress report only if the reason differs
 * from the last one.
 */
static void
retry(struct handover *h, svip_ms at, const char *why)
{
	const char *text = text_of("will try again: %s", why);

	if (h->step != HANDOVER_WAITING || strcmp(h->line[h->n_lines - 1].text, text) != 0)
		handover_enter(h, HANDOVER_WAITING, "%s", text);
	handover_restart(h, at);
}

void
handover_end(struct handover *h, const char *next, const char *why)
{
	bool following = h->attempt.following;

	if (h->error == NULL)
		h->error = "handover-failed";
	h->next = next;
	handover_enter(h, HANDOVER_FAILED, "%s%s", why,
	    h->moved == 0 && (handover_requested(h) || following) && h->request.said != NEWS_ABORTED
	        ? text_of(
	              "; Sentinel %s, and may still move the master: writes that are acknowledged here after the pause would then be lost",
	              following ? "was failing over" : "was asked")
	        : "");
}

unsigned
handover_fail(struct handover *h, const char *next, const char *fmt, ...)
{
	bool too_late_to_retry = h->moved != 0 || handover_may_move(h) ||
	                         (handover_requested(h) && h->request.said != NEWS_ABORTED);
	char why[HANDOVER_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(why, sizeof(why), fmt, ap);
	va_end(ap);
	if (h->opt.kind != HANDOVER_STOPPING || handover_is_forced(h) || too_late_to_retry) {
		handover_end(h, next, why);
		return 0;
	}
	if (h->step == HANDOVER_CATCHING_UP && h->target != UINT64_MAX)
		h->lacked = h->target;
	retry(h, h->now + (h->pause.on ? HANDOVER_BACKOFF_MS : HANDOVER_RETRY_MS), why);
	return 0;
}

unsigned
handover_postpone(struct handover *h, const char *why)
{
	if (h->opt.kind == HANDOVER_STOPPING || h->now - h->began >= HANDOVER_SETTLE_MS)
		return handover_fail(h,
		    "try again when SENTINEL MASTER and SENTINEL REPLICAS show no failover and no second master on any Sentinel",
		    "%s", why);
	retry(h, h->now + HANDOVER_RETRY_MS, why);
	return 0;
}

void
handover_refuse(struct handover *h, const char *next, const char *fmt, ...)
{
	va_list ap;

	if (h->attempt.refusal[0] != '\0')
		return;
	h->attempt.refusal_next = next;
	va_start(ap, fmt);
	vsnprintf(h->attempt.refusal, sizeof(h->attempt.refusal), fmt, ap);
	va_end(ap);
}
