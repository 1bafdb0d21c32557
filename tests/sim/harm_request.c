/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The checks of what is promised after a request: the failover is seen through or cancelled, the
 * old master acknowledges nothing meanwhile, and the leader is left as it was. They see commands,
 * records on the network and acknowledged writes. They must not look into a node.
 */
#include <stdio.h>
#include <string.h>

#include "failover/followup.h"
#include "harm.h"

/* The promise, in numbers of its own. */
enum {
	PENDING_US = 5300 * MS,   /* a failover may stay pending while one node watches it */
	CANCEL_US = 700 * MS,     /* the same once that node can see that the target is wrong */
	PROMOTION_US = 1500 * MS, /* without a second fault */
	RESTORE_US = 5 * SECOND,
	NOTICE_US = 700 * MS, /* for a poll, a record, and the pause */
	RESUME_US = 600 * MS, /* a pause for a cut is not ended, but runs out */
	SHORT_MS = 1000,      /* a failover-timeout below this lets no failover finish */
};

/* What svipd cannot prevent. doc/SAFETY.md lists them. */
enum exception {
	NO_EXCEPTION,
	TARGET_RESTARTED,
	TARGET_UNEXPECTED,
	MASTER_STARTING,
	MASTER_UNGUARDED,
	MASTER_UNTOLD,
	LEADER_UNWATCHED,
	LEADER_AWAY,
	PROMOTION_UNSEEN,
	SENTINEL_DUE,
	FAILOVER_MISTAKEN,
	TIMEOUT_STILL_LOW,
	TIMEOUT_UNKNOWN,
	EXCEPTIONS
};

static const char *const words[EXCEPTIONS] = {
	[TARGET_RESTARTED] = "target restarted",
	[TARGET_UNEXPECTED] = "target unexpected",
	[MASTER_STARTING] = "master starting",
	[MASTER_UNGUARDED] = "master unguarded",
	[MASTER_UNTOLD] = "master untold",
	[LEADER_UNWATCHED] = "leader unwatched",
	[LEADER_AWAY] = "leader away",
	[PROMOTION_UNSEEN] = "promotion unseen",
	[SENTINEL_DUE] = "sentinel due",
	[FAILOVER_MISTAKEN] = "failover mistaken",
	[TIMEOUT_STILL_LOW] = "timeout still low",
	[TIMEOUT_UNKNOWN] = "timeout unknown",
};

static struct {
	struct observer {
		uint64_t life;
		struct spell runs;
		struct spell named;              /* a majority of the Sentinels tells it so */
		sim_us named_at;                 /* when it last did, however briefly */
		struct spell reaches[HOSTS_MAX]; /* that Sentinel */
		bool saw_timeout[HOSTS_MAX];     /* that Sentinel's usual one */
	} node[HOSTS_MAX];
	struct followed {
		uint64_t gen; /* of that Sentinel's failover; 0: none */
		struct record_request record;
		int master, target; /* target -1: not chosen yet */
		uint64_t epoch;     /* that the failover would give the target */
		sim_us at, lost, promoted;
		sim_us open;       /* when it last could still replace the master */
		uint64_t replicas; /* replicas_state() at the request */
		uint64_t run_id[HOSTS_MAX];
		bool surprised;
		sim_us told[HOSTS_MAX]; /* when that node's process learned of it; 0: it has not */
		struct spell watches[HOSTS_MAX]; /* that node knows of it, and reaches the leader */
		struct spell alarmed[HOSTS_MAX]; /* it can also see that the target is wrong */
		struct spell idle[HOSTS_MAX]; /* it reaches the leader, which leads no failover */
		struct spell sighted;         /* the master's node hears one that watches */
		enum exception resumed;       /* why that node has let the master serve again */
		unsigned excused;             /* a bit for each exception that was counted */
	} request[HOSTS_MAX];
	struct setting {
		sim_us lowered; /* 0: it is not */
		int32_t usual_ms;
	} timeout[HOSTS_MAX];
} world;

static struct {
	unsigned requests, cancelled, by_peer, exceptions[EXCEPTIONS];
} count;

static void
excuse(struct sim *s, struct followed *q, enum exception e)
{
	if (q != NULL && (q->excused >> e & 1) != 0)
		return;
	if (q != NULL)
		q->excused |= 1u << e;
	say(s, "EXCEPTION %s", words[e]);
	count.exceptions[e]++;
}

