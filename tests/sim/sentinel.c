/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sentinels as measured on real ones (Redis 7.0): who they see down, how they elect a leader, how
 * epochs spread, what they answer meanwhile. Also the roles of the Redis servers, which only
 * Sentinels change. Knows nothing of svipd.
 *
 * The traps are the point: the leader names the promoted replica first, with the old master's flags
 * beside it; a forced failover asks nobody, so two may use one epoch; a restart keeps the epoch and
 * forgets who was down; a newer epoch for the same master comes without an event.
 */
#include <string.h>

#include "sim.h"

enum { QUORUM = 2, REPLICA_US = 8 * SECOND };

static void
run_after(struct sim *s, sim_us wait, void (*run)(struct sim *, struct event *), int i, int b,
    uint64_t gen, int64_t n)
{
	queue_add(
	    s, s->now + wait, (struct event){ .run = run, .a = i, .b = b, .gen = gen, .n = n });
}

static void
publish(struct sim *s, int i, enum sentinel_news news, int to)
{
	static const char *const words[] = { "switch to", "clears", "resets", "tries without",
		"is elected against", "gives up on", "hints at", "selects" };

	/* With take-at = promotion the choice of a replica already moves the addresses. */
	if (news != NEWS_TRIES && news != NEWS_ELECTED && news != NEWS_ABORTED)
		s->named_at = s->now;
	say(s, "sentinel %d %s %d (epoch %llu)", i, words[news], to,
	    (unsigned long long)s->sentinel[i].epoch);
	for (int at = 0; at < s->n_nodes * s->n_sentinels; at++) {
		int x = at / s->n_sentinels, entry = at % s->n_sentinels;
		struct connection *k = &s->node[x].connection[entry][EVENTS];

		if (k->up && k->to == i && k->life == s->sentinel[i].life)
			net_send(s, TO_NODE,
			    &(struct message){ .kind = NEWS,
			        .node = x,
			        .sentinel = entry,
			        .connection = EVENTS,
			        .news = news,
			        .to = to });
	}
	if (news == NEWS_SWITCH && chance(s, s->ambush))
		fault_ambush(s);
}

/* Names another master from now on. */
static void
name(struct sim *s, int i, int x)
{
	struct sentinel *t = &s->sentinel[i];

	if (t->up)
		t->named[t->get] = s->now;
	kernel_named(s, x); /* a look back, before that word counts */
	t->get = x;
}

sim_us
sentinel_named(const struct sim *s, int i, int x)
{
	const struct sentinel *t = &s->sentinel[i];

	return t->up && t->get == x ? s->now : t->named[x];
}

void
sentinel_up(struct sim *s, int i, bool up)
{
	if (s->sentinel[i].up)
		s->sentinel[i].named[s->sentinel[i].get] = s->now;
	else if (up)
		kernel_named(s, s->sentinel[i].get);
	s->sentinel[i].up = up;
}

/* ---- its disk ---- */

static void
store(struct sentinel *t)
{
	if (t->n_disks < DISKS_MAX)
		t->disk[t->n_disks++] = (struct disk){ t->epoch, t->current, t->voted, t->get };
}

/* ---- who is down ---- */

static void
forget_down(struct sentinel *t)
{
	t->down = false;
	t->unanswered = SIM_NEVER;
}

static void
run_ping(struct sim *s, struct event *e)
{
	struct sentinel *t = &s->sentinel[e->a];

	sim_us every;
	bool fine = both_ways(s, e->a, t->master) && s->redis_up[t->master] &&
	            !chance(s, s->flap) && s->now >= s->blind_until;

	/* A master that says for long that it is a replica is down, too. */
	if (!s->redis_master[t->master] && s->now - t->changed > REPLICA_US)
		fine = false;
	if (t->up && fine)
		t->unanswered = SIM_NEVER;
	else if (t->up && t->unanswered == SIM_NEVER)
		t->unanswered = s->now;
	every = s->down_after < SECOND ? s->down_after : SECOND;
	run_after(s, draw_us(s, every * 9 / 20, every * 21 / 20), run_ping, e->a, 0, 0, 0);
}

/* ---- failover ---- */

static void
give_up(struct sim *s, struct sentinel *t)
{
	t->failing_over = t->promoted = false;
	t->failover_gen++;
	t->next_failover = s->now + draw_us(s, 1 * SECOND, 5 * SECOND);
}

