/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Reports failovers that max-data-loss prevents, and nodes where that setting is not enforced. Must
 * blame max-data-loss for an outage only if no replica is left that Sentinel could promote.
 */
#include "cause_in.h"
#include "cluster/liveness.h"
#include "status/node_report.h"

/*
 * A node must have failed to enforce max-data-loss for this long before that is reported. One that
 * has just started needs time to send its status.
 */
enum { SETTLE_MS = 5000 };

#define CHECK_REPLICATION                                                                          \
	"«svipctl status» and «INFO replication» show whom it follows; if that is the master, its log or the master's says why it is behind (NOAUTH or WRONGPASS: masterauth is missing or wrong)"

static bool
is_in_effect(const struct cause *c)
{
	return c->slot->max_loss.limit_ms != 0 && c->set->auto_failover && !c->set->observe &&
	       c->set->n_nodes > 1;
}

static bool
has_more(const struct max_loss_node *a, const struct max_loss_node *b)
{
	if (a->everything != b->everything)
		return b->everything;
	return a->lacks_s != 0 && (b->lacks_s == 0 || a->lacks_s < b->lacks_s);
}

/*
 * Returns the node whose replica lacks the least data, or -1. With `blocked` it considers the
 * replicas that max-data-loss has set to replica-priority 0; otherwise those that lag by more than
 * max-data-loss. Sets *others if some other replica is running.
 */
static int
find_best(const struct cause *c, bool blocked, bool *others)
{
	const struct max_loss_node *node = c->slot->max_loss.node;
	int best = -1;

	*others = false;
	for (int p = 0; p < c->set->n_nodes && is_in_effect(c); p++) {
		if (!(blocked ? node[p].blocked : node[p].beyond))
			*others |=
			    node_report_of(c->core, c->slot, c->index, p, c->report->now).redis ==
			    NODE_REDIS_REPLICA;
		else if (best == -1 || has_more(&node[p], &node[best]))
			best = p;
	}
	return best;
}

/* Names a host whose stop has caused the doubt. It may have gone down again since. */
static const char *
stopped_host_text(const struct cause *c)
{
	const struct max_loss_node *node = c->slot->max_loss.node;

	for (int p = 0; p < c->set->n_nodes; p++) {
		if (node[p].doubts && !node[p].shared)
			return text_of("svipd on %s", text_addr(&c->set->node[p]));
	}
	return "svipd on a host that is now away";
}

/* After a boot, no node may know whether the master has any keys. */
static bool
has_master_had_keys(const struct cause *c)
{
	uint64_t keys = timeline_keys(&c->slot->timeline);

	return keys != 0 && keys != UINT64_MAX;
}

static const char *
lack_text(const struct cause *c, int node)
{
	const struct max_loss_node *n = &c->slot->max_loss.node[node];

	if (n->everything)
		return "is empty";
	if (n->lacks_s == 0 && n->shared)
		return text_of(
		    "may lack the master's last writes, because %s was stopped while the master went on",
		    stopped_host_text(c));
	if (n->lacks_s == 0 && n->doubts)
		return "was stopped while the master went on, and may lack its later writes";
	if (n->lacks_s == 0)
		return "lacked more than that, and has not caught up since";
	return text_of("lacks at least %s of writes", text_age((svip_ms)n->lacks_s * 1000));
}

/*
 * If the master is down and max-data-loss forbids promoting any replica, returns the node with the
 * best replica. Otherwise returns -1.
 */
static int
find_forbidden(const struct cause *c)
{
	const struct max_loss_status *status = &c->slot->max_loss;
	bool others;
	int best = find_best(c, true, &others),
	    holder = core_holder(c->core, c->index, c->report->now);

	if (best == -1 || !c->slot->max_loss.master_down)
		return -1;
	/*
	 * No failover is needed if the VIP's holder still runs a master. Only the Sentinels cannot
	 * reach it, and it keeps the VIP with the other nodes' consent.
	 */
	if (holder != -1 &&
	    node_report_of(c->core, c->slot, c->index, holder, c->report->now).redis ==
	        NODE_REDIS_MASTER)
		return -1;
	if (!c->slot->readiness.all_excluded && !c->slot->readiness.no_replica)
		return -1;
	/*
	 * After a restart, nobody may have measured a lack, but the copies can still be compared.
	 */
	if (status->best != -1 && status->node[status->best].blocked)
		return status->best;
	return best;
}

bool
cause_max_loss_forbids(const struct cause *c)
{
	return find_forbidden(c) != -1;
}

