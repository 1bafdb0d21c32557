/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A failover in the mixes with data, from the leader's choice until its end
 * (sentinelFailoverSendSlaveOfNoOne(), sentinelFailoverWaitPromotion()). The leader never looks at
 * its choice again: only failover-timeout makes it give up. Knows nothing of svipd.
 */
#include "data.h"

enum { RESEND_US = 200 * MS, RESEND_MAX_US = 7 * SECOND }; /* TCP's, doubling */

/* REPLICAOF NO ONE is on its way to the process e->gen, even if the failover has been aborted. A
 * Redis that is loading refuses it, and is not asked again. */
static void
run_command(struct sim *s, struct event *e)
{
	int x = e->b;

	if (!s->host_up[e->a] || !s->redis_up[x] || s->data->redis[x].run_id != e->gen)
		return;
	if (!reach(s, e->a, x)) {
		e->n *= 2;
		if (e->n < RESEND_MAX_US)
			queue_add(s, s->now + e->n / 2, *e);
	} else if (redis_ready(s, x)) {
		redis_promote(s, x);
		s->redis_master[x] = true;
		s->promoted[x] = s->now;
	}
}

static void
enter(struct sim *s, struct sentinel *t, enum failover_step step)
{
	t->step = step;
	t->step_since = s->now;
}

static void
run_tick(struct sim *s, struct event *e)
{
	int i = e->a;
	struct sentinel *t = &s->sentinel[i];

	if (!t->up || t->failover_gen != e->gen)
		return;
	queue_add(s, s->now + draw_us(s, 52 * MS, 100 * MS), *e);
	if (s->now < t->tilt_until)
		return;
	if (t->step == STEP_SEND && replicas_connection(i, t->target) != 0) {
		enter(s, t, STEP_WAIT);
		queue_add(s, s->now + net_delay(s, i, t->target),
		    (struct event){ .run = run_command,
		        .a = i,
		        .b = t->target,
		        .gen = replicas_connection(i, t->target),
		        .n = RESEND_US });
	} else if (s->now - t->step_since <= (sim_us)t->timeout_ms * MS) {
		return;
	} else if (t->promoted) {
		sentinel_switch(s, i);
	} else {
		harm_times_out(s, i);
		sentinel_abort(s, i);
	}
}

void
pending_begin(struct sim *s, int i, int target)
{
	struct sentinel *t = &s->sentinel[i];

	t->target = target;
	enter(s, t, target != -1 ? STEP_SEND : STEP_WAIT);
	if (target != -1)
		harm_chooses(s, i, target);
	queue_add(s, s->now + draw_us(s, 52 * MS, 100 * MS),
	    (struct event){ .run = run_tick, .a = i, .gen = t->failover_gen });
}

int
pending_target(const struct sim *s, int i)
{
	const struct sentinel *t = &s->sentinel[i];

	return t->up && t->failing_over && t->step != STEP_SELECT ? t->target : -1;
}

/* The leader's INFO would wait behind its hello at a Redis whose writes are paused. */
void
pending_reports_master(struct sim *s, int i)
{
	struct sentinel *t = &s->sentinel[i];

	if (t->step != STEP_WAIT || s->now < s->data->redis[t->target].paused_until)
		return;
	enter(s, t, STEP_RECONFIGURE);
	harm_promotes(s, i, t->target);
	sentinel_promoted(s, i, t->target);
}
