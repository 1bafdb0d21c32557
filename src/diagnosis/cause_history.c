/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Diagnoses what only the history of moves reveals: that the latest writes are not where the
 * Sentinels' master is. Must never advise a step that would overwrite them.
 */
#include "cause_in.h"
#include "status/node_report.h"

struct report_past
cause_past(const struct report *r, int instance)
{
	return r->past != NULL ? r->past(r->slot[instance].name)
	                       : (struct report_past){ .epoch = 0 };
}

static enum node_redis
redis_on(const struct report *r, int instance, int node)
{
	return node_report_of(r->core, &r->slot[instance], instance, node, r->now).redis;
}

/* ---- Sentinels that have lost their state ---- */

/* Sentinels exchange their configurations every 2 s, so an outdated one soon catches up. */
enum { OUTDATED_MS = 10000 };

static uint64_t
held_epoch(const struct report *r, int instance, int holder)
{
	const struct instance *in = &r->core->inst[instance];

	return holder == r->core->conf.self ? in->hold_epoch : in->peer[holder].hold_epoch;
}

int
cause_forgotten_master(const struct report *r, int instance)
{
	const struct instance *in = &r->core->inst[instance];
	int real = cause_sole_master_node(r, instance), holder;
	struct report_past past;
	struct master_view named;

	if (r->core->conf.observe || real == -1)
		return -1;
	named = report_master(r, instance);
	if (named.node == -1 || named.node == real ||
	    (redis_on(r, instance, named.node) != NODE_REDIS_REPLICA &&
	        !r->slot[instance].readiness.no_replica))
		return -1;
	/*
	 * The real master keeps the VIP by consent while too few Sentinels count. It would lose it
	 * if the others were repaired first, and had lost their state, too.
	 */
	holder = core_holder(r->core, instance, r->now);
	if (holder != -1)
		return holder == real && report_held_by_consent(r, instance) &&
		               named.epoch <= held_epoch(r, instance, holder) &&
		               core_sentinels_fresh(r->core, instance, r->now) <
		                   core_majority(r->core) &&
		               r->now - in->view[named.sentinel].since >= OUTDATED_MS
		           ? real
		           : -1;
	/* A failover away from the last holder would have raised the epoch. */
	past = cause_past(r, instance);
	return named.majority && named.epoch <= past.epoch &&
	               svip_addr_same(&past.holder, &r->set->node[real])
	           ? real
	           : -1;
}

bool
cause_sentinels_reset(struct cause *c)
{
	int real = cause_forgotten_master(c->report, c->index);
	struct master_view named;

	if (real == -1)
		return false;
	named = report_master(c->report, c->index);
	c->decisive = c->urgent = true;
	cause_next(c, "%s", discard_monitor(c));
	if (!named.majority) {
		c->severity = CAUSE_WARNING;
		return cause_say(c,
		    "Sentinel %s is outdated, as when sentinel.conf is overwritten: it monitors %s, but the real master of %s is on %s",
		    text_host(&c->set->sentinel[named.sentinel]), text_host(named.master),
		    c->conf->name, text_addr(&c->set->node[real]));
	}
	return cause_say(c,
	    "the Sentinels have lost their state, as when sentinel.conf is overwritten: they monitor %s, but the real master of %s is on %s",
	    text_host(named.master), c->conf->name, text_addr(&c->set->node[real]));
}

/* ---- writes that only a former master has ---- */

/* Returns true if the node's Redis is away, and is not known to have copied the present master. */
static bool
is_left_behind(const struct report *r, int instance, int node)
{
	enum node_redis redis = redis_on(r, instance, node);
	bool host_silent =
	    node != r->set->self && core_peer_state(r->core, node, r->now) == PEER_SILENT;
	bool out_of_reach = redis == NODE_REDIS_STOPPED || redis == NODE_REDIS_SILENT ||
	                    cause_is_blackholed(r, node) || host_silent;

	/* A Redis whose lag is known has already copied the present master. */
	return out_of_reach && r->slot[instance].snapshot.behind_ms[node] < 0 &&
	       node != cause_master_node(r, instance);
}

bool
cause_has_lost_writes(const struct report *r, int instance, int node)
{
	struct report_past past;

	if (!is_left_behind(r, instance, node))
		return false;
	past = cause_past(r, instance);
	return svip_addr_same(&past.lost_on, &r->set->node[node]);
}

const char *
cause_rescue_next(const struct report *r, int instance, int node, const char *step)
{
	static const char rescue[] = "follow \"Rescue writes from a former master\" in RUNBOOK.md";
	struct report_past past;

	if (!is_left_behind(r, instance, node))
		return NULL;
	past = cause_past(r, instance);
	if (svip_addr_same(&past.lost_on, &r->set->node[node]))
		return text_of("before you %s, %s", step, rescue);
	if (!svip_addr_same(&past.unsure_on, &r->set->node[node]))
		return NULL;
	return text_of(
	    "%s. But it was the master, and svipd cannot tell whether its disk has writes that the failover has lost. If you would need those, first %s",
	    step, rescue);
}

bool
cause_lost_writes(struct cause *c)
{
	/* An outage is more urgent, and its end may need that host. */
	if (core_holder(c->core, c->index, c->report->now) == -1)
		return false;
	for (int node = 0; node < c->set->n_nodes; node++) {
		if (!cause_has_lost_writes(c->report, c->index, node))
			continue;
		if (cause_is_blackholed(c->report, node))
			cause_advise_blackhole(c, node);
		else
			cause_next(c,
			    "do not boot that host or start its Redis yet. If you need those writes, first follow \"Rescue writes from a former master\" in RUNBOOK.md");
		return cause_say(c,
		    "%s may have the only copy of the writes that the last failover of %s has lost. They are overwritten seconds after its Redis returns",
		    text_addr(&c->set->node[node]), c->conf->name);
	}
	return false;
}
