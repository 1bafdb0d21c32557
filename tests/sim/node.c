/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the daemon does around the core: feeds it events with its own clock's time, carries out its
 * actions in the daemon's order, arms the timer, polls, sends heartbeats. Decides nothing. What
 * comes while a process is paused waits until it goes on.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim.h"

enum { BEAT_MS = 500, DATAGRAM = 1, POSTED = 2, LOOK = 3 };

static const uint64_t id = 4711;

static svip_ms
poll_ms(const struct sim *s)
{
	return s->lease_ms / 5;
}

static struct svip_host
redis_of(int x)
{
	struct svip_host h = { .port = 6379 };

	snprintf(h.name, sizeof(h.name), "10.0.0.%d", x);
	return h;
}

/* ---- out ---- */

/* A release that knows nothing of consent neither says nor hears of it. */
static void
forget_consent(const struct node *n, struct heartbeat *hb)
{
	int kept = 0;

	for (int i = 0; n->old_release && i < hb->n_instances; i++) {
		if (hb->instance[i].id == id)
			hb->instance[kept++] = hb->instance[i];
	}
	if (n->old_release)
		hb->n_instances = kept;
}

static void
send_heartbeats(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	svip_ms ms = kernel_ms(s, x);
	struct heartbeat hb;
	uint8_t bytes[HB_SIZE_MAX];
	size_t len;

	core_heartbeat(&n->core, 0, ms, (uint64_t)ms * 1000, &hb);
	forget_consent(n, &hb);
	len = hb_encode(&hb, 1, bytes, sizeof(bytes));
	for (int y = 0; y < s->n_nodes; y++) {
		for (int k = 0; y != x && k < 2; k++) /* by multicast and by unicast */
			net_datagram(s, x, y, bytes, len);
	}
	if (s->now < s->calm_at && s->mute[x] < n->mute_next)
		s->mute[x] = n->mute_next;
}

static void
ask(struct sim *s, int x, int i)
{
	struct connection *k = &s->node[x].connection[i][QUERY];
	struct message m = { .kind = QUESTION, .node = x, .sentinel = i, .connection = QUERY };

	if (!k->up || k->asked >= 12)
		return;
	if (k->asked++ == 0)
		k->asked_at = s->now;
	m.view.asked = kernel_ms(s, x);
	net_send(s, TO_SENTINEL, &m);
}

static void
ask_redis(struct sim *s, int x)
{
	node_post(s, x,
	    &(struct core_event){ .kind = EV_ROLE,
	        .asked = kernel_ms(s, x),
	        .yes = s->redis_up[x] && s->redis_master[x],
	        .error = s->redis_up[x] || chance(s, 0.5) ? 0 : EAGAIN });
}

static void
announce(struct sim *s, int x)
{
	const struct instance *in = &s->node[x].core.inst[0];

	if (in->kernel != KERNEL_HELD || kernel_ms(s, x) >= in->lease_end)
		return; /* as the daemon looks before each frame */
	say(s, "node %d announces", x);
	for (int y = 0; y < s->n_nodes; y++) {
		if (y != x && kernel_answers(s, y) && s->violation[0] == '\0' && !s->beyond &&
		    s->now > s->kernel[x].excused_until && s->now > s->kernel[y].excused_until)
			snprintf(s->violation, sizeof(s->violation),
			    "host %d announces what host %d has", x, y);
	}
}

static enum basis
basis(const struct instance *in, svip_ms until)
{
	if (in->kernel == KERNEL_REMOVING || until > in->lease_end)
		return BY_UNKNOWN;
	return in->take_reason == WHY_ALL_GRANTED ? BY_PROMOTION
	       : core_by_consent(in)              ? BY_CONSENT
	                                          : BY_LEASE;
}

