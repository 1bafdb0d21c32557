/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports a replica that has more data than its master. Almost any repair lets that replica
 * resynchronise, so the instance's other causes must give no step of their own meanwhile.
 */
#include "cause_in.h"
#include "readiness_report.h"

/* The replicas' offsets show that they are ahead. The history shows whether writes explain it. */
static bool
may_be_writes(const struct surplus *surplus, const struct report_past *past)
{
	switch (surplus->kind) {
	case SURPLUS_NONE:
		break;
	case SURPLUS_UNRELATED:
		return svip_addr_same(&past->lost_on, &surplus->addr);
	case SURPLUS_OFFSET:
		return past->lost_on.family != 0;
	case SURPLUS_STREAM:
		return !past->harmless;
	case SURPLUS_RESTART:
		return true;
	}
	return false;
}

static bool
is_certain(const struct surplus *surplus, const struct report_past *past)
{
	if (surplus->kind == SURPLUS_OFFSET)
		return svip_addr_same(&past->lost_on, &surplus->addr);
	return surplus->kind == SURPLUS_STREAM && past->lost_on.family != 0;
}

/* A failover, or svipd's check of a restarted master, may be about to promote that replica. */
static bool
is_master_settled(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	struct master_view named = report_master(r, instance);

	if (slot->snapshot.handover_runs || slot->restart.checking || slot->restart.stale ||
	    tracker_in_sentinel(&named))
		return false;
	return core_holder(r->core, instance, r->now) != -1 || named.lost;
}

const char *
cause_surplus_next(const struct report *r, int instance)
{
	const struct surplus *surplus = &r->slot[instance].snapshot.copies.surplus;
	struct report_past past;

	/* Sentinels that have lost their state name the wrong master, and their repair is safe. */
	if (surplus->kind == SURPLUS_NONE || !readiness_report_current(r, instance) ||
	    !is_master_settled(r, instance) || cause_forgotten_master(r, instance) != -1)
		return NULL;
	past = cause_past(r, instance);
	if (!may_be_writes(surplus, &past))
		return NULL;
	return text_of(
	    "repair and restart nothing yet, because that can overwrite the data on %s. First follow \"A replica has more data than the master\" in RUNBOOK.md",
	    text_addr(&surplus->addr));
}

bool
cause_replica_ahead(struct cause *c)
{
	const struct surplus *surplus = &c->slot->snapshot.copies.surplus;
	const char *next = cause_surplus_next(c->report, c->index);
	struct svip_host replica = { .port = surplus->port };
	struct report_past past;

	if (next == NULL)
		return false;
	past = cause_past(c->report, c->index);
	snprintf(replica.name, sizeof(replica.name), "%s", svip_addr_shown(&surplus->addr));
	c->decisive = c->urgent = true;
	cause_next(c, "%s", next);
	return cause_say(c,
	    "%s: the replica %s %s more data than the master, which %s. That data is overwritten as soon as the replica can resynchronise",
	    c->conf->name, text_host(&replica), is_certain(surplus, &past) ? "has" : "may have",
	    surplus->kind == SURPLUS_RESTART ? "has restarted" : "has been promoted");
}
