/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends a survey's queries to the Sentinels, and keeps the answers. Must not ask a Sentinel that is
 * busy, because the same connection renews the leases.
 */
#include "survey_in.h"

#include <string.h>

#include "os/clock.h"
#include "os/crypto.h"
#include "redis/sentinel.h"
#include "runtime/context.h"
#include "wire/hiredis_codec.h"

enum {
	/* The interval of SENTINEL REPLICAS during a failover, restart check or demotion. */
	LIST_EVERY_MS = 50,
	STATE_EVERY_MS = 5000,
};

static struct surveyed_state state[SVIP_SENTINELS_MAX];

const struct surveyed_state *
survey_state(int sentinel)
{
	return &state[sentinel];
}

static enum reply_fault
read_replicas(struct surveyed_sentinel *to, const struct redisReply *reply)
{
	struct survey_sentinel *f = &to->facts;
	enum reply_fault fault = replication_reply_candidates(reply, f->replica, &f->n_replicas);

	reply_text(reply, fault, f->refusal);
	f->too_many = f->n_replicas > REPLICATION_MAX || reply_is_too_large(reply);
	if (f->n_replicas > REPLICATION_MAX)
		f->n_replicas = REPLICATION_MAX;
	if (fault == REPLY_FINE)
		replication_reply_count(reply, &to->listed, &f->dead);
	return fault;
}

static void
on_sentinel(int instance, int sentinel, int question, const struct redisReply *reply, svip_ms asked)
{
	struct surveyed_sentinel *to = master_of(instance)->survey != NULL
	                                   ? &master_of(instance)->survey->sentinel[sentinel]
	                                   : NULL;
	enum reply_fault fault = REPLY_FINE;

	if (to == NULL || to->asked[question].sent == 0 || asked < to->asked[question].sent)
		return;
	if (reply == NULL) { /* no reply: repeat the query on the next connection */
		to->asked[question].sent = to->asked[question].finished;
		return;
	}
	switch ((enum question)question) {
	case ASK_MASTER:
		fault = readiness_reply_monitor(reply, &to->facts.monitor);
		break;
	case ASK_REPLICAS:
		fault = read_replicas(to, reply);
		break;
	case ASK_SENTINELS:
		fault = readiness_reply_voters(reply, &to->voters);
		to->too_many_voters = reply_is_too_large(reply);
		break;
	case ASK_CKQUORUM:
		to->facts.no_quorum[0] = '\0';
		if (replication_reply_verdict(reply) != REPLICATION_YES)
			reply_text(reply, REPLY_ERROR, to->facts.no_quorum);
		break;
	case ASK_HIDDEN:
		fault = replication_reply_hidden(reply, &to->facts.hidden);
		break;
	case QUESTIONS:
		return;
	}
	survey_finish(master_of(instance)->survey, &to->asked[question], fault == REPLY_FINE);
	/* Only an urgent survey ticks at once, and the periodic check must not end before this. */
	if ((question == ASK_REPLICAS || question == ASK_HIDDEN) &&
	    survey_get_start(master_of(instance)->survey, URGENT) == 0)
		survey_ask_replicas(master_of(instance)->survey, to, clock_ms());
}

/* Needs no lookup, because shared Sentinels may monitor many masters with names. */
static bool
is_on_known_host(const struct settings *set, const struct svip_host *host)
{
	for (int k = 0; k < set->n_sentinels; k++) {
		if (!svip_host_addr(host, &(struct svip_addr){ 0 }) &&
		    strcmp(set->sentinel[k].name, host->name) == 0)
			return true;
	}
	return svip_host_loopback(host) || master_view_node(set, host) != -1;
}

/* Returns true if the master is no instance, but has the host and port that one could have. */
static bool
is_foreign(const struct replication_master *m)
{
	const struct settings *set = context_get()->set;

	if (!is_on_known_host(set, &m->host) ||
	    core_find(&context_get()->core, crypto_id64(m->name), 0) != -1)
		return false;
	for (int i = 0; i < set->n_instances; i++) {
		if (set->instance[i].redis.port == m->host.port)
			return true;
	}
	return false;
}

/*
 * A Sentinel repeats a refused hello message at each of its ten ticks a second. That tells it from
 * an application that asks for a forbidden channel now and then.
 */
