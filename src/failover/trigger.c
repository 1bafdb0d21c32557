/* SPDX-License-Identifier: BSD-2-Clause */
/* Weighs the evidence for an automatic failover. Must never ask on one symptom alone: a slow Redis,
 * lost heartbeats or a partition each look like a dead master to somebody. */
#include "trigger.h"

#include <string.h>

enum {
	/* Probing starts once a heartbeat of the master's node is this late. */
	LATE_MS = 250,
	SERVED_MS = 2000,  /* a failover has helped once the VIP is served for this long */
	PROVEN_MS = 60000, /* replaces SERVED_MS for faults that only clients notice */
	/*
	 * Extra delay before clients-blocked, so that the other nodes can check the VIP once more.
	 */
	CLIENTS_MS = 1500,
	/*
	 * If the master's node is heard, the others wait this many extra turns for it to ask first.
	 */
	OWN_TURNS = 2,
	/*
	 * Sentinel tolerates a master that reports "replica" for this long beyond
	 * down-after-milliseconds.
	 */
	REPLICA_ROLE_MS = 20000,
	INEFFECTIVE_MAX = 100,
};

static const struct {
	const char *word, *evidence;
} kinds[TRIGGER_KINDS] = {
	[TRIGGER_NONE] = { "none", "" },
	[TRIGGER_HOST_DOWN] = { "host-down",
	    "the master's host exchanged no heartbeats, answered no connection, and did not reply to a majority of the Sentinels" },
	[TRIGGER_REDIS_DOWN] = { "redis-down",
	    "the master's Redis refused connections, or was loading its data" },
	[TRIGGER_REDIS_RESTARTED] = { "redis-restarted",
	    "the master's Redis restarted with less data than a replica" },
	[TRIGGER_REDIS_REPLICA] = { "redis-replica",
	    "the Redis that the Sentinels named as master had been made a replica" },
	[TRIGGER_SVIPD_DOWN] = { "svipd-down",
	    "svipd on the master's host sent no heartbeats, and the VIP did not answer" },
	[TRIGGER_CANNOT_HOLD] = { "cannot-hold", "the master's node could not acquire the VIP" },
	[TRIGGER_CLIENTS_BLOCKED] = { "clients-blocked",
	    "no other node could connect to the VIP, although it was held" },
	[TRIGGER_CANNOT_SERVE] = { "cannot-serve",
	    "the holder reported that clients could not reach it" },
	[TRIGGER_CANNOT_WRITE] = { "cannot-write",
	    "the master refused writes, because it could not write to its disk" },
	[TRIGGER_TRACK_SCRIPT] = { "track-script", "track-script failed on the master's host" },
	[TRIGGER_MASTER_DOWN] = { "master-down",
	    "the master had not answered the Sentinels for longer than their timeout, and they had not replaced it" },
};

const char *
trigger_word(enum trigger_kind kind)
{
	return kinds[kind].word;
}

const char *
trigger_evidence(enum trigger_kind kind)
{
	return kinds[kind].evidence;
}

void
trigger_init(struct trigger *t)
{
	*t = (struct trigger){ .node = -1,
		.suspect = SVIP_NEVER,
		.down = SVIP_NEVER,
		.quorate = SVIP_NEVER,
		.due = SVIP_NEVER,
		.retry = SVIP_LONG_AGO,
		.pong = SVIP_LONG_AGO,
		.served = SVIP_NEVER };
}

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

/* ---- the master ---- */

static bool
names(const struct trigger *t, const struct view *v)
{
	return v->valid && v->epoch == t->epoch && v->master == t->master;
}

static bool
is_recent(const struct trigger *t, const struct view *v, svip_ms now)
{
	return names(t, v) && v->asked >= t->suspect && now - v->asked <= TRIGGER_RECENT_MS;
}

bool
trigger_overdue(const struct trigger *t, svip_ms now)
{
	return t->due != SVIP_NEVER && now - t->due >= TRACKER_OVERDUE_MS;
}

