/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the facts for handovers and early failovers, carries their orders out, tells people. Must
 * not decide who holds. */
#include "failover.h"

#include <ev.h>
#include <stdlib.h>
#include <string.h>

#include "context.h"
#include "events.h"
#include "failover/expedite.h"
#include "ipc/tally.h"
#include "movers.h"
#include "notify.h"
#include "os/clock.h"
#include "os/log.h"
#include "redis.h"
#include "redis/local_redis.h"
#include "redis/replicas.h"
#include "redis/sentinel.h"
#include "remote_master.h"
#include "util/text.h"
#include "vip/vip.h"

/* What is under way for one instance. Made when it is first needed. */
struct failover {
	struct handover handover;
	int logged; /* so many of its lines are in the log */
	struct replicas *replicas;
	struct svip_host master; /* the new one, as Sentinel spells it */
	struct trigger cause;    /* of an automatic failover; else its kind is TRIGGER_NONE */
	const struct failover_owner *owner;
	struct svip_host old_master; /* the one that it replaces */
	bool remote;                 /* the master is not the local Redis */
	struct expedite expedite;
	/* when a Sentinel was elected to fail over; SVIP_LONG_AGO: none was, or it has given up */
	svip_ms elected;
	int leader;
	uint64_t elected_epoch; /* the master's, at that time */
	svip_ms tried;          /* the last +try-failover, ... */
	int trier;              /* ... and whose */
};

static struct failover *failover[SVIP_INSTANCES_MAX]; /* by instance; NULL: nothing yet */
static struct ev_timer look;

static struct failover *
failover_of(int s)
{
	if (failover[s] == NULL) {
		failover[s] = calloc(1, sizeof(*failover[s]));
		if (failover[s] == NULL)
			return NULL;
		failover[s]->handover.step = HANDOVER_DONE;
		failover[s]->elected = failover[s]->tried = SVIP_LONG_AGO;
		context_get()->slot[s].handover = &failover[s]->handover;
	}
	return failover[s];
}

static bool
runs(int s)
{
	return failover[s] != NULL && !handover_ended(&failover[s]->handover);
}

/* The connection to the master that is handed over; NULL: there is none. */
static struct local_redis *
master_of(int s)
{
	return failover[s]->remote ? remote_master(s) : context_get()->redis;
}

bool
failover_is_remote(int s)
{
	return failover[s] != NULL && failover[s]->remote &&
	       handover_active(&failover[s]->handover);
}

/* ---- facts ---- */

static const char *
peer_cannot_hold(const struct core *c, const struct instance *in, int p, svip_ms now)
{
	const struct peer *peer = &c->peer[p];
	enum core_peer_state state = core_peer_state(c, p, now);

	return state == PEER_UNKNOWN             ? "its heartbeats are rejected: svipctl why"
	       : state == PEER_SILENT            ? "its svipd is not responding"
	       : !core_peer_two_way(c, p, now)   ? "it does not receive this node's heartbeats"
	       : peer->config == CONFIG_UNSAFE   ? "its configuration differs in the safety part"
	       : peer->leaving                   ? "its svipd is stopping"
	       : peer->maintenance               ? "maintenance is on there"
	       : peer->observe                   ? "it only observes"
	       : !in->peer[p].known              ? "it has no such instance"
	       : in->peer[p].state == CORE_FAULT ? "it is in fault"
	                                         : NULL;
}

const char *
failover_peer_unfit(const struct core *c, const struct instance *in, int p, svip_ms now)
{
	const char *why = peer_cannot_hold(c, in, p, now);

	if (why == NULL && movers_peer_fails((int)(in - c->inst), p))
		return "its mover is failing: run svipctl why there";
	return why;
}

/* The Sentinel is connected, and its last word was this node, at this epoch and not long ago. */
static bool
usable(const struct core *c, const struct instance *in, int k, uint64_t epoch, svip_ms now)
{
	const struct view *v = &in->view[k];

	return sentinel_connected(context_get()->sentinels, k) && v->valid && v->me &&
	       v->epoch == epoch && v->asked > now - c->conf.terms.lease_ms;
}

/* The epoch at which a majority confirms this node's Redis. False: none does. */
static bool
confirmed(int s, svip_ms now, uint64_t *epoch)
{
	const struct core *c = &context_get()->core;

	return core_confirmations(c, s, now, epoch) >= core_majority(c) && !c->conf.observe;
}

bool
failover_is_master(int s)
{
	return context_holds(s) || confirmed(s, clock_ms(), &(uint64_t){ 0 });
}

