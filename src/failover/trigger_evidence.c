/* SPDX-License-Identifier: BSD-2-Clause */
/* Weighs the evidence for an automatic failover. Must never ask on one symptom alone: a slow Redis,
 * lost heartbeats or a partition each look like a dead master to somebody. */
#include "trigger_in.h"

enum {
	/*
	 * Extra delay before clients-blocked, so that the other nodes can check the VIP once more.
	 */
	CLIENTS_MS = 1500,
	/* The bound allows the master's last sign of life to be so much older than its end. */
	SIGN_AGE_MS = 1000,
};

void
trigger_probed(struct trigger_probe *p, enum trigger_reach result, svip_ms began)
{
	if (p->result != result)
		*p = (struct trigger_probe){
			.result = result, .since = began, .answered = p->answered
		};
	p->latest = began;
	if (result != REACH_SILENT)
		p->answered = began;
	if (p->count < TRIGGER_PROBES)
		p->count++;
}

static bool
probed(const struct trigger_probe *p, enum trigger_reach result)
{
	return p->result == result && p->count >= TRIGGER_PROBES;
}

/*
 * Returns true if the probes have had this result for at least `ms`, from the first one's start to
 * the last one's.
 */
static bool
lasted(const struct trigger_probe *p, enum trigger_reach result, svip_ms ms)
{
	return probed(p, result) && p->latest - p->since >= ms;
}

/* ---- on the master's node ---- */

static bool
cannot_hold(const struct instance *in)
{
	/* Faults that would follow the master to any node are left out. */
	if (in->state == CORE_FAULT)
		return in->reason != WHY_CONFIG_MISMATCH && in->reason != WHY_TWIN &&
		       in->reason != WHY_CONFLICT && in->reason != WHY_REDIS_NOT_MASTER &&
		       in->reason != WHY_GUARD_UNKNOWN;
	return in->reason == WHY_MAINTENANCE || in->reason == WHY_NOT_MEMBER;
}

/* Returns true if the local Redis has answered ROLE with "master" within the last lease. */
static bool
has_answered_as_master(const struct master_view *m)
{
	return m->in->role_master && m->now - m->in->role_asked <= m->core->conf.terms.lease_ms;
}

/*
 * Returns true if the local Redis answers nobody, and a majority of the Sentinels sees it down.
 * This node must notice the hang itself: it may still hold the VIP by its peers' consent, and then
 * they suspect nothing.
 */
static bool
is_redis_hung(const struct trigger *t, const struct master_view *m)
{
	int n = 0;

	if (m->in->role_refused || has_answered_as_master(m))
		return false;
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		const struct view *v = &m->in->view[k];

		if (!names(t, v) || !core_fresh(m->core, m->in, v, m->now))
			continue;
		if (v->down && m->ping[k].reply_ms >= m->ping[k].down_after_ms)
			n++;
	}
	return 2 * n > m->core->conf.n_sentinels;
}

/*
 * Updates t->down. Redis counts as down from its first refused connection until it answers ROLE,
 * even with an error.
 *
 * A Redis that listens again within 0.1 s of its exit may refuse no connection, and be too busy
 * with its load to answer. The load then looks like a hang, however long it takes.
 */
static void
track_local_redis(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	if (f->redis_down)
		t->down = min_ms(t->down, m->now);
	else if (m->in->role_master || m->in->role_refused || f->redis_replica || f->redis_withheld)
		t->down = SVIP_NEVER;
}

/*
 * Returns the trigger for a fault on this node, or TRIGGER_NONE. Sets *delay to how long the fault
 * must last.
 */