/* Tracks the master that a majority reports, and discards the evidence when that changes. */
static void
follow_master(struct trigger *t, const struct master_view *m)
{
	int self = m->core->conf.self;

	if (m->epoch != t->epoch || m->id != t->master) {
		t->epoch = m->epoch;
		t->master = m->id;
		t->named = m->now;
		t->node = -1;
		t->held = false;
		t->suspect = t->down = t->served = t->due = SVIP_NEVER;
		t->retry = SVIP_LONG_AGO;
	}
	t->sentinel = m->sentinel;
	/* Behind NAT, the view finds the node only while that has the VIP, so remember it. */
	if (m->me || (m->node != -1 && m->node != self))
		t->node = m->node;
	else if (t->node == self || t->node >= m->core->conf.n_nodes)
		t->node = -1;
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

/*
 * Returns true if the local Redis answers nobody, and a majority of the Sentinels sees it down.
 * This node must notice the hang itself: it may still hold the VIP by its peers' consent, and then
 * they suspect nothing.
 */
static bool
hangs(const struct trigger *t, const struct master_view *m)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		n += names(t, &m->in->view[k]) &&
		     core_fresh(m->core, m->in, &m->in->view[k], m->now) && m->in->view[k].down &&
		     m->ping[k].reply_ms >= m->ping[k].down_after_ms;
	return 2 * n > m->core->conf.n_sentinels && !m->in->role_refused &&
	       (!m->in->role_master || m->now - m->in->role_asked > m->core->conf.terms.lease_ms);
}

/*
 * Returns the trigger for a fault on this node, or TRIGGER_NONE. Sets *delay to how long the fault
 * must last.
 */
static enum trigger_kind
own_fault(
    struct trigger *t, const struct master_view *m, const struct trigger_facts *f, svip_ms *delay)
{
	/*
	 * Redis counts as down from its first refused connection until it answers ROLE, even with
	 * an error.
	 */
	if (f->redis_down)
		t->down = min_ms(t->down, m->now);
	else if (m->in->role_master || m->in->role_refused || f->redis_replica || f->redis_withheld)
		t->down = SVIP_NEVER;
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
	if (f->has_max_loss && hangs(t, m))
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
	if (!core_holds(m->core, m->in) || !m->in->role_master ||
	    m->now - m->in->role_asked > m->core->conf.terms.lease_ms)
		return TRIGGER_NONE;
	*delay += CLIENTS_MS;
	return f->blocked ? TRIGGER_CLIENTS_BLOCKED : TRIGGER_NONE;
}

/* ---- on the other nodes ---- */

static svip_ms
heartbeat_ms(const struct core *c)
{
	return min_ms(c->conf.heartbeat_ms, TIMING_HEARTBEAT_MS);
}

static bool
is_heard(const struct core *c, int node, svip_ms now)
{
	return node != -1 && core_peer_state(c, node, now) == PEER_ALIVE &&
	       now - c->peer[node].heard <= TIMING_NO_REPLY_MS && !c->peer[node].leaving;
}

svip_ms
trigger_exchanged(const struct core *c, int node)
{
	const struct peer *p = &c->peer[node];

	/*
	 * The timestamp that the peer echoes is up to one heartbeat interval older than the
	 * datagram that carries it, so add that interval.
	 */
	return min_ms(p->heard, (svip_ms)(p->echo_us / 1000) + heartbeat_ms(c));
}

/*
 * Returns true if the node has not echoed this node's heartbeats recently, for example behind a
 * one-way link.
 */
static bool
is_deaf(const struct core *c, int node, svip_ms now)
{
	return node != -1 && now - trigger_exchanged(c, node) > heartbeat_ms(c) + LATE_MS;
}

/* Returns true if the master's node reports that it holds the VIP, or is about to. */
static bool
is_well(const struct trigger *t, const struct master_view *m)
{
	const struct peer_instance *pi = &m->in->peer[t->node != -1 ? t->node : 0];

	return t->node != -1 && !is_deaf(m->core, t->node, m->now) &&
	       !m->core->peer[t->node].leaving &&
	       (pi->holding ||
	           (pi->known && (pi->state == CORE_WAITING || pi->state == CORE_INIT)));
}