/* Of the master at this epoch. A view follows each event, but some ms later. hung: Sentinels whose
 * failover does not count. */
static enum handover_failover
progress(int s, uint64_t epoch, uint32_t hung, svip_ms now)
{
	const struct core *c = &context_get()->core;
	const struct instance *in = &c->inst[s];
	const struct failover *f = failover[s];
	bool pending = f != NULL && f->expedite.asking;

	if (f != NULL && now - f->elected < HANDOVER_MOVE_MS && f->elected_epoch == epoch)
		return FAILOVER_RUNNING;
	for (int k = 0; k < c->conf.n_sentinels; k++) {
		const struct view *v = &in->view[k];

		if (!core_fresh(c, in, v, now))
			continue;
		/* One that stays ahead on its own belongs to another cluster. */
		if (v->epoch > epoch && now - v->since < HANDOVER_PAUSE_MAX_MS)
			return FAILOVER_RUNNING;
		pending |= (v->failing && (hung >> k & 1) == 0) ||
		           (f != NULL && k == f->trier && v->asked <= f->tried);
	}
	return pending ? FAILOVER_PENDING : FAILOVER_NONE;
}

bool
failover_under_way(int s)
{
	return progress(s, context_get()->core.inst[s].hold_epoch, 0, clock_ms()) != FAILOVER_NONE;
}

bool
failover_busy(int s, const struct trigger *t)
{
	return progress(s, t->epoch, t->hung, clock_ms()) != FAILOVER_NONE ||
	       (failover[s] != NULL && handover_active(&failover[s]->handover) &&
	           failover[s]->handover.epoch == t->epoch);
}

bool
failover_requested(int s)
{
	return runs(s) && failover[s]->handover.dead && handover_may_move(&failover[s]->handover);
}

bool
failover_pauses(int s)
{
	return failover[s] != NULL && !failover[s]->remote && failover[s]->handover.paused;
}

static const char *
self_unfit(const struct core *c, const struct instance *in)
{
	return c->maintenance            ? "maintenance is on there"
	       : in->state == CORE_FAULT ? "it is in fault"
	                                 : NULL;
}

/* Replaces the facts that take this node for the master's. */
static void
gather_automatic(int s, svip_ms now, struct handover_facts *f)
{
	const struct context *d = context_get();
	const struct core *c = &d->core;
	const struct instance *in = &c->inst[s];
	const struct trigger *t = &failover[s]->cause;
	const struct svip_host *master = &failover[s]->old_master;
	const struct auto_failover *a = &d->slot[s].auto_failover;
	int holder = core_holder(c, s, now);
	struct tally named;

	f->epoch = t->epoch;
	f->failover = progress(s, t->epoch, t->hung, now);
	f->needed = dataset_log_needed(&a->positions, t->epoch, t->alive);
	if (t->kind == TRIGGER_REDIS_RESTARTED) {
		f->restart = &a->restart;
		f->needed = a->restart.needed;
	}
	f->confirmations = f->n_peers = 0;
	for (int k = 0; k < f->n_sentinels; k++) {
		bool names = trigger_may_ask(t, &in->view[k], now);

		f->confirmations += names;
		f->usable[k] =
		    names && sentinel_connected(d->sentinels, k) && (t->hung >> k & 1) == 0;
		f->seen_down |= names && in->view[k].down;
		f->local[k] = strcmp(f->sentinel[k].name, master->name) == 0;
	}
	f->named = f->confirmations >= f->majority;
	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (p != t->node)
			f->peer[f->n_peers++] = (struct handover_peer){ d->set->node[p],
				p == c->conf.self               ? self_unfit(c, in)
				: trigger_master_lives(t->kind) ? failover_peer_unfit(c, in, p, now)
				                                : peer_cannot_hold(c, in, p, now) };
	}
	if (!failover[s]->remote)
		return;
	tally_most(c, s, now, &named);
	f->master_epoch = 0;
	if (named.up >= f->majority && !svip_host_same(named.master, master)) {
		f->master_epoch = named.epoch;
		f->master = *named.master;
	}
	f->holds = f->redis_gone = false;
	if (holder == c->conf.self) {
		f->elsewhere = true;
		f->elsewhere_epoch = in->hold_epoch;
		svip_addr_text(&d->set->node[holder], false, f->elsewhere_node);
	}
	remote_master_facts(s, f);
}

