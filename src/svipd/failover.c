/* SPDX-License-Identifier: BSD-2-Clause */
/* Gathers the facts for handovers and early failovers, carries their orders out, tells people. Must
 * not decide who holds. */
#include "failover.h"

#include <ev.h>
#include <stdlib.h>
#include <string.h>

#include "events.h"
#include "expedite.h"
#include "io/clock.h"
#include "io/local_redis.h"
#include "io/log.h"
#include "io/replicas.h"
#include "io/sentinel.h"
#include "notify.h"
#include "redis.h"
#include "state.h"
#include "wire/text.h"

/* What is under way for one instance. Made when it is first needed. */
struct failover {
	struct handover handover;
	int logged; /* so many of its lines are in the log */
	struct replicas *replicas;
	struct expedite expedite;
	/* when a Sentinel was elected to fail over; SVIP_LONG_AGO: none was, or it has given up */
	svip_ms elected;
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
		failover[s]->elected = SVIP_LONG_AGO;
		state_get()->slot[s].handover = &failover[s]->handover;
	}
	return failover[s];
}

static bool
runs(int s)
{
	return failover[s] != NULL && !handover_ended(&failover[s]->handover);
}

/* ---- facts ---- */

static const char *
unfit(const struct core *c, const struct instance *in, int p, svip_ms now)
{
	const struct peer *peer = &c->peer[p];
	enum core_peer_state state = core_peer_state(c, p, now);

	return state == PEER_UNKNOWN             ? "its heartbeats are refused: svipctl why"
	       : state == PEER_SILENT            ? "its svipd is not heard"
	       : !core_peer_two_way(c, p, now)   ? "its svipd does not hear this one"
	       : peer->config == CONFIG_UNSAFE   ? "its configuration differs in the safety part"
	       : peer->leaving                   ? "its svipd is stopping"
	       : peer->maintenance               ? "maintenance is on there"
	       : peer->observe                   ? "it only observes"
	       : !in->peer[p].known              ? "it has no such instance"
	       : in->peer[p].state == CORE_FAULT ? "it is in fault"
	                                         : NULL;
}

/* The Sentinel is connected, and its last word was this node, at this epoch and not long ago. */
static bool
usable(const struct core *c, const struct instance *in, int k, uint64_t epoch, svip_ms now)
{
	const struct view *v = &in->view[k];

	return sentinel_connected(state_get()->sentinels, k) && v->valid && v->me &&
	       v->epoch == epoch && v->asked > now - c->conf.terms.lease_ms;
}

static void
gather(int s, svip_ms now, struct handover_facts *f)
{
	struct state *d = state_get();
	const struct instance *in = &d->core.inst[s];
	int holder = core_holder(&d->core, s, now);

	memset(f, 0, sizeof(*f));
	f->holds = state_holds(s);
	f->epoch = in->hold_epoch;
	f->state = text_of("%s, %s", core_state_word(in->state),
	    d->core.conf.observe ? "observe is on" : core_reason_word(in->reason));
	f->elsewhere = holder != -1 && holder != d->core.conf.self;
	if (f->elsewhere) {
		f->elsewhere_epoch = in->peer[holder].hold_epoch;
		svip_addr_text(&d->set->node[holder], false, f->elsewhere_node);
	}
	f->redis = local_redis_trouble(d->redis, s);
	f->redis_master = in->role_master;
	f->confirmations = core_confirmations(&d->core, s, now, &(uint64_t){ 0 });
	f->majority = core_majority(&d->core);
	f->n_sentinels = d->set->n_sentinels;
	f->sentinel = d->set->sentinel;
	for (int k = 0; k < f->n_sentinels; k++)
		f->usable[k] = usable(&d->core, in, k, in->hold_epoch, now) && !in->view[k].down;
	for (int p = 0; p < d->core.conf.n_nodes; p++) {
		if (p != d->core.conf.self)
			f->peer[f->n_peers++] =
			    (struct handover_peer){ d->set->node[p], unfit(&d->core, in, p, now) };
	}
}

/* ---- orders ---- */

static void
ask(int s, int sentinel, enum sentinel_question question)
{
	struct sentinel_answer unsent = { .question = question, .fault = REPLY_NO_CONNECTION };

	if (sentinel_ask(state_get()->sentinels, sentinel, s, question) != 0)
		handover_answer(&failover[s]->handover, sentinel, &unsent);
}

static void
carry_out(int s, unsigned orders)
{
	const struct svip_host *host[REPLICATION_MAX];
	const struct state *d = state_get();
	struct failover *f = failover[s];
	struct handover *h = &f->handover;

	if ((orders & HANDOVER_HOLD_WRITES) != 0)
		local_redis_hold_writes(d->redis, s, HANDOVER_PAUSE_MS);
	if ((orders & HANDOVER_GIVE_BACK) != 0)
		redis_give_writes_back(s);
	if ((orders & (HANDOVER_LOOK | HANDOVER_FAIL_OVER)) != 0 || handover_ended(h)) {
		replicas_close(f->replicas);
		f->replicas = NULL;
	}
	if ((orders & HANDOVER_LOOK) != 0) {
		for (int i = 0; i < h->n_candidates; i++)
			host[i] = &h->candidate[i].host;
		f->replicas = replicas_open(
		    d->loop, &d->set->redis_auth, host, h->n_candidates, handover_replica, h);
	}
	if ((orders & HANDOVER_ASK_INFO) != 0 && local_redis_info(d->redis, s) != 0)
		handover_info(h, NULL, clock_ms(), REPLY_NO_CONNECTION, "");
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

	for (; f->logged < f->handover.n_lines; f->logged++) {
		const struct handover_line *l = &f->handover.line[f->logged];

		log_at(l->step == HANDOVER_FAILED ? SET_LOG_WARNING : SET_LOG_NOTICE,
		    "%s: handover: %s after %lld ms: %s", state_get()->slot[s].name,
		    handover_step_word(l->step), (long long)l->after_ms, l->text);
	}
}