static void
carry_out(struct sim *s, int x, const struct core_action *a)
{
	struct node *n = &s->node[x];

	trace(s, (uint64_t)x << 56 ^ (uint64_t)a->kind << 48 ^ (uint64_t)a->reason << 40 ^
	             (uint64_t)a->until);
	switch ((enum core_action_kind)a->kind) {
	case ACT_HOLD:
		hands_hold(
		    s, x, n->core.inst[0].hold_epoch, a->until, basis(&n->core.inst[0], a->until));
		s->kept += n->was_early && !n->core.inst[0].consent.holds;
		n->was_early = n->core.inst[0].consent.holds;
		return;
	case ACT_DROP:
		n->was_early = false;
		hands_drop(s, x);
		return;
	case ACT_ANNOUNCE:
		announce(s, x);
		return;
	case ACT_POLL:
		n->poll = true;
		return;
	case ACT_SEND:
		n->send = true;
		return;
	case ACT_STATE:
		say(s, "node %d: %s -> %s, %s", x, core_state_word((enum core_state)a->from),
		    core_state_word((enum core_state)a->to),
		    core_reason_word((enum core_reason)a->reason));
		s->early += a->to == CORE_MASTER &&
		            (a->reason == WHY_ALL_GRANTED || a->reason == WHY_CONSENT);
		s->by_yield += a->to == CORE_MASTER && a->reason == WHY_ALL_YIELDED;
		return;
	case ACT_WRITES: /* Redis does it, mostly */
		if (a->until > kernel_ms(s, x) && s->redis_up[x])
			node_post(s, x,
			    &(struct core_event){ .kind = EV_WRITES, .yes = !chance(s, 0.2) });
		return;
	case ACT_QUORUM:
		if (n->early)
			net_send(s, TO_SENTINEL,
			    &(struct message){ .kind = REACHES,
			        .node = x,
			        .sentinel = n->asked[a->sentinel],
			        .connection = QUERY });
		return;
	case ACT_VOID:
		say(s, "node %d: promise void", x);
		return;
	}
}

static struct core_actions out[HOSTS_MAX];

/* The node that was yielded to relies on the promise for at least a lease. */
static void
check_void(struct sim *s, int x, svip_ms ms)
{
	const struct node *n = &s->node[x];

	if (ms - n->promised < n->core.conf.terms.lease_ms && s->violation[0] == '\0')
		snprintf(s->violation, sizeof(s->violation),
		    "host %d withdraws its promise after only %lld ms", x,
		    (long long)(ms - n->promised));
}

static void
step(struct sim *s, int x, const struct core_event *ev)
{
	svip_ms ms = kernel_ms(s, x), told = s->kernel[x].until;
	const struct instance *in = &s->node[x].core.inst[0];
	uint64_t floor_before = in->floor;

	out[x].n = s->node[x].next_action = 0;
	core_step(&s->node[x].core, ev, ms, (uint64_t)ms * 1000, &out[x]);
	for (int i = 0; i < out[x].n; i++) {
		const struct core_action *a = &out[x].a[i];

		if (a->kind == ACT_HOLD)
			told = a->until;
		if (a->kind == ACT_ANNOUNCE && told <= ms && s->violation[0] == '\0')
			snprintf(s->violation, sizeof(s->violation),
			    "host %d announces without a lease", x);
		if (a->kind == ACT_VOID)
			check_void(s, x, ms);
	}
	if (in->floor != 0 && in->floor != floor_before)
		s->node[x].promised = ms;
}

/* Promises are in memory alone: a node that has just made one may be killed. */
static void
look_for_word(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	const struct instance *in = &n->core.inst[0];
	uint64_t word = in->yield_id ^ in->consent.given;

	if (word != n->word && word != 0 && s->forget > 0 && chance(s, s->forget))
		fault_forget(s, x);
	n->word = word;
}

static void run_timer(struct sim *, struct event *);

static void
flush(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	sim_us due;

	if (n->process == ENDED || s->violation[0] != '\0') /* a broken core may poll without end */
		return;
	names_store(s, x);
	if (n->send) {
		n->send = false;
		send_heartbeats(s, x);
		look_for_word(s, x);
	}
	if (n->poll) {
		n->poll = false;
		for (int i = 0; i < n->n_asked; i++)
			ask(s, x, n->asked[i]);
		ask_redis(s, x);
	}
	due = kernel_when(s, x, core_deadline(&n->core));
	if (due >= n->armed)
		return;
	n->armed = due;
	due += chance(s, 0.02) ? draw_us(s, 0, n->guard_ms * MS / 4) : draw_us(s, 0, 200);
	queue_add(s, due, (struct event){ .run = run_timer, .a = x, .gen = n->life });
}

