/* SPDX-License-Identifier: BSD-2-Clause */
/* Diagnoses the master that Sentinel reports, and the replicas that it could promote next. */
#include "cause_in.h"

#include <string.h>

#include "readiness_report.h"

/*
 * The local Redis must be missing from Sentinel's list in this many consecutive checks before that
 * is reported, because Sentinel takes up to 10 s to learn of a replica.
 */
enum { SURE = 2 };

/*
 * Returns the master that most Sentinels report, provided that it is not this node and that no node
 * holds the VIP. Otherwise returns NULL.
 */
static const struct svip_host *
named_in_vain(const struct cause *c)
{
	struct master_view named = report_master(c->report, c->index);

	return !named.me && core_holder(c->core, c->index, c->report->now) == -1 ? named.master
	                                                                         : NULL;
}

static bool
has_name_fault(const struct cause *c)
{
	return c->slot->names.fault != NAME_FINE && c->report->now < c->slot->names.fault_until;
}

static uint16_t
hash_of(const struct svip_addr *a)
{
	return (uint16_t)svip_hash(a->bytes, svip_addr_len(a));
}

/*
 * Returns false if `a` is certainly not a virtual address. It is called for each instance without a
 * holder, so for speed it uses a table of hashes that is filled once per report.
 */
static bool
may_be_virtual(const struct report *r, const struct svip_addr *a)
{
	static uint8_t seen[(UINT16_MAX + 1) / 8];
	static const struct settings *set;
	static svip_ms filled;

	if (set != r->set || filled != r->now) {
		set = r->set;
		filled = r->now;
		memset(seen, 0, sizeof(seen));
		for (int i = 0; i < set->n_instances; i++) {
			for (int k = 0; k < set->instance[i].n_addresses; k++) {
				uint16_t hash = hash_of(&set->instance[i].address[k]);

				seen[hash / 8] |= (uint8_t)(1u << hash % 8);
			}
		}
	}
	return (seen[hash_of(a) / 8] >> hash_of(a) % 8 & 1) != 0;
}

static bool
is_virtual(const struct report *r, const struct svip_host *h)
{
	const struct settings *set = r->set;
	struct svip_addr a;

	if (!svip_host_addr(h, &a) || !may_be_virtual(r, &a))
		return false;
	for (int i = 0; i < set->n_instances; i++) {
		if (svip_addr_find(&a, set->instance[i].address, set->instance[i].n_addresses) !=
		    -1)
			return true;
	}
	return false;
}

/*
 * Reports that Sentinel monitors an unusable address, and how to monitor the right one.
 * Always returns true.
 */
static bool
monitors_wrong(struct cause *c, const struct svip_host *master, const char *why)
{
	cause_next(c, "%s", discard_monitor(c));
	return cause_say(c, "Sentinel monitors %s as master of %s: that is %s", text_host(master),
	    c->conf->name, why);
}

bool
cause_master_loopback(struct cause *c)
{
	const struct svip_host *master = named_in_vain(c);

	return master != NULL && svip_host_loopback(master) && c->set->n_nodes > 1 &&
	       monitors_wrong(
	           c, master, "a different Redis on each host, so no node treats it as its own");
}

bool
cause_master_virtual(struct cause *c)
{
	const struct svip_host *master = named_in_vain(c);

	return master != NULL && is_virtual(c->report, master) &&
	       monitors_wrong(c, master,
	           "a virtual address, which must follow the master and can't be its address");
}

/*
 * Returns true if the Sentinels that report another run id have read it before svipd started.
 * That id may then be the local Redis' own, from before a restart that svipd has not seen.
 */
static bool
is_run_id_outdated(const struct cause *c)
{
	enum { TWO_INFOS_MS = 21000 };

	for (int k = 0; k < c->core->conf.n_sentinels; k++) {
		const struct view *v = &c->in->view[k];

		if (v->valid && !v->me && v->asked - c->slot->ping[k].info_ms > c->core->started)
			return false;
	}
	return c->report->now - c->core->started < TWO_INFOS_MS;
}

