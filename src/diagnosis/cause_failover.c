/* SPDX-License-Identifier: BSD-2-Clause */
/* Why auto-failover does not act. */
#include "cause_in.h"

bool
cause_auto_failover_paused(struct cause *c)
{
	if (!report_auto_failover_paused(c->report))
		return false;
	cause_next(c, "when the planned work is done: svipctl auto-failover resume");
	return cause_say(c, "auto-failover is paused: only Sentinel starts failovers");
}

bool
cause_auto_failover_back_off(struct cause *c)
{
	const struct trigger *t = &c->slot->auto_failover.trigger;

	if (t->verdict != TRIGGER_BACK_OFF)
		return false;
	cause_next(c,
	    "look for a cause that all hosts share, such as a firewall rule or the network's address filter; svipctl auto-failover resume ends the back-off");
	return cause_say(c,
	    "%s: auto-failover backs off for %s: %d failover%s did not help (%s: %s)",
	    c->conf->name, text_age(trigger_back_off_end(t) - c->report->now), t->futile,
	    t->futile == 1 ? "" : "s", trigger_word(t->kind), trigger_evidence(t->kind));
}

bool
cause_auto_failover_failed(struct cause *c)
{
	const struct trigger *t = &c->slot->auto_failover.trigger;
	struct forecast o;
	const char *when;
	bool blocked;

	if (t->kind == TRIGGER_NONE || c->slot->trouble->auto_error[0] == '\0')
		return false;
	cause_next(c, "fix that, or the fault itself; svipd keeps trying");
	cause_say(c, "%s: auto-failover (%s) cannot replace the master: %s", c->conf->name,
	    trigger_word(t->kind), c->slot->trouble->auto_error);
	forecast_of(c->report, c->index, &o);
	if (!c->slot->auto_failover.lacking || !o.lost)
		return true;
	when = forecast_text(c, TRIGGER_NONE, &blocked);
	if (blocked)
		return true;
	cause_next(c,
	    "bring the master back before that; or, to keep Sentinel from promoting a replica, %s",
	    c->slot->readiness.config_renamed
	        ? "stop that replica"
	        : "on that replica: CONFIG SET replica-priority 0 (undo it afterwards)");
	return cause_say(
	    c, "%s. Sentinel does not check this, so data may be lost: %s", c->text, when);
}