/*
 * Returns true if a majority of the Sentinels has had no reply from the master for at least `ms`.
 */
static bool
unanswered(const struct trigger *t, const struct master_view *m, svip_ms ms)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		n += is_recent(t, &m->in->view[k], m->now) && m->ping[k].waiting_ms > 0 &&
		     m->ping[k].reply_ms >= max_ms(ms, TIMING_NO_REPLY_MS);
	return 2 * n > m->core->conf.n_sentinels;
}

/*
 * Returns a time by which the master's host had fallen silent. That is the time of the first
 * heartbeat, ping or probe that was missed after the host's last answer of any kind.
 */
static svip_ms
silent_since(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	svip_ms heard = t->node != -1 ? trigger_exchanged(m->core, t->node) : SVIP_LONG_AGO;
	/*
	 * Do not count silence from well before the suspicion began: until then, this node may have
	 * been the one that was cut off.
	 */
	svip_ms answered = max_ms(
	    max_ms(heard, f->host.answered), t->suspect - heartbeat_ms(m->core) - 2 * LATE_MS);
	svip_ms since = f->host.since;

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		if (is_recent(t, &m->in->view[k], m->now))
			answered = max_ms(answered, m->in->view[k].asked - m->ping[k].reply_ms);
	}
	if (heard + heartbeat_ms(m->core) >= answered)
		since = min_ms(since, heard + heartbeat_ms(m->core));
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
 * Returns the master's last sign of life: its last answer to a Sentinel's ping, but no later than
 * the start of the fault, because a Redis that is loading answers pings too.
 */
static svip_ms
last_alive(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	/*
	 * Find when the fault began. On another node than the master's, only a refused connection
	 * shows that Redis had stopped; silence does not.
	 */
	svip_ms fault = !t->probe                         ? min_ms(t->down, t->suspect)
	                : f->host.result == REACH_REFUSED ? f->host.since
	                                                  : m->now;

	/*
	 * Keep the latest answer ever seen, even if that Sentinel has since stopped or restarted.
	 */
	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		if (is_recent(t, &m->in->view[k], m->now) &&
		    !is_newcomer(t, &m->in->view[k], &m->ping[k]))
			t->pong = max_ms(t->pong, m->in->view[k].asked - m->ping[k].pong_ms);
	}
	return t->pong == SVIP_LONG_AGO ? fault : min_ms(t->pong, fault);
}

bool
trigger_has_left(const struct core *c, int node, svip_ms now)
{
	return node != -1 && c->peer[node].leaving && core_peer_state(c, node, now) != PEER_UNKNOWN;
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

	if (t->held || trigger_has_left(c, t->node, now))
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
	return f->vip.result == REACH_CONNECTED ||
	       (!t->ever_held && (t->node == -1 || m->now - m->core->started < TRIGGER_START_MS));
}

static enum trigger_kind
remote_fault(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	bool heard = is_heard(m->core, t->node, m->now);
	bool left = trigger_has_left(m->core, t->node, m->now);

	if (is_unsuspicious(t, m, f))
		return TRIGGER_NONE;
	if ((!heard || is_deaf(m->core, t->node, m->now)) && host_is_down(t, m, f))
		return TRIGGER_HOST_DOWN;
	if (f->expedite_ms > 0 &&
	    lasted(&f->host, REACH_REFUSED, max_ms(f->after_ms, f->expedite_ms)) &&
	    unanswered(t, m, 0))
		return TRIGGER_REDIS_DOWN;
	/* A Redis that hangs is left to Sentinel first: see veto(). */
	if (f->has_max_loss && m->ping[t->sentinel].down_after_ms > 0 &&
	    unanswered(t, m, m->ping[t->sentinel].down_after_ms))
		return TRIGGER_MASTER_DOWN;
	/*
	 * A silent VIP is evidence only if its host has answered for just as long. Otherwise a
	 * partition may just have healed.
	 */
	if (!lasted(&f->host, REACH_CONNECTED, f->after_ms) ||
	    !lasted(&f->vip, REACH_SILENT, f->after_ms) || f->vip_seen || !m->in->link_up)
		return TRIGGER_NONE;
	if (heard)
		return m->in->peer[t->node].holding || f->master_loading ? TRIGGER_NONE
		                                                         : TRIGGER_CANNOT_HOLD;
	return (f->vip_never_reached && !left) || may_still_acquire(t, m->core, m->now)
	           ? TRIGGER_NONE
	           : TRIGGER_SVIPD_DOWN;
}

