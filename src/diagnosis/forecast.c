/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Says when a failover follows if the master does not answer. Must not promise a failover that is
 * known to be impossible, or is overdue.
 */
#include "cause_in.h"
#include "status/node_report.h"

enum { REQUEST_LATE_MS = 4000 };

bool
cause_master_is_lost(const struct report *r, int instance)
{
	struct master_view o = report_master(r, instance);

	return o.lost && !o.errors;
}

bool
forecast_replicas_lack(const struct cause *c)
{
	return c->slot->readiness.best.copy == COPY_BEHIND || cause_max_loss_forbids(c) ||
	       c->slot->trigger.failure == FAILURE_LACKING;
}

static int
count_running_replicas(const struct report *r, int instance)
{
	int running = 0;

	for (int node = 0; node < r->set->n_nodes; node++)
		running +=
		    node_report_of(r->core, &r->slot[instance], instance, node, r->now).redis ==
		    NODE_REDIS_REPLICA;
	return running;
}

/* Sentinel learns of replicas only from the master, so this lasts until the master is back. */
bool
forecast_replicas_unknown(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];

	if (!slot->readiness.no_replica || !cause_master_is_lost(r, instance))
		return false;
	return count_running_replicas(r, instance) > slot->readiness.known_replicas;
}

const char *
forecast_automatic(const struct cause *c)
{
	const struct trigger *t = &c->slot->trigger;
	svip_ms now = c->report->now;

	if (tracker_request_runs(&c->slot->tracker, t->epoch, now))
		return "auto-failover is moving the master";
	if (t->kind != TRIGGER_NONE && t->expected == t->kind && !forecast_replicas_lack(c) &&
	    now - t->expected_at < TRACKER_OVERDUE_MS)
		return "auto-failover moves the master if a replica is eligible";
	return NULL;
}

/*
 * Returns the time until a failover that svipd requests will have moved the VIP. Returns SVIP_NEVER
 * if svipd requests none, or if it is long overdue.
 */
static svip_ms
requested_in(const struct cause *c, enum trigger_kind fault, const struct master_view *o)
{
	const struct settings *set = c->set;
	const struct trigger *t = &c->slot->trigger;
	svip_ms left = TRIGGER_ELECTION_MS - c->report->now;

	if (fault != TRIGGER_NONE && t->expected != TRIGGER_NONE && !forecast_replicas_lack(c))
		left += t->expected_at + (t->expected == TRIGGER_HOST_DOWN ? set->lease_ms : 0);
	else if (fault == TRIGGER_REDIS_DOWN && !set->auto_failover && set->expedite_ms > 0)
		left += o->alive + set->expedite_ms;
	else
		return SVIP_NEVER;
	return left > -REQUEST_LATE_MS ? left : SVIP_NEVER;
}

svip_ms
forecast_restart_wait_ms(const struct cause *c)
{
	const struct trigger *t = &c->slot->trigger;
	svip_ms left;

	if (!c->set->auto_failover || t->suspect == SVIP_NEVER)
		return 0;
	left = t->suspect + c->set->expedite_ms - c->report->now;
	return left >= 1000 ? left : 0;
}

/* Returns true if Sentinel has been trying in vain to promote a replica that runs. */
static bool
promotion_fails(const struct cause *c, const struct master_view *o)
{
	const struct trigger *t = &c->slot->trigger;
	const struct request *f = &c->slot->tracker.request;
	bool unfulfilled =
	    f->state != REQUEST_NONE && f->state != REQUEST_PROMOTED && !f->superseded;
	bool stalled = t->ineffective > 1 || (f->begun && c->report->now - f->at > REQUEST_LATE_MS);

	if (c->slot->readiness.no_replica)
		return false;
	/*
	 * svipd may request the failover again and again, so count from the master's last answer.
	 */
	if (unfulfilled && stalled && f->at > o->alive &&
	    c->report->now - o->alive > TRACKER_OVERDUE_MS)
		return true;
	return tracker_in_sentinel(o) && tracker_is_overdue(o) && f->state != REQUEST_OPEN;
}

/* Returns true if svipd will replace a hung master that the Sentinels have not replaced. */
static bool
will_step_in(const struct cause *c, const struct master_view *o)
{
	const struct trigger *t = &c->slot->trigger;

	return t->expected == TRIGGER_MASTER_DOWN && o->left_ms <= -TRIGGER_ELECTION_MS &&
	       !tracker_in_sentinel(o) && !forecast_replicas_lack(c) &&
	       c->report->now - t->expected_at < REQUEST_LATE_MS;
}