static bool
is_requested(const struct sim *s, int i)
{
	return s->sentinel[i].up && world.request[i].gen != 0 &&
	       world.request[i].gen == s->sentinel[i].failover_gen;
}

static bool
is_pending(const struct sim *s, int i)
{
	return is_requested(s, i) && !s->sentinel[i].promoted;
}

/* ---- the request and its target ---- */

/* Returns a hash of all that Sentinel's choice depends on, but offsets. */
static uint64_t
replicas_state(const struct sim *s, int i)
{
	uint64_t h = replicas_selectable(s, i);

	for (int x = 0; x < s->n_nodes; x++) {
		const struct redis *r = &s->data->redis[x];

		if (x != s->sentinel[i].master)
			h = (h * 31 + (uint64_t)r->loaded) * 8 + 4 * s->redis_up[x] +
			    2 * r->master + both_ways(s, i, x);
	}
	return h;
}

void
request_begin(struct sim *s, int x, int i, const struct record_request *r, sim_us lost)
{
	struct followed *q = &world.request[i];

	*q = (struct followed){ .gen = s->sentinel[i].failover_gen,
		.record = *r,
		.master = s->sentinel[i].master,
		.target = -1,
		.epoch = s->sentinel[i].failover_epoch,
		.at = s->now,
		.open = s->now,
		.lost = lost,
		.replicas = replicas_state(s, i) };
	q->told[x] = s->now;
	for (int y = 0; y < s->n_nodes; y++)
		q->run_id[y] = s->data->redis[y].run_id;
	count.requests++;
}

void
harm_told(struct sim *s, int x, const struct record_request *r)
{
	for (struct followed *q = world.request; q < world.request + s->n_sentinels; q++) {
		if (q->record.id == r->id && r->state != REQUEST_ENDED && q->told[x] == 0)
			q->told[x] = s->now;
	}
}

static bool
was_judged(const struct followed *q, uint64_t run_id)
{
	return (followup_choice(run_id) & ~q->record.choices) == 0;
}

void
request_chooses(struct sim *s, int i, int x)
{
	struct followed *q = &world.request[i];

	q->target = x;
	q->surprised = !was_judged(q, q->run_id[x]) && q->replicas != replicas_state(s, i);
}

bool
request_surprised(int i)
{
	return world.request[i].surprised;
}

void
request_promotes(struct sim *s, int i)
{
	world.request[i].promoted = s->now;
}

/* check_pending() keeps both narrow: a node that sees the wrong target has CANCEL_US. */
bool
request_excuses_target(struct sim *s, int i)
{
	struct followed *q = &world.request[i];
	bool restarted = s->data->redis[q->target].run_id != q->run_id[q->target];

	if (restarted || q->surprised)
		excuse(s, q, restarted ? TARGET_RESTARTED : TARGET_UNEXPECTED);
	return restarted || q->surprised;
}

/* ---- no failover stays pending ---- */

/* Returns true if node x can see that the leader's target has stopped, or is not a judged one. */
static bool
sees_wrong_target(const struct sim *s, int x, int i)
{
	const struct followed *q = &world.request[i];
	struct replication_candidate listed;

	if (q->target == -1)
		return false;
	listed = replicas_listed(s, i, q->target);
	return (listed.down && !s->redis_up[q->target] && both_ways(s, x, q->target)) ||
	       (listed.run_id != 0 && !was_judged(q, listed.run_id));
}

/* Returns true if node x knows of a request that was made after the nodes had given up on q. */
static bool
has_moved_on(const struct sim *s, const struct followed *q, int x)
{
	for (struct followed *p = world.request; p < world.request + s->n_sentinels; p++) {
		if (p->gen != 0 && p->told[x] != 0 && p->at > q->at + PENDING_US)
			return true;
	}
	return false;
}

static void
check_pending(struct sim *s, int i)
{
	struct followed *q = &world.request[i];
	bool pending = is_pending(s, i), sighted = false;

	for (int x = 0; x < s->n_nodes; x++) {
		bool watches =
		    q->told[x] != 0 && world.node[x].reaches[i].on && !has_moved_on(s, q, x);

		note(s, &q->watches[x], watches && pending, 0);
		note(s, &q->idle[x], watches && !s->sentinel[i].failing_over, NOTICE_US);
		note(s, &q->alarmed[x],
		    length(s, &q->watches[x]) >= 0 && sees_wrong_target(s, x, i), 0);
		sighted |=
		    watches && (x == q->master || (reach(s, x, q->master) && s->now >= s->mute[x]));
		if (s->now < s->sentinel[i].tilt_until)
			continue;
		if (length(s, &q->watches[x]) > PENDING_US)
			fail(s, "still pending: node %d has watched sentinel %d since %.3f s", x, i,
			    seconds(q->watches[x].since));
		if (length(s, &q->alarmed[x]) > CANCEL_US &&
		    length(s, &q->watches[x]) > CANCEL_US + NOTICE_US)
			fail(s,
			    "not cancelled: node %d has seen since %.3f s that redis %d is wrong",
			    x, seconds(q->alarmed[x].since), q->target);
	}
	note(s, &q->sighted, sighted && world.node[q->master].runs.on, NOTICE_US);
}