/* Like own_fault(), for a master on another node while the evidence is still incomplete. */
static enum trigger_kind
likely_fault(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f,
    svip_ms *delay)
{
	bool heard = is_heard(m->core, t->node, m->now);

	*delay = f->after_ms;
	if (is_unsuspicious(t, m, f))
		return TRIGGER_NONE;
	if (f->host.result == REACH_SILENT)
		return TRIGGER_HOST_DOWN;
	*delay = heard ? f->expedite_ms : max_ms(f->after_ms, f->expedite_ms);
	return f->expedite_ms > 0 && (heard || f->host.result == REACH_REFUSED) ? TRIGGER_REDIS_DOWN
	                                                                        : TRIGGER_NONE;
}

/*
 * Returns how many turns of TRIGGER_STAGGER_MS this node waits before it requests the failover. The
 * master's node goes first, then the others in the order of their addresses.
 */
static int
turns(const struct trigger *t, const struct core *c, svip_ms now)
{
	int self = c->conf.self,
	    n = is_heard(c, t->node, now) && t->kind != TRIGGER_HOST_DOWN ? OWN_TURNS : 0;

	if (t->node == self)
		return 0;
	for (int p = 0; p < c->conf.n_nodes; p++)
		n += p != self && p != t->node && is_heard(c, p, now) && !c->peer[p].observe &&
		     memcmp(c->conf.node[p], c->conf.node[self], sizeof(c->conf.node[p])) < 0;
	return n;
}

/* ---- vetoes ---- */

/*
 * Returns true if this Sentinel sees the master down, or soon will
 * (sentinelCheckSubjectivelyDown()).
 */
static bool
is_due(const struct trigger *t, const struct view *v, const struct sentinel_ping *p, svip_ms now)
{
	svip_ms left = p->down_after_ms - TRIGGER_MARGIN_MS;

	if (v->down || p->down_after_ms == 0)
		return v->down;
	if (t->kind == TRIGGER_REDIS_REPLICA && now - t->suspect >= left + REPLICA_ROLE_MS)
		return true;
	return (t->kind == TRIGGER_HOST_DOWN || t->kind == TRIGGER_REDIS_DOWN ||
	           p->waiting_ms > LATE_MS) &&
	       p->waiting_ms + now - v->asked >= left;
}

/*
 * Returns true if enough Sentinels see the master down, or soon will, to fail over by themselves. A
 * Sentinel that this node no longer hears may still vote, so its last answer counts, unless it may
 * have failed with the master's host.
 */
static bool
sentinel_is_due(const struct trigger *t, const struct master_view *m)
{
	int n = 0, unheard = 0, quorum = m->core->conf.n_sentinels / 2 + 1;

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		if (!names(t, &m->in->view[k]))
			continue;
		if (!core_fresh(m->core, m->in, &m->in->view[k], m->now)) {
			if (t->kind != TRIGGER_HOST_DOWN || m->in->view[k].asked > t->suspect)
				unheard += is_due(t, &m->in->view[k], &m->ping[k], m->now);
			continue;
		}
		n += is_due(t, &m->in->view[k], &m->ping[k], m->now);
		if (m->ping[k].quorum > 0 && m->ping[k].quorum < quorum)
			quorum = m->ping[k].quorum;
	}
	return n > 0 && n + unheard >= quorum;
}

static bool
is_quorate(const struct trigger *t, const struct master_view *m)
{
	int n = 0;

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		n += is_recent(t, &m->in->view[k], m->now);
	return 2 * n > m->core->conf.n_sentinels;
}