static void
count_denied_channels(struct surveyed_state *s, svip_ms asked)
{
	enum { LEAST_MS = 900, DENIED_EVERY_MS = 250 };
	svip_ms elapsed_ms = asked - s->counted;

	if (s->counted != 0 && elapsed_ms < LEAST_MS)
		return;
	s->refuses_hellos = s->counted != 0 && s->info.needs_direct_hellos &&
	                    s->info.denied_channels >=
	                        s->denied_channels + (uint64_t)(elapsed_ms / DENIED_EVERY_MS);
	s->denied_channels = s->info.denied_channels;
	s->counted = asked;
}

static void
on_state(int instance, int sentinel, int unused, const struct redisReply *reply, svip_ms asked)
{
	if (reply == NULL) {
		state[sentinel].asked.sent = state[sentinel].asked.finished;
		return;
	}
	(void)replication_reply_sentinel(reply, "", &state[sentinel].info);
	count_denied_channels(&state[sentinel], asked);
	state[sentinel].has_foreign = replication_reply_other_master(
	    reply, context_get()->set->n_instances, is_foreign, &state[sentinel].foreign);
	if (replication_reply_forbidden(reply))
		state[sentinel].denied = clock_ms() + RCONN_DENIED_MS;
	state[sentinel].asked.finished = state[sentinel].asked.sent;
	if (master_of(instance)->survey != NULL)
		survey_finish(master_of(instance)->survey, &state[sentinel].asked, true);
}

static void
ask(struct surveyor *v, int sentinel, enum question question, unsigned users, svip_ms now)
{
	static const char *const words[QUESTIONS] = { [ASK_MASTER] = "MASTER",
		[ASK_REPLICAS] = "REPLICAS",
		[ASK_SENTINELS] = "SENTINELS",
		[ASK_CKQUORUM] = "CKQUORUM",
		[ASK_HIDDEN] = "INFO-CACHE" };
	const struct context *d = context_get();
	struct query *q = &v->sentinel[sentinel].asked[question];
	svip_ms every_ms = question == ASK_REPLICAS && survey_get_start(v, URGENT) != 0
	                       ? survey_stretch_ms(LIST_EVERY_MS)
	                   : survey_get_start(v, users & REPEATING) != 0 ? SENTINEL_EVERY_MS
	                                                                 : 0;

	if (survey_is_due(q, survey_get_start(v, users), every_ms, now) &&
	    sentinel_ask(d->sentinels, sentinel, v->instance,
	        RCONN_WORDS("SENTINEL", words[question], d->slot[v->instance].name), on_sentinel,
	        (int)question) == 0)
		q->sent = now;
}

void
survey_ask_sentinel(struct surveyor *v, int sentinel, svip_ms now)
{
	const struct context *d = context_get();
	const struct surveyed_sentinel *s = &v->sentinel[sentinel];
	svip_ms since = survey_get_start(v, REPEATING);

	if (!core_fresh(&d->core, &d->core.inst[v->instance],
	        &d->core.inst[v->instance].view[sentinel], now) ||
	    sentinel_is_busy(d->sentinels, sentinel))
		return;
	if (now >= state[sentinel].denied &&
	    survey_is_due(&state[sentinel].asked, max_ms(since, 1),
	        since != 0 ? SENTINEL_EVERY_MS : STATE_EVERY_MS, now) &&
	    sentinel_ask(d->sentinels, sentinel, v->instance, RCONN_WORDS("INFO"), on_state, 0) ==
	        0)
		state[sentinel].asked.sent = now;
	ask(v, sentinel, ASK_CKQUORUM, 1 << SURVEY_WAIT | 1 << SURVEY_FAILOVER, now);
	ask(v, sentinel, ASK_MASTER, ALL, now);
	ask(v, sentinel, ASK_REPLICAS, ALL, now);
	ask(v, sentinel, ASK_SENTINELS, ALL & ~URGENT, now);
	if (s->asked[ASK_REPLICAS].good && s->facts.monitor.replicas > s->listed)
		ask(v, sentinel, ASK_HIDDEN, ALL, now);
	sentinel_flush(d->sentinels, sentinel);
	survey_ask_replicas(v, s, now);
}

void
survey_forget_states(void)
{
	memset(state, 0, sizeof(state));
}

void
survey_retry_states(void)
{
	for (int k = 0; k < SVIP_SENTINELS_MAX; k++)
		state[k].denied = 0;
}