/* Reports that a host name that Sentinel uses for a Redis cannot identify a node. */
bool
cause_host_name(struct cause *c)
{
	const char *vip = c->conf->name, *name = c->slot->errors->name.name;

	if (!has_name_fault(c))
		return false;
	cause_next(c,
	    "in /etc/hosts on every node, give %s only the address in `nodes` of the host that it stands for",
	    name);
	switch (c->slot->names.fault) {
	case NAME_FINE:
		break;
	case NAME_VIRTUAL:
		return cause_say(c,
		    "%s: Sentinel knows a Redis as %s, which resolves to a virtual address: no node treats it as its own",
		    vip, name);
	case NAME_LOOPBACK:
		return cause_say(c,
		    "%s: Sentinel knows a Redis as %s, which resolves only to a loopback address here: this node can't tell by the name whether that is its own",
		    vip, name);
	case NAME_SHARED:
		return cause_say(c,
		    "%s: Sentinel knows a Redis as %s, which resolves to this host and to another one: this node can't tell by the name whether that is its own",
		    vip, name);
	case NAME_OTHER_REDIS:
		if (is_run_id_outdated(c))
			return cause_next(c, "wait: each Sentinel reads the run id every 10 s") &&
			       cause_say(c,
			           "%s: a Sentinel still reports an earlier run id for %s, as after a restart of Redis together with svipd: this node does not count that Sentinel yet",
			           vip, name);
		cause_next(c, "if this lasts longer than 10 s: %s", text_of("%s", c->next));
		return cause_say(c,
		    "%s: the master's name, %s, resolves to this host here, but a Sentinel last reached another Redis by that name: this node does not count that Sentinel",
		    vip, name);
	}
	return false;
}

/* Reports that Sentinel knows a node's Redis at another port than the one in svipd.conf. */
bool
cause_redis_port(struct cause *c)
{
	const struct set_instance *conf = c->conf;
	const struct listing *check = &c->slot->listing;
	const struct svip_host *master = named_in_vain(c);
	int node = master != NULL ? report_redis_node(c->report, c->index, master) : -1;
	uint16_t port = 0;

	if (!set_nodes_tell(conf))
		return false;
	if (node != -1 && !master_view_has_told(&c->slot->names, node, master))
		port = master->port;
	else if (check->absent >= SURE)
		port = check->other_port;
	if (port == 0 || port == conf->redis.port)
		return false;
	if (master == NULL) /* a node holds the VIP, so svipd.conf's port is right */
		cause_next(
		    c, "in this host's ‹redis›.conf: port %u, as on the master", conf->redis.port);
	else
		cause_next(c,
		    "in svipd.conf, vip \"%s\": redis = \"%u\"; then: «svipctl config apply %s»",
		    conf->name, port, text_shell(c->set->file));
	return cause_say(c,
	    "%s: Sentinel reports Redis at port %u, but svipd.conf has %u (`redis`): they must be the same",
	    conf->name, port, conf->redis.port);
}

/*
 * Returns the value to suggest for `announce`. The port is left out if possible, because it would
 * apply to the other vip blocks, too.
 */
static const char *
announced(const struct cause *c, const struct svip_host *h)
{
	return h->port == c->conf->redis.port ? h->name : text_host(h);
}

/*
 * Writes the next step for a Redis that is no node's. svipd cannot tell whether it is meant to be
 * one, and a foreign Redis can overwrite the data within seconds, so that comes first. Always
 * returns true.
 */
static bool
advise_stranger(struct cause *c, const struct svip_host *h)
{
	struct svip_addr a;

	cause_next(c,
	    "if %s belongs to another cluster, such as a staging system that copies this one, follow \"A foreign Redis has joined\" in RUNBOOK.md at once",
	    h->name);
	if (!svip_host_addr(h, &a))
		return cause_next(c,
		    "%s. Otherwise, on that host, let the name resolve to its address in `nodes` (/etc/hosts); or set there, in a per-host file that svipd.conf includes: announce = \"%s\"; then: «svipctl reload»",
		    c->next, announced(c, h));
	return cause_next(c,
	    "%s. Otherwise `nodes` should have \"%s\", the address that Sentinel knows. For a new host, follow \"Add a host\" in OPERATE.md. Only if `nodes` cannot have it, as behind NAT or in a container, set in a per-host file that svipd.conf includes: announce = \"%s\"",
	    c->next, h->name, announced(c, h));
}

/* Reports a master that no node recognises as its local Redis. */
bool
cause_master_stranger(struct cause *c)
{
	const struct svip_host *master = named_in_vain(c);
	struct svip_addr a;
	bool cannot_be_node;

	if (master == NULL || !set_nodes_tell(c->conf) || has_name_fault(c))
		return false;
	cannot_be_node = is_virtual(c->report, master) || svip_host_loopback(master) ||
	                 (svip_host_addr(master, &a) && a.family != c->set->node[0].family);
	if (report_redis_node(c->report, c->index, master) != -1 || cannot_be_node)
		return false;
	return advise_stranger(c, master) &&
	       cause_say(c,
	           "%s: the master, %s, is not in `nodes`, and no node reports it as its local Redis",
	           c->conf->name, text_host(master));
}

