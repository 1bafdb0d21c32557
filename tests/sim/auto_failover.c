/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the daemon does around trigger.c: probes, and the request to Sentinel. And two checks, which
 * must not look into a node: no failover of a master that serves clients, and no second leader
 * beside one that the asking node could have heard of.
 */
#include "auto_failover.h"

#include <stdio.h>
#include <string.h>

#include "data.h"
#include "failover/trigger.h"

enum {
	TICK_US = 50 * MS,
	PROBE_US = 500 * MS,
	QUICK_US = 80 * MS, /* of a host that is known to be silent */
	/* Evidence is up to a probe and a view old, so a master may have recovered unnoticed. */
	RECOVERED_US = PROBE_US + TRIGGER_RECENT_MS * MS,
	HANGS_US = 10 * SECOND,  /* a leader that takes so long promotes nothing any more */
	OVERDUE_US = 7 * SECOND, /* after down-after */
	NEWS_US = SECOND,        /* for a connection to work again after a cut */
};

static struct agent {
	uint64_t life;
	struct trigger trigger;
	struct trigger_facts facts;
	struct attempt {
		sim_us began; /* 0: none is under way */
		enum trigger_reach result;
	} host, vip;
	bool asking;
} agent[HOSTS_MAX];

static struct {
	sim_us served[HOSTS_MAX];           /* since when; SIM_NEVER: it does not serve */
	sim_us apart[HOSTS_MAX][HOSTS_MAX]; /* when a node last could not hear a Sentinel */
	int asker[HOSTS_MAX];               /* of a Sentinel's failover, ... */
	uint64_t gen[HOSTS_MAX];            /* ... if it is still this one; 0: none */
	bool doubled;
} world;

static struct {
	unsigned requests[TRIGGER_KINDS], needless, doubled, excused;
} count;

/* ---- the checks ---- */

static bool
serves(const struct sim *s, int x)
{
	int n = 0;

	if (s->data != NULL && s->data->redis[x].acknowledged < s->now - DATA_TICK_US)
		return false;
	for (int i = 0; i < s->n_sentinels; i++)
		n += s->sentinel[i].up && s->sentinel[i].get == x && both_ways(s, i, x);
	return 2 * n > s->n_sentinels && kernel_answers(s, x) && s->redis_up[x] &&
	       s->redis_master[x] && s->node[x].link_up && s->now >= s->blind_until;
}

static bool
leads(const struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];

	return t->up && t->failing_over && !t->promoted && s->now - t->failover_began < HANGS_US;
}

static bool
was_asked(const struct sim *s, int i)
{
	return leads(s, i) && world.gen[i] == s->sentinel[i].failover_gen;
}

/* Then svipd no longer waits for Sentinel, which may begin at any moment all the same. */
static bool
is_overdue(const struct sim *s)
{
	for (int i = 0; i < s->n_sentinels; i++) {
		const struct sentinel *t = &s->sentinel[i];

		if (t->up && t->down && s->now - t->unanswered > s->down_after + OVERDUE_US)
			return true;
	}
	return false;
}

/* Node x has asked Sentinel i, and j leads a failover of the same master. */
static void
two_leaders(struct sim *s, int x, int i, int j)
{
	world.doubled = true;
	if (s->now - world.apart[x][j] < NEWS_US || is_overdue(s)) {
		count.excused++;
		return;
	}
	count.doubled++;
	snprintf(s->violation, sizeof(s->violation),
	    "two leaders: node %d has asked sentinel %d, and sentinel %d fails over too", x, i, j);
}

static void
run_watch(struct sim *s, struct event *e)
{
	bool any = false;

	for (int x = 0; x < s->n_nodes; x++) {
		const struct node *n = &s->node[x];

		if (!serves(s, x))
			world.served[x] = SIM_NEVER;
		else if (world.served[x] == SIM_NEVER)
			world.served[x] = s->now;
		for (int i = 0; i < s->n_sentinels; i++) {
			if (!both_ways(s, x, i) || !n->listening[i] ||
			    s->now < n->stalled[EVENTS][TO_NODE])
				world.apart[x][i] = s->now;
		}
	}
	/* Sentinel's own failover after a request. One that an operator forces is not svipd's. */
	for (int i = 0; i < s->n_sentinels; i++) {
		any |= was_asked(s, i);
		for (int j = 0; j < s->n_sentinels && was_asked(s, i) && !world.doubled; j++) {
			if (j != i && leads(s, j) && s->sentinel[j].down && !was_asked(s, j) &&
			    s->sentinel[j].master == s->sentinel[i].master &&
			    (s->data == NULL || !harm_excuses_rival(s, i)))
				two_leaders(s, world.asker[i], i, j);
		}
	}
	world.doubled &= any;
	queue_add(s, s->now + TICK_US, *e);
}