static enum trigger_kind
own_fault(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f,
    svip_ms *delay)
{
	*delay = f->after_ms;
	if (f->redis_restarted) {
		*delay = 0;
		return TRIGGER_REDIS_RESTARTED;
	}
	if (t->down != SVIP_NEVER) {
		/* Wait longer if the VIP was never held: at boot, svipd may start before Redis. */
		*delay = t->ever_held ? f->expedite_ms : max_ms(f->expedite_ms, TRIGGER_START_MS);
		return f->expedite_ms > 0 ? TRIGGER_REDIS_DOWN : TRIGGER_NONE;
	}
	if (f->redis_replica)
		return TRIGGER_REDIS_REPLICA;
	if (f->redis_withheld)
		return TRIGGER_NONE;
	if (is_redis_hung(t, m))
		return TRIGGER_MASTER_DOWN;
	if (cannot_hold(m->in))
		return TRIGGER_CANNOT_HOLD;
	if (f->reported)
		return TRIGGER_CANNOT_SERVE;
	if (f->track_fails)
		return TRIGGER_TRACK_SCRIPT;
	if (f->misconf_ms >= f->after_ms) {
		*delay = 0;
		return TRIGGER_CANNOT_WRITE;
	}
	/*
	 * Report blocked clients only if Redis has answered ROLE recently. A Redis that is too busy
	 * to accept connections is slow, not blocked.
	 */
	if (!core_holds(m->core, m->in) || !has_answered_as_master(m))
		return TRIGGER_NONE;
	*delay += CLIENTS_MS;
	return f->clients_fail ? TRIGGER_CLIENTS_BLOCKED : TRIGGER_NONE;
}

/* ---- on the other nodes ---- */

/* Returns true if the master's node reports that it holds the VIP, or is about to. */
static bool
is_master_node_well(const struct trigger *t, const struct master_view *m)
{
	const struct peer_instance *pi;

	if (t->node == -1 || liveness_is_deaf(m->core, t->node, m->now) ||
	    m->core->peer[t->node].leaving)
		return false;
	pi = &m->in->peer[t->node];
	if (pi->holding)
		return true;
	return pi->known && (pi->state == CORE_WAITING || pi->state == CORE_INIT);
}

static bool
lacks_reply(const struct trigger *t, const struct master_view *m, int sentinel, svip_ms ms)
{
	const struct sentinel_ping *p = &m->ping[sentinel];

	return is_recent(t, &m->in->view[sentinel], m->now) && p->waiting_ms > 0 &&
	       p->reply_ms >= max_ms(ms, TIMING_NO_REPLY_MS);
}

/*
 * Returns true if a majority of the Sentinels has had no reply from the master for at least `ms`.
 */
static bool
unanswered(const struct trigger *t, const struct master_view *m, svip_ms ms)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		n += lacks_reply(t, m, k, ms);
	return 2 * n > m->core->conf.n_sentinels;
}

/* Returns true if a majority of the Sentinels has had no reply, each for its own timeout. */
static bool
has_timed_out(const struct trigger *t, const struct master_view *m)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		n += m->ping[k].down_after_ms > 0 && lacks_reply(t, m, k, m->ping[k].down_after_ms);
	return 2 * n > m->core->conf.n_sentinels;
}

/*
 * Returns a time by which the master's host had fallen silent. That is the time of the first
 * heartbeat, ping or probe that was missed after the host's last answer of any kind.
 */
static svip_ms
silent_since(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	svip_ms heard =
	    t->node != -1 ? liveness_get_last_exchange(m->core, t->node) : SVIP_LONG_AGO;
	/*
	 * Do not count silence from well before the suspicion began: until then, this node may have
	 * been the one that was cut off.
	 */
	svip_ms answered = max_ms(max_ms(heard, f->host.answered),
	    t->suspect - liveness_get_heartbeat_ms(m->core) - 2 * LATE_MS);
	svip_ms since = f->host.since;

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		if (is_recent(t, &m->in->view[k], m->now))
			answered = max_ms(answered, m->in->view[k].asked - m->ping[k].reply_ms);
	}
	if (heard + liveness_get_heartbeat_ms(m->core) >= answered)
		since = min_ms(since, heard + liveness_get_heartbeat_ms(m->core));
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		svip_ms sent = m->in->view[k].heard - m->ping[k].waiting_ms;

		if (is_recent(t, &m->in->view[k], m->now) && m->ping[k].waiting_ms > 0 &&
		    sent >= answered)
			since = min_ms(since, sent);
	}
	return max_ms(since, answered);
}

/*
 * Returns true if the master's host has been silent for auto-failover-after, and a probe still
 * failed after this node could reach a majority of the Sentinels.
 */
static bool
host_is_down(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	return probed(&f->host, REACH_SILENT) && unanswered(t, m, f->after_ms) &&
	       f->host.latest >= silent_since(t, m, f) + f->after_ms &&
	       f->host.latest >= t->quorate;
}