static void
run_switch(struct sim *s, struct event *e)
{
	struct sentinel *t = &s->sentinel[e->a];

	if (!t->up || t->failover_gen != e->gen)
		return;
	give_up(s, t);
	t->master = t->get;
	t->role_since = s->now;
	store(t);
	forget_down(t);
	publish(s, e->a, NEWS_SWITCH, t->get);
}

static void
hear_hello(struct sim *s, struct event *e)
{
	struct sentinel *t = &s->sentinel[e->a];
	uint64_t epoch = (uint64_t)e->n, current = e->gen;

	if (!t->up || s->now < t->deaf_until)
		return;
	if (current > t->current)
		t->current = current;
	if (epoch <= t->epoch)
		return;
	t->epoch = epoch;
	t->changed = s->named_at = s->now;
	if (e->b == t->master) { /* nothing else changes, and nothing is said */
		say(s, "sentinel %d at epoch %llu, still %d (answers %d)", e->a,
		    (unsigned long long)epoch, e->b, t->get);
		return;
	}
	give_up(s, t);
	name(s, e->a, e->b);
	t->master = t->get;
	t->role_since = s->now;
	store(t);
	forget_down(t);
	publish(s, e->a, NEWS_SWITCH, t->get);
}

static void
hello(struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];

	for (int j = 0; t->up && j < s->n_sentinels; j++) {
		if (j != i && reach(s, i, j) && !chance(s, s->loss))
			run_after(s, net_delay(s, i, j), hear_hello, j, t->get, t->current,
			    (int64_t)t->epoch);
	}
}

static void
run_hello(struct sim *s, struct event *e)
{
	hello(s, e->a);
}

void
sentinel_hello(struct sim *s, int i, sim_us wait)
{
	run_after(s, wait, run_hello, i, 0, 0, 0);
}

static void
run_hellos(struct sim *s, struct event *e)
{
	hello(s, e->a);
	run_after(s, draw_us(s, 1800 * MS, 2200 * MS), run_hellos, e->a, 0, 0, 0);
}

/* The promoted replica has said that it is a master: named from now on, and soon known to all. */
static void
run_promoted(struct sim *s, struct event *e)
{
	struct sentinel *t = &s->sentinel[e->a];

	if (!t->up || t->failover_gen != e->gen)
		return;
	if (!both_ways(s, e->a, e->b) || !s->redis_up[e->b] || !s->redis_master[e->b]) {
		give_up(s, t);
		publish(s, e->a, NEWS_ABORTED, t->get);
		return;
	}
	t->promoted = true;
	name(s, e->a, e->b);
	t->epoch = t->failover_epoch;
	t->changed = s->now;
	store(t);
	publish(s, e->a, NEWS_SWITCH, t->get);
	sentinel_hello(s, e->a, draw_us(s, 10 * MS, 150 * MS));
	run_after(s, draw_us(s, 300 * MS, 6 * SECOND), run_switch, e->a, 0, t->failover_gen, 0);
}

static void
run_promote(struct sim *s, struct event *e)
{
	struct sentinel *t = &s->sentinel[e->a];

	if (!t->up || t->failover_gen != e->gen)
		return;
	if (!both_ways(s, e->a, e->b) || !s->redis_up[e->b]) {
		give_up(s, t);
		publish(s, e->a, NEWS_ABORTED, t->get);
		return;
	}
	s->redis_master[e->b] = true;
	s->promoted[e->b] = s->now;
	run_after(s, draw_us(s, 20 * MS, 1 * SECOND), run_promoted, e->a, e->b, t->failover_gen, 0);
}

static void
run_select(struct sim *s, struct event *e)
{
	const struct sentinel *t = &s->sentinel[e->a];

	if (!t->up || t->failover_gen != e->gen)
		return;
	publish(s, e->a, NEWS_SELECTED, e->b);
	run_after(s, draw_us(s, 10 * MS, 200 * MS), run_promote, e->a, e->b, t->failover_gen, 0);
}

