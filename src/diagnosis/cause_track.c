/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports that this node's track-script (the operator's health check) fails. Must not claim an
 * outage: the script itself may be broken.
 */
#include "cause_in.h"

bool
cause_track_script(struct cause *c)
{
	const struct track_status *t = &c->slot->track;
	const char *line = c->slot->errors->track;
	bool holds = core_holds(c->core, c->in);

	if (t->verdict != TRACK_FAILING)
		return false;
	if (!holds)
		c->severity = CAUSE_WARNING;
	/* A new script often fails at the first start, before the applications have moved. */
	cause_next(c, "correct what the script reports%s; to try it by hand, run as %s: «%s»",
	    holds
	        ? text_of(", or, if all applications use the VIP or Sentinel, move the master: %s",
	              markup_handover(c->conf->name, ""))
	        : "",
	    c->set->script_user, cause_script(c->conf->track_script));
	return cause_say(c, "%s: %s: track-script %s has been failing for %s%s%s", c->conf->name,
	    holds ? "this node holds the VIP, but may be unable to serve clients"
	          : "this node is not eligible for a failover",
	    c->conf->track_script, text_age(c->report->now - t->since), line[0] != '\0' ? ": " : "",
	    line);
}
