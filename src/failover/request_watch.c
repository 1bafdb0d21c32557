/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Gathers the facts for failover/request.c, and shares the request with the other nodes. Must
 * send only queries: cancellation.c changes a Sentinel.
 */
#include "request_watch.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cancellation.h"
#include "cluster/liveness.h"
#include "cluster/master.h"
#include "cluster/survey.h"
#include "net/tcp_probe.h"
#include "node/heartbeat_send.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "protect/protect.h"
#include "redis/rconn.h"
#include "redis/redis_server.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "runtime/permit.h"
#include "runtime/records.h"

enum {
	TICK_MS = 50,
	/* The interval at which the request's state is sent to the other nodes. */
	TELL_MS = 200,
	/* Once a request is this old, its Sentinel is polled only every TELL_MS. */
	CALM_MS = 10000,
	PROBE_MS = 500,
	/* The leader normally reports the new master this long after a request. */
	PROMOTED_MS = 1500,
};

/*
 * The I/O state for following an instance's failover request. It is allocated with the first
 * request.
 */
struct request_watch {
	int instance;
	uint32_t id; /* of the request that the fields below are about */
	/* The chosen replica's replication id and offset, from RECORD_CHOSEN. */
	struct position chosen;
	svip_ms told, polled;
	bool listing, was_pending, noted;
	bool surveying;         /* the failover is slow, so the master and the leader are queried */
	int silences;           /* consecutive probes without an answer */
	struct tcp_probe probe; /* probes the chosen replica */
};

static ev_timer timer;

static void wake(void);

static struct request *
request_of(int instance)
{
	return &context_get()->slot[instance].tracker.request;
}

/* Returns the I/O state for the instance's present failover request, or NULL if out of memory. */
static struct request_watch *
watch_of(int instance)
{
	struct request_watch *w = master_of(instance)->request =
	    master_of(instance)->request ?: calloc(1, sizeof(*w));

	if (w != NULL && w->id != request_of(instance)->id) {
		tcp_probe_stop(&w->probe);
		survey_end(instance, SURVEY_REQUEST);
		*w = (struct request_watch){ .instance = instance,
			.id = request_of(instance)->id,
			.was_pending = w->was_pending };
	}
	return w;
}

static void
cancel(int instance, int sentinel, struct request_watch *w)
{
	const struct context *d = context_get();

	if (!cancellation_send(instance, sentinel))
		return;
	if (!w->noted)
		log_warning(
		    "%s: cancelling the failover that svipd has requested of Sentinel %s: %s",
		    d->slot[instance].name, svip_host_shown(&d->set->sentinel[sentinel]),
		    request_fault_text(request_of(instance)->fault));
	w->noted = true;
}

/* ---- the target ---- */

static void
on_probe(struct tcp_probe *p, int error)
{
	struct request_watch *w = p->ctx;

	w->silences = error != 0 && error != TCP_PROBE_UNSENT ? w->silences + 1 : 0;
	if (error != ECONNREFUSED || w->id != request_of(w->instance)->id)
		return;
	request_target(request_of(w->instance), 0, true, clock_ms());
	wake();
}

static void
check_target(int instance, int sentinel, struct request_watch *w, struct replication_candidate *c)
{
	const struct context *d = context_get();
	struct request *f = request_of(instance);
	struct svip_addr addr;

	if (c->pong_ms < TIMING_NO_REPLY_MS) /* the leader reaches it, even if this node does not */
		w->silences = 0;
	request_target(f, c->run_id, false, clock_ms());
	if (!host_names_resolve(&c->host) || !svip_host_addr(&c->host, &addr))
		return;
	if (strcmp(c->host.name, d->set->sentinel[sentinel].name) == 0)
		f->unguarded = true;
	/*
	 * Probe the chosen replica directly if Sentinel lists it as down, or is slow. Sentinel's
	 * lost connection proves nothing, because the promotion itself closes that connection.
	 */
	if (!w->probe.running &&
	    (c->down || (w->surveying && clock_ms() - w->probe.began >= PROBE_MS))) {
		w->probe.done = on_probe;
		w->probe.ctx = w;
		tcp_probe_start(&w->probe, d->loop, &addr, c->host.port, PROBE_MS);
	}
}