static void
fail_over(struct sim *s, int i, bool forced)
{
	struct sentinel *t = &s->sentinel[i];
	int votes = 0, n = 0, candidate[HOSTS_MAX];

	t->failover_epoch = ++t->current;
	t->failing_over = true;
	t->failover_gen++;
	publish(s, i, NEWS_TRIES, t->get);
	for (int j = 0; j < s->n_sentinels; j++) {
		struct sentinel *u = &s->sentinel[j];

		if (!u->up || !both_ways(s, i, j) || (j != i && chance(s, s->loss)))
			continue;
		if (u->current < t->failover_epoch)
			u->current = t->failover_epoch;
		if (u->voted >= t->failover_epoch)
			continue;
		u->voted = t->failover_epoch;
		if (j != i)
			u->next_failover = s->now + draw_us(s, 1 * SECOND, 5 * SECOND);
		votes++;
	}
	for (int x = 0; x < s->n_nodes; x++) {
		if (x != t->master && s->redis_up[x] && both_ways(s, i, x))
			candidate[n++] = x;
	}
	say(s, "sentinel %d fails over to epoch %llu%s, %d votes", i,
	    (unsigned long long)t->failover_epoch, forced ? ", forced" : "", votes);
	if (n == 0 || (!forced && votes <= s->n_sentinels / 2)) {
		give_up(s, t);
		publish(s, i, NEWS_ABORTED, t->get);
		return;
	}
	publish(s, i, NEWS_ELECTED, t->get);
	run_after(s, draw_us(s, 10 * MS, 100 * MS), run_select, i, candidate[draw(s, n)],
	    t->failover_gen, 0);
}

void
sentinel_force(struct sim *s, int i)
{
	if (s->sentinel[i].up && !s->sentinel[i].failing_over)
		fail_over(s, i, true);
}

/* Its failover comes to nothing: a replica may be a master by now, and nobody names it. */
void
sentinel_abort(struct sim *s, int i)
{
	struct sentinel *t = &s->sentinel[i];

	if (!t->up || !t->failing_over || t->promoted)
		return;
	give_up(s, t);
	publish(s, i, NEWS_ABORTED, t->get);
}

/* Forgets who is down and what it was about to do. What it promoted isn't named any more; the epoch
 * stays. */
void
sentinel_reset(struct sim *s, int i)
{
	struct sentinel *t = &s->sentinel[i];

	if (!t->up)
		return;
	give_up(s, t);
	forget_down(t);
	t->role_since = s->now;
	if (t->get != t->master)
		name(s, i, t->master);
	publish(s, i, NEWS_RESET, t->get);
}

/* A master that isn't named any more is made a replica by whoever reaches it, not before some
 * seconds. */
static void
demote(struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];

	if (t->failing_over || s->now - t->changed < REPLICA_US || !both_ways(s, i, t->get) ||
	    !s->redis_up[t->get])
		return;
	for (int j = 0; j < s->n_sentinels; j++) { /* it would know the newer epoch by now */
		if (s->sentinel[j].epoch > t->epoch && both_ways(s, i, j))
			return;
	}
	for (int x = 0; x < s->n_nodes; x++) {
		if (x != t->get && s->redis_up[x] && s->redis_master[x] && both_ways(s, i, x) &&
		    s->now - s->promoted[x] > REPLICA_US) {
			s->redis_master[x] = false;
			say(s, "redis %d is a replica", x);
		}
	}
}

static void
run_timer(struct sim *s, struct event *e)
{
	int i = e->a, agree = 0;
	struct sentinel *t = &s->sentinel[i];
	bool down = t->unanswered != SIM_NEVER && s->now - t->unanswered > s->down_after,
	     tilt = s->now < t->tilt_until;

	run_after(s, draw_us(s, 80 * MS, 120 * MS), run_timer, i, 0, 0, 0);
	if (!t->up)
		return;
	if (tilt) /* answers, and acts on nothing */
		return;
	if (t->down != down) {
		t->down = down;
		publish(s, i, down ? NEWS_OTHER : NEWS_CLEARED, t->master);
	}
	demote(s, i);
	if (!down || t->failing_over || s->now < t->next_failover ||
	    (s->blind_until != 0 && s->now < s->blind_until + 2 * SECOND))
		return;
	for (int j = 0; j < s->n_sentinels; j++) {
		const struct sentinel *u = &s->sentinel[j];

		agree +=
		    j == i || (u->up && both_ways(s, i, j) && u->down && u->master == t->master);
	}
	if (agree >= QUORUM || agree == s->n_sentinels)
		fail_over(s, i, false);
}