/*
 * Returns true if this Sentinel started during the fault and has never had an answer from the
 * master. Such a Sentinel reports its own start as the time of both the last answer and the first
 * ping.
 */
static bool
is_newcomer(const struct trigger *t, const struct view *v, const struct sentinel_ping *p)
{
	enum { SAME_MS = 20 };

	return p->waiting_ms > SAME_MS && p->pong_ms - p->waiting_ms <= SAME_MS &&
	       v->asked - p->pong_ms > t->quorate;
}

/*
 * Updates t->pong. It keeps the latest answer of this suspicion, even if that Sentinel has since
 * stopped or restarted.
 */
static void
track_pongs(struct trigger *t, const struct master_view *m)
{
	if (t->suspect >= m->now) /* there is no suspicion, or it has only just begun */
		t->pong = SVIP_LONG_AGO;
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		const struct view *v = &m->in->view[k];

		if (is_recent(t, v, m->now) && !is_newcomer(t, v, &m->ping[k]))
			t->pong = max_ms(t->pong, v->asked - m->ping[k].pong_ms);
	}
}

/* Returns true if a majority of the Sentinels has had its last answer in that period. */
static bool
has_answered_majority(
    const struct trigger *t, const struct master_view *m, svip_ms from, svip_ms to)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		const struct view *v = &m->in->view[k];
		svip_ms pong = v->asked - m->ping[k].pong_ms;

		n += is_recent(t, v, m->now) && pong >= from && pong < to;
	}
	return 2 * n > m->core->conf.n_sentinels;
}

/*
 * Updates t->before_load. A Redis that is loading answers Sentinel too, so an answer counts only if
 * a later probe has seen no load. It also takes a majority, because the Sentinel on the master's
 * host gets answers before that host's network is up.
 */
static void
track_life_before_load(
    struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	bool is_acquiring = is_master_node_well(t, m) && !m->in->peer[t->node].holding;

	/* Until the probes begin, the master may serve unseen, unless its node denies that. */
	if (f->host.result == REACH_UNKNOWN && !is_acquiring)
		t->before_load = m->now - SIGN_AGE_MS;
	if (!t->probe)
		return;
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		svip_ms pong = m->in->view[k].asked - m->ping[k].pong_ms;

		if (pong > t->before_load && has_answered_majority(t, m, pong, f->load_unseen))
			t->before_load = pong;
	}
}

/* Returns a time by which the fault had begun. */
static svip_ms
find_fault_start(
    const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	/* The master's own node needs no probes to know. */
	if (!t->probe)
		return min_ms(t->down, t->suspect);
	/* For the others, a refused connection shows that Redis had stopped. Silence does not. */
	if (f->host.result == REACH_REFUSED)
		return f->host.since;
	return m->now;
}

/*
 * Returns the master's last sign of life: its last answer to a Sentinel's ping, but no later than
 * the start of the fault, because a Redis that is loading answers pings too.
 *
 * A Sentinel may get an answer from a Redis that has restarted at once. The master then counts as
 * alive until its exit. Its last sample is from before its final save, so after a save of several
 * seconds that sample is too old, and no failover is requested.
 *
 * A Redis that saves at its shutdown looks like one that hangs. Redis 6.2, or a later one with
 * shutdown-timeout 0, does not wait for its replicas first. So a write after the last sample may be
 * only in that snapshot, and the failover loses it, within the bound.
 */
static svip_ms
find_last_alive(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	svip_ms fault = find_fault_start(t, m, f);

	if (t->loading)
		return t->before_load;
	return t->pong == SVIP_LONG_AGO ? fault : min_ms(t->pong, fault);
}

/*
 * Returns true if the master's node may still be waiting to acquire the VIP. If its heartbeats are
 * lost, it has to wait until the previous holder's lease has run out.
 */
