/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Diagnoses what only the history of moves reveals: that the latest writes are not where the
 * Sentinels' master is. Must never advise a step that would overwrite them.
 */
#include "cause_in.h"
#include "ipc/node_report.h"

static struct report_past
past_of(const struct report *r, int index)
{
	return r->past != NULL ? r->past(r->slot[index].name) : (struct report_past){ .epoch = 0 };
}

static enum node_redis
redis_on(const struct report *r, int index, int node)
{
	return node_report_of(r->core, &r->slot[index], index, node, r->now).redis;
}

/* ---- Sentinels that have lost their state ---- */

int
cause_forgotten_master(const struct report *r, int index)
{
	struct report_past past;
	struct master_view named;
	int real, wrong;

	if (r->core->conf.observe || core_holder(r->core, index, r->now) != -1)
		return -1;
	real = cause_only_master(r, index);
	wrong = cause_master_node(r, index);
	if (real == -1 || wrong == -1 || real == wrong ||
	    (redis_on(r, index, wrong) != NODE_REDIS_REPLICA &&
	        !r->slot[index].readiness.no_replica))
		return -1;
	/* A failover away from the last holder would have raised the epoch. */
	named = report_master(r, index);
	past = past_of(r, index);
	return named.majority && named.epoch <= past.epoch &&
	               svip_addr_same(&past.holder, &r->set->node[real])
	           ? real
	           : -1;
}

bool
cause_sentinels_reset(struct cause *c)
{
	int real = cause_forgotten_master(c->report, c->index);
	const char *cli, *name;
	struct master_view named;

	if (real == -1)
		return false;
	named = report_master(c->report, c->index);
	c->decisive = c->urgent = true;
	cli = cause_cli(c, 0);
	name = text_shell(c->conf->name);
	cause_next(c,
	    "run these for each Sentinel, with its address after -h, and then restore any other settings with SENTINEL SET: «%s SENTINEL REMOVE %s»; «%s SENTINEL MONITOR %s %s %u %d»",
	    cli, name, cli, name, text_addr(&c->set->node[real]), named.master->port,
	    core_majority(c->core));
	if (set_redis_auth(c->set, c->conf)->password[0] != '\0')
		cause_next(c, "%s; «%s»; at its prompt: «SENTINEL SET %s auth-pass PASSWORD»",
		    c->next, cli, name);
	return cause_say(c,
	    "the Sentinels have lost their state, as when sentinel.conf is overwritten: they monitor %s, but the real master of %s is on %s",
	    text_host(named.master), c->conf->name, text_addr(&c->set->node[real]));
}

/* ---- writes that only a former master has ---- */

bool
cause_has_lost_writes(const struct report *r, int index, int node)
{
	enum node_redis redis = redis_on(r, index, node);
	struct report_past past;

	/* A Redis whose lag is known has already copied the present master. */
	if (r->slot[index].behind_ms[node] >= 0 || node == cause_master_node(r, index) ||
	    (redis != NODE_REDIS_STOPPED && redis != NODE_REDIS_SILENT &&
	        (node == r->set->self || core_peer_state(r->core, node, r->now) != PEER_SILENT)))
		return false;
	past = past_of(r, index);
	return svip_addr_same(&past.lost_on, &r->set->node[node]);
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
		cause_next(c,
		    "do not boot that host or start its Redis yet. If you need those writes, first follow \"Rescue writes from a former master\" in RUNBOOK.md");
		return cause_say(c,
		    "%s may have the only copy of the writes that the last failover of %s has lost. They are overwritten seconds after its Redis returns",
		    text_addr(&c->set->node[node]), c->conf->name);
	}
	return false;
}