static void
keep(struct sim *s, struct event e)
{
	struct node *n = &s->node[e.a];

	if (n->n_inbox == n->inbox_max) {
		n->inbox_max = n->inbox_max * 2 + 16;
		n->inbox = realloc(n->inbox, (size_t)n->inbox_max * sizeof(*n->inbox));
		if (n->inbox == NULL)
			abort();
	}
	n->inbox[n->n_inbox++] = e;
}

/* The rest of a turn, as the daemon does it: the decisions in their order, then the kernel's
 * answers to them, then everything that may wait. A process that is stopped meanwhile goes on where
 * it was, without a look at the time. */
static void
go_on(struct sim *s, int x)
{
	struct node *n = &s->node[x];

	for (;;) {
		bool calls = n->order.call != CALL_NONE, acts = n->next_action < out[x].n;

		if (!calls && !acts && n->n_results == 0)
			break;
		if (n->trap.calls != 0 && fault_trap(s, x))
			return;
		if (calls) {
			hands_call(s, x);
		} else if (acts) {
			carry_out(s, x, &out[x].a[n->next_action++]);
		} else {
			struct core_event ev = n->result[0];

			memmove(&n->result[0], &n->result[1], (size_t)--n->n_results * sizeof(ev));
			step(s, x, &ev);
		}
	}
	n->in_turn = false;
	flush(s, x);
}

void
node_post(struct sim *s, int x, const struct core_event *ev)
{
	struct node *n = &s->node[x];

	if (n->process == ENDED)
		return;
	if (n->process == STOPPED) {
		struct event e = { .a = x, .b = POSTED, .data = malloc(sizeof(*ev)) };

		if (e.data == NULL)
			abort();
		memcpy(e.data, ev, sizeof(*ev));
		keep(s, e);
		return;
	}
	if (n->in_turn) {
		if (n->n_results == 16)
			abort();
		n->result[n->n_results++] = *ev;
		return;
	}
	n->last_turn = kernel_ms(s, x);
	n->in_turn = true;
	step(s, x, ev);
	go_on(s, x);
}

/* ---- in ---- */

/* The core's index of the Sentinel; -1: not asked. */
static int
index_of(const struct node *n, int sentinel)
{
	for (int k = 0; k < n->n_asked; k++) {
		if (n->asked[k] == sentinel)
			return k;
	}
	return -1;
}

bool
node_asks(const struct sim *s, int x, int sentinel)
{
	return index_of(&s->node[x], sentinel) != -1;
}

void
node_look(struct sim *s, int x)
{
	struct node *n = &s->node[x];

	if (n->process == STOPPED) {
		keep(s, (struct event){ .a = x, .b = LOOK });
	} else if (n->there && !s->kernel[x].there) {
		n->there = false;
		node_post(s, x, &(struct core_event){ .kind = EV_LOST });
	}
}

void
node_session(struct sim *s, int x, int i)
{
	int k = index_of(&s->node[x], i);

	if (k == -1)
		return;
	node_post(s, x, &(struct core_event){ .kind = EV_SESSION, .sentinel = k });
	if (s->node[x].listening[i])
		node_post(s, x, &(struct core_event){ .kind = EV_LISTENING, .sentinel = k });
}

/* As sentinel_poll.c counts it: a clock may be slewed by a tenth. */
static svip_ms
alive(struct sim *s, int x, struct connection *k, svip_ms role_ms)
{
	svip_ms since = kernel_ms(s, x) - role_ms + role_ms / 8;

	if (since < k->alive)
		k->alive = since;
	return k->alive;
}

/* Are there older events on their way? */
static void
prove(struct sim *s, int x, int i)
{
	const struct node *n = &s->node[x];
	const struct evidence *e = &n->core.inst[0].evidence[index_of(n, i)];

	if (e->down < e->since && e->since != SVIP_NEVER && n->listening[i])
		net_send(s, TO_SENTINEL,
		    &(struct message){ .kind = PING,
		        .node = x,
		        .sentinel = i,
		        .connection = EVENTS,
		        .asked = kernel_ms(s, x) });
}

