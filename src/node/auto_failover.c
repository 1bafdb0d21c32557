/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Probes a suspect master, gathers the other evidence, and acts on the verdicts of
 * failover/trigger.c. Must not weigh the evidence itself.
 */
#include "auto_failover.h"

#include <errno.h>
#include <stdlib.h>

#include "client_probe.h"
#include "cluster/liveness.h"
#include "cluster/master.h"
#include "events.h"
#include "failover/failover.h"
#include "failover/failover_pace.h"
#include "failover/remote_master.h"
#include "heartbeat_send.h"
#include "load_probe.h"
#include "movers.h"
#include "net/tcp_probe.h"
#include "notify.h"
#include "os/clock.h"
#include "os/log.h"
#include "poller.h"
#include "protect/protect_watch.h"
#include "protect/restart_check.h"
#include "protect/restart_remote.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "runtime/permit.h"
#include "status/node_report.h"
#include "track.h"

enum {
	IDLE_MS = 200,  /* normal interval between two evaluations */
	ALERT_MS = 50,  /* between two evaluations while a fault is suspected */
	PROBE_MS = 500, /* timeout of a probe, and its period */
	/* The timeout and period of probes to a silent host are this plus four round trips. */
	QUICK_MS = 80,
	/* The interval between polls of the Sentinels while a fault is suspected. */
	POLL_MS = 200,
	/* Once a suspicion is this old and the VIP still answers, probes are less frequent. */
	CALM_MS = 10000,
	CALM_PROBE_MS = 2000,
	/* How long the readiness check's finding of MISCONF is valid. That check runs every 3 s. */
	MISCONF_VALID_MS = 4000,
	/* The most probes at the same time. An instance needs two, and each takes a socket. */
	PROBES_MAX = 256,
};

struct target {
	struct tcp_probe probe;
	struct trigger_probe found;
	bool is_vip;
};

/* The probes of one instance. The struct is allocated only while a fault is suspected. */
struct suspect_probes {
	struct target host, vip;
	struct load_probe load;
	svip_ms polled;
};

static ev_timer timer;
static int n_probes;
/* ---- probes ---- */

static void
on_probe(struct tcp_probe *p, int error)
{
	struct target *t = p->ctx;

	n_probes--;
	/*
	 * A refused connection shows that a host is alive. At the VIP it counts as silence, because
	 * no client is served.
	 */
	if (error == TCP_PROBE_UNSENT)
		t->found.result = REACH_UNKNOWN;
	else if (error == ECONNREFUSED && !t->is_vip)
		trigger_probed(&t->found, REACH_REFUSED, p->began);
	else
		trigger_probed(&t->found, error == 0 ? REACH_CONNECTED : REACH_SILENT, p->began);
	if (!failover_pace_is_active()) /* otherwise the next evaluation is soon enough */
		auto_failover_soon();
}

static void
probe(struct target *t, const struct svip_addr *addr, uint16_t port, svip_ms ms, svip_ms now)
{
	if (t->probe.running || now - t->probe.began < ms || n_probes >= PROBES_MAX)
		return;
	t->probe.done = on_probe;
	t->probe.ctx = t;
	n_probes++;
	tcp_probe_start(&t->probe, context_get()->loop, addr, port, ms);
}

static void
unwatch(int instance)
{
	if (master_of(instance)->probes == NULL)
		return;
	n_probes -= master_of(instance)->probes->host.probe.running +
	            master_of(instance)->probes->vip.probe.running;
	tcp_probe_stop(&master_of(instance)->probes->host.probe);
	tcp_probe_stop(&master_of(instance)->probes->vip.probe);
	load_probe_stop(&master_of(instance)->probes->load, 0);
	free(master_of(instance)->probes);
	master_of(instance)->probes = NULL;
	slot_of(instance)->trigger.failure = FAILURE_NONE;
}

/*
 * Gets the master that Sentinel reports, with a numeric address. Returns false if its name is not
 * resolved yet.
 */
static bool
master_host(int instance, struct svip_host *host, struct svip_addr *addr)
{
	*host = context_get()->core.master[slot_of(instance)->trigger.sentinel][instance];
	return host_names_resolve(host) && svip_host_addr(host, addr);
}

/*
 * Returns the timeout and period for probing the master's host. Both are short for a silent host,
 * because the failover request must wait for the failure of a probe that began after
 * auto-failover-after had passed.
 */
