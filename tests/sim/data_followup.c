/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the daemon does around followup.c: it polls the leader, passes the request's record between
 * the nodes, and sets failover-timeout. Sentinel answers a command at once, or not at all. Must
 * leave every decision to followup.c.
 */
#include <stdlib.h>
#include <string.h>

#include "data.h"
#include "failover/followup.h"
#include "failover/write_guard.h"

enum { TICK_US = 50 * MS, TELL_MS = 200 };

static struct watch {
	uint64_t life; /* of the process */
	struct followup request;
	struct followup_timeout timeout[HOSTS_MAX];
	svip_ms told;
	bool held, ticking;
	int selected_by; /* the Sentinel that has last chosen the local Redis, ... */
	sim_us selected; /* ... and when; 0: none, or it has given up */
} watches[HOSTS_MAX];

static void wake(struct sim *, int x);

void
watch_start(void)
{
	memset(watches, 0, sizeof(watches));
}

static struct watch *
watch_of(const struct sim *s, int x)
{
	if (watches[x].life != s->node[x].life)
		watches[x] = (struct watch){ .life = s->node[x].life };
	return &watches[x];
}

const struct followup *
watch_request(const struct sim *s, int x)
{
	return &watch_of(s, x)->request;
}

bool
watch_selected(const struct sim *s, int x)
{
	const struct watch *w = watch_of(s, x);

	return w->selected != 0 && s->now - w->selected < 5 * SECOND;
}

/* ---- the other nodes ---- */

static void tell(struct sim *, int x);

static void
run_record(struct sim *s, struct event *e)
{
	if (s->node[e->a].process != RUNNING)
		return;
	harm_told(s, e->a, e->data);
	if (followup_heard(&watch_of(s, e->a)->request, e->data, kernel_ms(s, e->a)))
		tell(s, e->a);
	wake(s, e->a);
}

static void
tell(struct sim *s, int x)
{
	struct watch *w = watch_of(s, x);

	w->told = kernel_ms(s, x);
	for (int y = 0; y < s->n_nodes; y++) {
		struct event e = { .run = run_record, .a = y };

		if (y == x || !reach(s, x, y) || s->now < s->mute[x])
			continue;
		e.data = malloc(sizeof(struct record_request));
		if (e.data == NULL)
			abort();
		followup_tell(&w->request, w->told, e.data);
		queue_add(s, s->now + net_delay(s, x, y), e);
	}
}

/* ---- the leader ---- */

static void
set_timeout(struct sim *s, int x, int i, int32_t ms)
{
	if (!net_answers(s, x, i))
		return;
	say(s, "node %d sets the failover-timeout of sentinel %d to %d ms", x, i, ms);
	harm_sets_timeout(s, x, i, ms);
	s->sentinel[i].timeout_ms = ms;
}

static void
check_target(struct sim *s, int x, int leader, svip_ms now)
{
	struct followup *f = &watch_of(s, x)->request;
	int target = pending_target(s, leader);
	struct replication_candidate listed;

	if (target == -1 || f->state != REQUEST_OPEN || !net_answers(s, x, leader))
		return;
	listed = replicas_listed(s, leader, target);
	f->beside |= target == leader;
	followup_target(
	    f, listed.run_id, listed.down && both_ways(s, x, target) && !s->redis_up[target], now);
}