/* ---- the old master acknowledges nothing ---- */

/* Returns true from the request until it is aborted, or a majority names a newer master. */
static bool
may_replace(const struct sim *s, int i)
{
	const struct followed *q = &world.request[i];
	int newer = 0;

	for (int j = 0; j < s->n_sentinels; j++)
		newer += s->sentinel[j].epoch > q->record.epoch;
	return 2 * newer <= s->n_sentinels &&
	       (is_pending(s, i) || (q->promoted != 0 && s->sentinel[i].epoch == q->epoch));
}

/* Returns true if some node has watched the leader from the request on, and so could cancel. */
static bool
was_watched(const struct sim *s, const struct followed *q)
{
	for (int x = 0; x < s->n_nodes; x++) {
		if (q->watches[x].on && q->watches[x].since < q->at + 4 * DATA_TICK_US)
			return true;
	}
	return false;
}

static enum exception
why_it_writes(const struct sim *s, int i)
{
	const struct followed *q = &world.request[i];
	const struct observer *o = &world.node[q->master];
	sim_us told = q->told[q->master],
	       sighted = q->sighted.last > q->at ? q->sighted.last : q->at;
	/* The nodes have expected that the leader chooses its own host, or have seen it. */
	bool beside = q->target == i && (q->record.beside || q->sighted.last > q->at + NOTICE_US);
	bool named = o->named.on || (o->named_at > q->at && s->now - o->named_at <= RESUME_US);

	if (q->promoted != 0 && q->promoted < sighted)
		sighted = q->promoted;
	if (s->now - s->data->redis[q->master].loaded <= RETURN_US)
		return MASTER_STARTING;
	if (!o->runs.on || o->named.last < o->runs.since)
		return MASTER_UNGUARDED;
	if (length(s, &q->watches[q->master]) > NOTICE_US)
		return NO_EXCEPTION;
	if (q->resumed != NO_EXCEPTION)
		return q->resumed;
	if (length(s, &q->sighted) > NOTICE_US && q->promoted == 0)
		return NO_EXCEPTION;
	if (told == 0 || s->now - told <= RETURN_US)
		return named || o->runs.since > q->lost || s->now - q->lost > patience(s)
		           ? MASTER_UNTOLD
		           : NO_EXCEPTION;
	if (beside || (q->promoted != 0 && q->sighted.last > q->promoted + NOTICE_US))
		return s->now - sighted > patience(s) ? LEADER_AWAY : NO_EXCEPTION;
	if (q->promoted != 0)
		return PROMOTION_UNSEEN;
	return s->now - q->at > PENDING_US && !was_watched(s, q) ? LEADER_UNWATCHED : NO_EXCEPTION;
}

static void
check_writes(struct sim *s, int i)
{
	struct followed *q = &world.request[i];
	enum exception e;

	if (!may_replace(s, i))
		return;
	q->open = s->now;
	if (s->data->redis[q->master].acknowledged != s->now)
		return;
	e = why_it_writes(s, i);
	if (e >= MASTER_UNTOLD)
		q->resumed = e;
	if (e != NO_EXCEPTION)
		excuse(s, q, e);
	else
		fail(s,
		    "redis %d takes writes, though sentinel %d was asked at %.3f s to replace it",
		    q->master, i, seconds(q->at));
}

bool
request_excuses_pause(struct sim *s, int x)
{
	bool heard_event = s->node[x].core.inst[0].writes_until > kernel_ms(s, x);

	for (struct followed *q = world.request; q < world.request + s->n_sentinels; q++) {
		if (q->gen != 0 && q->master == x && (q->told[x] != 0 || heard_event) &&
		    s->down_after < 2 * PENDING_US &&
		    s->now - s->down_after < q->open + PENDING_US) {
			excuse(s, q, SENTINEL_DUE);
			return true;
		}
	}
	return false;
}

