/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the daemon does around dataset.c, plan.c and write_guard.c: samples, the check of a Redis
 * that has restarted, the plan's facts, pauses and demotions. Redis and Sentinel answer it at once,
 * or not at all. Must leave every comparison of data to those files.
 */
#include <string.h>

#include "data.h"
#include "failover/max_loss.h"
#include "failover/plan.h"
#include "failover/write_guard.h"

enum { YOUNG_US = 10 * SECOND, COMPARE_MS = 1000, STALE_MS = 30000, REFUSED_MS = 3000 };

static struct daemon {
	struct dataset_log positions;
	svip_ms polled;
	uint64_t keys;
	struct write_guard guard;
	sim_us
	    guarded; /* start of the Redis that was connected in the guard's last turn; 0: none */
	bool resume_due; /* Redis' pause is longer than anybody needs it */
	struct max_loss_memory memory;
	bool resumed; /* it has looked for a block of an earlier process */

	enum { UNCHECKED, COMPARING, STALE, TRUSTED } step;
	bool known, saw_loading;
	sim_us run; /* start of the Redis that it knows, in place of a run id */
	sim_us connected_to;
	svip_ms lost, since;
	svip_ms refused; /* since when the plan refuses; 0: it doesn't */
	struct dataset_restart restart;
} daemons[HOSTS_MAX];

void
daemon_start(int x)
{
	memset(&daemons[x], 0, sizeof(daemons[x]));
}

/* ---- a Redis that has restarted ---- */

bool
daemon_withholds_role(const struct sim *s, int x)
{
	return s->redis_up[x] && (!redis_ready(s, x) || daemons[x].step != TRUSTED ||
	                             daemons[x].run != s->data->redis[x].started);
}

static void
trust(struct sim *s, int x)
{
	struct daemon *d = &daemons[x];

	d->step = TRUSTED;
	d->known = true;
	d->saw_loading = false;
	d->run = s->data->redis[x].started;
	node_ask_redis(s, x);
}

static void
release(struct sim *s, int x)
{
	node_ask_redis(s, x);
	node_post(s, x, &(struct core_event){ .kind = EV_GONE });
}

/* With the replicas that a Sentinel lists which names the local Redis. */
static void
compare(struct sim *s, int x, int sentinel)
{
	struct daemon *d = &daemons[x];
	struct dataset data;

	for (int y = 0; y < s->n_nodes; y++) {
		struct replication_candidate listed = replicas_listed(s, sentinel, y);

		if (y == x || plan_excluded(&listed) != NULL || !both_ways(s, x, y) ||
		    !redis_ready(s, y))
			continue;
		redis_info(s, y, &data);
		if (dataset_restart_lost(&d->restart, &data)) {
			say(s, "node %d: redis has restarted with less data than %d", x, y);
			d->step = STALE;
			d->refused = 0;
			release(s, x);
			return;
		}
	}
	trust(s, x);
}

static void
check_restart(struct sim *s, int x, const struct trigger *t, svip_ms now)
{
	const struct core *c = &s->node[x].core;
	struct redis *r = &s->data->redis[x];
	struct daemon *d = &daemons[x];

	if (!s->redis_up[x] || d->connected_to != r->started) {
		if (d->step == TRUSTED)
			d->lost = now;
		d->step = UNCHECKED;
		d->connected_to = r->started;
	}
	if (!s->redis_up[x] && core_holds(c, &c->inst[0]))
		release(s, x);
	/* It cannot hold yet: the checks of liveness in sim.c and keep.c begin later. */
	if (r->master && daemon_withholds_role(s, x))
		s->named_at = s->excused_at = s->now;
	d->saw_loading |= s->redis_up[x] && !redis_ready(s, x);
	if (!redis_ready(s, x) || d->step == TRUSTED)
		return;
	if (!r->master || (d->known ? d->run == r->started
	                            : !d->saw_loading && d->step == UNCHECKED &&
	                                  s->now - r->started > YOUNG_US)) {
		trust(s, x);
		return;
	}
	if (d->step == UNCHECKED) {
		d->step = COMPARING;
		d->since = now;
		redis_info(s, x, &d->restart.now);
		d->restart.needed = d->polled != 0
		                        ? dataset_log_needed(&d->positions, t->epoch, d->lost)
		                        : (struct position){ 0 };
		d->restart.keys_before = d->polled != 0 ? d->keys : UINT64_MAX;
	}
	if (d->step == COMPARING && t->node == x && both_ways(s, x, t->sentinel))
		compare(s, x, t->sentinel);
	if (now - d->since > (d->step == STALE ? STALE_MS : COMPARE_MS) ||
	    (d->step == STALE && d->refused != 0 && now - d->refused > REFUSED_MS))
		trust(s, x);
	if (d->step == STALE && t->node == x)
		r->drops_until = s->now + 150 * MS;
}