/* Returns a reason against this trigger that does not depend on the evidence, or NULL. */
static const char *
standing_veto(const struct trigger *t, const struct master_view *m, const struct trigger_facts *f,
    enum trigger_kind kind)
{
	if (f->paused)
		return "auto-failover is paused";
	if (f->may_be_paused)
		return "no peer has said yet whether auto-failover is paused";
	if (t->node != -1 && t->node != m->core->conf.self && m->core->peer[t->node].observe)
		return "the master's node only observes";
	if (kind == TRIGGER_HOST_DOWN && m->core->conf.hold_on_quorum_loss)
		return "with on-quorum-loss = hold, a master that is only cut off goes on taking writes";
	return NULL;
}

static const char *
veto(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	t->due = sentinel_is_due(t, m) ? min_ms(t->due, m->now) : SVIP_NEVER;
	if (standing_veto(t, m, f, t->kind) != NULL)
		return standing_veto(t, m, f, t->kind);
	/*
	 * Require replies from a majority since the fault began. On the minority side of a
	 * partition, earlier replies still count as fresh, and CKQUORUM succeeds until
	 * down-after-milliseconds have passed.
	 */
	if (t->quorate == SVIP_NEVER)
		return "no majority of the Sentinels answers this node";
	if (t->due != SVIP_NEVER && !trigger_overdue(t, m->now))
		return "Sentinel is about to fail over by itself";
	return NULL;
}

/* ---- back-off ---- */

static bool
shows_late(enum trigger_kind kind)
{
	return kind >= TRIGGER_CLIENTS_BLOCKED && trigger_master_lives(kind);
}

static bool
has_died(enum trigger_kind kind)
{
	return !trigger_master_lives(kind) && kind != TRIGGER_REDIS_REPLICA;
}

svip_ms
trigger_back_off_end(const struct trigger *t)
{
	/*
	 * Allow a second failover at once, because Sentinel may have chosen a node that cannot
	 * hold; but not for faults that only clients notice. A dead master is always replaced,
	 * and so is its successor, which may have been chosen for its data alone.
	 */
	int excess = t->ineffective - (shows_late(t->kind) ? 1 : 2);
	svip_ms ms = TRIGGER_BACK_OFF_MS;

	if (excess < 0 || has_died(t->kind) || has_died(t->last.kind))
		return SVIP_LONG_AGO;
	while (excess-- > 0 && ms < TRIGGER_BACK_OFF_MAX_MS)
		ms *= 2;
	return t->last.at + min_ms(ms, TRIGGER_BACK_OFF_MAX_MS);
}

static void
note_served(struct trigger *t, bool served, svip_ms now)
{
	t->served = served ? min_ms(t->served, now) : SVIP_NEVER;
	if (served && now - t->served >= (shows_late(t->last.kind) ? PROVEN_MS : SERVED_MS) &&
	    now - t->last.at >= SERVED_MS && t->epoch != t->last.epoch)
		t->ineffective = 0;
}

void
trigger_failed(struct trigger *t, bool paused, svip_ms now)
{
	svip_ms ms = t->suspect != SVIP_NEVER ? (now - t->suspect) / 8 : 0;

	/*
	 * Retry less often if the attempt paused writes, because a pause also delays clients that
	 * connect to the master's own address.
	 */
	ms = max_ms(ms, paused ? 8 * TRIGGER_RETRY_MS : TRIGGER_RETRY_MS);
	t->retry = now + min_ms(ms, TRIGGER_RETRY_MAX_MS);
}

void
trigger_requested(struct trigger *t, const struct trigger_request *r)
{
	t->last = *r;
	t->ineffective += t->ineffective < INEFFECTIVE_MAX;
	t->served = SVIP_NEVER;
}