bool
harm_excuses_rival(struct sim *s, int i)
{
	bool delayed = s->now - world.request[i].at > PROMOTION_US;

	if (delayed)
		excuse(s, &world.request[i], SENTINEL_DUE);
	return delayed;
}

/* ---- the leader's failover-timeout ---- */

void
harm_sets_timeout(struct sim *s, int x, int i, int32_t ms)
{
	const struct sentinel *t = &s->sentinel[i];
	struct followed *q = &world.request[i];
	struct setting *set = &world.timeout[i];

	if (ms < SHORT_MS && t->failing_over && !is_requested(s, i)) {
		/* Sentinel does not tell one forced failover from the next. */
		if (t->forced && q->told[x] != 0 && q->idle[x].last < q->told[x])
			excuse(s, q, FAILOVER_MISTAKEN);
		else
			fail(s,
			    "node %d cancels a failover of sentinel %d that no node has requested",
			    x, i);
	}
	if (ms < SHORT_MS && set->lowered == 0) {
		*set = (struct setting){ s->now, t->timeout_ms };
		count.by_peer += is_pending(s, i) && q->told[x] != q->at;
	}
	if (ms < SHORT_MS)
		return;
	set->lowered = 0;
	if (ms != set->usual_ms && !world.node[x].saw_timeout[i])
		excuse(s, NULL, TIMEOUT_UNKNOWN);
	else if (ms != set->usual_ms)
		fail(s, "node %d leaves sentinel %d with a failover-timeout of %d ms, not %d", x, i,
		    ms, set->usual_ms);
	/* A node that has seen the first value may now take the second for the usual one. */
	for (int y = 0; y < s->n_nodes && ms != set->usual_ms; y++)
		world.node[y].saw_timeout[i] = false;
}

void
harm_times_out(struct sim *s, int i)
{
	if (world.timeout[i].lowered == 0)
		return;
	if (is_requested(s, i))
		count.cancelled++;
	else if (s->sentinel[i].failover_began >= world.timeout[i].lowered)
		excuse(s, NULL, TIMEOUT_STILL_LOW);
}

static void
check_timeout(struct sim *s, int i)
{
	sim_us lowered = world.timeout[i].lowered;

	for (int x = 0; x < s->n_nodes && lowered != 0 && s->now - lowered > RESTORE_US; x++) {
		if (length(s, &world.node[x].reaches[i]) > RESTORE_US)
			fail(s,
			    "not restored: the failover-timeout of sentinel %d is low since %.3f s",
			    i, seconds(lowered));
	}
}

/* ---- the world ---- */

static void
observe(struct sim *s, int x)
{
	struct observer *o = &world.node[x];
	int naming = 0;

	if (o->life != s->node[x].life) {
		*o = (struct observer){ .life = s->node[x].life };
		for (int i = 0; i < s->n_sentinels; i++)
			world.request[i].told[x] = 0;
	}
	note(s, &o->runs, s->node[x].process == RUNNING, 0);
	for (int i = 0; i < s->n_sentinels; i++) {
		note(s, &o->reaches[i],
		    net_answers(s, x, i) &&
		        s->now - s->node[x].connection[i][QUERY].asked_at < 100 * MS,
		    0);
		naming += o->reaches[i].on && s->sentinel[i].get == x;
		o->saw_timeout[i] |=
		    length(s, &o->reaches[i]) > NOTICE_US && world.timeout[i].lowered == 0;
	}
	note(s, &o->named, 2 * naming > s->n_sentinels, NOTICE_US);
	if (o->named.on)
		o->named_at = s->now;
}

void
request_tick(struct sim *s)
{
	for (int x = 0; x < s->n_nodes; x++)
		observe(s, x);
	for (int i = 0; i < s->n_sentinels; i++) {
		check_timeout(s, i);
		if (world.request[i].gen == 0)
			continue;
		check_pending(s, i);
		check_writes(s, i);
	}
}

void
request_start(void)
{
	memset(&world, 0, sizeof(world));
}

void
request_summary(void)
{
	printf("requests: %u, %u cancelled (%u by another node); exceptions:", count.requests,
	    count.cancelled, count.by_peer);
	for (int e = NO_EXCEPTION + 1; e < EXCEPTIONS; e++)
		printf(" %u %s%s", count.exceptions[e], words[e], e + 1 < EXCEPTIONS ? "," : "\n");
}
