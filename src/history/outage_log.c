/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Logs the beginning and the end of each outage. Must not report one while a node that it cannot
 * hear may be serving the clients.
 */
#include "outage_log.h"

#include "cluster/liveness.h"
#include "cluster/master.h"
#include "node/client_probe.h"
#include "os/clock.h"
#include "os/log.h"
#include "runtime/context.h"
#include "status/node_report.h"
#include "util/text.h"

enum {
	SHORTEST_MS = 2000,      /* a healthy move can take so long, if many masters move at once */
	USUAL_PAUSE_MS = 3000,   /* a healthy handover pauses writes for less */
	STARTUP_MS = 10000,      /* a cluster that starts has a holder by then */
	SENTINEL_PING_MS = 1000, /* the interval between a Sentinel's pings */
	UNSURE_MS = 2000,        /* after so long without evidence, the duration is a lower bound */

	/* Of the outages below LONG_MS, only BURST are logged, until a period has skipped none. */
	LONG_MS = 10000,
	PERIOD_MS = 60000,
	BURST = 3,
};

struct fault {
	const char *text; /* NULL if none is known */
	struct outage_start start;
};

/* ---- when an outage has begun ---- */

/*
 * Returns since when a Redis that has just exited has served nobody. After SIGTERM it pauses writes
 * until its replicas have caught up, which also holds up the Sentinels' pings after a moment. Then
 * it answers nobody while it saves its data.
 */
static struct outage_start
date_exit(const struct context *d, int instance, int node, svip_ms now)
{
	struct master_view named = context_master(instance, now);
	svip_ms noticed = d->core.peer[node].heard;

	if (node == d->core.conf.self)
		noticed = min_ms(d->slot[instance].redis_error_since,
		    master_of(instance)->loss.unanswered ?: now);
	if (named.node != node)
		return (struct outage_start){ noticed, false };
	if (named.lost && noticed - named.alive > SENTINEL_PING_LATE_MS)
		return (struct outage_start){ named.alive + SENTINEL_PING_MS, true };
	return (struct outage_start){ max_ms(noticed, named.alive), false };
}

/*
 * Dates the exit when it is first seen, because the Sentinels' pings also fail after a sudden
 * crash. If Redis answers them later, it has only refused svipd.
 */
static void
watch_for_exit(const struct context *d, int instance, int node, svip_ms now)
{
	struct outage_log *l = &master_of(instance)->outages;
	enum node_redis redis =
	    node_report_of(&d->core, &d->slot[instance], instance, node, now).redis;

	if (redis == NODE_REDIS_MASTER || redis == NODE_REDIS_UNKNOWN)
		l->stopped = (struct outage_start){ 0 };
	else if (redis == NODE_REDIS_STOPPED &&
	         (l->stopped.at == 0 || context_master(instance, now).alive > l->stopped.at))
		l->stopped = date_exit(d, instance, node, now);
}

static void
watch_probes(const struct context *d, int instance, svip_ms now)
{
	const struct clients *clients = &d->slot[instance].clients;
	struct outage_log *l = &master_of(instance)->outages;
	svip_ms failed = 0;
	bool some_pass = false;

	for (int node = 0; node < d->core.conf.n_nodes; node++) {
		const struct clients_found *f = clients_found_by(&d->core, clients, node, now);

		if (f == NULL || f->word == CLIENTS_UNKNOWN)
			continue;
		if (clients_served(f->word))
			some_pass = true;
		else
			failed = f->word == CLIENTS_SILENT ? now - CLIENT_PROBE_ANSWER_MS : now;
	}
	l->probe_failed = failed != 0 ? l->probe_failed ?: failed : 0;
	/* A probe that has passed is at most one period old, and clients were served then. */
	if (failed != 0 && some_pass)
		l->probe_failed =
		    max_ms(l->probe_failed, now - client_probe_period_ms(d->set->auto_failover));
}

/* Clients that fail the first probe after a move have never been served by the new holder. */
static struct outage_start
date_probe_fault(int instance)
{
	const struct move_log *moves = &master_of(instance)->moves;
	svip_ms failed = master_of(instance)->outages.probe_failed;

	if (moves->move.why != MOVE_FOUND && failed - moves->since < CLIENT_PROBE_SOON_MS +
	                                                                 CLIENT_PROBE_ANSWER_MS +
	                                                                 OUTAGE_SERVED_MS)
		return (struct outage_start){ moves->since, false };
	return (struct outage_start){ failed, true };
}

struct outage_start
outage_log_note_release(int instance, int holder, svip_ms now)
{
	const struct outage_log *l = &master_of(instance)->outages;

	watch_for_exit(context_get(), instance, holder, now);
	return l->current.start.at != 0 ? l->current.start : l->stopped;
}