static void
gather(int s, svip_ms now, struct handover_facts *f)
{
	struct context *d = context_get();
	const struct instance *in = &d->core.inst[s];
	const struct handover *h = &failover[s]->handover;
	int holder = core_holder(&d->core, s, now);
	bool company = false;
	struct svip_addr addr;
	struct tally named;

	memset(f, 0, sizeof(*f));
	f->holds = context_holds(s);
	f->named = confirmed(s, now, &f->epoch);
	if (f->holds)
		f->epoch = in->hold_epoch;
	f->hold_ms = d->set->lease_ms + d->core.conf.terms.guard.own_ms;
	f->failover = progress(s, h->n_lines == 0 ? f->epoch : h->epoch, 0, now);
	tally_most(&d->core, s, now, &named);
	if (named.up >= core_majority(&d->core) && !named.me) {
		f->master_epoch = named.epoch;
		f->master = *named.master;
	}
	f->state = text_of("%s, %s", core_state_word(in->state),
	    d->core.conf.observe ? "observe is on" : core_reason_word(in->reason));
	f->elsewhere = holder != -1 && holder != d->core.conf.self;
	if (f->elsewhere) {
		f->elsewhere_epoch = in->peer[holder].hold_epoch;
		svip_addr_text(&d->set->node[holder], false, f->elsewhere_node);
	}
	f->redis = local_redis_trouble(d->redis, s);
	f->redis_master = in->role_master;
	f->redis_gone = d->slot[s].redis_refused;
	f->may_demote = d->slot[s].trouble->demote_error[0] == '\0';
	f->confirmations = core_confirmations(&d->core, s, now, &(uint64_t){ 0 });
	f->majority = core_majority(&d->core);
	f->n_sentinels = d->set->n_sentinels;
	f->sentinel = d->set->sentinel;
	for (int k = 0; k < f->n_sentinels; k++) {
		f->usable[k] = usable(&d->core, in, k, f->epoch, now) && !in->view[k].down;
		f->local[k] = svip_host_addr(&f->sentinel[k], &addr) && vip_local_on(&addr) != 0;
	}
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		if (p == d->core.conf.self)
			continue;
		f->peer[f->n_peers++] = (struct handover_peer){ d->set->node[p],
			failover_peer_unfit(&d->core, in, p, now) };
		f->alone |= d->core.peer[p].leaving;
		company |=
		    !d->core.peer[p].leaving && core_peer_state(&d->core, p, now) != PEER_SILENT;
	}
	f->alone &= !company;
	if (failover[s]->cause.kind != TRIGGER_NONE)
		gather_automatic(s, now, f);
	f->movers_checking = movers_requested(s);
	f->attach_ms = d->set->mover_timeout_ms;
	if (f->elsewhere)
		f->unattached = movers_unattached(s, holder, f->elsewhere_epoch);
}

/* ---- orders ---- */

static void
ask(int s, int sentinel, enum sentinel_question question)
{
	struct sentinel_answer unsent = { .question = question, .fault = REPLY_NO_CONNECTION };

	if (sentinel_command(context_get()->sentinels, sentinel, s, question) != 0)
		handover_answer(&failover[s]->handover, sentinel, &unsent);
}

static void
on_candidate(void *h, int candidate, const struct replication_info *info)
{
	handover_replica_info(h, candidate, info);
}

static void
on_promoted(void *h, int unused, const struct replication_info *info)
{
	handover_probed(h, info);
}

static void go_on(int);

static void
on_info(int s, svip_ms asked, const struct replication_info *info, enum reply_fault fault,
    const char *text)
{
	if (failover[s] == NULL)
		return;
	handover_info(&failover[s]->handover, info, clock_ms(), fault, text);
	go_on(s);
}

