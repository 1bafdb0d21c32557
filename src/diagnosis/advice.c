/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Chooses the one next step for a master that does not answer: to bring it back, or to replace it.
 * Must put first the step that keeps the most data, and must say so if a step discards any.
 */
#include "cause_in.h"
#include "status/node_report.h"

/* What has happened to the master, as far as this node can see. */
enum fate {
	FATE_STOPPED, /* only its disk has data */
	FATE_HANGS,   /* its host is up, so its memory may still have everything */
	FATE_HOST_GONE,
};

static enum fate
master_fate(const struct cause *c)
{
	const struct report *r = c->report;
	int node = cause_master_node(r, c->index);

	if (node == -1 ||
	    (node != c->core->conf.self && core_peer_state(c->core, node, r->now) != PEER_ALIVE))
		return FATE_HOST_GONE;
	return node_report_of(c->core, c->slot, c->index, node, r->now).redis == NODE_REDIS_STOPPED
	           ? FATE_STOPPED
	           : FATE_HANGS;
}

/* Returns what a failover would cost, as the object of "discard". */
static const char *
price(const struct cause *c)
{
	svip_ms ms = c->slot->readiness.best.behind_ms;

	if (cause_max_loss_price(c) != NULL)
		return cause_max_loss_price(c);
	return ms >= 1000 ? text_of("the writes of at least the last %s", text_age(ms))
	                  : "any writes that the replicas lack";
}

/* The master's memory has all writes, so waking it never loses any. */
static void
advise_waking(struct cause *c, const char *host, bool is_prevented)
{
	const char *replace =
	    is_prevented ? forecast_next(c) : forecast_force(c, "force a handover");

	cause_next(c,
	    "on %s: check whether Redis is suspended, swapping, in a slow command or behind a firewall: «ps -o pid,stat,args -C ‹redis›-server» shows the first three as the states T, D and R; replacing it would discard %s. To replace it anyway, %s",
	    host, price(c), replace);
}

/*
 * Returns true if the master answers its own svipd over TLS, while the Sentinels reach neither it
 * nor any replica.
 */
static bool
may_sentinels_fail_at_tls(const struct cause *c, int node)
{
	return set_redis_auth(c->set, c->conf)->tls != NULL && c->slot->readiness.no_replica &&
	       node_report_of(c->core, c->slot, c->index, node, c->report->now).redis ==
	           NODE_REDIS_MASTER;
}

/* Redis' tls-expected-peer-name takes no address. */
static void
advise_on_sentinels_tls(struct cause *c)
{
	const char *name = c->set->tls.server_name;
	bool has_name = name[0] != '\0' && !svip_addr_parse(name, &(struct svip_addr){ 0 });

	cause_next(c,
	    "the master answers svipd, but the Sentinels reach no Redis, so check their TLS settings and the firewall; see the logs of Sentinel and Redis. sentinel.conf needs `tls-replication yes`, a certificate, and the servers' CA. From Redis 8.12 on, Sentinel also verifies each server's address in its certificate, unless sentinel.conf has `tls-expected-peer-name %s`. Stop each Sentinel in turn for the edit",
	    has_name ? markup_escape(name) : "NAME");
}

/* Returns a sentence on what to do if the master cannot come back at once, or "". */
static const char *
fallback(const struct cause *c, bool is_prevented)
{
	if (is_prevented)
		return text_of(". Otherwise, %s", forecast_next(c));
	if (!c->urgent)
		return "";
	return c->slot->readiness.config_renamed
	           ? ". To put the failover off, stop the replicas"
	           : ". To put the failover off, on each replica: «CONFIG SET replica-priority 0» (undo it afterwards)";
}

/* Returns the step that brings the master back, such as "start Redis on 10.0.0.11". */
static const char *
return_step(const char *host, enum fate fate)
{
	return text_of(fate == FATE_STOPPED ? "start Redis on %s" : "bring %s back", host);
}

static enum reply_aof
read_master_aof(const struct cause *c)
{
	struct master_view named = report_master(c->report, c->index);

	return slot_master_record(c->slot, named.me, named.id)->aof;
}

/* Returns a clause on when the master's disk is the poorer copy after all, or "". */
static const char *
snapshot_caveat(const struct cause *c)
{
	enum reply_aof aof = read_master_aof(c);
	const struct copies *copies = &c->slot->snapshot.copies;

	/* After a power loss everywhere, nothing suggests that the replicas' disks have more. */
	if (aof == AOF_ON || (copies->replicas == REPLICAS_RESTARTED && aof != AOF_OFF))
		return "";
	if (aof == AOF_OFF)
		return ", or it crashed without appendonly and its last snapshot is older than the replicas' data";
	return ", or it has only a snapshot that is older than the replicas' data (this node cannot tell)";
}

static void
advise_return(struct cause *c, const char *host, enum fate fate, bool is_prevented)
{
	cause_next(c, "%s now, unless its files are damaged%s; %s", return_step(host, fate),
	    snapshot_caveat(c),
	    c->urgent || read_master_aof(c) != AOF_ON
	        ? text_of("a failover would discard %s", price(c))
	        : "its append-only file has the data");
	if (c->slot->snapshot.copies.replicas == REPLICAS_RESTARTED && !cause_max_loss_forbids(c))
		cause_next(c,
		    "%s. They have restarted too, so this node cannot tell which disk has the newest data",
		    c->next);
	cause_next(c, "%s%s", c->next, fallback(c, is_prevented));
}

