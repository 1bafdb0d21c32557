/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The checks of doc/SAFETY.md, "What a failover can lose". They see requests, as a Sentinel does,
 * and the writes that clients have had acknowledged. They must not look into a node.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "harm.h"

/* The promise, in numbers of its own: a change of the daemon's constants must not move it. */
enum {
	AFTER_US = 1950 * MS, /* auto-failover-after, by a fast clock */
	/* Writes may be lost from so long before the master's node was last heard, and before the
	 * master last answered a majority of the Sentinels. */
	LOSS_US = 1800 * MS,
	LOSS_UNHEARD_US = 2400 * MS,
	/* With max-data-loss: */
	STRICT_US = 1650 * MS,   /* the part of those two that the bound replaces */
	UNPROVEN_US = 2500 * MS, /* beyond the bound, for the gaps between samples */
	BLOCK_US = 4500 * MS,    /* from the loss of the master until Sentinel sees a block */
	UNBLOCK_US = 3 * SECOND,
	ALONE_US = 1200 * MS,   /* until a master that is cut off takes no writes */
	DEMOTE_US = 2 * SECOND, /* for a node that hears everybody */
	PROMPT_US = 9 * SECOND, /* to replace a master: the fault, and every node's turn */
	/* The same after a leader that hangs, and Sentinels that are due. */
	OVERDUE_US = 32 * SECOND,
	/* What lasts less long may go unnoticed: */
	BEAT_US = 1100 * MS,
	PING_US = 2200 * MS, /* a ping, and a view of it */
};

static struct {
	struct host {
		uint64_t life;
		struct spell runs;     /* one svipd */
		struct spell well;     /* everything on it runs, and reaches everybody */
		struct spell informed; /* its svipd has answers from all Sentinels */
		struct spell alone, paused, ready;
		struct spell guarded; /* it serves, unchallenged, and its svipd knows that */
		struct spell serves[HOSTS_MAX];  /* and that node hears of it */
		struct spell answers[HOSTS_MAX]; /* that Sentinel's pings */
		struct spell cut[HOSTS_MAX];     /* from that Sentinel */
		struct spell others;             /* all other hosts are well without it */
		struct spell replaceable;
		struct spell blocked;  /* its Redis has priority 0 from svipd, ... */
		struct spell needless; /* ... although it is in sync */
		int had;               /* its last write, a tick ago */
		int mastered;          /* its last write while it was a master */
		bool hindered;   /* a Sentinel has been due or failing over since it was lost */
		sim_us replaced; /* at svipd's request, and it has been a master since; 0: no */
		int successor;
	} host[HOSTS_MAX];
	struct request {
		uint64_t gen; /* of that Sentinel's failover; 0: none */
		int node, master;
		enum trigger_kind kind;
		sim_us at;
		sim_us keep;      /* writes from before then must survive */
		uint32_t unready; /* a bit for each Redis that was loading, or in a full sync */
	} request[HOSTS_MAX];
	uint64_t sentinels; /* their lives, and the failovers that they have begun */
} world;

static struct {
	unsigned promotions, saved, late, blocks;
} count;

void
fail(struct sim *s, const char *format, ...)
{
	va_list ap;

	if (s->violation[0] != '\0')
		return;
	va_start(ap, format);
	vsnprintf(s->violation, sizeof(s->violation), format, ap);
	va_end(ap);
}

/* ---- a request, and its promotion ---- */

static uint32_t
unready(const struct sim *s)
{
	uint32_t set = 0;

	for (int x = 0; x < s->n_nodes; x++) {
		if (s->redis_up[x] && (!redis_ready(s, x) || s->data->redis[x].link == LINK_SYNC))
			set |= 1u << x;
	}
	return set;
}

/* When a majority of the Sentinels last had answers from it. */
static sim_us
answered(const struct sim *s, const struct host *h)
{
	sim_us latest = 0;

	for (int i = 0; i < s->n_sentinels; i++) {
		int n = 0;

		for (int j = 0; j < s->n_sentinels; j++)
			n += h->answers[j].last >= h->answers[i].last;
		if (2 * n > s->n_sentinels && h->answers[i].last > latest)
			latest = h->answers[i].last;
	}
	return latest;
}