/* facts: NULL if there is no order but HANDOVER_GIVE_BACK. */
static void
carry_out(int s, unsigned orders, const struct handover_facts *facts)
{
	const struct svip_host *host[REPLICATION_MAX];
	const struct context *d = context_get();
	struct failover *f = failover[s];
	struct handover *h = &f->handover;
	struct local_redis *redis = master_of(s);

	if ((orders & HANDOVER_HOLD_WRITES) != 0 && redis != NULL)
		local_redis_hold_writes(redis, s, h->pause_ms);
	if ((orders & HANDOVER_GIVE_BACK) != 0 && !f->remote)
		redis_give_writes_back(s);
	else if ((orders & HANDOVER_GIVE_BACK) != 0 && redis != NULL)
		local_redis_give_writes_back(redis, s);
	if ((orders & (HANDOVER_LOOK | HANDOVER_FAIL_OVER | HANDOVER_PROBE)) != 0 ||
	    h->step == HANDOVER_WAITING || handover_ended(h)) {
		replicas_close(f->replicas);
		f->replicas = NULL;
	}
	if ((orders & HANDOVER_LOOK) != 0) {
		for (int i = 0; i < h->n_candidates; i++)
			host[i] = &h->candidate[i].host;
		/* ROLE has no offset once the link to the master is down. */
		f->replicas = h->dead ? replicas_open_info(d->loop, &d->set->redis_auth, host,
		                            h->n_candidates, on_candidate, h)
		                      : replicas_open(d->loop, &d->set->redis_auth, host,
		                            h->n_candidates, handover_replica, h);
	}
	if ((orders & HANDOVER_ASK_INFO) != 0 &&
	    (redis == NULL ||
	        local_redis_info(redis, s,
	            h->step < HANDOVER_HOLDING_WRITES ? INFO_CONFIG : INFO_REPLICATION,
	            on_info) != 0))
		handover_info(h, NULL, clock_ms(), REPLY_NO_CONNECTION, "");
	if ((orders & HANDOVER_DEMOTE) != 0 &&
	    (redis == NULL || facts == NULL || !facts->may_demote ||
	        local_redis_demote(redis, s, &f->master) != 0))
		handover_demoted(h);
	if ((orders & HANDOVER_PROBE) != 0)
		f->replicas = replicas_open_info(d->loop, &d->set->redis_auth,
		    &(const struct svip_host *){ &facts->master }, 1, on_promoted, h);
	for (int k = 0; k < SVIP_SENTINELS_MAX; k++) {
		if ((orders & HANDOVER_ASK_OTHERS) != 0 && (h->others & 1u << k) != 0)
			ask(s, k, SENTINEL_REPLICAS);
	}
	for (int q = 0; q < SENTINEL_QUESTIONS; q++) {
		if ((orders & 1u << q) != 0 && h->sentinel >= 0)
			ask(s, h->sentinel, (enum sentinel_question)q);
	}
}

static void
log_lines(int s)
{
	struct failover *f = failover[s];
	const struct handover *h = &f->handover;
	const char *name = context_get()->slot[s].name;
	bool automatic = f->cause.kind != TRIGGER_NONE;

	for (; f->logged < h->n_entered; f->logged++) {
		const struct handover_line *l = &h->line[h->n_lines - (h->n_entered - f->logged)];

		log_at(l->step == HANDOVER_FAILED || h->forced ? SET_LOG_WARNING : SET_LOG_NOTICE,
		    "%s: %s: %s after %lld ms: %s", name, automatic ? "auto-failover" : "handover",
		    handover_step_word(l->step), (long long)l->after_ms, l->text);
		if (l->step == HANDOVER_FAILED && !automatic)
			log_warning("%s: next: %s", name, h->next);
		else if (l->step == HANDOVER_FAILED && h->moved == 0)
			f->owner->failed(s, l->text, h->paused_since != 0);
	}
}

/* Sentinel may abandon a promotion, and with it the writes of a node that has acquired the
 * addresses early. So this node consents to nothing while its own failover can complete. */
static void
withhold_consent(int s)
{
	const struct handover *h = &failover[s]->handover;
	bool was = context_get()->core.inst[s].handover;
	bool moving =
	    was && progress(s, h->epoch, 0, clock_ms()) != FAILOVER_NONE && failover_is_master(s);
	bool is = h->moved != 0 ? was && !handover_ended(h) : h->paused || moving;

	if (is != was)
		events_post(.kind = EV_HANDOVER, .instance = s, .yes = is);
}

/* Orders first: the log may take time. */
static void
go_on(int s)
{
	static struct handover_facts facts;
	struct handover *h = &failover[s]->handover;
	const struct svip_host *announce = &context_get()->slot[s].conf->announce;
	struct svip_addr addr;
	svip_ms now = clock_ms();

	if (!handover_active(h)) {
		withhold_consent(s);
		return;
	}
	if (runs(s) && h->n_lines > 0 && failover[s]->cause.kind != TRIGGER_NONE &&
	    h->step < HANDOVER_ASKED) {
		const char *why = failover[s]->owner->withdrawn(s);

		if (why != NULL)
			failover_abandon(s, why);
	}
	gather(s, now, &facts);
	if (facts.master_epoch != 0)
		failover[s]->master = facts.master;
	/* Sentinel may know a replica by name that its master knows by address, or the reverse, so
	 * names are looked up. Only where `announce` is a name: without it the promoted node would
	 * not know that Sentinel means it, and the addresses would not follow. */
	if (announce->port != 0 && !svip_host_addr(announce, &addr)) {
		for (int i = 0; i < h->n_told && i < REPLICATION_MAX; i++)
			facts.nameless |= !replica_names_resolve(&h->told[i].host);
		for (int i = 0; i < h->latest.n && i < REPLICATION_MAX; i++)
			facts.nameless |= !replica_names_resolve(&h->latest.replica[i].host);
		if (facts.master_epoch != 0)
			(void)replica_names_resolve(&facts.master);
	}
	carry_out(s, handover_next(h, &facts, now), &facts);
	withhold_consent(s);
	log_lines(s);
}