static bool
may_still_acquire(const struct trigger *t, const struct core *c, svip_ms now)
{
	const struct core_terms *terms = &c->conf.terms;
	svip_ms guard = terms->guard.least_ms;

	if (t->held || liveness_has_left(c, t->node, now))
		return false;
	if (t->node == -1 || core_peer_state(c, t->node, now) == PEER_UNKNOWN ||
	    !c->peer[t->node].heard_config)
		guard = terms->guard.unheard_ms;
	return now - t->named < drifted_ms(terms->lease_ms, terms->drift_ppm) + guard + 2 * LATE_MS;
}

/* Returns true if the VIP answers, or the cluster may only be starting. */
static bool
is_unsuspicious(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	/*
	 * The VIP stays on a Redis that is loading if svipd was restarted. Only a svipd that runs
	 * again would pause that Redis, should the load end during a failover.
	 */
	bool would_be_paused = t->loading && liveness_is_heard(m->core, t->node, m->now);

	return (f->vip.result == REACH_CONNECTED && !would_be_paused) ||
	       (!t->ever_held && (t->node == -1 || m->now - m->core->started < TRIGGER_START_MS));
}

/*
 * Returns true if the master's host accepts connections, but the VIP does not answer. A silent VIP
 * is evidence only if its host has answered for just as long. Otherwise a partition may just have
 * healed.
 */
static bool
is_only_vip_silent(const struct master_view *m, const struct trigger_facts *f)
{
	if (f->vip_seen || !m->in->link_up)
		return false;
	return lasted(&f->host, REACH_CONNECTED, f->after_ms) &&
	       lasted(&f->vip, REACH_SILENT, f->after_ms);
}

/* Returns the trigger for a master whose Redis is reached, but not at the VIP; or TRIGGER_NONE. */
static enum trigger_kind
explain_silent_vip(
    const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	/* A node that is heard says itself whether it holds, or waits for its Redis to load. */
	if (liveness_is_heard(m->core, t->node, m->now)) {
		if (m->in->peer[t->node].holding || f->master_loading)
			return TRIGGER_NONE;
		return TRIGGER_CANNOT_HOLD;
	}
	/* Silence proves nothing to a node that never reaches the VIP. An announced stop does. */
	if (f->vip_never_reached && !liveness_has_left(m->core, t->node, m->now))
		return TRIGGER_NONE;
	if (may_still_acquire(t, m->core, m->now))
		return TRIGGER_NONE;
	return TRIGGER_SVIPD_DOWN;
}

static bool
is_load_too_long(
    const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	svip_ms down_ms = m->now - max_ms(t->suspect, t->before_load);

	return f->expedite_ms > 0 && down_ms >= max_ms(f->after_ms, f->expedite_ms);
}

/* Returns the trigger for which the evidence about another node's master is complete, if any. */
static enum trigger_kind
remote_fault(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	bool exchanges_heartbeats = liveness_is_heard(m->core, t->node, m->now) &&
	                            !liveness_is_deaf(m->core, t->node, m->now);

	/* A master that may have lost its data must not hand that over, even at a cold start. */
	if (f->master_checked)
		return f->master_restarted ? TRIGGER_REDIS_RESTARTED : TRIGGER_NONE;
	if (is_unsuspicious(t, m, f))
		return TRIGGER_NONE;

	/* 1. The host answers nobody. */
	if (!exchanges_heartbeats && host_is_down(t, m, f))
		return TRIGGER_HOST_DOWN;

	/* 2. The host refuses connections to Redis. */
	if (f->expedite_ms > 0 &&
	    lasted(&f->host, REACH_REFUSED, max_ms(f->after_ms, f->expedite_ms)) &&
	    unanswered(t, m, 0))
		return TRIGGER_REDIS_DOWN;

	/* 3. Redis is loading, and the master's own node has no samples by which to replace it. */
	if (t->loading)
		return is_load_too_long(t, m, f) ? TRIGGER_REDIS_DOWN : TRIGGER_NONE;

	/* 4. Redis hangs. That is left to Sentinel first: see find_veto(). */
	if (has_timed_out(t, m))
		return TRIGGER_MASTER_DOWN;

	/* 5. Redis can be reached, but not at the VIP. */
	if (is_only_vip_silent(m, f))
		return explain_silent_vip(t, m, f);
	return TRIGGER_NONE;
}