void
harm_requested(
    struct sim *s, int x, int i, enum trigger_kind kind, const struct record_request *record)
{
	int master = s->sentinel[i].master;
	const struct host *h = &world.host[master];
	sim_us heard = h->serves[x].last - LOSS_US, unheard = answered(s, h) - LOSS_UNHEARD_US;

	world.request[i] = (struct request){ .gen = s->sentinel[i].failover_gen,
		.node = x,
		.master = master,
		.kind = kind,
		.at = s->now,
		.keep = (heard > unheard ? heard : unheard) -
		        (s->data->bound != 0 ? s->data->bound - STRICT_US : 0),
		.unready = unready(s) };
	request_begin(s, x, i, record, answered(s, h));
	if (kind == TRIGGER_HOST_DOWN && s->now - h->well.last < AFTER_US)
		fail(s, "too early: node %d replaces host %d, which was well %.3f s ago", x, master,
		    seconds(s->now - h->well.last));
}

/* Whoever has started the failover: a replica whose svipd has seen the master go on writing for
 * longer than max-data-loss, and has had time to act since, must not be chosen. */
static void
check_bound(struct sim *s, int m, int x)
{
	const struct data *d = s->data;
	const struct host *h = &world.host[m];
	const struct spell *seen = &h->serves[x];
	const struct redis *new = &d->redis[x];
	int lost = redis_lacks(s, d->redis[m].has.last, new->has.last);
	sim_us from = d->write[lost].at > seen->since ? d->write[lost].at : seen->since;

	if (lost == 0 || new->master || seen->on || s->now - seen->last < BLOCK_US ||
	    !h->others.on || h->others.since > seen->last || h->ready.since > seen->last)
		return;
	/* What a replica has loaded from an append-only file is unknown. */
	if (new->has.at.history != d->redis[m].has.at.history &&new->started + SECOND > from)
		from = new->started + SECOND;
	if (new->has.last == 0 || seen->last - from > d->bound + UNPROVEN_US)
		fail(s,
		    "beyond the bound: redis %d is chosen, and lacks %d's writes from %.3f s on", x,
		    m, seconds(d->write[lost].at));
}

void
harm_chooses(struct sim *s, int i, int x)
{
	const struct request *q = &world.request[i];
	const struct redis *new = &s->data->redis[x];

	if (s->data->bound != 0)
		check_bound(s, s->sentinel[i].master, x);
	if (q->gen == 0 || q->gen != s->sentinel[i].failover_gen)
		return;
	request_chooses(s, i, x);
	if (request_surprised(i) || !s->redis_up[x] || new->started > q->at)
		return;
	if (((q->unready & unready(s)) >> x & 1) != 0)
		fail(s, "unready: node %d has had redis %d chosen, which is %s", q->node, x,
		    new->link == LINK_SYNC ? "in a full sync" : "loading");
	/* A replica that lacks the last deletions looks like one with more data. */
	if (q->kind == TRIGGER_REDIS_RESTARTED && s->data->growth >= 0 &&
	    redis_lacks(s, new->has.last, s->data->redis[q->master].has.last) == 0)
		fail(s, "needless: node %d replaces its restarted redis by %d, which has no more",
		    q->node, x);
}

static int
count_writes(const struct data *d, const struct redis *r)
{
	int n = 0;

	for (int w = r->has.last; w != 0; w = d->write[w].parent)
		n++;
	return n;
}

/*
 * Returns true if the loss is the price of a late svipd (doc/SAFETY.md, "The price"). It started
 * within ten seconds after its Redis, only writes since then are lost, and more are kept.
 */
static bool
is_price_of_late_start(const struct data *d, const struct request *q, int x, int lost)
{
	const struct redis *old = &d->redis[q->master];
	sim_us started = world.host[q->master].runs.since;

	/* Redis gives its uptime in whole seconds. */
	return q->kind == TRIGGER_REDIS_RESTARTED && started > old->started && started <= q->at &&
	       started - old->started <= 11 * SECOND && d->write[lost].at >= old->started &&
	       count_writes(d, &d->redis[x]) > count_writes(d, old);
}