static void
on_replicas(int instance, int sentinel, int id, const struct redisReply *reply, svip_ms asked)
{
	static struct replication_candidate list[REPLICATION_MAX];
	struct request_watch *w = watch_of(instance);
	int n;

	if (w == NULL || w->id != (uint32_t)id)
		return;
	w->listing = false;
	if (replication_reply_candidates(reply, list, &n) != REPLY_FINE)
		return;
	for (int i = 0; i < n && i < REPLICATION_MAX; i++) {
		if (list[i].promoted)
			check_target(instance, sentinel, w, &list[i]);
	}
	if (request_of(instance)->fault != REQUEST_FINE)
		wake();
}

static void
poll_leader(int instance, int sentinel, struct request_watch *w, svip_ms now)
{
	const struct context *d = context_get();
	const struct request *f = request_of(instance);

	if (now - w->polled < (now - f->at < CALM_MS ? TICK_MS * 3 / 4 : TELL_MS))
		return;
	w->polled = now;
	sentinel_poll(d->sentinels, instance);
	if (sentinel == -1 || w->listing || f->state != REQUEST_OPEN || f->fault != REQUEST_FINE ||
	    sentinel_is_busy(d->sentinels, sentinel))
		return;
	w->listing = sentinel_ask(d->sentinels, sentinel, instance,
	                 RCONN_WORDS("SENTINEL", "REPLICAS", d->slot[instance].name), on_replicas,
	                 (int)w->id) == 0;
	sentinel_flush(d->sentinels, sentinel);
}

/* ---- the other nodes ---- */

static bool
fill_request(int instance, struct record *r)
{
	request_tell(request_of(instance), clock_ms(), &r->request);
	return request_of(instance)->state != REQUEST_NONE;
}

static bool
fill_chosen(int instance, struct record *r)
{
	const struct request_watch *w = watch_of(instance);

	if (w == NULL || w->chosen.replid == 0)
		return false;
	r->position = (struct record_position){ .epoch = request_of(instance)->epoch,
		.replid = w->chosen.replid,
		.offset = w->chosen.offset };
	return true;
}

static void
tell(int instance, struct request_watch *w, svip_ms now)
{
	w->told = now;
	records_queue(RECORD_REQUEST, instance, fill_request);
	records_queue(RECORD_CHOSEN, instance, fill_chosen);
}

void
request_watch_heard(const struct heartbeat *hb)
{
	struct records_reader r = { 0 };
	struct request_watch *w;

	if (!permit_allows(PERMIT_REQUESTED))
		return;
	while (records_next(&r, hb, RECORD_REQUEST)) {
		if (request_heard(request_of(r.instance), &r.record.request, clock_ms()))
			records_queue(RECORD_REQUEST, r.instance, fill_request);
		wake();
	}
	r = (struct records_reader){ 0 };
	while (records_next(&r, hb, RECORD_CHOSEN)) {
		const struct record_position *p = &r.record.position;

		w = request_of(r.instance)->state != REQUEST_NONE ? watch_of(r.instance) : NULL;
		if (w != NULL && w->chosen.replid == 0 && p->epoch == request_of(r.instance)->epoch)
			w->chosen = (struct position){ p->replid, p->offset };
	}
}

/* ---- the request ---- */

static bool
hears_majority(int instance, svip_ms now)
{
	const struct core *c = &context_get()->core;
	int n = 0;

	for (int k = 0; k < c->conf.n_sentinels; k++)
		n += c->inst[instance].view[k].valid &&
		     now - c->inst[instance].view[k].asked < REQUEST_SEEN_MS;
	return n >= core_majority(c);
}

/* What this node knows of the master that the failover is to replace. */
struct old_master {
	bool local;          /* it is the local Redis */
	bool answers;        /* it has just answered as a master, and is not loading */
	bool suspect;        /* it may have lost data in a restart */
	bool peer_judges;    /* it runs on another node, whose svipd is heard and is not stopping */
	bool hears_majority; /* this node has recent replies from a majority of the Sentinels */
};