/* ---- a Redis that is gone ---- */

static void
ask_early(int s)
{
	struct context *d = context_get();
	struct expedite *e = &failover[s]->expedite;
	const struct instance *in = &d->core.inst[s];
	bool may[SVIP_SENTINELS_MAX];
	svip_ms now = clock_ms();
	int k;

	e->asking &= !in->role_master;
	for (k = 0; k < d->set->n_sentinels; k++)
		may[k] = usable(&d->core, in, k, e->epoch, now);
	k = expedite_ask(e, may, d->set->n_sentinels, now);
	if (k < 0)
		return;
	if (sentinel_command(d->sentinels, k, s, SENTINEL_FAILOVER) == 0)
		log_notice("%s: Sentinel %s is asked to fail over at once", d->slot[s].name,
		    svip_host_shown(&d->set->sentinel[k]));
	else /* the next one is asked with the next look */
		expedite_answer(e, k, REPLICATION_NO, true, false, now);
}

/* ---- time ---- */

static void
on_look(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	bool busy = false;

	for (int s = 0; s < SVIP_INSTANCES_MAX; s++) {
		if (failover[s] == NULL || !context_get()->core.inst[s].used)
			continue;
		go_on(s);
		ask_early(s);
		busy = busy || handover_active(&failover[s]->handover) ||
		       failover[s]->expedite.asking || context_get()->core.inst[s].handover;
	}
	if (!busy)
		ev_timer_stop(loop, w);
}

static void
look_often(void)
{
	static const double every = HANDOVER_LOOK_MS / 1000.0;

	if (ev_is_active(&look))
		return;
	ev_timer_init(&look, on_look, every, every);
	ev_timer_start(context_get()->loop, &look);
}

void
failover_refused(int s, bool refused)
{
	struct context *d = context_get();
	struct failover *f = d->set->expedite_ms > 0 ? failover_of(s) : failover[s];
	svip_ms now = clock_ms();

	/* With auto-failover, expedite-failover is one of its triggers. */
	if (f == NULL || d->set->auto_failover ||
	    !expedite_tried(&f->expedite, refused, d->set->expedite_ms, now) || !context_holds(s))
		return;
	/* A Sentinel has been told already, or fails over by itself: a second order would move the
	 * master twice. */
	if (now - f->elected < HANDOVER_MOVE_MS || (runs(s) && handover_ordered(&f->handover)) ||
	    !expedite_begin(&f->expedite, d->core.inst[s].hold_epoch, now))
		return;
	events_post(.kind = EV_GONE, .instance = s);
	log_warning(
	    "%s: the local Redis has refused connections for %lld ms: releasing the addresses",
	    d->slot[s].name, (long long)(now - f->expedite.since));
	ask_early(s);
	look_often();
}

/* ---- answers ---- */

void
failover_answer(int s, int sentinel, const struct sentinel_answer *a)
{
	const char *name = context_get()->slot[s].name;
	struct failover *f = failover[s];
	bool lost = a->fault == REPLY_NO_CONNECTION,
	     already = a->verdict == REPLICATION_IN_PROGRESS;

	if (f == NULL)
		return;
	if (a->question == SENTINEL_FAILOVER && f->cause.kind != TRIGGER_NONE &&
	    handover_ordered(&f->handover) && (lost ? a->sent : a->verdict == REPLICATION_YES))
		f->owner->requested(s, f->cause.kind, f->cause.epoch);
	handover_answer(&f->handover, sentinel, a);
	if (a->question == SENTINEL_FAILOVER &&
	    expedite_answer(&f->expedite, sentinel, a->verdict, lost, a->sent, clock_ms())) {
		if (lost || already || a->verdict == REPLICATION_YES)
			log_info("%s: Sentinel fails over%s", name, already ? " already" : "");
		else
			log_warning("%s: Sentinel does not fail over: %s; %s", name, a->text,
			    f->expedite.asking ? "it is asked again"
			                       : "its own down-after-milliseconds decides");
	}
	go_on(s);
}