/* ---- the master's position ---- */

static void
sample(struct sim *s, int x, const struct trigger *t, svip_ms now)
{
	struct daemon *d = &daemons[x];
	struct dataset data;

	if (t->node != x || !s->node[x].core.inst[0].role_master || !s->redis_master[x] ||
	    !s->redis_up[x] || daemon_withholds_role(s, x) ||
	    now - d->polled < DATASET_POLL_MS * 7 / 8)
		return;
	redis_info(s, x, &data);
	d->polled = now;
	d->keys = data.keys;
	for (int y = 0; y < s->n_nodes; y++) {
		if (y == x ||
		    (both_ways(s, x, y) && s->now >= s->mute[x] && s->now >= s->mute[y] &&
		        s->node[y].process == RUNNING && t->epoch >= daemons[y].positions.epoch))
			dataset_log_add(&daemons[y].positions, t->epoch, &data.at, kernel_ms(s, y));
	}
}

/* ---- max-data-loss ---- */

/* The record of the block is on the disk, so it is kept with Redis and outlasts svipd. */
static void
tend_block(struct sim *s, int x, const struct trigger_facts *f)
{
	const struct core *c = &s->node[x].core;
	struct redis *r = &s->data->redis[x];
	struct max_loss_master master = max_loss_master(c, &c->inst[0], f->ping, kernel_ms(s, x));
	struct max_loss_replica replica = { .linked = r->link == LINK_UP,
		.started = kernel_ms(s, x) - (s->now - r->started) / MS + 1000 };
	struct max_loss_lack lack;
	bool blocks;

	if (!s->redis_up[x] || !r->up)
		return;
	redis_info(s, x, &replica.data);
	lack = max_loss_judge(&daemons[x].positions, &master, &replica, s->data->bound / MS);
	if (r->unblocked != 0 && !daemons[x].resumed)
		daemons[x].memory =
		    (struct max_loss_memory){ .behind = true, .epoch = r->blocked_epoch };
	daemons[x].resumed = true;
	blocks =
	    max_loss_blocks(&daemons[x].memory, &master, &lack, r->unblocked != 0, kernel_ms(s, x));
	if (blocks && r->priority != 0) {
		say(s, "node %d blocks its redis", x);
		r->unblocked = r->priority;
		r->blocked_epoch = master.epoch;
		r->priority = 0;
	} else if (!blocks && r->unblocked != 0) {
		say(s, "node %d unblocks its redis", x);
		r->priority = r->unblocked;
		r->unblocked = 0;
	}
}

void
daemon_gather(struct sim *s, int x, const struct trigger *t, struct trigger_facts *f)
{
	check_restart(s, x, t, kernel_ms(s, x));
	sample(s, x, t, kernel_ms(s, x));
	f->bounded = s->data->bound != 0;
	if (f->bounded)
		tend_block(s, x, f);
	f->redis_down = !redis_ready(s, x);
	f->redis_replica = redis_ready(s, x) && !s->redis_master[x];
	f->redis_restarted = daemons[x].step == STALE;
}

/* ---- the plan ---- */

/* A master that lives is replaced by a handover, which is not simulated. */
bool
daemon_may_request(
    struct sim *s, int x, const struct trigger *t, int sentinel, struct record_request *request)
{
	static struct plan_facts f;
	int host[HOSTS_MAX];
	struct daemon *d = &daemons[x];
	struct plan plan;

