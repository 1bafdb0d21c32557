/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides when to raise and restore the local replica-priority. Must not do I/O, nor give up a
 * record while Redis or its file may have the temporary value. */
#include "priority.h"

void
priority_resume(struct priority *p, const struct priority_record *record, svip_ms now)
{
	*p = (struct priority){
		.step = PRIORITY_RAISED, .record = *record, .raised = now, .requested = now
	};
}

bool
priority_active(const struct priority *p)
{
	return p->step != PRIORITY_IDLE;
}

bool
priority_recorded(const struct priority *p)
{
	return p->step >= PRIORITY_RECORD;
}

static bool
is_over(const struct priority *p, const struct priority_facts *f, svip_ms now)
{
	return f->stopping || f->epoch > p->record.epoch ||
	       (!f->failing && now - p->requested >= PRIORITY_LINGER_MS);
}

enum priority_step
priority_next(struct priority *p, const struct priority_facts *f, svip_ms now)
{
	bool wanted = f->requested && f->request_epoch >= f->epoch && !f->stopping;

	if (wanted)
		p->requested = now;
	else
		p->spent = false;
	if (p->busy)
		return PRIORITY_IDLE;
	if (p->step <= PRIORITY_RAISE &&
	    (!wanted || p->spent || f->request_epoch != p->record.epoch))
		p->step = PRIORITY_IDLE;
	if (p->step == PRIORITY_RAISED && now - p->raised >= PRIORITY_LIMIT_MS)
		p->spent = true;
	if (p->step == PRIORITY_RAISED && (p->spent || is_over(p, f, now)))
		p->step = PRIORITY_COMPARE;
	if (p->step == PRIORITY_IDLE && !wanted)
		p->retry = 0;
	if (p->step == PRIORITY_RAISED || now < p->retry)
		return PRIORITY_IDLE;
	if (p->step == PRIORITY_IDLE && wanted && !p->spent) {
		p->step = PRIORITY_IDENTIFY;
		p->record.epoch = f->request_epoch;
	}
	p->busy = p->step != PRIORITY_IDLE && p->step != PRIORITY_RECORD;
	return p->step;
}

/* The step after this result. One that is not later means: try again after a while. */
static enum priority_step
follow(struct priority *p, enum priority_result result, int value)
{
	bool done = result == PRIORITY_DONE;

	switch (p->step) {
	case PRIORITY_IDENTIFY:
		p->record.old = value;
		return done && value > PRIORITY_STEERED ? PRIORITY_TRY_SAVE : PRIORITY_IDLE;
	case PRIORITY_TRY_SAVE:
		/* Without a file that it can write, Sentinel's CONFIG REWRITE fails, too. */
		p->record.in_file = done;
		return done || result == PRIORITY_FAILED ? PRIORITY_RECORD : PRIORITY_IDLE;
	case PRIORITY_RECORD:
		return done ? PRIORITY_VERIFY : PRIORITY_IDLE;
	case PRIORITY_VERIFY:
		return done && value == p->record.old ? PRIORITY_RAISE : PRIORITY_IDLE;
	case PRIORITY_RAISE:
		return done                      ? PRIORITY_RAISED
		       : result == PRIORITY_LOST ? PRIORITY_COMPARE
		                                 : PRIORITY_IDLE;
	case PRIORITY_COMPARE:
		/* Somebody else's value stays, but the file may still have ours. */
		return !done                       ? PRIORITY_COMPARE
		       : value == PRIORITY_STEERED ? PRIORITY_RESTORE
		                                   : PRIORITY_SAVE;
	case PRIORITY_RESTORE:
		return done ? PRIORITY_SAVE : PRIORITY_COMPARE;
	case PRIORITY_SAVE:
		/* Redis may have restarted from its file, so a failure leads to COMPARE. */
		return done || (result == PRIORITY_FAILED && !p->record.in_file) ? PRIORITY_IDLE
		                                                                 : PRIORITY_COMPARE;
	case PRIORITY_IDLE:
	case PRIORITY_RAISED:
		break;
	}
	return p->step;
}

void
priority_done(struct priority *p, enum priority_result result, int value, svip_ms now)
{
	enum priority_step next = follow(p, result, value);
	bool finished = p->step == PRIORITY_SAVE && next == PRIORITY_IDLE;
	bool refused = result == PRIORITY_DENIED || result == PRIORITY_FAILED;

	if (next <= p->step && !finished)
		p->retry = now + (refused ? PRIORITY_REFUSED_MS : PRIORITY_RETRY_MS);
	if (next == PRIORITY_RAISED)
		p->raised = now;
	p->step = next;
	p->busy = false;
}