static void
receive_message(struct sim *s, const struct message *m)
{
	int x = m->node, i = m->sentinel;
	struct node *n = &s->node[x];
	struct connection before = { .alive = SVIP_NEVER };
	struct core_event ev = {
		.sentinel = index_of(n, i), .view = m->view, .news = m->news, .to = redis_of(m->to)
	};

	if (ev.sentinel == -1)
		return;

	switch (m->kind) {
	case QUESTION:
	case PING:
		return;
	case ANSWER:
		if (!n->connection[i][QUERY].known) {
			if (m->late)
				return;
			n->connection[i][QUERY].known = true;
			node_post(s, x,
			    &(struct core_event){ .kind = EV_IDENTITY,
			        .sentinel = ev.sentinel,
			        .id = (uint64_t)m->from + 1 });
		}
		if (!m->late) {
			n->connection[i][QUERY].asked--;
			n->connection[i][QUERY].asked_at =
			    n->connection[i][QUERY].asked > 0 ? s->now : SIM_NEVER;
		}
		ev.kind = EV_VIEW;
		ev.to = redis_of(m->to);
		ev.view.me = m->to == x;
		ev.view.alive =
		    alive(s, x, m->late ? &before : &n->connection[i][QUERY], m->role_ms);
		node_post(s, x, &ev);
		prove(s, x, i);
		return;
	case PONG:
		node_post(s, x,
		    &(struct core_event){
		        .kind = EV_PONG, .sentinel = ev.sentinel, .asked = m->asked });
		prove(s, x, i);
		return;
	case REACHES:
		node_post(s, x,
		    &(struct core_event){
		        .kind = EV_QUORUM, .sentinel = ev.sentinel, .yes = m->yes });
		return;
	case SUBSCRIBED:
		n->listening[i] = true;
		node_session(s, x, i);
		ask(s, x, i);
		return;
	case NEWS:
		ev.kind = EV_NEWS;
		ev.yes = m->to == x;
		if (n->old_release && m->news == NEWS_SELECTED) /* doesn't listen to that */
			return;
		if (n->listening[i])
			node_post(s, x, &ev);
		return;
	case CLOSED:
		net_break(s, x, i, m->connection);
		return;
	}
}

static void
receive(struct sim *s, const struct event *e)
{
	struct node *n = &s->node[e->a];

	if (e->b == LOOK) {
		node_look(s, e->a);
	} else if (e->b == POSTED) {
		node_post(s, e->a, e->data);
	} else if (e->b == DATAGRAM) {
		static struct heartbeat hb;
		const char *why;

		if (!hb_decode(e->data, (size_t)e->n, &hb, &why))
			return;
		forget_consent(n, &hb);
		node_post(s, e->a, &(struct core_event){ .kind = EV_HEARTBEAT, .hb = &hb });
	} else {
		const struct message *m = e->data;
		const struct connection *k = &n->connection[m->sentinel][m->connection];

		if (k->up && (k->gen == m->gen || m->late))
			receive_message(s, m);
	}
}

void
node_receive(struct sim *s, struct event *e)
{
	struct node *n = &s->node[e->a];

	if (n->process == ENDED)
		return;
	if (n->process == STOPPED) {
		keep(s, *e);
		e->data = NULL;
	} else {
		receive(s, e);
	}
}

/* Events of one stream stay in their order; different streams may overtake each other. */
static int
stream_of(const struct event *e)
{
	const struct message *m = e->data;

	if (e->b == 0)
		return m->sentinel * CONNECTIONS + m->connection;
	return e->b == POSTED || e->b == LOOK ? -1 : -2 - (int)(e->order & 0xffff);
}

/* It goes on: first the turn it was stopped in, then the look at the time, then whatever has come,
 * each stream in its order. */