	if (trigger_master_lives(t->kind))
		return false;
	f = (struct plan_facts){ .settled = true,
		.seen_down = s->sentinel[sentinel].down,
		.needed = dataset_log_needed(&d->positions, t->epoch, t->alive) };
	if (t->kind == TRIGGER_REDIS_RESTARTED) {
		f.restart = &d->restart;
		f.needed = d->restart.needed;
	}
	for (int y = 0; y < s->n_nodes; y++) {
		struct plan_replica *r = &f.replica[f.n];

		if (y == s->sentinel[sentinel].master)
			continue;
		host[f.n++] = y;
		r->listed = replicas_listed(s, sentinel, y);
		r->priority = -1;
		r->answered = !r->listed.down && s->redis_up[y] && both_ways(s, x, y);
		if (!r->answered)
			continue;
		redis_info(s, y, &r->data);
		r->priority = s->redis_master[y] ? -1 : s->data->redis[y].priority;
		r->rated_offset = redis_rated_offset(s, y);
	}
	plan_make(&f, &plan);
	if (plan.verdict != PLAN_GO && s->data->bound != 0 && f.restart == NULL) {
		f.needed = max_loss_needed(&d->positions, t->epoch, t->alive, s->data->bound / MS);
		plan_make(&f, &plan);
	}
	say(s, "node %d needs offset %llu of history %llu: verdict %d, choices %#x", x,
	    (unsigned long long)f.needed.offset, (unsigned long long)f.needed.history, plan.verdict,
	    plan.choices);
	if (plan.verdict == PLAN_GO)
		d->refused = 0;
	else if (d->refused == 0)
		d->refused = kernel_ms(s, x);
	if (plan.verdict != PLAN_GO)
		return false;
	*request = (struct record_request){ .state = REQUEST_OPEN,
		.id = (uint32_t)(s->now / MS) * HOSTS_MAX + (uint32_t)x,
		.leader = followup_leader_id(&s->node[x].core, sentinel),
		.epoch = t->epoch,
		.beside = host[plan_likely(&f, &plan, true)] == sentinel };
	for (int k = 0; k < f.n; k++) {
		if ((plan.choices >> k & 1) != 0)
			request->choices |= followup_choice(f.replica[k].listed.run_id);
	}
	return true;
}

/* ---- the guard ---- */

bool
daemon_suspects(int x)
{
	return daemons[x].step == COMPARING || daemons[x].step == STALE;
}

/* Redis has one pause, which only CLIENT UNPAUSE shortens: the last one to need it ends it. */
void
daemon_pause(struct sim *s, int x)
{
	struct redis *r = &s->data->redis[x];
	svip_ms until = max_ms(daemons[x].guard.until, s->node[x].core.inst[0].writes_until);

	if (until <= kernel_ms(s, x))
		r->paused_until = 0;
	else if (r->paused_until < kernel_when(s, x, until))
		r->paused_until = kernel_when(s, x, until);
	daemons[x].resume_due = r->paused_until != 0 && r->paused_until > kernel_when(s, x, until);
}

static uint32_t
stopped_sentinels(const struct sim *s, int x)
{
	uint32_t stopped = 0;

	for (int i = 0; i < s->n_sentinels && i < s->n_nodes; i++) {
		if (i != x && net_refuses(s, x, i) &&
		    kernel_ms(s, x) - trigger_exchanged(&s->node[x].core, i) < GUARD_ALONE_MS)
			stopped |= 1u << i;
	}
	return stopped;
}

/* The daemon consults the guard whenever a connection ends, even if Redis is back before a tick. */
static void
note_broken_connection(struct sim *s, int x, struct write_guard_facts facts)
{
	struct daemon *d = &daemons[x];
	sim_us before = d->guarded;

	d->guarded = facts.connected ? s->data->redis[x].started : 0;
	if (before == 0 || d->guarded == 0 || before == d->guarded)
		return;
	facts.connected = false;
	(void)write_guard_next(&d->guard, &s->node[x].core, 0, &facts, kernel_ms(s, x));
}

void
daemon_guard(struct sim *s, int x, const struct trigger_facts *f)
{
	static const struct trigger_request none; /* the followup knows better */
	struct daemon *d = &daemons[x];
	struct write_guard_facts facts = { .poll_ms = s->lease_ms / 5,
		.connected = s->redis_up[x] && s->data->redis[x].up,
		.starting = f->redis_down,
		.replica = f->redis_replica,
		.suspect = daemon_suspects(x),
		.pending = followup_holds(watch_request(s, x), kernel_ms(s, x)),
		.selected = watch_selected(s, x),
		.lag_ms = DATASET_LAG_MS,
		.stopped = stopped_sentinels(s, x),
		.ping = f->ping,
		.request = &none };
	bool paused = d->guard.until != 0;
	unsigned actions;
	int successor;

	note_broken_connection(s, x, facts);
	actions = write_guard_next(&d->guard, &s->node[x].core, 0, &facts, kernel_ms(s, x));
	successor = f->node[d->guard.successor];
	if (paused != (d->guard.until != 0))
		say(s, "node %d %s writes (reason %d)", x, paused ? "resumes" : "pauses",
		    d->guard.reason);
	if ((actions & (GUARD_PAUSE | GUARD_RESUME)) != 0 || d->resume_due)
		daemon_pause(s, x);
	if ((actions & GUARD_DEMOTE) != 0 && redis_ready(s, x) && s->redis_master[x] &&
	    both_ways(s, x, successor) && redis_ready(s, successor) && s->redis_master[successor] &&
	    s->data->redis[x].fork.history != s->data->redis[successor].has.at.history)
		redis_follow(s, x, successor);
}