const char *
cause_max_loss_price(const struct cause *c)
{
	bool others;
	int best = find_best(c, true, &others);
	const struct max_loss_node *n;

	if (best == -1 || (others && !cause_max_loss_forbids(c)))
		return NULL;
	n = &c->slot->max_loss.node[cause_max_loss_forbids(c) ? find_forbidden(c) : best];
	if (n->everything)
		return has_master_had_keys(c) ? "all data" : "any data that the master has";
	if (n->lacks_s != 0)
		return text_of(
		    "the writes of at least the last %s", text_age((svip_ms)n->lacks_s * 1000));
	if (n->shared || (n->doubts && c->slot->max_loss.unranked))
		return "any writes that the replicas lack";
	return n->doubts ? "any writes since that replica was stopped" : NULL;
}

const char *
cause_max_loss_way_out(const struct cause *c)
{
	return forecast_force(c, "accept the loss");
}

static const char *
explain_ban(const struct cause *c, int best)
{
	if (!choice_is_needed(c))
		return text_of("the best replica, on %s, %s", text_addr(&c->set->node[best]),
		    lack_text(c, best));
	if (!c->slot->max_loss.node[best].doubts)
		return "the replicas lacked more than that, and have not caught up since";
	return text_of(
	    "the replicas may lack its last writes, because %s was stopped while it went on",
	    stopped_host_text(c));
}

bool
cause_max_loss_outage(struct cause *c)
{
	int best = find_forbidden(c);
	struct master_view named = report_master(c->report, c->index);
	const char *why;

	if (best == -1 || named.count == 0)
		return false;
	why = explain_ban(c, best);
	return cause_say(c,
	    "the master of %s, %s, does not answer, and max-data-loss (%s) forbids a failover: %s",
	    c->conf->name, text_host(named.master), text_age(c->slot->max_loss.limit_ms), why);
}

/* If the master is up and all replicas lack too much, returns the best one's node; otherwise -1. */
static int
find_exceeded(const struct cause *c)
{
	bool others;
	int best = find_best(c, false, &others);

	return others || c->slot->max_loss.master_down ? -1 : best;
}

bool
cause_max_loss_exceeded(struct cause *c)
{
	int best = find_exceeded(c);

	if (best == -1 || c->slot->max_loss.node[best].returning)
		return false;
	cause_next(c, "on each replica, " CHECK_REPLICATION);
	return cause_say(c,
	    "%s: no replica is within max-data-loss (%s), %s: the best one, on %s, %s",
	    c->conf->name, text_age(c->slot->max_loss.limit_ms),
	    c->slot->readiness.all_excluded
	        ? "so there would be no failover"
	        : "but the Sentinels do not list all of them with replica-priority 0, and may promote one",
	    text_addr(&c->set->node[best]), lack_text(c, best));
}

bool
cause_max_loss_blocked(struct cause *c)
{
	bool others;
	int best = find_best(c, true, &others);

	if (best == -1 || c->slot->max_loss.node[best].returning || cause_max_loss_forbids(c) ||
	    find_exceeded(c) != -1)
		return false;
	cause_next(c,
	    "svipd restores the priority when that replica has caught up; if it does not, on that replica, " CHECK_REPLICATION);
	return cause_say(c,
	    "%s: the replica on %s has replica-priority 0 because of max-data-loss (%s): it %s",
	    c->conf->name, text_addr(&c->set->node[best]), text_age(c->slot->max_loss.limit_ms),
	    lack_text(c, best));
}

bool
cause_max_loss_unenforced(struct cause *c)
{
	const struct max_loss_status *status = &c->slot->max_loss;

	/* Nobody has asked for a limit that is neither set nor in effect. */
	if ((c->conf->max_loss_ms == 0 && !is_in_effect(c)) || c->set->n_nodes == 1)
		return false;
	if (!is_in_effect(c))
		return cause_next(
		           c, c->set->observe ? WHY_END_DRY_RUN : "set auto-failover = on") &&
		       cause_say(c, "%s: max-data-loss is not enforced, because %s", c->conf->name,
		           c->set->observe ? "observe is on" : "auto-failover is off");
	if (status->unenforced_since == 0 || c->report->now - status->unenforced_since < SETTLE_MS)
		return false;
	for (int p = 0; p < c->set->n_nodes; p++) {
		/* A silent peer is a cause of its own, and so is a replica that is on no node. */
		if (status->node[p].unable == NULL ||
		    (p != c->core->conf.self && !liveness_is_heard(c->core, p, c->report->now)))
			continue;
		cause_next(c, "%s", status->node[p].unable);
		return cause_say(c,
		    "%s: max-data-loss is not enforced on %s: Sentinel may promote its Redis whatever that lacks",
		    c->conf->name, text_addr(&c->set->node[p]));
	}
	return false;
}