void
node_resume(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	bool slept = kernel_ms(s, x) - n->last_turn > poll_ms(s) + n->lease_ms / 2;

	n->process = RUNNING;
	say(s, "node %d goes on", x);
	if (n->in_turn)
		go_on(s, x);
	if (s->jumps && n->process == RUNNING)
		node_post(s, x, &(struct core_event){ .kind = slept ? EV_JUMP : EV_TICK });
	while (n->n_inbox > 0 && n->process != STOPPED) {
		int pick = draw(s, n->n_inbox), stream = stream_of(&n->inbox[pick]);
		struct event e;

		for (int i = pick; i >= 0; i--) {
			if (stream_of(&n->inbox[i]) == stream)
				pick = i;
		}
		e = n->inbox[pick];
		memmove(&n->inbox[pick], &n->inbox[pick + 1],
		    (size_t)(--n->n_inbox - pick) * sizeof(e));
		receive(s, &e);
		free(e.data);
	}
	if (n->process == RUNNING)
		node_post(s, x, &(struct core_event){ .kind = EV_TICK });
}

/* ---- timers ---- */

static bool
stale(const struct sim *s, const struct event *e)
{
	return s->node[e->a].process == ENDED || s->node[e->a].life != e->gen;
}

static void
run_timer(struct sim *s, struct event *e)
{
	if (stale(s, e))
		return;
	s->node[e->a].armed = SIM_NEVER;
	if (s->node[e->a].process != STOPPED)
		node_post(s, e->a, &(struct core_event){ .kind = EV_TICK });
}

static void
run_poll(struct sim *s, struct event *e)
{
	if (stale(s, e) || !node_asks(s, e->a, e->b))
		return;
	if (s->node[e->a].process != STOPPED) {
		ask(s, e->a, e->b);
		if (e->b == s->node[e->a].asked[0])
			ask_redis(s, e->a);
	}
	e->run = run_poll;
	queue_add(s, s->now + poll_ms(s) * draw_us(s, 900, 1100), *e);
}

static void
run_beat(struct sim *s, struct event *e)
{
	if (stale(s, e))
		return;
	if (s->node[e->a].process != STOPPED)
		send_heartbeats(s, e->a);
	queue_add(s, s->now + BEAT_MS * draw_us(s, 990, 1010), *e);
}

/* ---- life ---- */

void
node_end(struct sim *s, int x)
{
	struct node *n = &s->node[x];

	n->process = ENDED;
	n->in_turn = n->send = n->poll = n->storing = false;
	n->life++;
	n->n_results = n->next_action = out[x].n = 0;
	n->order.call = CALL_NONE;
	n->trap.calls = 0;
	for (int i = 0; i < n->n_inbox; i++)
		free(n->inbox[i].data);
	n->n_inbox = 0;
	for (int i = 0; i < HOSTS_MAX; i++) {
		n->listening[i] = false;
		for (int c = 0; c < CONNECTIONS; c++) {
			n->connection[i][c].up = false;
			n->connection[i][c].gen++;
		}
	}
}

static struct core_conf
configuration(struct sim *s, int x)
{
	const struct node *n = &s->node[x];
	const struct config *old = &s->config[n->conf];
	struct core_conf c;

	memset(&c, 0, sizeof(c));
	c.terms.lease_ms = s->node[x].lease_ms;
	c.terms.guard =
	    (struct core_guards){ s->node[x].guard_ms, old->guard_least_ms, old->guard_ms };
	c.heartbeat_ms = BEAT_MS;
	c.terms.drift_ppm = s->drift_ppm;
	c.n_sentinels = n->n_asked;
	c.digest_safety[0] = n->other;
	c.digest_safety[1] = (uint8_t)n->conf;
	c.digest_safety[2] = 1; /* no real digest is all zeros */
	c.serial = change_serial(s, n) - (n->in_force == CONF_JOINT);
	c.joining = !(old->nodes >> x & 1);
	c.n_nodes = n->n_known;
	c.consent_on_quorum_loss = n->keeps && !n->old_release;
	c.incarnation = draw64(s) | 1;
	c.seed = draw64(s);
	for (int k = 0; k < n->n_asked; k++)
		c.entry[k] = (uint64_t)n->asked[k] + 1;
	for (int k = 0; k < n->n_known; k++) {
		c.node[k][15] = (uint8_t)(n->known[k] + 1);
		if (n->known[k] == x)
			c.self = k;
	}
	return c;
}

static svip_ms
guard_of(const struct node *n, const struct config *c)
{
	return n->fenced ? c->guard_least_ms : c->guard_ms;
}

