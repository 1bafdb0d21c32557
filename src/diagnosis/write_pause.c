/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports that svipd has paused a master's writes with CLIENT PAUSE. Must not report a pause that
 * Redis has refused.
 */
#include "write_pause.h"

#include "cause_in.h"

/*
 * When each kind of write pause expires, or 0: that of a handover, that of the write guard (the
 * master may be getting replaced), and that during a failover by Sentinel.
 */
struct pauses {
	svip_ms handover, guard, sentinel;
};

static struct pauses
pauses_of(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	struct pauses p = { .handover = slot->snapshot.handover_pause_until };

	if (r->set->hold_writes && slot->errors->writes_error[0] == '\0') {
		p.guard = slot->protect.until;
		p.sentinel = r->core->inst[instance].writes_until;
	}
	return p;
}

svip_ms
write_pause_left_ms(const struct report *r, int instance)
{
	struct pauses p = pauses_of(r, instance);

	return max_ms(max_ms(p.handover, p.guard), max_ms(p.sentinel, r->now)) - r->now;
}

static const char *
guard_next(enum protect_reason reason)
{
	switch (reason) {
	case PROTECT_ALONE:
		return "bring the other hosts or Sentinels back, or repair this host's network, because this node cannot hold the VIP without them; " WRITE_PAUSE_END;
	case PROTECT_SUSPECT:
		return "wait a few seconds: svipd resumes writes, or fails over to that replica";
	case PROTECT_MOVING:
	case PROTECT_NONE:
		break;
	}
	return "wait a few seconds: the pause ends when this Redis has become a replica, or the failover is over";
}

/*
 * Reports that svipd has paused the master's writes. A pause for a failover is expected and brief,
 * so it is only a warning; other pauses are critical.
 */
bool
cause_writes_paused(struct cause *c)
{
	enum protect_reason reason = c->slot->protect.reason;
	struct pauses p = pauses_of(c->report, c->index);
	svip_ms now = c->report->now;
	const char *why;

	if (p.handover > now) {
		why = "a handover is moving the master to another host";
		cause_next(c, "wait: the pause of a handover lasts at most %d s",
		    HANDOVER_PAUSE_MAX_MS / 1000);
	} else if (p.guard > now) {
		why = protect_text(reason);
		cause_next(c, "%s", guard_next(reason));
		if (reason != PROTECT_MOVING)
			c->severity = CAUSE_CRITICAL;
	} else if (p.sentinel > now) {
		why = "Sentinel is failing over, and new writes would be lost";
		cause_next(c, "wait a few seconds: the pause ends with the failover");
	} else {
		return false;
	}
	return cause_say(c, "svipd has paused writes to %s: %s", c->conf->name, why);
}