static svip_ms
host_probe_ms(const struct trigger *t, const struct suspect_probes *w, svip_ms now)
{
	const struct context *d = context_get();

	if (w->host.found.result != REACH_SILENT || t->node == -1 ||
	    (t->kind != TRIGGER_NONE && failover_pace_is_active()) ||
	    now - t->suspect > d->set->auto_failover_after_ms + CALM_MS)
		return PROBE_MS;
	return min_ms(QUICK_MS + 4 * (svip_ms)d->core.peer[t->node].rtt_us / 1000, PROBE_MS);
}

/*
 * Returns true if the svipd that has sampled the master is gone, or has restarted. At a cold start
 * no holder has been seen, and nobody has samples.
 */
static bool
has_lost_sampler(int instance, const struct trigger *t, svip_ms now)
{
	const struct core *c = &context_get()->core;

	if (!t->held || t->node == -1)
		return false;
	return liveness_is_deaf(c, t->node, now) || c->peer[t->node].leaving ||
	       c->peer[t->node].incarnation != slot_of(instance)->readiness.master_incarnation;
}

static void
watch_load(int instance, const struct trigger *t, const struct svip_host *host, svip_ms now)
{
	struct suspect_probes *w = master_of(instance)->probes;
	bool is_calm = !w->load.loading && w->vip.found.result == REACH_CONNECTED &&
	               now - t->suspect > CALM_MS;

	if (w->host.found.result != REACH_CONNECTED)
		load_probe_stop(&w->load, w->host.found.latest);
	else if (is_calm || !has_lost_sampler(instance, t, now))
		load_probe_stop(&w->load, now);
	else
		load_probe_poll(&w->load, instance, host, now);
}

static void
keep_watch(int instance, const struct trigger *t, svip_ms now)
{
	const struct context *d = context_get();
	struct svip_host host;
	struct svip_addr addr;
	struct suspect_probes *w;

	if (master_of(instance)->probes == NULL)
		master_of(instance)->probes = calloc(1, sizeof(*master_of(instance)->probes));
	w = master_of(instance)->probes;
	if (w == NULL)
		return;
	w->vip.is_vip = true;
	if (now - w->polled >= POLL_MS && w->vip.found.result != REACH_CONNECTED) {
		w->polled = now;
		sentinel_poll(d->sentinels, instance);
	}
	if (!t->probe || !master_host(instance, &host, &addr))
		return;
	watch_load(instance, t, &host, now);
	/*
	 * Probe less often if the VIP keeps answering: a firewall may block the heartbeats
	 * permanently.
	 */
	if (w->vip.found.result == REACH_CONNECTED && now - t->suspect > CALM_MS &&
	    now - w->vip.probe.began < CALM_PROBE_MS)
		return;
	probe(&w->host, &addr, host.port, host_probe_ms(t, w, now), now);
	w->vip.probe.vrf = client_probe_choose_vrf(instance, &d->slot[instance].conf->address[0]);
	probe(&w->vip, &d->slot[instance].conf->address[0], host.port, PROBE_MS, now);
}

/* Has the master checked if its Redis accepts connections, but no svipd has let it serve. */
static void
watch_restart(int instance)
{
	const struct suspect_probes *w = master_of(instance)->probes;
	struct svip_host host;
	struct svip_addr addr;
	bool is_open = w != NULL && w->host.found.result == REACH_CONNECTED &&
	               w->vip.found.result != REACH_CONNECTED &&
	               master_host(instance, &host, &addr);

	restart_remote_watch(instance, is_open ? &host : NULL);
}

/* ---- facts ---- */

/* Adds to the facts whether the nodes could connect to the VIP as clients. */
static void
gather_clients(int instance, svip_ms now, struct trigger_facts *f)
{
	const struct core *c = &context_get()->core;
	const struct clients *all = &context_get()->slot[instance].clients;
	struct slot *slot = slot_of(instance);

	for (int p = 0; p < c->conf.n_nodes; p++) {
		const struct clients_found *found = clients_found_by(c, all, p, now);

		if (p == c->conf.self || found == NULL || !core_peer_two_way(c, p, now))
			continue;
		f->vip_seen |= clients_served(found->word);
		/* Ignore a node that has never reached the VIP: it may have no route. */
		f->clients_fail |=
		    found->ever && found->failures >= CLIENTS_SURE &&
		    (found->word == CLIENTS_SILENT || found->word == CLIENTS_REFUSED ||
		        found->word == CLIENTS_UNREACHABLE);
	}
	f->clients_fail &= !f->vip_seen && !movers_at_work(instance);
	slot->auto_failover.vip_never_reached =
	    !all->own.ever &&
	    (slot->auto_failover.vip_never_reached || all->own.failures >= CLIENTS_SURE);
	f->vip_never_reached = slot->auto_failover.vip_never_reached;
}