/* Returns true if the request has to be looked at again soon. */
static bool
tend_request(struct sim *s, int x, svip_ms now)
{
	const struct node *n = &s->node[x];
	const struct instance *in = &n->core.inst[0];
	struct watch *w = watch_of(s, x);
	struct followup *f = &w->request;
	struct followup_facts facts;
	int leader, named;
	bool holds;

	if (f->state != REQUEST_OPEN && !w->held && !followup_holds(f, now))
		return false;
	leader = followup_leader(f, &n->core);
	named = trigger_majority(&n->core, in, now);
	facts = (struct followup_facts){ .view = &in->view[leader],
		.ping = n->ping[leader],
		.stopped = net_refuses(s, x, leader),
		.epoch = named != -1 ? in->view[named].epoch : 0,
		.patience_ms = write_guard_longest_ms((int32_t)(s->down_after / MS)) };
	if (followup_next(f, &facts, now)) {
		set_timeout(s, x, leader, FOLLOWUP_TIMEOUT_MS);
		w->timeout[leader].lowered = true;
	}
	holds = followup_holds(f, now);
	if (holds != w->held)
		say(s, "node %d %s for request %u (state %d)", x, holds ? "waits" : "stops waiting",
		    f->id, f->state);
	if (holds ? now - w->told >= TELL_MS : w->held)
		tell(s, x);
	w->held = holds;
	return holds || (f->state == REQUEST_OPEN && now - f->seen < FOLLOWUP_SEEN_MS);
}

/* Returns true while that Sentinel is seen with a lowered failover-timeout. */
static bool
tend_timeout(struct sim *s, int x, int i, svip_ms now)
{
	const struct node *n = &s->node[x];
	const struct view *v = &n->core.inst[0].view[i];
	struct watch *w = watch_of(s, x);
	bool leads =
	    w->request.state == REQUEST_OPEN && followup_leader(&w->request, &n->core) == i;
	int32_t ms = w->timeout[i].usual_ms;

	if (followup_timeout_next(&w->timeout[i], v, &n->ping[i], leads, now)) {
		for (int j = 0; j < s->n_sentinels && ms == 0; j++)
			ms = w->timeout[j].usual_ms;
		set_timeout(s, x, i, ms != 0 ? ms : FOLLOWUP_DEFAULT_TIMEOUT_MS);
	}
	return w->timeout[i].since != 0 && core_fresh(&n->core, &n->core.inst[0], v, now);
}

static void
run_tick(struct sim *s, struct event *e)
{
	int x = e->a;
	struct watch *w = watch_of(s, x);
	svip_ms now = kernel_ms(s, x);

	if (w->life != e->gen)
		return;
	if (w->request.state == REQUEST_OPEN)
		check_target(s, x, followup_leader(&w->request, &s->node[x].core), now);
	w->ticking = tend_request(s, x, now);
	for (int i = 0; i < s->n_sentinels; i++)
		w->ticking |= w->timeout[i].since != 0 && tend_timeout(s, x, i, now);
	if (!w->ticking)
		return;
	node_poll(s, x);
	queue_add(s, s->now + TICK_US, *e);
}

static void
wake(struct sim *s, int x)
{
	struct watch *w = watch_of(s, x);

	if (!w->ticking)
		queue_add(s, s->now, (struct event){ .run = run_tick, .a = x, .gen = w->life });
	w->ticking = true;
}

/* ---- what the node does and hears ---- */

void
watch_begin(struct sim *s, int x, const struct record_request *r, bool accepted)
{
	struct watch *w = watch_of(s, x);

	followup_begin(&w->request, r, kernel_ms(s, x));
	w->held = true;
	tell(s, x);
	followup_replied(&w->request, accepted, kernel_ms(s, x));
	if (accepted)
		tell(s, x);
	wake(s, x);
}

void
watch_view(struct sim *s, int x, int i)
{
	bool busy = tend_request(s, x, kernel_ms(s, x));

	if (tend_timeout(s, x, i, kernel_ms(s, x)) || busy)
		wake(s, x);
}

void
watch_news(struct sim *s, int x, int i, enum sentinel_news news, bool me)
{
	struct watch *w = watch_of(s, x);

	if (news == NEWS_SELECTED && me) {
		w->selected = s->now;
		w->selected_by = i;
	} else if (news == NEWS_ELECTED || (news == NEWS_ABORTED && i == w->selected_by)) {
		w->selected = 0;
	}
	if (followup_leader(&w->request, &s->node[x].core) == i)
		followup_news(&w->request, news, kernel_ms(s, x));
}