static void
judge_request(struct sim *s, int x, int i)
{
	int master = s->sentinel[i].get;

	if (world.served[master] != SIM_NEVER && s->now - world.served[master] > RECOVERED_US) {
		count.needless++;
		snprintf(s->violation, sizeof(s->violation),
		    "needless failover: node %d asks (%s), though node %d has served for %.1f s", x,
		    trigger_word(agent[x].trigger.kind), master,
		    (double)(s->now - world.served[master]) / SECOND);
	}
	for (int j = 0; j < s->n_sentinels; j++) {
		if (j != i && leads(s, j) && s->sentinel[j].master == master)
			two_leaders(s, x, i, j);
	}
}

/* ---- the daemon ---- */

static bool
runs(const struct sim *s, int x)
{
	return s->node[x].process == RUNNING && !s->kernel[x].frozen;
}

/* By the views, and by the events that reach the node. */
static bool
is_busy(const struct sim *s, int x)
{
	const struct node *n = &s->node[x];
	const struct instance *in = &n->core.inst[0];

	if (s->data != NULL && followup_bars_request(watch_request(s, x), kernel_ms(s, x)))
		return true;
	for (int i = 0; i < s->n_sentinels; i++) {
		const struct view *v = &in->view[i];

		if ((agent[x].trigger.hung >> i & 1) != 0)
			continue;
		if (core_fresh(&n->core, in, v, kernel_ms(s, x)) &&
		    (v->failing || v->epoch > agent[x].trigger.epoch))
			return true;
		if (s->sentinel[i].up && s->sentinel[i].failing_over &&
		    world.apart[x][i] < s->now - TICK_US)
			return true;
	}
	return false;
}

/* As the handover picks it: the first, but the one on the master's host last. */
static int
pick_sentinel(const struct sim *s, int x)
{
	const struct trigger *t = &agent[x].trigger;
	int found = -1;

	for (int i = s->n_sentinels - 1; i >= 0; i--) {
		if (trigger_may_ask(t, &s->node[x].core.inst[0].view[i], kernel_ms(s, x)) &&
		    s->node[x].ping[i].timeout_ms != FOLLOWUP_TIMEOUT_MS &&
		    (t->hung >> i & 1) == 0 && s->now >= s->sentinel[i].tilt_until &&
		    (found == -1 || i != t->node))
			found = i;
	}
	return found;
}

/* A forced failover asks for no votes, so it does not delay the other Sentinels' own. */
static void
force(struct sim *s, int i)
{
	sim_us next[HOSTS_MAX];

	for (int j = 0; j < s->n_sentinels; j++)
		next[j] = s->sentinel[j].next_failover;
	sentinel_force(s, i);
	for (int j = 0; j < s->n_sentinels; j++) {
		if (j != i)
			s->sentinel[j].next_failover = next[j];
	}
}

/* After the handover's checks. */
static void
run_request(struct sim *s, struct event *e)
{
	int x = e->a, i = e->b;
	struct agent *a = &agent[x];
	struct trigger_request r = { a->trigger.kind, x, a->trigger.epoch, kernel_ms(s, x) };
	struct sentinel *t = &s->sentinel[i];
	struct record_request record;

	if (a->life != e->gen || s->node[x].life != e->gen)
		return;
	a->asking = false;
	trigger_failed(&a->trigger, false, r.at);
	if (!runs(s, x) || r.kind == TRIGGER_NONE || a->trigger.veto != NULL || is_busy(s, x) ||
	    !t->up || !both_ways(s, x, i) || t->failing_over || t->epoch != r.epoch)
		return;
	if (s->data != NULL &&
	    (!net_answers(s, x, i) || !daemon_may_request(s, x, &a->trigger, i, &record)))
		return;
	say(s, "node %d asks sentinel %d to fail over: %s", x, i, trigger_word(r.kind));
	if (s->data != NULL && record.beside)
		say(s, "node %d expects that sentinel to choose its own host", x);
	judge_request(s, x, i);
	force(s, i);
	if (s->data != NULL)
		watch_begin(s, x, &record, t->failing_over);
	if (!t->failing_over)
		return; /* NOGOODSLAVE */
	count.requests[r.kind]++;
	if (s->data != NULL) {
		harm_requested(s, x, i, r.kind, &record);
		fault_within(s, x, i);
	}
	world.asker[i] = x;
	world.gen[i] = t->failover_gen;
	trigger_requested(&a->trigger, &r);
	for (int y = 0; y < s->n_nodes; y++) {
		r.at = kernel_ms(s, y);
		if (y != x && runs(s, y) && reach(s, x, y) && s->now >= s->mute[x])
			(void)trigger_heard(&agent[y].trigger, &r, a->trigger.futile);
	}
}

static void
forget_probes(struct agent *a)
{
	a->facts.host = a->facts.vip = (struct trigger_probe){ 0 };
	a->host = a->vip = (struct attempt){ 0 };
}

