/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sums up how the master answers the Sentinels' pings, and predicts when a failover follows if it
 * does not. Must not promise a failover that is known to be impossible, or is overdue.
 */
#include "cause_in.h"
#include "ipc/tally.h"

enum {
	/* Sentinel sends INFO every 10 s, so a last reply older than this means that INFO fails. */
	INFO_LATE_MS = 11000,
	/* Estimated time from s_down until the new master's node holds the VIP. */
	ELECTION_MS = 2000,
	REQUEST_LATE_MS = 4000,
	OVERDUE_MS = 10000,
};

void
forecast_of(const struct report *r, int index, struct forecast *o)
{
	const struct instance *in = &r->core->inst[index];
	int lost = 0, errors = 0, no_info = 0;
	bool idle = false;
	struct tally named;

	tally_most(r->core, index, r->now, &named);
	*o = (struct forecast){ .left_ms = SVIP_LONG_AGO, .answered = SVIP_LONG_AGO };
	for (int s = 0; s < r->core->conf.n_sentinels && named.count > 0; s++) {
		const struct sentinel_ping *p = &r->snapshot->ping[index][s];
		const struct view *v = &in->view[s];
		bool late = v->down || p->pong_ms > SENTINEL_PING_LATE_MS;

		if (!core_fresh(r->core, in, v, r->now))
			continue;
		if (!idle || !v->failing)
			o->sentinel = s;
		idle |= !v->failing;
		o->failing |= v->failing || v->epoch > named.epoch;
		if (v->master != svip_host_id(named.master))
			continue;
		lost += late;
		errors += late && p->reply_ms <= SENTINEL_PING_LATE_MS && p->reply_ms < p->pong_ms;
		no_info += p->info_ms == 0 || p->info_ms > INFO_LATE_MS;
		o->left_ms = max_ms(o->left_ms, v->heard - p->pong_ms + p->down_after_ms - r->now);
		o->answered = max_ms(o->answered, v->heard - p->pong_ms);
		if (p->quorum > o->quorum)
			o->quorum = p->quorum;
	}
	o->lost = 2 * lost > named.count;
	o->errors = 2 * errors > named.count;
	o->rejected = o->errors && 2 * no_info > named.count;
}

bool
cause_master_is_lost(const struct report *r, int index)
{
	struct forecast o;

	forecast_of(r, index, &o);
	return o.lost && !o.errors;
}

bool
forecast_replicas_lack(const struct cause *c)
{
	return c->slot->readiness.best.copy == COPY_BEHIND || cause_max_loss_forbids(c) ||
	       (c->slot->auto_failover.lacking && c->slot->trouble->auto_error[0] != '\0');
}

static bool
may_request(const struct cause *c)
{
	return c->set->auto_failover && !report_auto_failover_paused(c->report) &&
	       c->slot->auto_failover.trigger.verdict != TRIGGER_BACK_OFF &&
	       c->slot->trouble->auto_error[0] == '\0' && !forecast_replicas_lack(c);
}

const char *
forecast_automatic(const struct cause *c)
{
	const struct trigger *t = &c->slot->auto_failover.trigger;
	svip_ms now = c->report->now;

	if (t->last.kind != TRIGGER_NONE && t->last.epoch == t->epoch &&
	    now - t->last.at < TRIGGER_REPORT_MS)
		return "auto-failover is moving the master";
	if (may_request(c) && t->kind != TRIGGER_NONE && t->veto == NULL &&
	    now - t->suspect < c->set->auto_failover_after_ms + OVERDUE_MS)
		return "auto-failover moves the master if a replica is eligible";
	return NULL;
}

/*
 * Returns the time until a failover that svipd requests will have moved the VIP. Returns SVIP_NEVER
 * if svipd requests none, or if it is long overdue.
 */
static svip_ms
requested_in(const struct cause *c, enum trigger_kind fault, const struct forecast *o)
{
	const struct settings *set = c->set;
	svip_ms left = o->answered + ELECTION_MS - c->report->now;

	if (fault == TRIGGER_HOST_DOWN && may_request(c))
		left += set->auto_failover_after_ms + set->lease_ms;
	else if (fault == TRIGGER_REDIS_DOWN && set->expedite_ms > 0 &&
	         (!set->auto_failover || may_request(c)))
		left += set->expedite_ms;
	else
		return SVIP_NEVER;
	return left > -REQUEST_LATE_MS ? left : SVIP_NEVER;
}