void
harm_promotes(struct sim *s, int i, int x)
{
	const struct request *q = &world.request[i];
	const struct data *d = s->data;
	const struct redis *old = &d->redis[q->master], *new = &d->redis[x];
	/* If Sentinel has demoted the master, it may have loaded a former master's data since. */
	int owed = old->master ? old->has.last : world.host[q->master].mastered;
	int lost = redis_lacks(s, owed, new->has.last);
	int gained = redis_lacks(s, new->has.last, owed);
	/* Sentinel's own failover may have promoted an empty replica, too. */
	bool saves = d->write[gained].dropped || gained == FIRST_WRITE;
	bool loses;

	if (q->gen == 0 || q->gen != s->sentinel[i].failover_gen)
		return;
	request_promotes(s, i);
	if (old->master) {
		world.host[q->master].replaced = s->now;
		world.host[q->master].successor = x;
	}
	loses = lost != 0 && !saves && d->write[lost].at < q->keep;
	if (loses && request_excuses_target(s, i))
		return;
	if (loses && is_price_of_late_start(d, q, x, lost)) {
		say(s, "EXCEPTION late start: redis %d has %d writes, redis %d has %d", x,
		    count_writes(d, new), q->master, count_writes(d, old));
		count.late++;
		return;
	}
	count.promotions++;
	count.saved += saves;
	if (loses)
		fail(s,
		    "data lost: node %d (%s) has had redis %d promoted, which lacks %d's writes "
		    "from %.3f s on",
		    q->node, trigger_word(q->kind), x, q->master, seconds(d->write[lost].at));
}

/* ---- blocks ---- */

/* A block begins only for a master that is lost and a replica beyond the bound, and it ends. */
static void
check_block(struct sim *s, int x)
{
	const struct data *d = s->data;
	const struct redis *r = &d->redis[x], *m = &d->redis[r->follows];
	struct host *h = &world.host[x];
	bool blocked = r->unblocked != 0, begins = blocked && !h->blocked.on;
	bool empty = h->had == 0 || r->has.last == 0;
	int lost = redis_lacks(s, m->has.last, h->had); /* it may have caught up in this tick */

	h->had = r->has.last;
	note(s, &h->blocked, blocked, 0);
	note(s, &h->needless,
	    blocked && h->informed.on && h->ready.on && r->link == LINK_UP &&
	        world.host[r->follows].serves[x].on && s->now - d->write[r->has.last].at < SECOND,
	    0);
	count.blocks += begins;
	if (begins && length(s, &world.host[r->follows].guarded) > UNBLOCK_US)
		fail(s, "needless block: redis %d, although its master is well", x);
	/* A master that has restarted may have lost the writes in question. */
	if (begins && !empty && m->started < m->acknowledged &&
	    r->has.at.history == m->has.at.history &&
	    (lost == 0 || m->acknowledged - d->write[lost].at < d->bound * 98 / 100))
		fail(s, "needless block: redis %d is within the bound", x);
	if (length(s, &h->needless) > UNBLOCK_US)
		fail(s, "endless block: redis %d has been in sync since %.3f s", x,
		    seconds(h->needless.since));
}

/* ---- pauses ---- */

/* No Sentinel is failing it over, or has. */
static bool
is_unchallenged(const struct sim *s, int x)
{
	for (int i = 0; i < s->n_sentinels; i++) {
		if (s->sentinel[i].get != x || (s->sentinel[i].up && s->sentinel[i].failing_over))
			return false;
	}
	return true;
}

/*
 * Returns true if that Sentinel's ping was already waiting when the present pause began, for a
 * further cut or for a restarted Redis after a cut. That pause has a limit of its own
 * (doc/SAFETY.md, "The price").
 */
static bool
is_price_of_second_pause(const struct sim *s, int x, int i)
{
	const struct host *h = &world.host[x];
	sim_us before = daemon_suspects(x) ? h->cut[i].last : h->cut[i].since - DATA_TICK_US;

	return s->sentinel[i].unanswered < before && h->cut[i].since < h->paused.since &&
	       length(s, &h->paused) <= s->down_after * 2 / 3 + 2 * DATA_TICK_US;
}