/* Decides whether the old master could serve again, and whether a slow failover may go on. Pure. */
static void
judge_master(const struct old_master *m, struct request_facts *facts)
{
	/* 1. Its own node judges, because only that knows whether it has lost data in a restart. */
	if (m->peer_judges) {
		facts->master_lives = false;
		facts->can_wait = true;
		return;
	}

	/* 2. If it could serve again, clients gain from a cancellation. */
	if (m->answers && !m->suspect) {
		facts->master_lives = true;
		facts->can_wait = false;
		return;
	}

	/*
	 * 3. Another node that is cut off with the leader must not wait, although it gets no answer
	 * from the master. The nodes on the other side count on its cancelling.
	 */
	facts->master_lives = false;
	facts->can_wait = m->local || m->hears_majority;
}

static bool
has_answered_as_master(int instance, svip_ms now)
{
	const struct replication_info *info = survey_master(instance, SURVEY_REQUEST);

	if (info == NULL || now - survey_master_asked(instance) > PROBE_MS)
		return false;
	return info->master && !info->loading;
}

/* Returns true if `node`, which may be -1, is a peer that is in contact and is not stopping. */
static bool
is_active_peer(int node, svip_ms now)
{
	const struct context *d = context_get();

	if (node == -1 || node == d->set->self || d->core.peer[node].leaving)
		return false;
	return now - liveness_get_last_exchange(&d->core, node) < TIMING_NO_REPLY_MS;
}

/* Adds the facts about the old master, as long as the Sentinels still report it. */
static void
gather_master(int instance, svip_ms now, struct request_facts *facts)
{
	const struct context *d = context_get();
	const struct slot *slot = &d->slot[instance];
	struct master_view named = context_master(instance, now);
	int node = named.node == -1 ? slot->trigger.node : named.node;
	bool stops = named.me && d->phase != PHASE_RUNNING;
	const struct restart_status *restart = slot_master_restart(slot, named.me);
	struct old_master master;

	if (named.count == 0 || named.epoch != request_of(instance)->epoch)
		return;
	master = (struct old_master){ .local = named.me,
		.answers = has_answered_as_master(instance, now),
		.suspect = restart->checking || restart->stale,
		.peer_judges = is_active_peer(node, now),
		.hears_majority = hears_majority(instance, now) };
	judge_master(&master, facts);
	facts->must_move = stops || trigger_master_lives(slot->trigger.kind);
}

static void
gather(int instance, int sentinel, const struct request_watch *w, svip_ms now,
    struct request_facts *facts)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[instance];
	const struct replication_sentinel *leader;
	struct master_view named = context_master(instance, now);

	*facts = (struct request_facts){ .epoch = named.majority ? named.epoch : 0 };
	for (int j = 0; j < d->set->n_sentinels; j++)
		facts->patience_ms = max_ms(facts->patience_ms,
		    protect_longest_ms(d->slot[instance].ping[j].down_after_ms));
	if (sentinel == -1)
		return;
	facts->view = &in->view[sentinel];
	facts->ping = d->slot[instance].ping[sentinel];
	facts->stopped = sentinel_refuses(d->sentinels, sentinel);
	if (!w->surveying)
		return;
	leader = survey_sentinel(sentinel);
	facts->tilt = leader != NULL && leader->tilt;
	facts->tilt_s = leader != NULL ? leader->tilt_s : -1;
	facts->target_silent = w->silences >= TRIGGER_PROBES;
	gather_master(instance, now, facts);
}

/*
 * Records the replication offset that the new master had when it was chosen, as the first sample of
 * its offset. The sample is dated to when clients can first write: when a majority reports the new
 * master, or at its promotion with take-at = promotion.
 */
static void
note_successor(int instance, struct request_watch *w, uint64_t epoch, svip_ms now)
{
	struct context *d = context_get();
	const struct request *f = request_of(instance);

	if (f->state != REQUEST_PROMOTED || epoch <= f->epoch || w->chosen.replid == 0)
		return;
	d->slot[instance].auto_failover.promoted = (struct promoted){ epoch, w->chosen,
		d->set->take_at_promotion ? f->at : min_ms(now, f->at + PROMOTED_MS) };
	w->chosen.replid = 0;
}

static void
update_survey(int instance, struct request_watch *w, bool wanted)
{
	if (!wanted)
		survey_end(instance, SURVEY_REQUEST);
	w->surveying = wanted && (w->surveying || survey_begin(instance, SURVEY_REQUEST, NULL));
}