/* Returns true if Sentinel has been trying in vain to promote a replica that runs. */
static bool
promotion_fails(const struct cause *c, const struct forecast *o)
{
	const struct trigger *t = &c->slot->auto_failover.trigger;
	const struct request *f = &c->slot->request;

	if (c->slot->readiness.no_replica)
		return false;
	/*
	 * svipd may request the failover again and again, so count from the master's last answer.
	 */
	if (f->state != REQUEST_NONE && f->state != REQUEST_PROMOTED && !f->superseded &&
	    f->at > o->answered && c->report->now - o->answered > OVERDUE_MS &&
	    (t->ineffective > 1 || (f->begun && c->report->now - f->at > REQUEST_LATE_MS)))
		return true;
	return o->failing && o->left_ms < -OVERDUE_MS && f->state != REQUEST_OPEN;
}

const char *
forecast_text(const struct cause *c, enum trigger_kind fault, bool *blocked)
{
	const struct report *r = c->report;
	int fresh = core_sentinels_fresh(c->core, c->index, r->now);
	struct forecast o;
	svip_ms left;

	forecast_of(r, c->index, &o);
	*blocked = true;
	if (fresh < core_majority(c->core))
		return text_of("no failover is possible with %d of %d Sentinels", fresh,
		    c->core->conf.n_sentinels);
	if (fresh < o.quorum)
		return text_of("no failover is possible: Sentinel's quorum is %d, and %d answer",
		    o.quorum, fresh);
	if (cause_max_loss_forbids(c))
		return "max-data-loss forbids a failover";
	if (c->slot->readiness.no_replica && !o.failing)
		return "no failover is possible: Sentinel has no replica to promote";
	if (promotion_fails(c, &o))
		return "the failover is overdue: the replica does not carry out Sentinel's SLAVEOF";
	if (o.left_ms < -OVERDUE_MS)
		return text_of("Sentinel's failover is %s overdue", text_age(-o.left_ms));
	*blocked = false;
	left = min_ms(o.left_ms + ELECTION_MS, requested_in(c, fault, &o));
	if (o.failing)
		return "Sentinel is failing over";
	if (left < ELECTION_MS)
		return "a failover is due, but has not begun";
	return text_of("%s in about %lld s",
	    left < o.left_ms + ELECTION_MS ? "svipd fails over" : "Sentinel fails over",
	    (long long)left / 1000);
}

static const char *
failover_command(const struct cause *c, const struct forecast *o)
{
	return text_of(
	    "%s SENTINEL FAILOVER %s", cause_cli(c, o->sentinel), text_shell(c->conf->name));
}

/* Prefers a handover, which chooses the replica by its data, but would wait for a hung failover. */
static const char *
force_command(const struct cause *c, const struct forecast *o)
{
	return o->failing ? failover_command(c, o)
	                  : text_of("svipctl handover %s --force", text_shell(c->conf->name));
}

const char *
forecast_next(const struct cause *c)
{
	const struct readiness_status *known = &c->slot->readiness;
	int fresh = core_sentinels_fresh(c->core, c->index, c->report->now);
	struct forecast o;

	forecast_of(c->report, c->index, &o);
	if (fresh < core_majority(c->core))
		return "start the missing Sentinels (svipctl sentinels)";
	if (fresh < o.quorum)
		return text_of("on each Sentinel: %s SENTINEL SET %s quorum %d",
		    cause_cli(c, o.sentinel), c->conf->name, core_majority(c->core));
	if (cause_max_loss_forbids(c))
		return cause_max_loss_way_out(c);
	if (known->best.copy == COPY_NONE)
		return text_of("start a replica, and accept the loss of what it lacks: %s",
		    force_command(c, &o));
	if (known->no_replica && known->best.excluded)
		return text_of(
		    "let Sentinel promote the best replica: %s CONFIG SET replica-priority 100",
		    cause_cli_best(c));
	if (promotion_fails(c, &o))
		return text_of(
		    "on each replica, permit Sentinel's user SLAVEOF, CONFIG and CLIENT (ACL LOG shows what is denied), and check that it is not loading; if no failover follows in 15 s: %s",
		    failover_command(c, &o));
	return text_of("force the failover: %s", force_command(c, &o));
}