static void
check_pause(struct sim *s, int x)
{
	const struct host *h = &world.host[x];
	int down = 0;

	if (length(s, &h->paused) > s->down_after + 10 * SECOND)
		fail(s, "endless pause: redis %d, since %.3f s", x, seconds(h->paused.since));
	for (int i = 0; i < s->n_sentinels && h->paused.on && is_unchallenged(s, x); i++) {
		const struct sentinel *t = &s->sentinel[i];

		down += t->up && t->blocked && s->now - t->unanswered > s->down_after &&
		        !is_price_of_second_pause(s, x, i);
	}
	if (down >= 2 && !request_excuses_pause(s, x))
		fail(s, "the pause of redis %d, since %.3f s, makes Sentinel fail over", x,
		    seconds(h->paused.since));
}

/* ---- a master that may be replaced, or is ---- */

static void
check_former(struct sim *s, int x)
{
	const struct redis *r = &s->data->redis[x];
	struct host *h = &world.host[x];
	bool writes = r->acknowledged == s->now, named = false, agreed = true, followed = false;
	sim_us alone = length(s, &h->alone);

	/* A node that has long been silent has no position with which to replace it. */
	for (int y = 0; y < s->n_nodes; y++)
		followed |= y != x && h->serves[y].last >= h->alone.since - DATA_TICK_US;
	if (writes && followed && alone > ALONE_US && alone < patience(s) && h->runs.on &&
	    h->runs.since < h->alone.since && h->ready.since < h->alone.since &&
	    h->guarded.last >= h->alone.since - DATA_TICK_US)
		fail(s, "redis %d takes writes %.3f s after it was cut off", x, seconds(alone));
	for (int i = 0; i < s->n_sentinels; i++) {
		const struct sentinel *t = &s->sentinel[i];

		named |= t->get == x && t->changed > h->replaced;
		agreed &= t->get == h->successor && t->epoch == s->sentinel[0].epoch &&
		          !t->failing_over && s->now - t->changed > DEMOTE_US;
	}
	if (!r->master || named)
		h->replaced = 0;
	if (h->replaced == 0 || !agreed || length(s, &h->informed) < DEMOTE_US)
		return;
	if (writes && h->runs.since < h->replaced - 5 * SECOND && h->ready.since > h->replaced &&
	    length(s, &h->ready) > RETURN_US && length(s, &h->ready) < DEMOTE_US)
		fail(s, "redis %d takes writes %.3f s after it came back, though it is replaced", x,
		    seconds(length(s, &h->ready)));
	if (length(s, &h->ready) > DEMOTE_US && s->redis_master[h->successor] &&
	    length(s, &world.host[h->successor].well) > DEMOTE_US)
		fail(s, "redis %d is still a master, %.3f s after it was replaced", x,
		    seconds(s->now - h->replaced));
}

/* ---- waits ---- */

/* Host x reaches every other host but that one (-1: none). */
static bool
is_connected(const struct sim *s, int x, int but)
{
	const sim_us *stalled = s->node[x].stalled[QUERY];

	for (int y = 0; y < s->n_hosts; y++) {
		if (y != but && !both_ways(s, x, y))
			return false;
	}
	return s->now >= s->mute[x] && s->now >= stalled[TO_NODE] && s->now >= stalled[TO_SENTINEL];
}

/* The master was lost while all was well, and every replica has its data. */
static bool
is_replaceable(const struct sim *s, int m)
{
	const struct host *h = &world.host[m];
	const struct data *d = s->data;
	sim_us lost = h->ready.last;
	bool own = h->runs.on && h->runs.since < lost && is_connected(s, m, -1);
	bool dead = !s->host_up[m] && d->redis[m].started < lost;

	if (h->ready.on || !(own || dead) || !h->others.on || h->others.since > lost - 5 * SECOND)
		return false;
	for (int i = 0; i < s->n_sentinels; i++) {
		const struct sentinel *t = &s->sentinel[i];

		if (t->get != m || s->now < t->tilt_until || t->role_since > h->others.since)
			return false;
	}
	for (int x = 0; x < s->n_nodes; x++) {
		const struct redis *r = &d->redis[x];

		if (h->serves[x].last < lost - DATA_TICK_US ||
		    (x != m && (r->master || r->priority == 0 || r->linked == SIM_NEVER ||
		                   r->linked < lost - DATA_TICK_US || r->started > lost ||
		                   s->now - lost > 9 * s->down_after ||
		                   d->write[r->has.last].at < lost - 200 * MS)))
			return false;
	}
	return true;
}

