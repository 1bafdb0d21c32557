/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Condenses the causes for the operator: the effect first, then one root cause, without its
 * symptoms. Must not make anything look less severe than the causes say.
 */
#include <string.h>

#include "cause_in.h"
#include "write_pause.h"

/* The time in which the first probe of a new holder begins, times out, and is reported. */
enum { FIRST_PROBE_MS = 5000 };

static struct {
	struct causes list;
	struct outage outage[CAUSES_MAX];
	int n, vips[CAUSES_MAX];
	/* The following fields record which causes an outage or a dead host already explains. */
	/* Per instance: the code of its outage's root cause, or CODE_NONE if it has no outage. */
	enum cause_code root[SVIP_INSTANCES_MAX];
	uint32_t nodes, sentinels, hosts_down;
	struct cause pause; /* the most severe "writes-paused" cause */
	int paused;         /* number of instances whose writes are paused */
} p;

/* Returns true if the cause is about the Sentinels together, and a listed fault explains it. */
static bool
follows_from_a_sentinel(const struct cause *c)
{
	if (c->code != CODE_SENTINEL_MISSING && c->code != CODE_SENTINEL_MAJORITY &&
	    c->code != CODE_SENTINEL_QUORUM && c->code != CODE_SENTINEL_VOTES &&
	    c->code != CODE_SENTINEL_UNREADY)
		return false;
	for (const struct cause *k = p.list.cause; k < p.list.cause + p.list.n; k++) {
		if ((k->about == CAUSE_OF_SENTINEL || k->code == CODE_UNKNOWN_MASTER ||
		        k->code == CODE_HOST_DOWN) &&
		    k->severity >= c->severity && k->code != c->code)
			return true;
	}
	return false;
}

static bool
is_symptom(const struct cause *c)
{
	static struct cause exact;
	enum cause_code root;
	int node;

	switch (c->about) {
	case CAUSE_OF_NODE:
		return false;
	case CAUSE_OF_PEER:
		if (c->code == CODE_PEER_SILENT && (p.hosts_down >> c->index & 1) != 0)
			return true;
		return (p.nodes >> c->index & 1) != 0 && c->code != CODE_CONFIG_DIFFERS;
	case CAUSE_OF_SENTINEL:
		node = report_sentinel_node(c->report, c->index);
		return (p.sentinels >> c->index & 1) != 0 ||
		       (node != -1 && (p.hosts_down >> node & 1) != 0);
	case CAUSE_OF_INSTANCE:
		break;
	}
	if (c->code == CODE_REPLICA_BEHIND &&
	    (causes_look(c->report, cause_replica_upstream, c->index, &exact) ||
	        causes_look(c->report, cause_max_loss_blocked, c->index, &exact) ||
	        causes_look(c->report, cause_redis_apart, c->index, &exact)))
		return true;
	root = p.root[c->index];
	if (c->redundancy)
		return root != CODE_NONE || p.hosts_down != 0;
	if (root == CODE_NONE)
		return false;
	return c->code == root || c->follows ||
	       ((root == CODE_MASTER_DEAD || root == CODE_MAX_DATA_LOSS) &&
	           (c->code == CODE_CLIENTS ||
	               (c->local && cause_master_node(c->report, c->index) == c->core->conf.self)));
}

static void
add_unless_symptom(const struct cause *c)
{
	if (c->code == CODE_WRITES_PAUSED) {
		if (p.paused++ == 0 || c->severity > p.pause.severity)
			p.pause = *c;
	} else if (c->code != CODE_REPLICA_AHEAD && !is_symptom(c) && !follows_from_a_sentinel(c)) {
		causes_insert(&p.list, c);
	}
}

/* Returns true if the cut that has caused this pause has also cost the VIP. */
static bool
is_pause_without_vip(const struct cause *c)
{
	return c->slot->protect.reason == PROTECT_ALONE && p.root[c->index] != CODE_NONE &&
	       !core_holds(c->core, c->in);
}

/*
 * Puts the pause of writes at the head of the list if it explains why clients hang. The first
 * problem determines the health, so the pause takes on the worst severity in the list.
 */