/* ---- evidence ---- */

static struct fault
find_redis_fault(const struct context *d, int instance, int node, svip_ms now)
{
	static const char *const texts[NODE_REDIS_WORDS] = {
		[NODE_REDIS_REPLICA] = "is a replica",
		[NODE_REDIS_STOPPED] = "is not running",
		[NODE_REDIS_SILENT] = "does not answer, or only with errors",
		[NODE_REDIS_LOADING] = "is loading its data",
	};
	enum node_redis redis =
	    node_report_of(&d->core, &d->slot[instance], instance, node, now).redis;
	svip_ms since = now;
	const char *text;

	if (texts[redis] == NULL)
		return (struct fault){ 0 };
	/* With many masters, a peer's report may be from before the promotion. */
	if (redis == NODE_REDIS_REPLICA && node != d->core.conf.self)
		return (struct fault){ 0 };
	/* Only svipd's own connection may be broken, so the Sentinels must not contradict. */
	if (redis == NODE_REDIS_STOPPED || redis == NODE_REDIS_SILENT) {
		struct master_view named = context_master(instance, now);

		if (named.node == node && !named.lost)
			return (struct fault){ 0 };
		if (named.node == node)
			since = named.alive;
	}
	text = text_of("Redis on %s %s", text_addr(&d->set->node[node]), texts[redis]);
	/* A load begins with the start of Redis, so whatever hid that was part of the outage. */
	return (struct fault){ text, { since, redis == NODE_REDIS_LOADING } };
}

/* Returns true if this node would know it if that one held the VIP. */
static bool
is_accounted_for(const struct core *core, int instance, int node, svip_ms now)
{
	return node == core->conf.self || liveness_has_left(core, node, now) ||
	       (liveness_is_alive(core, node, now) && core->inst[instance].peer[node].known);
}

static struct fault
find_fault_without_holder(const struct context *d, int instance, svip_ms now)
{
	struct master_view named = context_master(instance, now);
	int master = named.majority ? named.node : -1;
	struct fault f = { 0 };

	if (master != -1)
		f = find_redis_fault(d, instance, master, now);
	if (f.text != NULL)
		return f;
	if (named.silent) {
		f.text = text_of(
		    "the master, %s, does not answer the Sentinels", text_host(named.master));
		f.start.at = named.alive;
		/* Its svipd has reported no hang, so it was paused, which the pings show late. */
		if (master != -1 && liveness_is_alive(&d->core, master, now))
			f.start = (struct outage_start){ named.alive + SENTINEL_PING_MS, true };
		return f;
	}
	for (int node = 0; node < d->core.conf.n_nodes; node++) {
		bool may_hold = master == -1 || master == node;

		if (may_hold && !is_accounted_for(&d->core, instance, node, now))
			return f;
	}
	return (struct fault){ "no node holds the VIP", { .at = now } };
}

/* It takes two checks, because one may have met a new master just before its replicas did. */
static bool
refuses_writes(const struct slot *slot)
{
	const struct readiness_finding *f = &slot->readiness.finding[READINESS_WRITES];

	return f->state >= FINDING_SUSPECTED && slot->readiness.checked > f->since &&
	       slot->readiness.epoch == slot->epochs.current;
}

static struct fault
find_probe_fault(const struct context *d, int instance, svip_ms now)
{
	const struct clients *clients = &d->slot[instance].clients;
	uint16_t proxy = set_client_port(d->set, d->slot[instance].conf);
	struct clients_verdict v;

	clients_verdict(&d->core, clients, now, &v);
	if (!d->set->client_check || v.word == CLIENTS_UNKNOWN || v.fine > 0)
		return (struct fault){ 0 };
	/* If the probes have never worked, a firewall may keep out only the nodes. */
	if (!liveness_is_alive(&d->core, v.node, now) ||
	    clients_found_by(&d->core, clients, v.node, now)->ever == 0)
		return (struct fault){ 0 };
	/* Likewise, a proxy that has never answered may hang up only on the nodes. */
	if (v.word == CLIENTS_FAILS && proxy != 0 && clients->proxy_port != proxy)
		return (struct fault){ 0 };
	return (struct fault){ text_of("the client check from %s has the result \"%s\"",
		                   text_addr(&d->set->node[v.node]), clients_word_text(v.word)),
		date_probe_fault(instance) };
}