void
node_kind(struct sim *s, int x, bool fenced)
{
	s->node[x].fenced = fenced;
	s->node[x].guard_ms = fenced ? s->guard_least_ms : s->guard_ms;
}

void
node_lists(const struct sim *s, int x, struct kernel *k)
{
	const struct node *n = &s->node[x];

	k->n_lists = n->core.n_lists;
	for (int l = 0; l < k->n_lists; l++) {
		k->list[l] = 0;
		for (int i = 0; i < n->n_asked; i++)
			k->list[l] |= (n->core.list[l] >> i & 1) << n->counted[n->asked[i]];
	}
}

static void
watch(struct sim *s, int x, int i)
{
	queue_add(s, s->now + draw_us(s, 0, poll_ms(s) * MS),
	    (struct event){ .run = run_poll, .a = x, .b = i, .gen = s->node[x].life });
	net_watch(s, x, i, true);
}

/* Appends those of the set that aren't among the n yet. Returns how many there are now. */
static int
append(int *list, int n, uint32_t set)
{
	for (int h = 0; h < HOSTS_MAX; h++) {
		bool there = !(set >> h & 1);

		for (int k = 0; k < n; k++)
			there |= list[k] == h;
		if (!there)
			list[n++] = h;
	}
	return n;
}

static uint32_t
indexes(const int *list, int n, uint32_t set)
{
	uint32_t bits = 0;

	for (int k = 0; k < n; k++)
		bits |= (set >> list[k] & 1) << k;
	return bits;
}

static int
keep_those(int *list, int n, uint32_t set)
{
	int kept = 0;

	for (int k = 0; k < n; k++) {
		if (set >> list[k] & 1)
			list[kept++] = list[k];
	}
	return kept;
}

void
node_absent(struct sim *s, int x, uint32_t hosts)
{
	struct node *n = &s->node[x];
	uint32_t more = indexes(n->known, n->n_known, hosts & ~n->absent & ~(1u << x));

	n->absent |= hosts;
	if (more != 0)
		core_absent(&n->core, more, kernel_ms(s, x));
}

static void
change(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	const struct config *c = &s->config[change_next(s, n)];
	struct core_next next = { .terms.lease_ms = c->lease_ms,
		.terms.guard = { guard_of(n, c), c->guard_least_ms, c->guard_ms },
		.terms.drift_ppm = s->drift_ppm,
		.serial = change_serial(s, n) };
	svip_ms ms = kernel_ms(s, x);

	n->n_asked = append(n->asked, n->n_asked, c->sentinels);
	n->n_known = append(n->known, n->n_known, c->nodes);
	next.n_sentinels = n->n_asked;
	next.sentinels = indexes(n->asked, n->n_asked, c->sentinels);
	next.n_nodes = n->n_known;
	next.nodes = indexes(n->known, n->n_known, c->nodes);
	next.digest_safety[1] = (uint8_t)change_next(s, n);
	next.digest_safety[2] = 1;
	for (int k = 0; k < n->n_asked; k++)
		next.entry[k] = (uint64_t)n->asked[k] + 1;
	for (int k = 0; k < n->n_known; k++)
		next.node[k][15] = (uint8_t)(n->known[k] + 1);
	if (n->withdrawn)
		core_withdraw(&n->core, ms, &out[x]);
	core_change(&n->core, &next, ms, &out[x]);
	n->absent = 0;
	node_absent(s, x, c->absent);
	n->lease_ms = n->core.conf.terms.lease_ms;
	n->guard_ms = n->core.conf.terms.guard.own_ms;
	say(s, "node %d is joint, %d and %d%s", x, n->conf, change_next(s, n),
	    n->withdrawn ? ", withdrawn" : "");
}

/* Tells the core which Sentinel the disk has for each entry, from this index on. */
static void
know(struct node *n, int from)
{
	for (int k = from; k < n->n_asked; k++) {
		const struct expected *m = &n->disk[n->asked[k]];

		core_identity(&n->core, k, m->id, m->counts);
	}
}