/* Reports a replica that no node would recognise as its local Redis if it were promoted. */
bool
cause_stranger(struct cause *c)
{
	const struct svip_host *h = &c->slot->errors->stranger;

	return h->port != 0 && advise_stranger(c, h) &&
	       cause_say(c,
	           "%s: Sentinel may promote %s, which is not in `nodes`: no node would hold the VIP then",
	           c->conf->name, text_host(h));
}

/*
 * Returns true if another instance is configured with the same local Redis. That Redis then
 * probably belongs to the other instance, and advice to make it a replica of this instance's master
 * would destroy its data.
 */
static bool
is_anothers(const struct cause *c)
{
	int same = 0; /* counts this instance, too */

	for (int i = 0; i < c->set->n_instances; i++)
		same += svip_host_same(&c->set->instance[i].redis, &c->conf->redis);
	return same > 1;
}

/* Returns true if a replica has been missing for longer than a failover or restart explains. */
static bool
is_replica_missing(const struct cause *c, const struct master_view *named)
{
	const struct readiness_finding *f = &c->slot->readiness.finding[READINESS_REPLICAS];

	return f->state == FINDING_CONFIRMED && !f->note && !tracker_in_sentinel(named) &&
	       readiness_report_current(c->report, c->index);
}

/*
 * Reports that the local Redis is a separate master instead of a replica. For a few seconds after a
 * failover that is normal, so it must be seen in several checks.
 */
bool
cause_redis_apart(struct cause *c)
{
	const struct listing *check = &c->slot->listing;
	struct master_view named = report_master(c->report, c->index);
	int node = named.count > 0 ? report_redis_node(c->report, c->index, named.master) : -1;
	bool missing =
	    check->absent >= SURE ? check->other_port == 0 : is_replica_missing(c, &named);
	bool second_master =
	    c->in->role_master && named.majority && !named.me && !core_holds(c->core, c->in);
	/* A master that matches no other node may be the local Redis under another address. */
	bool may_be_local = (node == -1 || node == c->core->conf.self) && set_nodes_tell(c->conf);

	if (!missing || !second_master || may_be_local || is_anothers(c) || has_name_fault(c))
		return false;
	cause_next(
	    c, "%s", discard_step(c, DISCARD_FOLLOW, "replace all its data with the master's"));
	return cause_say(c,
	    "%s: this node can't take over: the local Redis, %s, is not a replica of the master, %s",
	    c->conf->name, text_host(&c->conf->redis), text_host(named.master));
}

/* Reports that the local replica still follows a former master, and svipd may not change that. */
bool
cause_replica_stranded(struct cause *c)
{
	const struct readiness_finding *writes = &c->slot->readiness.finding[READINESS_WRITES];
	const char *why = c->set->observe                          ? "observe is on"
	                  : !c->set->auto_failover                 ? "auto-failover is off"
	                  : report_auto_failover_paused(c->report) ? "auto-failover is paused"
	                  : c->slot->may_not_demote                ? "Redis denies it REPLICAOF"
	                  : c->slot->stranded_with_data
	                      ? "that master may have restarted with less data"
	                      : NULL;
	struct master_view named;

	if (c->slot->stranded_since == 0 || why == NULL)
		return false;
	named = report_master(c->report, c->index);
	if (named.up < core_majority(c->core) || cause_master_is_lost(c->report, c->index))
		return false;
	c->decisive =
	    writes->state >= FINDING_SUSPECTED && writes->cause == CODE_WRITES_MIN_REPLICAS;
	cause_next(c, "%s",
	    discard_step(c, DISCARD_FOLLOW,
	        c->slot->stranded_with_data
	            ? "first save its data: follow \"A replica has more data than the master\" in RUNBOOK.md. Then point it at the master"
	            : "point it at the master"));
	return cause_say(c,
	    "%s: the local Redis still follows a former master, %s, and svipd may not point it at %s, because %s",
	    c->conf->name, c->slot->snapshot.upstream.text, text_host(named.master), why);
}

/*
 * Reports that the local replica follows another host than the master, once that keeps it from
 * taking over. Until then, Sentinel or svipd may be about to correct it.
 */
