/* SPDX-License-Identifier: BSD-2-Clause */
/* What trigger.c, trigger_evidence.c and trigger_forecast.c share. No other file may include it. */
#ifndef FAILOVER_TRIGGER_IN_H
#define FAILOVER_TRIGGER_IN_H

#include "cluster/liveness.h"
#include "trigger.h"

enum {
	/* Probing starts once a heartbeat of the master's node is this late. */
	LATE_MS = LIVENESS_LATE_MS,
};

static inline bool
names(const struct trigger *t, const struct view *v)
{
	return v->valid && v->epoch == t->epoch && v->master == t->master;
}

static inline bool
is_recent(const struct trigger *t, const struct view *v, svip_ms now)
{
	return names(t, v) && v->asked >= t->suspect && now - v->asked <= TRIGGER_RECENT_MS;
}

/* ---- trigger.c ---- */

/* Returns a reason against this trigger that does not depend on the evidence, or NULL. */
const char *trigger_find_standing_veto(const struct trigger *, const struct master_view *,
    const struct trigger_facts *, enum trigger_kind kind);

/* Ends the back-off once the VIP has been served for long enough. */
void trigger_note_served(struct trigger *, bool served, svip_ms now);

/* ---- trigger_evidence.c ---- */

/*
 * Updates the suspicion and the forecast (t->expected). Returns the trigger for which the evidence
 * is complete, or TRIGGER_NONE.
 */
enum trigger_kind trigger_weigh_evidence(
    struct trigger *, const struct master_view *, const struct trigger_facts *);

/* ---- trigger_forecast.c ---- */

/* Returns the trigger for which a request can be promised: t->kind, t->expected, or none. */
enum trigger_kind trigger_forecast_request(
    const struct trigger *, const struct master_view *, const struct trigger_facts *);

/*
 * Promises a request for a master that hangs beyond Sentinel's timeout. This needs no suspicion:
 * while the master's node keeps the VIP by consent, only that node suspects anything.
 */
void trigger_forecast_hang(
    struct trigger *, const struct master_view *, const struct trigger_facts *);

#endif