/*
 * Follows the instance's request: polls the leader, cancels if needed, and informs the peers.
 * Returns true if it must be called again soon.
 */
static bool
follow_request(int instance, svip_ms now)
{
	const struct context *d = context_get();
	struct request *f = request_of(instance);
	struct request_watch *w = f->state != REQUEST_NONE ? watch_of(instance) : NULL;
	struct request_facts facts;
	bool pending, open;
	int k;

	if (w == NULL || (f->state != REQUEST_OPEN && !w->was_pending && !w->surveying &&
	                     !request_pending(f, now)))
		return false;
	k = request_leader(f, &d->core);
	gather(instance, k, w, now, &facts);
	if (request_next(f, &facts, now))
		cancel(instance, k, w);
	note_successor(instance, w, facts.epoch, now);
	pending = request_pending(f, now);
	open = f->state == REQUEST_OPEN && now - f->seen < REQUEST_SEEN_MS;
	update_survey(instance, w,
	    f->state == REQUEST_OPEN && (pending || open) && now - f->at >= PROMOTED_MS);
	if (pending ? now - w->told >= TELL_MS : w->was_pending)
		tell(instance, w, now);
	/*
	 * Poll the local Redis: a restarted master may serve again now that no failover is pending.
	 */
	if (w->was_pending && !pending)
		redis_server_poll(d->redis, instance);
	w->was_pending = pending;
	if (pending || open)
		poll_leader(instance, k, w, now);
	return pending || open;
}

static void
on_follow_requests(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct context *d = context_get();
	svip_ms now = clock_ms();
	bool busy = false;

	CORE_EACH(s, &d->core) {
		busy |= follow_request(s, now);
		for (int k = 0; k < d->set->n_sentinels; k++) {
			if (!cancellation_lowered(s, k) || !cancellation_restore(s, k, now))
				continue;
			busy = true;
			if (now - d->core.inst[s].view[k].asked >= TICK_MS)
				sentinel_poll(d->sentinels, s);
		}
	}
	if (busy)
		clock_alarm_unless_set(loop, w, TICK_MS);
}

static void
wake(void)
{
	if (!ev_is_active(&timer) && !ev_is_pending(&timer))
		ev_init(&timer, on_follow_requests);
	clock_alarm(context_get()->loop, &timer, 0);
}

void
request_watch_begin(int instance, const struct failover_request *r)
{
	const struct core *c = &context_get()->core;
	svip_ms now = clock_ms();
	struct request_watch *w;

	request_begin(request_of(instance),
	    &(struct record_request){ .state = REQUEST_OPEN,
	        .id = (uint32_t)crypto_random64() | 1,
	        .leader = request_leader_id(c, r->sentinel),
	        .epoch = r->epoch,
	        .choices = r->choices,
	        .unguarded = r->unguarded },
	    now);
	w = watch_of(instance);
	if (w == NULL)
		return;
	w->chosen = r->chosen;
	w->was_pending = true;
	tell(instance, w, now);
	heartbeat_send(false);
	wake();
}

void
request_watch_replied(int instance, bool accepted)
{
	svip_ms now = clock_ms();
	struct request_watch *w = watch_of(instance);

	request_replied(request_of(instance), accepted, now);
	/* A peer that still follows an earlier request ignores this one until it has begun. */
	if (accepted && w != NULL) {
		tell(instance, w, now);
		heartbeat_send(false);
	}
	wake();
}

void
request_watch_view(int instance, int sentinel)
{
	svip_ms now = clock_ms();
	bool busy;

	if (!permit_allows(PERMIT_REQUESTED))
		return;
	busy = follow_request(instance, now);
	busy |= cancellation_restore(instance, sentinel, now);
	cancellation_end_wait(instance, sentinel, now);
	if (busy && !ev_is_active(&timer))
		wake();
}

bool
request_watch_any(void)
{
	CORE_EACH(s, &context_get()->core) {
		if (request_pending(request_of(s), clock_ms()))
			return true;
	}
	return false;
}

void
request_watch_close(int instance)
{
	if (master_of(instance)->request != NULL)
		tcp_probe_stop(&master_of(instance)->request->probe);
	free(master_of(instance)->request);
	master_of(instance)->request = NULL;
	cancellation_renumber(instance);
}