static void
gather(int instance, const struct master_view *m, struct trigger_facts *f)
{
	svip_ms now = m->now;
	const struct context *d = context_get();
	const struct slot *slot = slot_of(instance);
	const struct readiness_status *r = &d->slot[instance].readiness;

	*f = (struct trigger_facts){ .after_ms = d->set->auto_failover_after_ms,
		.expedite_ms = d->set->expedite_ms,
		.paused = !permit_allows(PERMIT_AUTOMATIC),
		.may_be_paused = m->majority && !permit_pause_known(),
		.busy = failover_busy(m, slot->trigger.epoch),
		.redis_down =
		    d->slot[instance].redis.refused || d->slot[instance].redis.role == ROLE_LOADING,
		.redis_withheld = slot->restart.withheld || restart_check_running(instance),
		.redis_replica = d->slot[instance].redis.role == ROLE_REPLICA,
		.redis_restarted = slot->restart.stale,
		.master_checked = slot->remote_restart.checking || slot->remote_restart.stale,
		.master_restarted = restart_remote_is_due(instance, now),
		.track_fails = track_failing(instance, d->core.conf.self) != NULL,
		.misconf_ms = now - r->checked <= MISCONF_VALID_MS && r->misconf_since != 0
		                  ? r->checked - r->misconf_since
		                  : 0,
		.reported = slot->auto_failover.reported,
		.history_has_holder = slot->auto_failover.history_has_holder };
	if (master_of(instance)->probes != NULL) {
		f->host = master_of(instance)->probes->host.found;
		f->vip = master_of(instance)->probes->vip.found;
		f->loads_unattended = master_of(instance)->probes->load.loading;
		f->load_unseen = master_of(instance)->probes->load.unseen;
	}
	f->master_loading =
	    m->node != -1 &&
	    node_report_of(&d->core, slot, instance, m->node, now).redis == NODE_REDIS_LOADING;
	gather_clients(instance, now, f);
}

/* ---- verdicts ---- */

static void
on_failed(int instance, const char *why, bool paused)
{
	const struct handover *h = slot_of(instance)->handover;

	trigger_failed(&slot_of(instance)->trigger, paused, clock_ms());
	if (master_of(instance)->probes == NULL)
		return;
	slot_of(instance)->trigger.failure = !h->lacking    ? FAILURE_OTHER
	                                     : h->no_offset ? FAILURE_NO_OFFSET
	                                                    : FAILURE_LACKING;
	text_fit(context_get()->slot[instance].errors->auto_error, READINESS_TEXT_MAX, why);
}

static void
on_requested(int instance, enum trigger_kind kind, uint64_t epoch)
{
	struct slot *slot = slot_of(instance);
	struct trigger_request r = { kind, context_get()->core.conf.self, epoch, clock_ms() };

	slot->auto_failover.requests[kind]++;
	trigger_requested(&slot->trigger, &r);
	tracker_reported(&context_get()->slot[instance].tracker, epoch, r.at);
	heartbeat_send(true);
	notify_auto_failover(instance, &r);
}

/*
 * Updates the trigger with fresh facts. Returns why a failover must not be requested now, or NULL
 * if it may.
 */
static const char *
weigh(int instance)
{
	struct trigger_facts facts;
	struct slot *slot = slot_of(instance);
	struct trigger *t = &slot->trigger;
	uint64_t epoch = t->epoch;
	enum trigger_kind own = t->own;
	struct master_view named = context_master(instance, clock_ms());

	tracker_update(&context_get()->slot[instance].tracker, &named);
	gather(instance, &named, &facts);
	trigger_next(t, &named, &facts);
	if (t->epoch != epoch)
		slot->auto_failover.reported = false;
	if (t->verdict == TRIGGER_IDLE || t->epoch != epoch || t->own != own)
		unwatch(instance);
	return t->kind == TRIGGER_NONE ? "the evidence no longer holds" : t->veto;
}

