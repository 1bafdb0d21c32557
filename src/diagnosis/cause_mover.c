/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports that a mover has not routed the VIP to its holder, or would fail to after a failover. A
 * mover is an external program that does this, usually through a cloud API. Must not report an
 * outage only because the mover's check fails.
 */
#include "cause_in.h"

/* Warn if the mover takes longer than this to route the VIP to this host. */
enum { SLOW_MS = 5000 };

static bool
next_step(struct cause *c)
{
	const struct mover *m = &c->slot->mover.own;

	if (m->state == MOVER_ELSEWHERE && m->relapses >= MOVER_RELAPSES)
		return cause_next(c,
		    "find out what else moves the address (another cluster, a script, infrastructure automation), and stop it");
	if (m->state != MOVER_FAILING)
		return cause_next(c, "wait; if it stays so, check the provider's API");
	return cause_next(c, "%s; to try it by hand, run as %s: «%s check %s»",
	    m->fatal ? "correct what the mover reports; svipd retries every minute"
	             : "check this host's access to the provider's API; svipd keeps retrying",
	    c->set->script_user, cause_script(c->conf->mover),
	    text_shell(text_addr(&c->conf->address[0])));
}

static const char *
message(const struct cause *c)
{
	const char *line = c->slot->errors->mover;

	return line[0] != '\0' ? text_of(": %s", line) : "";
}

bool
cause_mover(struct cause *c)
{
	svip_ms now = c->report->now;
	const struct mover *m = &c->slot->mover.own;
	int holder = core_holder(c->core, c->index, now);
	struct clients_verdict v;
	struct mover_report r;
	const char *what;
	bool own = holder == c->core->conf.self;

	if (!mover_status_away(c->core, &c->slot->mover, c->index, now))
		return false;
	r = mover_status_of(c->core, &c->slot->mover, c->index, holder, now);
	clients_verdict(c->core, &c->slot->clients, now, &v);
	if (v.word == CLIENTS_FINE && r.state != MOVER_ELSEWHERE)
		c->severity = CAUSE_WARNING;
	if (r.state == MOVER_ATTACHING && (v.word == CLIENTS_FINE || v.word == CLIENTS_UNKNOWN)) {
		if (!own || now - m->since < SLOW_MS)
			return false;
		c->severity = CAUSE_WARNING;
	}
	what = r.state == MOVER_ELSEWHERE ? "finds the VIP at another host"
	       : r.state == MOVER_FAILING ? "can't attach the VIP"
	                                  : "is still attaching the VIP";
	if (own)
		next_step(c);
	else
		cause_next(c, "on %s: «svipctl why»", text_addr(&c->set->node[holder]));
	return cause_say(c, "%s: %sthe mover on %s %s%s", c->conf->name,
	    c->severity == CAUSE_CRITICAL ? "clients don't reach the holder: " : "",
	    own ? "this node" : text_addr(&c->set->node[holder]), what, own ? message(c) : "");
}

bool
cause_mover_check(struct cause *c)
{
	const struct mover *m = &c->slot->mover.own;

	/* A single failed request is not worth a warning. */
	if (m->state != MOVER_FAILING || mover_away(m) || (m->failures < 2 && !m->fatal))
		return false;
	next_step(c);
	return cause_say(c, "%s: %s: its mover has been failing for %s%s", c->conf->name,
	    m->holding ? "this node can't verify that the VIP is attached"
	               : "clients may not reach this node after a failover",
	    text_age(c->report->now - m->since), message(c));
}