static struct fault
find_fault_at_holder(const struct context *d, int instance, int holder, svip_ms now)
{
	const struct slot *slot = &d->slot[instance];
	struct fault f = find_redis_fault(d, instance, holder, now);
	svip_ms paused = holder == d->core.conf.self ? pause_since(instance) : 0;
	bool in_outage = master_of(instance)->outages.current.start.at != 0;

	if (f.text != NULL)
		return f;
	if (paused != 0 && (in_outage || now - paused >= USUAL_PAUSE_MS))
		return (struct fault){ "svipd has paused writes", { .at = paused } };
	if (refuses_writes(slot))
		return (struct fault){ slot->errors->readiness[READINESS_WRITES].text,
			{ .at = slot->readiness.finding[READINESS_WRITES].since } };
	return find_probe_fault(d, instance, now);
}

/* ---- the log ---- */

static void
log_line(enum set_loglevel level, const char *name, const char *text)
{
	log_fields(level, &(struct log_field){ "SVIPD_INSTANCE", name }, 1, "%s: %s", name, text);
}

static long long
round_to_seconds(svip_ms ms)
{
	return (ms + 500) / 1000;
}

static void
begin_period(struct outage_log *l, const char *name, svip_ms now)
{
	if (l->skipped > 0)
		log_line(SET_LOG_WARNING, name,
		    text_of("%d more outage%s in the last minute, of about %lld s in all",
		        l->skipped, l->skipped > 1 ? "s" : "", round_to_seconds(l->skipped_ms)));
	l->allowed = l->skipped > 0 ? 0 : BURST;
	l->skipped = 0;
	l->skipped_ms = 0;
	l->period_end = now + PERIOD_MS;
}

/* A fault that was already there when a short outage seemed to end continues that outage. */
static struct outage_start
choose_start(const struct outage_log *l, const struct fault *f)
{
	struct outage_start start = l->stopped.at != 0 ? l->stopped : f->start;

	if (start.at <= l->last_end)
		start.at = l->short_began ?: l->last_end;
	return start;
}

static void
note_fault(struct outage_log *l, const char *name, const struct fault *f, svip_ms now)
{
	struct outage_span *o = &l->current;

	if (o->start.at == 0)
		o->start = choose_start(l, f);
	o->seen = now;
	o->served = 0;
	if (o->logged || now - o->start.at < (l->allowed > 0 ? SHORTEST_MS : LONG_MS))
		return;
	o->logged = true;
	if (l->allowed > 0)
		l->allowed--;
	log_line(SET_LOG_WARNING, name,
	    text_of("outage: clients are not served: %s; next: svipctl status", f->text));
}

/* `unproven`: the holder does not know the state of its Redis, so the outage may go on. */
static void
note_service(struct outage_log *l, const char *name, bool unproven, svip_ms now)
{
	struct outage_span *o = &l->current;
	svip_ms lasted = o->seen - o->start.at;
	bool lower_bound;

	if (o->served == 0)
		o->served = now;
	if (lasted >= SHORTEST_MS && now - o->served < OUTAGE_SERVED_MS)
		return;
	lower_bound = unproven || o->start.may_be_earlier || o->served - o->seen > UNSURE_MS;
	if (o->logged) {
		log_line(SET_LOG_NOTICE, name,
		    text_of("outage: clients are served again after %s %lld s",
		        lower_bound ? "at least" : "about", round_to_seconds(lasted)));
	} else if (lasted >= SHORTEST_MS) {
		l->skipped++;
		l->skipped_ms += lasted;
	}
	l->last_end = o->served;
	l->short_began = lasted < SHORTEST_MS ? o->start.at : 0;
	*o = (struct outage_span){ 0 };
}

void
outage_log_tick(void)
{
	const struct context *d = context_get();
	svip_ms now = clock_ms();

	if (d->core.conf.observe)
		return;
	CORE_EACH(i, &d->core) {
		struct outage_log *l = &master_of(i)->outages;
		int holder = core_holder(&d->core, i, now);
		int master = holder != -1 ? holder : context_master(i, now).node;
		struct fault f = { 0 };

		if (l->last_end == 0)
			l->last_end = now;
		if (now >= l->period_end)
			begin_period(l, d->slot[i].name, now);
		l->was_held |= holder != -1;
		if (master != -1)
			watch_for_exit(d, i, master, now);
		watch_probes(d, i, now);
		if (holder != -1)
			f = find_fault_at_holder(d, i, holder, now);
		else if (l->was_held || now - l->last_end >= STARTUP_MS)
			f = find_fault_without_holder(d, i, now);
		if (f.text != NULL)
			note_fault(l, d->slot[i].name, &f, now);
		else if (holder != -1 && l->current.start.at != 0)
			note_service(l, d->slot[i].name,
			    node_report_of(&d->core, &d->slot[i], i, holder, now).redis ==
			        NODE_REDIS_UNKNOWN,
			    now);
	}
}