void
node_change(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	int before = n->n_asked;

	n->in_turn = true;
	n->last_turn = kernel_ms(s, x);
	out[x].n = n->next_action = 0;
	change(s, x);
	know(n, before);
	for (int k = before; k < n->n_asked; k++)
		watch(s, x, n->asked[k]);
	go_on(s, x);
}

/* Ends a change with this configuration: the next one, or the old one. */
static void
end_change(struct sim *s, int x, int conf, bool settles)
{
	struct node *n = &s->node[x];
	const struct config *c = &s->config[conf];

	for (int k = 0; k < n->n_asked; k++) {
		for (int i = 0; i < CONNECTIONS && !(c->sentinels >> n->asked[k] & 1); i++)
			net_break(s, x, n->asked[k], i);
	}
	if (settles && (n->process != RUNNING || core_change_at(&n->core) > kernel_ms(s, x)))
		return;
	n->conf = conf;
	n->in_force = CONF_ALONE;
	n->withdrawn &= !settles;
	if (!settles && (n->process != RUNNING || n->in_turn)) {
		node_start(s, x);
		return;
	}
	n->in_turn = true;
	n->last_turn = kernel_ms(s, x);
	out[x].n = n->next_action = 0;
	if (n->withdrawn)
		core_withdraw(&n->core, kernel_ms(s, x), &out[x]);
	(settles ? core_settle : core_abandon)(&n->core, kernel_ms(s, x), &out[x]);
	n->n_asked = keep_those(n->asked, n->n_asked, c->sentinels);
	n->n_known = keep_those(n->known, n->n_known, c->nodes);
	n->lease_ms = n->core.conf.terms.lease_ms;
	n->guard_ms = n->core.conf.terms.guard.own_ms;
	say(s, "node %d has configuration %d", x, n->conf);
	go_on(s, x);
}

void
node_settle(struct sim *s, int x)
{
	end_change(s, x, change_next(s, &s->node[x]), true);
}

void
node_abandon(struct sim *s, int x)
{
	end_change(s, x, s->node[x].conf, false);
}

void
node_renumber(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	struct core_conf conf = n->core.conf;

	say(s, "node %d takes serial %llu", x, (unsigned long long)n->serial);
	if (n->in_force == CONF_JOINT) {
		core_renumber(&n->core, n->serial, kernel_ms(s, x));
		return;
	}
	n->in_turn = true;
	n->last_turn = kernel_ms(s, x);
	out[x].n = n->next_action = 0;
	core_config(
	    &n->core, n->serial, conf.digest_safety, conf.digest_all, kernel_ms(s, x), &out[x]);
	go_on(s, x);
}

void
node_start(struct sim *s, int x)
{
	struct node *n = &s->node[x];
	const struct config *c = &s->config[n->conf];
	struct core_conf conf;

	node_end(s, x);
	if (n->in_force == CONF_NONE)
		return;
	n->was_early = false;
	if (s->releases)
		n->old_release = chance(s, 0.3);
	n->lease_ms = n->other ? 2 * s->lease_ms : c->lease_ms;
	n->guard_ms = guard_of(n, c);
	n->n_asked = append(n->asked, 0, c->sentinels);
	if (n->other)
		n->n_asked = n->n_asked > 1 ? n->n_asked / 2 : 1;
	n->n_known = append(n->known, 0, c->nodes);
	n->n_known = append(n->known, n->n_known, 1u << x); /* when it joins */
	conf = configuration(s, x);
	n->process = RUNNING;
	n->armed = SIM_NEVER;
	core_init(&n->core, &conf, kernel_ms(s, x));
	core_add(&n->core, id, kernel_ms(s, x));
	know(n, 0);
	say(s, "node %d starts, %s", x, n->fenced ? "fenced" : "lifetimes alone");
	if (n->in_force == CONF_JOINT) {
		out[x].n = 0;
		change(s, x);
		out[x].n = 0; /* nothing but a heartbeat, which follows */
	}
	hands_start(s, x);
	send_heartbeats(s, x);
	queue_add(s, s->now + draw_us(s, 0, BEAT_MS * MS),
	    (struct event){ .run = run_beat, .a = x, .gen = n->life });
	for (int k = 0; k < n->n_asked; k++)
		watch(s, x, n->asked[k]);
}