/* A connection's fate is that of its first packet. Silence shows only after the timeout. */
static void
attempt(struct sim *s, int x, struct attempt *p, struct trigger_probe *found,
    enum trigger_reach result, sim_us timeout)
{
	if (p->began != 0 && s->now - p->began < timeout)
		return;
	if (p->result == REACH_SILENT)
		trigger_probed(found, REACH_SILENT, kernel_ms(s, x) - (s->now - p->began) / MS);
	*p = (struct attempt){ s->now, result };
	if (result != REACH_SILENT)
		trigger_probed(found, result, kernel_ms(s, x));
}

static void
probe(struct sim *s, int x)
{
	struct agent *a = &agent[x];
	int master = a->trigger.node;
	bool vip = false;

	if (!a->trigger.probe || master == -1) {
		forget_probes(a);
		return;
	}
	for (int y = 0; y < s->n_nodes; y++)
		vip |= kernel_answers(s, y) && s->node[y].link_up && s->redis_up[y] &&
		       both_ways(s, x, y);
	attempt(s, x, &a->vip, &a->facts.vip, vip ? REACH_CONNECTED : REACH_SILENT, PROBE_US);
	attempt(s, x, &a->host, &a->facts.host,
	    !both_ways(s, x, master) ? REACH_SILENT
	    : s->redis_up[master]    ? REACH_CONNECTED
	                             : REACH_REFUSED,
	    a->facts.host.result == REACH_SILENT ? QUICK_US : PROBE_US);
}

static void
gather(struct sim *s, int x)
{
	const struct core *c = &s->node[x].core;
	struct agent *a = &agent[x];

	for (int i = 0; i < s->n_sentinels; i++) {
		if (!c->inst[0].view[i].valid)
			continue;
		a->facts.ping[i] = s->node[x].ping[i];
		a->facts.node[i] = c->master[i][0].name[strlen("10.0.0.")] - '0';
	}
	a->facts.redis_down = !s->redis_up[x];
	a->facts.redis_replica = s->redis_up[x] && c->inst[0].role_other && !s->redis_master[x];
	if (s->data != NULL)
		daemon_gather(s, x, &a->trigger, &a->facts);
	a->facts.busy = a->asking || is_busy(s, x);
	probe(s, x);
}

static void
run_tick(struct sim *s, struct event *e)
{
	int x = e->a, i;
	struct agent *a = &agent[x];
	uint64_t epoch = a->trigger.epoch;

	queue_add(s, s->now + draw_us(s, TICK_US, 2 * TICK_US), *e);
	if (!runs(s, x) || s->node[x].other)
		return;
	if (a->life != s->node[x].life) {
		*a = (struct agent){ .life = s->node[x].life,
			.facts = { .after_ms = 2000, .expedite_ms = 300 } };
		trigger_init(&a->trigger);
		daemon_start(x);
	}
	gather(s, x);
	trigger_next(&a->trigger, &s->node[x].core, 0, &a->facts, kernel_ms(s, x));
	if (a->trigger.epoch != epoch)
		forget_probes(a);
	if (s->data != NULL)
		daemon_guard(s, x, &a->facts);
	i = a->trigger.verdict == TRIGGER_ASK ? pick_sentinel(s, x) : -1;
	if (i == -1)
		return;
	a->asking = true;
	queue_add(s, s->now + 4 * net_delay(s, x, i),
	    (struct event){ .run = run_request, .a = x, .b = i, .gen = a->life });
}

void
auto_failover_start(struct sim *s)
{
	memset(agent, 0, sizeof(agent));
	memset(&world, 0, sizeof(world));
	/* Mostly Sentinel's default; else so short that its own failover competes. */
	s->down_after = chance(s, 0.6) ? 30 * SECOND : draw_us(s, 2 * SECOND, 7 * SECOND);
	if (s->data == NULL)
		s->end_at += s->down_after;
	else if (s->down_after < 7 * SECOND)
		s->down_after += 3 * SECOND;
	s->flap = 0; /* a Sentinel that loses PINGs for seconds cannot be told from a cut */
	for (int x = 0; x < s->n_nodes; x++) {
		world.served[x] = SIM_NEVER;
		daemon_start(x);
		queue_add(s, draw_us(s, 0, TICK_US), (struct event){ .run = run_tick, .a = x });
	}
	queue_add(s, 0, (struct event){ .run = run_watch });
}

bool
auto_failover_summary(void)
{
	unsigned all = 0;

	printf("auto-failover:");
	for (int k = 0; k < TRIGGER_KINDS; k++) {
		all += count.requests[k];
		if (count.requests[k] > 0)
			printf(" %u %s,", count.requests[k], trigger_word((enum trigger_kind)k));
	}
	printf(" %u needless, %u with two leaders (%u more behind a cut, or overdue)\n",
	    count.needless, count.doubled, count.excused);
	return all > 0;
}