/* ---- life ---- */

void
sentinel_start(struct sim *s, int i)
{
	struct sentinel *t = &s->sentinel[i];

	memset(t, 0, sizeof(*t));
	t->up = true;
	t->role_since = s->now;
	store(t);
	forget_down(t);
	run_after(s, draw_us(s, 0, SECOND), run_ping, i, 0, 0, 0);
	run_after(s, draw_us(s, 0, 100 * MS), run_timer, i, 0, 0, 0);
	run_after(s, draw_us(s, 0, 2 * SECOND), run_hellos, i, 0, 0, 0);
}

static void
start_anew(struct sim *s, int i, bool moved)
{
	struct sentinel *t = &s->sentinel[i];

	for (int at = 0; s->host_up[i] && !moved && at < s->n_nodes * s->n_sentinels; at++) {
		int x = at / s->n_sentinels, entry = at % s->n_sentinels;

		for (int c = 0; c < CONNECTIONS; c++) {
			if (s->node[x].connection[entry][c].to == i)
				net_send(s, TO_NODE,
				    &(struct message){ .kind = CLOSED,
				        .node = x,
				        .sentinel = entry,
				        .connection = c });
		}
	}
	t->life++;
	t->moved = moved;
	t->role_since = s->now;
	t->master = t->get;
	forget_down(t);
	give_up(s, t);
}

/* Epochs and the named master are on its disk; who was down is not. Connections end, in order. */
void
sentinel_restart(struct sim *s, int i)
{
	start_anew(s, i, false);
}

static void
come_back(struct sim *s, int i, const struct disk *d, bool moved)
{
	struct sentinel *t = &s->sentinel[i];

	if (!t->up)
		return;
	say(s, "sentinel %d comes back with epoch %llu, naming %d%s", i,
	    (unsigned long long)d->epoch, d->get, moved ? ", elsewhere" : "");
	name(s, i, d->get);
	t->epoch = d->epoch;
	t->current = d->current;
	t->voted = d->voted;
	t->changed = s->named_at = s->now;
	start_anew(s, i, moved);
}

void
sentinel_relapse(struct sim *s, int i, bool moved)
{
	const struct sentinel *t = &s->sentinel[i];

	come_back(s, i, &t->disk[draw(s, t->n_disks)], moved);
}

void
sentinel_copy(struct sim *s, int i, int from)
{
	const struct sentinel *t = &s->sentinel[from];

	come_back(s, i, &(struct disk){ t->epoch, t->current, t->voted, t->get }, false);
}

void
sentinel_restore(struct sim *s)
{
	uint64_t epoch = draw64(s) % (s->sentinel[0].epoch + 1);

	for (int i = 0; i < s->n_sentinels; i++) {
		const struct sentinel *t = &s->sentinel[i];
		const struct disk *d = &t->disk[0];

		for (int k = 1; k < t->n_disks; k++) {
			if (t->disk[k].epoch <= epoch && t->disk[k].epoch > d->epoch)
				d = &t->disk[k];
		}
		come_back(s, i, d, false);
	}
}

void
sentinel_receive(struct sim *s, const struct message *question)
{
	const struct connection *k =
	    &s->node[question->node].connection[question->sentinel][question->connection];
	const struct sentinel *t = &s->sentinel[k->to];
	struct message m = *question;

	if (!t->up || k->life != t->life)
		return;
	if (m.kind == PING) {
		m.kind = PONG;
		net_send(s, TO_NODE, &m);
		return;
	}
	if (m.kind == REACHES) {
		int n = 0;

		for (int j = 0; j < s->n_sentinels; j++)
			n += s->sentinel[j].up && both_ways(s, k->to, j);
		m.yes = n > s->n_sentinels / 2;
		if (m.yes)
			s->chosen[m.node] = s->now;
		net_send(s, TO_NODE, &m);
		return;
	}
	m.kind = ANSWER;
	m.to = t->get;
	m.view.epoch = t->epoch;
	m.role_ms = (s->now - t->role_since) / MS;
	if (k->to < s->n_nodes) /* by its own clock */
		m.role_ms += m.role_ms * s->node[k->to].ppm / 1000000;
	m.view.failing = t->failing_over && t->master == t->get;
	m.view.down = t->down && t->master == t->get;
	net_send(s, TO_NODE, &m);
}
