/* SPDX-License-Identifier: BSD-2-Clause */
/* Why auto-failover does not act, and what is wrong with a failover that svipd has requested. */
#include "cause_in.h"

bool
cause_auto_failover_paused(struct cause *c)
{
	if (!report_auto_failover_paused(c->report))
		return false;
	cause_next(c, "when the planned work is done: «svipctl auto-failover resume»");
	return cause_say(c, "auto-failover is paused: only Sentinel starts failovers");
}

bool
cause_auto_failover_back_off(struct cause *c)
{
	const struct trigger *t = &c->slot->trigger;

	if (t->verdict != TRIGGER_BACK_OFF)
		return false;
	cause_next(c,
	    "look for a cause that all hosts share, such as a firewall rule or the network's address filter; «svipctl auto-failover resume» ends the back-off");
	return cause_say(c,
	    "%s: auto-failover backs off for %s: %d failover%s did not help (%s: %s)",
	    c->conf->name, text_age(trigger_back_off_end(t) - c->report->now), t->ineffective,
	    t->ineffective == 1 ? "" : "s", trigger_word(t->kind), trigger_evidence(t->kind));
}

/*
 * Adds to the reason for a declined failover that Sentinel's own will ignore it. Returns false if
 * no such failover is in sight.
 */
static bool
warn_of_sentinels_failover(struct cause *c)
{
	const char *when;
	bool is_prevented;

	if (c->slot->trigger.failure == FAILURE_OTHER || !report_master(c->report, c->index).lost)
		return false;
	when = forecast_text(c, TRIGGER_NONE, &is_prevented);
	if (is_prevented)
		return false;
	cause_say(c, "%s. Sentinel does not check this, so data may be lost: %s", c->text, when);
	return advice_lost_master(c, false);
}

bool
cause_auto_failover_failed(struct cause *c)
{
	const struct trigger *t = &c->slot->trigger;

	if (t->kind == TRIGGER_NONE || t->failure == FAILURE_NONE || cause_max_loss_forbids(c))
		return false;
	/* No attempt will follow, so the last one matters only for what Sentinel may lose. */
	if (t->is_veto_standing) {
		cause_say(c, "%s: %s", c->conf->name, c->slot->errors->auto_error);
		return warn_of_sentinels_failover(c);
	}
	cause_say(c, "%s: auto-failover (%s) cannot replace the master: %s", c->conf->name,
	    trigger_word(t->kind), c->slot->errors->auto_error);
	return warn_of_sentinels_failover(c) ||
	       cause_next(c, "fix that, or the fault itself; svipd keeps trying");
}

bool
cause_stopping(struct cause *c)
{
	enum { USUAL_MS = 3000 }; /* a stop may wait so long when all is well */
	svip_ms waited = c->report->now - c->slot->snapshot.stop_began;

	if (c->slot->snapshot.stop_began == 0 || waited < USUAL_MS)
		return false;
	cause_next(c,
	    "make a replica ready now, or start svipd again once it has stopped. To see the obstacle: %s",
	    markup_handover(c->conf->name, "progress"));
	return cause_say(c,
	    "svipd is stopping, but cannot hand %s over yet: in %s it forces a failover, which may lose writes, and releases %s even if no host takes over",
	    c->conf->name, text_age(HANDOVER_STOP_MS - waited), text_addr(&c->conf->address[0]));
}

/* ---- failovers that svipd has requested (failover/request.h) ---- */

bool
cause_failover_pending(struct cause *c)
{
	const struct request *f = &c->slot->tracker.request;
	int k = request_leader(f, c->core);
	svip_ms now = c->report->now;

	if (!request_pending(f, now) || k == -1 || k >= c->set->n_sentinels ||
	    (!f->denied && now - f->at < REQUEST_PROMOTION_MS + REQUEST_SEEN_MS))
		return false;
	c->decisive = true;
	if (now - f->seen >= REQUEST_SEEN_MS) {
		cause_next(c, REQUEST_SILENT_NEXT "; svipd stops waiting for it in %s",
		    text_age(f->pending_until - now));
		return cause_say(c,
		    "%s: the master acknowledges no writes, because they could be lost: Sentinel %s was asked to fail over, may have promoted a replica, and has not told the other Sentinels",
		    c->conf->name, text_host(&c->set->sentinel[k]));
	}
	if (f->denied)
		cause_next(c,
		    "cancel it: follow \"A failover is pending\" in RUNBOOK.md, with the failover-timeout %d",
		    c->slot->ping[k].timeout_ms);
	else
		cause_next(c,
		    "see that Sentinel's log, and check that its Redis user may run SLAVEOF; in TILT it obeys only after 30 s");
	return cause_say(c,
	    "%s: the master acknowledges no writes, because they could be lost: a failover that svipd has requested is still pending on Sentinel %s%s",
	    c->conf->name, text_host(&c->set->sentinel[k]),
	    f->denied ? text_of(". It will not work, as %s, but svipd may not cancel it",
	                    request_fault_text(f->fault))
	              : "");
}

/*
 * Reports a requested failover that svipd no longer waits for, but whose end nobody has seen. A
 * leader that has stalled or was cut off completes it when it returns. So may one that has stopped,
 * because it saves a promotion in its file.
 */
bool
cause_leader_silent(struct cause *c)
{
	const struct request *f = &c->slot->tracker.request;
	int k = request_leader(f, c->core);
	svip_ms now = c->report->now;

	if (k == -1 || k >= c->set->n_sentinels || !request_may_complete(f, &c->in->view[k], now) ||
	    core_fresh(c->core, c->in, &c->in->view[k], now))
		return false;
	/* Without a holder no write is at stake, and a later master has settled the question. */
	if (core_holder(c->core, c->index, now) == -1 ||
	    report_master(c->report, c->index).epoch != f->epoch)
		return false;
	cause_next(c, REQUEST_SILENT_NEXT ", because its return can discard those writes");
	return cause_say(c,
	    "%s: Sentinel %s was asked to fail over, no longer answers, and may still move the master: writes that are acknowledged meanwhile would then be lost",
	    c->conf->name, text_host(&c->set->sentinel[k]));
}

bool
cause_failover_timeout(struct cause *c)
{
	int k = __builtin_ffs((int)c->slot->unrestored) - 1;

	if (k == -1 || k >= c->set->n_sentinels)
		return false;
	cause_next(c,
	    "set the usual value again, for example: «%s SENTINEL SET %s failover-timeout %d»",
	    cause_cli(c, k), text_shell(c->conf->name), REQUEST_DEFAULT_TIMEOUT_MS);
	return cause_say(c,
	    "%s: Sentinel %s cannot complete a failover: svipd has lowered its failover-timeout to %d ms to cancel one, and cannot restore it",
	    c->conf->name, text_host(&c->set->sentinel[k]), REQUEST_TIMEOUT_MS);
}

bool
cause_cancel_permission(struct cause *c)
{
	uint32_t denied = 0;
	int k;

	CORE_EACH(i, c->core)
		denied |= c->report->slot[i].may_not_cancel;
	k = __builtin_ffs((int)denied) - 1;
	if (k == -1 || k >= c->set->n_sentinels)
		return false;
	cause_next(c,
	    "add '+sentinel|set' to svipd's user on every Sentinel, in sentinel.conf and with ACL SETUSER, which also lets that user change a master's quorum and timeouts; then run «svipctl check»");
	return cause_say(c,
	    "svipd could not cancel a failover that hangs, so clients could wait for minutes: Sentinel %s denies it SENTINEL SET",
	    text_host(&c->set->sentinel[k]));
}