static void
add_pause(void)
{
	struct causes *all = &p.list;

	if (p.paused > 1)
		cause_say(&p.pause, "%s (writes to %d more master%s are paused, too)", p.pause.text,
		    p.paused - 1, p.paused > 2 ? "s" : "");
	if (is_pause_without_vip(&p.pause)) {
		cause_next(&p.pause, "%s", WRITE_PAUSE_END); /* the outage has the repair */
		causes_insert(all, &p.pause);
		return;
	}
	if (all->n > 0 && all->cause[0].severity > p.pause.severity)
		p.pause.severity = all->cause[0].severity;
	if (all->n == CAUSES_MAX)
		all->more++;
	else
		all->n++;
	memmove(&all->cause[1], &all->cause[0], (size_t)(all->n - 1) * sizeof(all->cause[0]));
	all->cause[0] = p.pause;
}

/*
 * Gives an instance's first problem the step that was chosen for its whole situation, if there is
 * one. Its other problems lose theirs, which could contradict that step.
 */
static void
leave_one_step(void)
{
	struct cause *all = p.list.cause, *end = all + p.list.n;

	for (struct cause *chosen = all; chosen < end; chosen++) {
		char next[CAUSE_NEXT_MAX];

		if (!chosen->decisive)
			continue;
		memcpy(next, chosen->next, sizeof(next));
		for (struct cause *c = all; c < end; c++) {
			if (c->slot != chosen->slot)
				continue;
			memcpy(c->next, next, sizeof(next));
			c->decisive = false;
			next[0] = '\0';
		}
	}
}

/* Records an outage. Outages of several instances with one root cause are merged. */
static void
add_outage(const struct outage *o)
{
	p.root[o->cause.index] = o->cause.code;
	/*
	 * If this host's link is down and all other hosts seem dead, hide their faults as symptoms
	 * of this outage.
	 */
	if (o->cause.in->reason == WHY_LINK_DOWN &&
	    __builtin_popcount(p.hosts_down) == o->cause.core->conf.n_nodes - 1)
		p.nodes |= p.hosts_down;
	p.nodes |= o->nodes;
	p.sentinels |= o->sentinels;
	for (int k = 0; k < p.n && o->shared; k++) {
		const struct outage *other = &p.outage[k];

		if (other->cause.code == o->cause.code && other->effect == o->effect &&
		    other->cause.severity == o->cause.severity && other->nodes == o->nodes &&
		    other->sentinels == o->sentinels && other->cause.urgent == o->cause.urgent) {
			p.vips[k]++;
			return;
		}
	}
	if (p.n == CAUSES_MAX) { /* no room: list the outage's causes singly */
		p.root[o->cause.index] = CODE_NONE;
		return;
	}
	p.vips[p.n] = 1;
	p.outage[p.n++] = *o;
}

/* Returns a text such as "10.0.0.50" or "10.0.0.50 and 2 more VIPs". */
static const char *
vips_text(const struct set_instance *first, int n)
{
	const char *address = text_addr(&first->address[0]);

	return n == 1 ? address : text_of("%s and %d more VIP%s", address, n - 1, n > 2 ? "s" : "");
}

static const char *
effect_text(const struct outage *o, int n)
{
	const char *vips = vips_text(o->cause.conf, n), *are = n == 1 ? "is" : "are";

	switch (o->effect) {
	case EFFECT_DOWN:
		break;
	case EFFECT_UNHELD:
		return text_of("nobody holds %s", vips);
	case EFFECT_MAYBE_DOWN:
		return text_of("%s may be DOWN", vips);
	case EFFECT_NO_FAILOVER:
		return text_of("%s %s up, but can't fail over", vips, are);
	case EFFECT_CONSENT:
		return text_of("%s %s held by consent; no failover is possible now", vips, are);
	}
	return text_of("%s %s DOWN", vips, are);
}

/*
 * Prefixes a warning with "VIP is up", provided that every VIP has a holder and no client probe
 * fails.
 */
static void
say_served(const struct report *r, struct cause *c)
{
	const struct set_instance *first = NULL;
	int n = 0;

	CORE_EACH(i, r->core) {
		struct clients_verdict v;

		if (r->name != NULL && strcmp(r->name, r->slot[i].conf->name) != 0)
			continue;
		clients_verdict(r->core, &r->slot[i].clients, r->now, &v);
		if (core_holder(r->core, i, r->now) == -1 || v.bad > 0)
			return;
		if (n++ == 0)
			first = r->slot[i].conf;
	}
	if (n > 0)
		cause_say(c, "%s %s up; %s", vips_text(first, n), n == 1 ? "is" : "are", c->text);
}

/* Lists such a replica even before an outage, because the end of the outage may overwrite it. */
static void
add_replica_ahead(const struct report *r, int instance)
{
	static struct cause c;

	if (causes_look(r, cause_replica_ahead, instance, &c))
		causes_insert(&p.list, &c);
}