bool
failover_writes(int s, bool wait, const char *text)
{
	if (failover[s] == NULL || !handover_active(&failover[s]->handover))
		return false;
	/* later answers are to renewals */
	if (wait && !failover[s]->remote && failover[s]->handover.step == HANDOVER_HOLDING_WRITES)
		notify_step(s, STEP_WRITES_WAIT, NULL);
	handover_writes(&failover[s]->handover, wait, text);
	go_on(s);
	return true;
}

void
failover_demoted(int s)
{
	if (failover[s] == NULL)
		return;
	handover_demoted(&failover[s]->handover);
	go_on(s);
}

void
failover_news(int s, int sentinel, enum sentinel_news news)
{
	struct failover *f =
	    news == NEWS_TRIES || news == NEWS_ELECTED ? failover_of(s) : failover[s];

	if (f == NULL)
		return;
	if (news == NEWS_TRIES) {
		f->tried = clock_ms();
		f->trier = sentinel;
	} else if (news == NEWS_ELECTED) {
		f->elected = clock_ms();
		f->leader = sentinel;
		f->elected_epoch = context_get()->core.inst[s].view[sentinel].epoch;
	} else if ((news == NEWS_ABORTED || news == NEWS_RESET) && sentinel == f->leader) {
		f->elected = SVIP_LONG_AGO;
	}
	handover_news(&f->handover, sentinel, news);
}

/* ---- life ---- */

bool
failover_hand_over(int s, svip_ms limit_ms, enum handover_haste haste)
{
	struct failover *f = failover_of(s);

	/* A stop adopts the handover that is running, so that it is retried if it fails. */
	if (runs(s) && haste == HANDOVER_STOPPING && !f->remote && !f->handover.dead) {
		f->cause.kind = TRIGGER_NONE;
		f->handover.haste = haste;
		f->handover.limit_ms = limit_ms;
	}
	if (f == NULL || runs(s) || (f->handover.paused && f->handover.moved == 0))
		return false;
	f->logged = 0;
	f->cause.kind = TRIGGER_NONE;
	f->remote = false;
	if (!failover_runs())
		replica_names_forget();
	local_redis_try(context_get()->redis, s); /* a permission may have been granted meanwhile */
	movers_request(s);
	handover_begin(&f->handover, limit_ms, haste, clock_ms());
	go_on(s);
	look_often();
	return true;
}

static void
cancel(int s, const char *why)
{
	if (failover[s] == NULL || !handover_active(&failover[s]->handover))
		return;
	carry_out(s, handover_cancel(&failover[s]->handover, why, clock_ms()), NULL);
	log_lines(s);
}

bool
failover_automatic(int s, const struct trigger *t, const struct failover_owner *owner)
{
	const struct core *c = &context_get()->core;
	struct failover *f = failover_of(s);

	if (f == NULL)
		return false;
	cancel(s, "the new master does not serve clients either");
	f->logged = 0;
	f->cause = *t;
	f->owner = owner;
	f->old_master = c->master[t->sentinel][s];
	f->remote = t->node != c->conf.self;
	handover_begin(&f->handover, HANDOVER_LIMIT_MS, HANDOVER_AUTO, clock_ms());
	f->handover.dead = !trigger_master_lives(t->kind);
	if (!f->handover.dead)
		movers_request(s);
	go_on(s);
	look_often();
	return true;
}

void
failover_abandon(int s, const char *why)
{
	if (runs(s) && failover[s]->cause.kind != TRIGGER_NONE &&
	    failover[s]->handover.step < HANDOVER_ASKED)
		cancel(s, why);
}

void
failover_cancel(void)
{
	for (int s = 0; s < SVIP_INSTANCES_MAX; s++)
		cancel(s, "svipd stops");
}

void
failover_forget(int s)
{
	cancel(s, "the instance was removed from the configuration");
	if (failover[s] != NULL)
		replicas_close(failover[s]->replicas);
	free(failover[s]);
	failover[s] = NULL;
	context_get()->slot[s].handover = NULL;
}

bool
failover_runs(void)
{
	for (int s = 0; s < SVIP_INSTANCES_MAX; s++) {
		if (runs(s))
			return true;
	}
	return false;
}