bool
cause_replica_upstream(struct cause *c)
{
	const struct reply_upstream *follows = &c->slot->snapshot.upstream;
	struct master_view named;
	struct svip_addr a;
	bool follows_other, missing;

	if (c->slot->redis.role != ROLE_REPLICA || follows->id == 0)
		return false;
	named = report_master(c->report, c->index);
	follows_other = named.majority && !named.me && named.id != follows->id;
	missing = c->slot->listing.absent >= SURE || is_replica_missing(c, &named);
	if (!follows_other || !missing || is_anothers(c))
		return false;
	if (cause_replica_stranded(c))
		return false;
	/* A host name may be just another way to reach the master. */
	if (follows->linked && (!follows->numeric || !svip_host_addr(named.master, &a)))
		return false;
	cause_next(c, "%s",
	    discard_step(c, DISCARD_FOLLOW,
	        "unless that is intended, as in a migration, point it at the master"));
	return cause_say(c, "%s: the local Redis follows %s, but the master is %s", c->conf->name,
	    follows->text, text_host(named.master));
}

/*
 * Reports that no Sentinel lists the local Redis under the address that svipd expects. Behind NAT
 * or in a container, Redis announces another address than it has here.
 */
bool
cause_not_announced(struct cause *c)
{
	const struct set_instance *conf = c->conf;
	const struct svip_host *known = &c->slot->errors->known;
	const char *own = text_host(conf->announce.port != 0 ? &conf->announce : &conf->redis);

	if (c->slot->listing.absent < SURE || c->slot->errors->redis_error[0] != '\0' ||
	    has_name_fault(c) || is_anothers(c) || !report_master(c->report, c->index).majority)
		return false;
	/* These causes are more exact, and are reported by themselves. */
	if (cause_redis_apart(c) || cause_redis_port(c) || cause_replica_upstream(c))
		return false;
	if (report_redis_node(c->report, c->index, known) != -1 ||
	    svip_host_same(known, &conf->announce))
		return cause_next(c,
		           "«%s INFO replication»; if its link is up, " READINESS_MISANNOUNCED,
		           cause_cli(c, CLI_REDIS)) &&
		       cause_say(c,
		           "%s: no Sentinel lists the local Redis, %s: it can't be promoted, unless it is only hidden by replica-announced no",
		           conf->name, own);
	cause_next(c,
	    "if that is the local Redis, `nodes` should have that address for this host. Only if that is impossible, as behind NAT or in a container, set in a per-host file that svipd.conf includes: announce = \"%s\"; then: «svipctl reload». But if the Sentinels cannot reach it there, " READINESS_MISANNOUNCED,
	    announced(c, known));
	return cause_say(c,
	    "%s: Sentinel does not know the local Redis as %s, but knows %s, which is not in `nodes`: this node would not notice its promotion",
	    conf->name, own, text_host(known));
}

/*
 * Reports that a Sentinel lists a virtual address as a replica. At a failover it would tell the new
 * master to replicate itself (Redis issue 6536).
 */
bool
cause_replica_virtual(struct cause *c)
{
	const struct listing *check = &c->slot->listing;
	struct master_view named;

	/*
	 * Advise SENTINEL RESET only while the master is up: otherwise Sentinel would forget the
	 * replicas for good.
	 */
	named = report_master(c->report, c->index);
	if (c->slot->errors->virtual.port == 0 || check->virtual_at >= c->set->n_sentinels ||
	    named.up < core_majority(c->core))
		return false;
	cause_next(c,
	    "if a replica has it as replica-announce-ip, correct that first; then follow \"Reset the Sentinels\" in OPERATE.md");
	return cause_say(c,
	    "Sentinel %s knows the virtual address %s as a replica of %s: a failover would make Redis a replica of itself",
	    text_host(&c->set->sentinel[check->virtual_at]), text_host(&c->slot->errors->virtual),
	    c->conf->name);
}

/* Reports a Sentinel that lists many dead replicas. A few are normal, after hosts were replaced. */
bool
cause_dead_replicas(struct cause *c)
{
	enum { MANY = 16 };
	const struct listing *check = &c->slot->listing;

	if (check->dead < MANY || check->dead_at >= c->set->n_sentinels)
		return false;
	cause_next(c, "follow \"Reset the Sentinels\" in OPERATE.md");
	return cause_say(c, "%s: Sentinel %s lists %d dead replicas and keeps reconnecting to them",
	    c->conf->name, text_host(&c->set->sentinel[check->dead_at]), check->dead);
}