static void
check_wait(struct sim *s, int m, bool news)
{
	struct host *h = &world.host[m];

	note(s, &h->replaceable, !news && is_replaceable(s, m), 0);
	h->hindered &= !h->ready.on;
	for (int i = 0; i < s->n_sentinels; i++) {
		const struct sentinel *t = &s->sentinel[i];

		h->hindered |=
		    t->up && (t->failing_over || (t->unanswered != SIM_NEVER &&
		                                     s->now - t->unanswered > s->down_after / 2));
	}
	if (length(s, &h->replaceable) > (h->hindered ? OVERDUE_US : PROMPT_US))
		fail(s, "endless wait: redis %d could have been replaced since %.3f s", m,
		    seconds(h->replaceable.since));
}

/* ---- the world ---- */

static bool
is_well(const struct sim *s, int x, int but)
{
	return is_connected(s, x, but) && (x >= s->n_sentinels || s->sentinel[x].up) &&
	       (x >= s->n_nodes || (world.host[x].runs.on && redis_ready(s, x)));
}

static void
observe(struct sim *s, int x)
{
	const struct redis *r = &s->data->redis[x];
	const struct node *n = &s->node[x];
	struct host *h = &world.host[x];
	bool master = redis_ready(s, x) && r->master, paused = s->now < r->paused_until;
	bool alone = s->host_up[x], others = true, informed = true;

	note(s, &h->runs, n->process == RUNNING && n->life == h->life, 0);
	h->life = n->life;
	if (r->master)
		h->mastered = r->has.last;
	note(s, &h->ready, redis_ready(s, x), 0);
	note(s, &h->paused, redis_ready(s, x) && paused, 0);
	note(s, &h->well, is_well(s, x, -1) && !paused, BEAT_US);
	for (int y = 0; y < s->n_hosts; y++) {
		alone &= y == x || (!reach(s, x, y) && !reach(s, y, x));
		others &= y == x || is_well(s, y, x);
		note(s, &h->serves[y],
		    master && !paused && kernel_answers(s, x) && h->runs.on &&
		        world.host[y].runs.on && both_ways(s, x, y) && s->now >= s->mute[x] &&
		        s->now >= s->mute[y],
		    BEAT_US);
	}
	for (int i = 0; i < s->n_sentinels; i++) {
		const struct sentinel *t = &s->sentinel[i];
		const struct connection *k = &n->connection[i][QUERY];

		note(s, &h->answers[i],
		    master && !paused && t->up && t->master == x && both_ways(s, i, x), PING_US);
		note(s, &h->cut[i], !both_ways(s, i, x), 0);
		informed &= t->up && both_ways(s, x, i) && k->up && k->life == t->life &&
		            s->now - k->asked_at < 100 * MS;
	}
	note(s, &h->alone, alone, 0);
	note(s, &h->others, others, 0);
	note(s, &h->informed, informed && h->runs.on, 0);
	note(s, &h->guarded, h->informed.on && h->serves[x].on && is_unchallenged(s, x), BEAT_US);
}

void
harm_tick(struct sim *s)
{
	uint64_t before = world.sentinels;

	world.sentinels = 0;
	for (int i = 0; i < s->n_sentinels; i++)
		world.sentinels += s->sentinel[i].failover_gen;
	for (int x = 0; x < s->n_nodes; x++)
		observe(s, x);
	request_tick(s);
	for (int x = 0; x < s->n_nodes; x++) {
		check_pause(s, x);
		check_block(s, x);
		check_former(s, x);
		check_wait(s, x, world.sentinels != before);
	}
}

void
harm_start(void)
{
	memset(&world, 0, sizeof(world));
	request_start();
}

void
harm_summary(void)
{
	printf(
	    "data: %u requested promotions did no harm (%u saved data that a restart had lost)\n",
	    count.promotions, count.saved);
	if (count.late > 0)
		printf("late start: %u promotions lost the writes since a restart\n", count.late);
	request_summary();
	if (count.blocks > 0)
		printf("max-data-loss: %u replicas were blocked\n", count.blocks);
}