/* Orders first: the log may take time. */
static void
go_on(int s)
{
	static struct handover_facts facts;
	struct handover *h = &failover[s]->handover;
	const struct svip_host *announce = &state_get()->slot[s].conf->announce;
	struct svip_addr addr;
	svip_ms now = clock_ms();

	if (handover_ended(h))
		return;
	gather(s, now, &facts);
	/* Sentinel may know a replica by name that its master knows by address, or the reverse, so
	 * names are looked up. Only where `announce` is a name: without it the promoted node would
	 * not know that Sentinel means it, and the addresses would not follow. */
	if (announce->port != 0 && !svip_host_addr(announce, &addr)) {
		for (int i = 0; i < h->n_told && i < REPLICATION_MAX; i++)
			facts.nameless |= !replica_names_resolve(&h->told[i].host);
		for (int i = 0; i < h->latest.n && i < REPLICATION_MAX; i++)
			facts.nameless |= !replica_names_resolve(&h->latest.replica[i].host);
	}
	carry_out(s, handover_next(h, &facts, now));
	/* The old master is a replica now, and refuses writes by itself: none has to wait. */
	if (h->step == HANDOVER_DONE && !facts.redis_master)
		redis_give_writes_back(s);
	log_lines(s);
}

/* ---- a Redis that is gone ---- */

static void
ask_early(int s)
{
	struct state *d = state_get();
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
	if (sentinel_ask(d->sentinels, k, s, SENTINEL_FAILOVER) == 0)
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
		if (failover[s] == NULL || !state_get()->core.inst[s].used)
			continue;
		go_on(s);
		ask_early(s);
		busy = busy || runs(s) || failover[s]->expedite.asking;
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
	ev_timer_start(state_get()->loop, &look);
}

void
failover_refused(int s, bool refused)
{
	struct state *d = state_get();
	struct failover *f = d->set->expedite_ms > 0 ? failover_of(s) : failover[s];
	svip_ms now = clock_ms();

	if (f == NULL || !expedite_tried(&f->expedite, refused, d->set->expedite_ms, now) ||
	    !state_holds(s))
		return;
	/* A Sentinel has been told already, or fails over by itself: a second order would move the
	 * master twice. */
	if (now - f->elected < HANDOVER_MOVE_MS || (runs(s) && handover_ordered(&f->handover)) ||
	    !expedite_begin(&f->expedite, d->core.inst[s].hold_epoch, now))
		return;
	events_post(.kind = EV_GONE, .instance = s);
	log_warning(
	    "%s: connections to the local Redis are refused for %lld ms: it is gone, and the addresses are let go",
	    d->slot[s].name, (long long)(now - f->expedite.since));
	ask_early(s);
	look_often();
}

/* ---- answers ---- */

void
failover_answer(int s, int sentinel, const struct sentinel_answer *a)
{
	const char *name = state_get()->slot[s].name;
	struct failover *f = failover[s];
	bool lost = a->fault == REPLY_NO_CONNECTION,
	     already = a->verdict == REPLICATION_IN_PROGRESS;

	if (f == NULL)
		return;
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

void
failover_info(int s, const struct replication_info *info, enum reply_fault fault, const char *text)
{
	if (failover[s] == NULL)
		return;
	handover_info(&failover[s]->handover, info, clock_ms(), fault, text);
	go_on(s);
}

bool
failover_writes(int s, bool wait, const char *text)
{
	if (!runs(s))
		return false;
	/* later answers are to renewals */
	if (wait && failover[s]->handover.step == HANDOVER_HOLDING_WRITES)
		notify_step(s, STEP_WRITES_WAIT, NULL);
	handover_writes(&failover[s]->handover, wait, text);
	go_on(s);
	return true;
}

void
failover_news(int s, int sentinel, enum sentinel_news news)
{
	struct failover *f = state_get()->set->expedite_ms > 0 ? failover_of(s) : failover[s];

	if (f == NULL)
		return;
	if (news == NEWS_ELECTED || news == NEWS_ABORTED)
		f->elected = news == NEWS_ELECTED ? clock_ms() : SVIP_LONG_AGO;
	handover_news(&f->handover, sentinel, news);
}

/* ---- life ---- */

bool
failover_hand_over(int s, svip_ms limit_ms, enum handover_haste haste)
{
	struct failover *f = failover_of(s);

	if (f == NULL || runs(s))
		return false;
	f->logged = 0;
	if (!failover_runs())
		replica_names_forget();
	handover_begin(&f->handover, limit_ms, haste, clock_ms());
	go_on(s);
	look_often();
	return true;
}

static void
cancel(int s, const char *why)
{
	if (!runs(s))
		return;
	carry_out(s, handover_cancel(&failover[s]->handover, why, clock_ms()));
	log_lines(s);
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
	cancel(s, "the instance is taken out of the configuration");
	if (failover[s] != NULL)
		replicas_close(failover[s]->replicas);
	free(failover[s]);
	failover[s] = NULL;
	state_get()->slot[s].handover = NULL;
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