const char *
forecast_text(const struct cause *c, enum trigger_kind fault, bool *is_prevented)
{
	const struct report *r = c->report;
	int fresh = core_sentinels_fresh(c->core, c->index, r->now);
	svip_ms left;
	struct master_view o = report_master(r, c->index);

	*is_prevented = true;
	if (fresh < core_majority(c->core))
		return text_of("no failover is possible with %d of %d Sentinels", fresh,
		    c->core->conf.n_sentinels);
	if (fresh < o.quorum)
		return text_of("no failover is possible: Sentinel's quorum is %d, and %d answer",
		    o.quorum, fresh);
	if (cause_max_loss_forbids(c))
		return "max-data-loss forbids a failover";
	if (forecast_replicas_unknown(r, c->index))
		return "the Sentinels do not know the running replicas, so they cannot fail over";
	if (c->slot->readiness.no_replica && !tracker_in_sentinel(&o))
		return "no failover is possible: Sentinel has no replica to promote";
	if (promotion_fails(c, &o))
		return "the failover is overdue: the replica does not carry out Sentinel's SLAVEOF";
	if (will_step_in(c, &o)) {
		*is_prevented = false;
		left = max_ms(c->slot->trigger.expected_at - r->now, 1000);
		return text_of(
		    "a failover is due, but has not begun; svipd requests it in about %lld s",
		    (long long)left / 1000);
	}
	if (tracker_is_overdue(&o))
		return text_of("Sentinel's failover is %s overdue", text_age(-o.left_ms));
	*is_prevented = false;
	left = min_ms(o.left_ms + TRIGGER_ELECTION_MS, requested_in(c, fault, &o));
	if (tracker_in_sentinel(&o))
		return "Sentinel is failing over";
	if (left < TRIGGER_ELECTION_MS)
		return "a failover is due, but has not begun";
	if (left >= o.left_ms + TRIGGER_ELECTION_MS)
		return text_of("Sentinel fails over in about %lld s", (long long)left / 1000);
	if (fault == TRIGGER_REDIS_DOWN && forecast_restart_wait_ms(c) > 0)
		return text_of(
		    "svipd waits for it to return (expedite-failover), and fails over in about %lld s",
		    (long long)left / 1000);
	return text_of("svipd fails over in about %lld s", (long long)left / 1000);
}

const char *
forecast_force(const struct cause *c, const char *lead)
{
	if (choice_is_needed(c))
		return discard_step(
		    c, DISCARD_HANDOVER, text_of("%s. %s", lead, choice_explain(c)));
	return discard_step(
	    c, DISCARD_HANDOVER, text_of("%s (if svipd refuses, it says how to go on)", lead));
}

/* Prefers a handover, which chooses the replica by its data, but would wait for a hung failover. */
static const char *
force(const struct cause *c, const struct master_view *o, const char *lead)
{
	return tracker_in_sentinel(o) ? discard_step(c, DISCARD_FAILOVER, lead)
	                              : forecast_force(c, lead);
}

const char *
forecast_next(const struct cause *c)
{
	const struct readiness_status *known = &c->slot->readiness;
	int fresh = core_sentinels_fresh(c->core, c->index, c->report->now);
	struct master_view o = report_master(c->report, c->index);

	if (fresh < core_majority(c->core))
		return "start the missing Sentinels («svipctl sentinels»)";
	if (fresh < o.quorum)
		return text_of("on each Sentinel: «%s SENTINEL SET %s quorum %d»",
		    cause_cli(c, o.sentinel), text_shell(c->conf->name), core_majority(c->core));
	if (cause_max_loss_forbids(c))
		return cause_max_loss_way_out(c);
	if (forecast_replicas_unknown(c->report, c->index))
		return "follow \"The Sentinels do not know the replicas\" in RUNBOOK.md, which discards any writes that the replicas lack";
	if (known->best.copy == COPY_NONE && count_running_replicas(c->report, c->index) > 0)
		return "let the Sentinels reach a running replica, and accept the loss of what it lacks: " READINESS_UNREACHED;
	if (known->best.copy == COPY_NONE)
		return force(c, &o, "start a replica, and accept the loss of what it lacks");
	if (known->no_replica && known->best.excluded)
		return discard_step(c, DISCARD_UNBLOCK,
		    "let Sentinel promote the best replica, which discards any writes that it lacks");
	if (promotion_fails(c, &o))
		return discard_step(c, DISCARD_FAILOVER,
		    "if ACL LOG on a replica shows that they are denied, permit Sentinel's user SLAVEOF, CONFIG REWRITE and CLIENT KILL on every Redis, including the master's when it is back (see \"The failover is overdue\" in RUNBOOK.md); check that no replica is loading; if no failover follows in 15 s, request one, which discards any writes that the replicas lack");
	return force(c, &o, "force the failover, which discards any writes that the replicas lack");
}