/* Like own_fault(), for a master on another node while the evidence is still incomplete. */
static enum trigger_kind
likely_fault(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f,
    svip_ms *delay)
{
	bool heard = liveness_is_heard(m->core, t->node, m->now);

	*delay = f->after_ms;
	if (is_unsuspicious(t, m, f))
		return TRIGGER_NONE;
	if (f->host.result == REACH_SILENT)
		return TRIGGER_HOST_DOWN;
	*delay = heard ? f->expedite_ms : max_ms(f->after_ms, f->expedite_ms);
	return f->expedite_ms > 0 && (heard || f->host.result == REACH_REFUSED) ? TRIGGER_REDIS_DOWN
	                                                                        : TRIGGER_NONE;
}

/* ---- the suspicion ---- */

static bool
is_quorate(const struct trigger *t, const struct master_view *m)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		n += is_recent(t, &m->in->view[k], m->now);
	return 2 * n > m->core->conf.n_sentinels;
}

/*
 * Starts, continues or ends the suspicion, and updates what is timed from it. t->probe must be up
 * to date, because find_fault_start() reads it.
 */
static void
track_suspicion(
    struct trigger *t, const struct master_view *m, const struct trigger_facts *f, bool suspected)
{
	t->suspect = suspected ? min_ms(t->suspect, m->now) : SVIP_NEVER;
	t->quorate = is_quorate(t, m) ? min_ms(t->quorate, m->now) : SVIP_NEVER;
	t->loading = t->probe && f->loads_unattended;
	track_pongs(t, m);
	track_life_before_load(t, m, f);
	t->alive = find_last_alive(t, m, f);
}

/* Records whether the master's node holds the VIP, and whether it serves it without a fault. */
static void
track_holder(struct trigger *t, const struct master_view *m, bool suspected)
{
	bool held = t->node != -1 && core_holder(m->core, m->instance, m->now) == t->node;

	t->held |= held;
	/* has_held covers a VIP that this node acquired and released between two calls. */
	t->ever_held |=
	    m->in->has_held || (held && core_has_acquired(m->core, m->instance, t->node));
	trigger_note_served(t, held && !suspected, m->now);
}

/* On the master's node, a fault is known at once. It only has to last for its delay. */
static enum trigger_kind
weigh_local_evidence(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	svip_ms delay;
	enum trigger_kind fault;
	bool suspected;

	track_local_redis(t, m, f);
	fault = own_fault(t, m, f, &delay);
	suspected = fault != TRIGGER_NONE;

	/* A fault of a different kind has its own delay, and its own retries. */
	if (fault != t->own) {
		t->own = fault;
		t->suspect = SVIP_NEVER;
		t->retry = SVIP_LONG_AGO;
	}
	t->probe = false;
	track_holder(t, m, suspected);
	track_suspicion(t, m, f, suspected);

	t->expected = fault;
	t->expected_at = suspected ? t->suspect + delay : SVIP_NEVER;
	return m->now >= t->expected_at ? fault : TRIGGER_NONE;
}

/* On the other nodes, heartbeats only raise the suspicion. Probes and pings must confirm it. */
static enum trigger_kind
weigh_remote_evidence(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	bool suspected = !is_master_node_well(t, m) || f->master_loading;
	svip_ms delay;

	/* Forget a fault and its retries once it is over, or the master is no longer here. */
	if (t->own != TRIGGER_NONE || !suspected) {
		t->own = TRIGGER_NONE;
		t->retry = SVIP_LONG_AGO;
	}
	/* Attempts to replace a master that was away say nothing about one that has lost data. */
	if (f->master_checked && !f->master_restarted) {
		t->retry = SVIP_LONG_AGO;
		t->failure = FAILURE_NONE;
	}
	t->probe = suspected;
	track_holder(t, m, suspected);
	track_suspicion(t, m, f, suspected);

	if (!suspected) {
		t->expected = TRIGGER_NONE;
		t->expected_at = SVIP_NEVER;
		return TRIGGER_NONE;
	}
	t->expected = likely_fault(t, m, f, &delay);
	t->expected_at = t->suspect + delay;
	return remote_fault(t, m, f);
}

enum trigger_kind
trigger_weigh_evidence(
    struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	if (t->node == m->core->conf.self)
		return weigh_local_evidence(t, m, f);
	return weigh_remote_evidence(t, m, f);
}