static void
advise_failover(struct cause *c, const char *host, enum fate fate, bool is_prevented)
{
	const struct readiness_status *known = &c->slot->readiness;

	cause_next(c, "%s; only then %s%s",
	    is_prevented ? forecast_next(c) : "wait for the failover", return_step(host, fate),
	    fate == FATE_STOPPED ? "" : " (check its power and network)");
	if (read_master_aof(c) == AOF_OFF)
		cause_next(c, "%s. Without appendonly, an earlier start can lose data", c->next);
	else if (read_master_aof(c) != AOF_ON)
		cause_next(c,
		    "%s. An earlier start can lose data, unless that Redis has a complete append-only file",
		    c->next);
	if (known->best.copy == COPY_UNKNOWN)
		cause_next(c,
		    "%s. The replicas have kept running, but this node cannot tell whether the failover discards writes; if another node says so, follow its advice",
		    c->next);
}

/* Either step could lose data, and only the operator knows so far what has happened. */
static void
advise_undecided(struct cause *c, const char *host, enum fate fate)
{
	cause_next(c,
	    "this node has not checked the replicas yet, so it cannot tell which copy has the newest data. If they have restarted too, as after a power loss, %s now; otherwise wait for the failover",
	    return_step(host, fate));
}

void
advice_add_failed_start(struct cause *c)
{
	cause_next(c,
	    "%s. If a Redis does not start, its log says why: follow \"Redis does not start\" in RUNBOOK.md",
	    c->next);
}

bool
advice_lost_master(struct cause *c, bool is_prevented)
{
	const struct readiness_status *known = &c->slot->readiness;
	int node = cause_master_node(c->report, c->index);
	enum fate fate = master_fate(c);
	char host[SVIP_HOST_MAX];
	struct master_view named = report_master(c->report, c->index);
	bool only_redis_stopped =
	    fate == FATE_STOPPED && c->core->peer[node].incarnation == known->master_incarnation;
	bool restart_is_quicker =
	    read_master_aof(c) == AOF_ON && only_redis_stopped && !tracker_in_sentinel(&named);

	text_fit(
	    host, sizeof(host), node != -1 ? text_addr(&c->set->node[node]) : named.master->name);
	c->decisive = true;
	c->urgent = forecast_replicas_lack(c) || known->best.copy == COPY_NONE ||
	            c->slot->snapshot.copies.replicas == REPLICAS_RESTARTED;
	/*
	 * If both have the data, take the quicker way. An append-only file survives a crash of
	 * Redis, but loses its last second if the host fails. A new svipd there suggests that it
	 * has.
	 */
	if (fate == FATE_HANGS && may_sentinels_fail_at_tls(c, node))
		advise_on_sentinels_tls(c);
	else if (fate == FATE_HANGS)
		advise_waking(c, host, is_prevented);
	else if (c->urgent || (is_prevented && known->best.copy == COPY_UNKNOWN) ||
	         restart_is_quicker)
		advise_return(c, host, fate, is_prevented);
	else if (known->best.copy == COPY_UNKNOWN &&
	         c->slot->snapshot.copies.replicas == REPLICAS_UNCHECKED)
		advise_undecided(c, host, fate);
	else
		advise_failover(c, host, fate, is_prevented);
	if (fate == FATE_STOPPED)
		advice_add_failed_start(c);
	return true;
}

/* ---- the causes that always get this advice ---- */

bool
cause_max_loss(struct cause *c)
{
	return cause_max_loss_outage(c) && advice_lost_master(c, true);
}

/* Sentinel waits for a master that is loading, and svipd may too, so this forecasts no failover. */
static bool
report_loading(struct cause *c, const char *host)
{
	svip_ms wait_ms = forecast_restart_wait_ms(c);

	cause_next(c, "wait; to see the progress, on %s: «INFO persistence»", host);
	if (wait_ms == 0)
		return cause_say(c, "Redis on %s is loading its data", host);
	return cause_say(c,
	    "Redis on %s is loading its data; svipd waits at least %s more for that (expedite-failover)",
	    host, text_age(wait_ms));
}

bool
cause_master_dead(struct cause *c)
{
	static const char *const texts[NODE_REDIS_WORDS] = {
		[NODE_REDIS_STOPPED] = "is not running",
		[NODE_REDIS_SILENT] = "does not answer",
	};
	int node = cause_master_node(c->report, c->index);
	const char *host, *forecast;
	enum node_redis redis;
	struct master_view o;
	bool is_prevented;

	if (node == -1 || c->core->conf.observe)
		return false;
	redis = node_report_of(c->core, c->slot, c->index, node, c->report->now).redis;
	o = report_master(c->report, c->index);
	if (redis != NODE_REDIS_LOADING && (texts[redis] == NULL || !o.lost || o.errors))
		return false;
	host = text_addr(&c->set->node[node]);
	if (redis == NODE_REDIS_LOADING)
		return report_loading(c, host);
	forecast = forecast_text(
	    c, redis == NODE_REDIS_STOPPED ? TRIGGER_REDIS_DOWN : TRIGGER_NONE, &is_prevented);
	cause_say(c, "Redis on %s %s; %s", host, texts[redis], forecast);
	return advice_lost_master(c, is_prevented);
}