const struct causes *
problems_find(const struct report *r)
{
	static struct outage o;

	p.list.n = p.list.more = p.n = p.paused = 0;
	p.nodes = p.sentinels = p.hosts_down = 0;
	for (int node = 0; node < r->core->conf.n_nodes; node++)
		p.hosts_down |= (uint32_t)cause_host_is_down(r, node) << node;
	CORE_EACH(i, r->core) {
		p.root[i] = CODE_NONE;
		if (r->name != NULL && strcmp(r->name, r->slot[i].conf->name) != 0)
			continue;
		add_replica_ahead(r, i);
		if (outage_find(r, i, &o))
			add_outage(&o);
	}
	/* Two passes, so that the outages with data at stake come first. */
	for (int k = 0; k < 2 * p.n; k++) {
		const struct outage *out = &p.outage[k % p.n];
		struct cause c = out->cause;

		if (c.urgent != (k < p.n))
			continue;
		cause_say(&c, "%s: %s", effect_text(out, p.vips[k % p.n]), out->cause.text);
		if (out->nodes != 0 && out->sentinels == 0) { /* blame the host */
			c.about = CAUSE_OF_PEER;
			c.index = __builtin_ctz(out->nodes);
		}
		causes_insert(&p.list, &c);
	}
	causes_each(r, add_unless_symptom);
	if (p.paused > 0)
		add_pause();
	else if (p.n == 0 && p.list.n > 0 && p.list.cause[0].severity == CAUSE_WARNING &&
	         p.list.cause[0].about != CAUSE_OF_NODE)
		say_served(r, &p.list.cause[0]);
	leave_one_step();
	return &p.list;
}

const struct cause *
problems_outage(const struct report *r, int instance)
{
	static struct outage o;
	const char *only_step;

	if (!outage_find(r, instance, &o))
		return NULL;
	only_step = cause_surplus_next(r, instance);
	if (only_step != NULL)
		cause_next(&o.cause, "%s", only_step);
	return &o.cause;
}

const char *
problems_next(const struct report *r, int instance)
{
	static struct outage o;

	if (causes_look(r, cause_replica_ahead, instance, &o.cause) ||
	    (outage_find(r, instance, &o) && o.cause.decisive) ||
	    causes_root(r, instance, &o.cause))
		return o.cause.next;
	return why_next(r, instance);
}

bool
problems_holder_unknown(const struct report *r, int instance)
{
	static struct outage o;

	return core_holder(r->core, instance, r->now) == -1 && outage_find(r, instance, &o) &&
	       o.effect == EFFECT_MAYBE_DOWN;
}

const struct cause *
problems_no_handover(const struct report *r, int instance)
{
	static struct outage o;

	if (forecast_replicas_unknown(r, instance))
		return outage_find(r, instance, &o) ? &o.cause : NULL;
	if (core_holder(r->core, instance, r->now) != -1 || !outage_find(r, instance, &o))
		return NULL;
	return o.sentinels != 0 || cause_forgotten_master(r, instance) != -1 ? &o.cause : NULL;
}

/*
 * Returns true if no probe has reached the VIP at its present holder, and one may soon confirm a
 * fault. A node that cannot probe at all never has a result, so that wait is limited.
 */
static bool
is_probing(const struct report *r, int instance)
{
	const struct slot *slot = &r->slot[instance];
	bool failing = false;

	for (int node = 0; node < r->core->conf.n_nodes; node++) {
		const struct clients_found *f =
		    clients_found_by(r->core, &slot->clients, node, r->now);

		if (f == NULL || f->word == CLIENTS_UNKNOWN)
			continue;
		if (clients_served(f->word))
			return false;
		failing |= f->failures < CLIENTS_SURE;
	}
	return failing ||
	       r->now - max_ms(r->core->inst[instance].since, slot->epochs.since) < FIRST_PROBE_MS;
}

const struct cause *
problems_unreachable(const struct report *r, int instance, bool *pending)
{
	static struct cause c;

	*pending = false;
	if (causes_look(r, cause_redis_replica, instance, &c))
		return &c;
	if ((causes_look(r, cause_wrong_interface, instance, &c) && c.severity != CAUSE_NOTE) ||
	    (causes_look(r, cause_clients, instance, &c) && c.severity == CAUSE_CRITICAL))
		return &c;
	if (report_name_unusable(r, instance) && causes_look(r, cause_host_name, instance, &c))
		return &c;
	*pending = r->set->client_check && r->core->conf.n_nodes > 1 && is_probing(r, instance);
	return NULL;
}