bool
trigger_heard(struct trigger *t, const struct trigger_request *r, int ineffective)
{
	bool is_retry = r->epoch == t->last.epoch && r->node == t->last.node &&
	                t->ineffective > 0 && ineffective > t->ineffective;

	/*
	 * Ignore a request that is already known. Each node repeats its request in heartbeats for a
	 * while, so two nodes' reports may alternate.
	 */
	if (t->last.kind != TRIGGER_NONE && r->epoch <= t->last.epoch && !is_retry &&
	    r->at - t->last.at <= 2 * TRIGGER_REPORT_MS)
		return false;
	trigger_requested(t, r);
	t->ineffective = ineffective < INEFFECTIVE_MAX ? ineffective : INEFFECTIVE_MAX;
	return true;
}

/* ---- the verdict ---- */

/* Updates t->suspect, and returns the trigger for which the evidence is complete. */
static enum trigger_kind
weigh(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	bool own = t->node == m->core->conf.self;
	bool held = t->node != -1 && core_holder(m->core, m->instance, m->now) == t->node;
	svip_ms delay = 0;
	enum trigger_kind kind = own ? own_fault(t, m, f, &delay) : TRIGGER_NONE;
	bool suspect = own ? kind != TRIGGER_NONE : !is_well(t, m);

	t->held |= held;
	/* has_held covers a VIP that this node acquired and released between two calls. */
	t->ever_held |= held || m->in->has_held;
	note_served(t, held && !suspect, m->now);
	/* A local fault of a different kind has its own delay, and its own retries. */
	t->suspect = !suspect                ? SVIP_NEVER
	             : own && kind != t->own ? m->now
	                                     : min_ms(t->suspect, m->now);
	if (kind != t->own)
		t->retry = SVIP_LONG_AGO;
	t->own = kind;
	if (t->suspect >= m->now)
		t->pong = SVIP_LONG_AGO;
	t->probe = suspect && !own;
	t->quorate = is_quorate(t, m) ? min_ms(t->quorate, m->now) : SVIP_NEVER;
	t->alive = last_alive(t, m, f);
	t->expected = t->probe ? likely_fault(t, m, f, &delay) : kind;
	t->expected_at = suspect ? t->suspect + delay : SVIP_NEVER;
	if (t->probe)
		return remote_fault(t, m, f);
	return suspect && m->now - t->suspect >= delay ? kind : TRIGGER_NONE;
}

enum trigger_verdict
trigger_next(struct trigger *t, const struct master_view *m, const struct trigger_facts *f)
{
	enum trigger_kind before = t->kind;

	t->veto = NULL;
	if (m->core->conf.observe || m->core->stopping || m->core->conf.n_nodes < 2 ||
	    !m->majority) {
		t->kind = t->expected = TRIGGER_NONE;
		t->probe = false;
		t->suspect = t->served = t->quorate = t->due = SVIP_NEVER;
		return t->verdict = TRIGGER_IDLE;
	}
	follow_master(t, m);
	t->kind = weigh(t, m, f);
	t->expected = t->kind ?: t->expected;
	if (t->failure != FAILURE_NONE || standing_veto(t, m, f, t->expected) != NULL)
		t->expected = TRIGGER_NONE;
	if (t->kind == TRIGGER_NONE) {
		t->due = SVIP_NEVER;
		return t->verdict = t->suspect == SVIP_NEVER ? TRIGGER_IDLE : TRIGGER_WAIT;
	}
	t->veto = veto(t, m, f);
	if (t->veto != NULL || m->now < trigger_back_off_end(t))
		t->expected = TRIGGER_NONE;
	if (before == TRIGGER_NONE || t->veto != NULL || f->busy)
		t->ready = m->now;
	if (t->veto != NULL || f->busy)
		return t->verdict = TRIGGER_WAIT;
	if (m->now < trigger_back_off_end(t)) {
		t->ready = m->now;
		return t->verdict = TRIGGER_BACK_OFF;
	}
	if (m->now < t->retry ||
	    m->now - t->ready < (svip_ms)turns(t, m->core, m->now) * TRIGGER_STAGGER_MS)
		return t->verdict = TRIGGER_WAIT;
	return t->verdict = TRIGGER_ASK;
}