static void
ask(int instance, const struct trigger *t)
{
	static const struct failover_owner owner = { weigh, on_requested, on_failed };
	const struct context *d = context_get();
	struct svip_host host;
	struct svip_addr addr;

	if (!failover_pace_has_room())
		return;
	if (t->node != d->core.conf.self && trigger_master_lives(t->kind)) {
		if (!master_host(instance, &host, &addr) || !remote_master_open(instance, &host))
			return;
	} else {
		remote_master_close(instance);
	}
	(void)failover_automatic(instance, t, &owner);
}

/*
 * Evaluates one instance and acts on the verdict. Returns true if it should be evaluated again
 * soon.
 */
static bool
evaluate(int instance, svip_ms now)
{
	const struct trigger *t = &slot_of(instance)->trigger;
	const char *withdrawn = weigh(instance);
	bool loading = context_get()->slot[instance].redis.role == ROLE_LOADING;

	/* Redis accepts writes once it has loaded. It must then be checked, and not be replaced. */
	if (loading)
		redis_server_poll(context_get()->redis, instance);
	poller_check(instance, now);
	protect_watch_check(instance);
	watch_restart(instance);
	if (withdrawn != NULL)
		failover_abandon(instance, withdrawn);
	if (t->verdict != TRIGGER_ASK && !failover_is_remote(instance))
		remote_master_close(instance);
	if (t->verdict == TRIGGER_IDLE)
		return loading || protect_watch_alert(instance, now);
	keep_watch(instance, t, now);
	if (t->verdict == TRIGGER_ASK && context_get()->phase == PHASE_RUNNING)
		ask(instance, t);
	return true;
}

static void
on_check_triggers(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct context *d = context_get();
	static unsigned first; /* rotates, so that all instances get probes and failovers */
	svip_ms now = clock_ms();
	bool alert = false;

	if (!d->set->auto_failover || d->phase >= PHASE_STOPPING)
		return;
	first++;
	for (unsigned k = 0; k < (unsigned)d->core.end; k++) {
		int s = (int)((first * (PROBES_MAX / 2 - 1) + k) % (unsigned)d->core.end);

		if (d->core.inst[s].used)
			alert |= evaluate(s, now);
	}
	clock_alarm(loop, w, alert ? ALERT_MS : IDLE_MS);
}

void
auto_failover_soon(void)
{
	if (!ev_is_active(&timer) && !ev_is_pending(&timer))
		ev_init(&timer, on_check_triggers);
	clock_alarm(context_get()->loop, &timer, 0);
}

void
auto_failover_tick(void)
{
	const struct context *d = context_get();

	CORE_EACH(s, &d->core) {
		struct slot *slot = slot_of(s);

		if (d->set->auto_failover)
			continue;
		poller_check(s, clock_ms());
		/* auto-failover is off, perhaps since a reload: clean up. */
		slot->trigger.verdict = TRIGGER_IDLE;
		slot->trigger.kind = slot->trigger.expected = TRIGGER_NONE;
		slot->trigger.suspect = slot->trigger.down = SVIP_NEVER;
		unwatch(s);
		restart_remote_stop(s);
		protect_watch_check(s);
		failover_abandon(s, "auto-failover was turned off");
		if (!failover_is_remote(s))
			remote_master_close(s);
	}
	if (d->set->auto_failover && !ev_is_active(&timer))
		auto_failover_soon();
}

/*
 * Releases the VIP at once when the local Redis refuses a connection, because a supervisor may
 * restart Redis from an old snapshot at any moment. Clients are refused anyway. The VIP returns
 * when restart_check.c has checked the data.
 */
void
auto_failover_refused(int instance)
{
	const struct context *d = context_get();

	if (!permit_allows(PERMIT_AUTOMATIC) || d->set->expedite_ms == 0 ||
	    !context_holds(instance))
		return;
	events_post(.kind = EV_GONE, .instance = instance);
	log_warning("%s: the local Redis refuses connections: releasing the addresses",
	    d->slot[instance].name);
	auto_failover_soon();
}

void
auto_failover_report(int instance, const char *why)
{
	struct slot *slot = slot_of(instance);

	if (why != NULL && !slot->auto_failover.reported && context_get()->set->auto_failover)
		log_warning("%s: auto-failover: this node cannot serve clients: %s",
		    context_get()->slot[instance].name, why);
	slot->auto_failover.reported = why != NULL;
}

void
auto_failover_close(int instance)
{
	unwatch(instance);
	restart_remote_stop(instance);
	remote_master_close(instance);
}
