/* SPDX-License-Identifier: BSD-2-Clause */
/* Decides when a local master takes no writes. Must not pause one that nobody can be replacing,
 * nor demote one that has just been promoted. */
#include "protect.h"

#include "cluster/timeline.h"

enum {
	/* The break between two long pauses, in which Redis answers Sentinel's queued pings. */
	REST_MS = 300,
	/* Leaves as much time for the next pause as the renewal of a short one does. */
	HUNG_EARLY_MS = PROTECT_SHORT_MS - PROTECT_SHORT_RENEW_MS,
	/*
	 * After a partition, writes stay paused for up to this long, until the remaining Sentinels
	 * and peers are heard.
	 */
	NEWS_MS = 1000,
	/*
	 * svipd 0.4.0, encoded like a peer's version. From that version on, a node requests no
	 * failover unless it knows the master's replication offset.
	 */
	CHECKS_POSITION = 4 << 8,
};

const char *
protect_text(enum protect_reason reason)
{
	switch (reason) {
	case PROTECT_NONE:
		break;
	case PROTECT_ALONE:
		return "this node reaches neither a majority of the Sentinels nor all other nodes, so its master may be replaced";
	case PROTECT_MOVING:
		return "this master is being replaced";
	case PROTECT_SUSPECT:
		return "the local Redis has restarted, and a replica may have more data";
	}
	return "";
}

/* ---- who is heard ---- */

/* Returns the latest time t such that a majority of the values in at[] are t or later. */
static svip_ms
majority_time(const struct core *c, const svip_ms *at)
{
	svip_ms latest = SVIP_LONG_AGO;

	for (int k = 0; k < c->conf.n_sentinels; k++) {
		int n = 0;

		for (int j = 0; j < c->conf.n_sentinels; j++)
			n += at[j] >= at[k];
		if (2 * n > c->conf.n_sentinels)
			latest = max_ms(latest, at[k]);
	}
	return latest;
}

static bool
names_me(const struct protect *g, const struct view *v)
{
	return v->valid && v->me && v->epoch == g->epoch;
}

/*
 * Returns the latest time at which a majority reported the local Redis as master, even if as down.
 */
static svip_ms
named_at(const struct protect *g, const struct master_view *m)
{
	svip_ms at[SVIP_SENTINELS_MAX] = { 0 };

	for (int k = 0; k < m->core->conf.n_sentinels; k++)
		at[k] = names_me(g, &m->in->view[k]) ? m->in->view[k].asked : SVIP_LONG_AGO;
	return majority_time(m->core, at);
}

/*
 * Returns the latest time at which a majority of the Sentinels had an answer from the local Redis.
 * A stopped Sentinel counts as answered now, because it will take its next start for an answer
 * (createInstanceLink()).
 */
static svip_ms
answered_at(const struct protect *g, const struct master_view *m, const struct protect_facts *f)
{
	svip_ms at[SVIP_SENTINELS_MAX] = { 0 };

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		if ((f->stopped >> k & 1) != 0)
			at[k] = m->now;
		else if (names_me(g, &m->in->view[k]) && m->ping[k].down_after_ms > 0)
			at[k] = m->in->view[k].asked - m->ping[k].pong_ms;
		else
			at[k] = SVIP_LONG_AGO;
	}
	return majority_time(m->core, at);
}

/*
 * Returns true if that peer cannot replace this master without pausing it. The peer would need a
 * sample of the master's replication offset that is at most lag_ms older than the master's last
 * answer to any Sentinel that the peer queries. But the peer accepts samples only while heartbeats
 * pass both ways, and a restarted svipd has none.
 */
static bool
lacks_position(const struct protect *g, const struct core *c, int node,
    const struct protect_facts *f, svip_ms now)
{
	const struct peer *p = &c->peer[node];
	svip_ms newest = max_ms(p->heard, c->started) + c->conf.heartbeat_ms + TIMELINE_POLL_MS;

	if (p->version != 0 && p->version < CHECKS_POSITION)
		return false;
	return trigger_has_left(c, node, now) ||
	       g->answered > max_ms(newest, g->first_named) + f->lag_ms;
}

/*
 * Returns the latest time at which heartbeats passed both ways with every peer that could replace
 * this master. A peer that is in contact requests no failover without pausing the master's writes
 * first.
 */
static svip_ms
peers_at(const struct protect *g, const struct core *c, const struct protect_facts *f, svip_ms now)
{
	svip_ms at = now;

	for (int p = 0; p < c->conf.n_nodes; p++) {
		if (p != c->conf.self && !lacks_position(g, c, p, f, now))
			at = min_ms(at, trigger_exchanged(c, p));
	}
	return at;
}

/* ---- reasons ---- */

/*
 * Returns true if this node hears neither a majority of the Sentinels nor all its peers. After a
 * partition ends, the result stays true for up to NEWS_MS, because the first Sentinels to answer
 * may not know of a failover: only its leader and the requesting node do.
 */
static bool
is_alone(struct protect *g, const struct master_view *m, const struct protect_facts *f)
{
	svip_ms recent = m->now - TIMING_ALONE_MS;
	svip_ms named = named_at(g, m), peers;

	/*
	 * Do not advance g->answered once this node has been cut off: a peer may have requested a
	 * failover by then.
	 */
	if (g->reason != PROTECT_ALONE)
		g->answered = max_ms(g->answered, answered_at(g, m, f));
	peers = peers_at(g, m->core, f, m->now);
	g->in_touch = max_ms(g->in_touch, max_ms(named, peers));
	if (g->in_touch < recent) {
		g->back = 0;
		return true;
	}
	if (g->reason != PROTECT_ALONE)
		return false;
	if (g->back == 0)
		g->back = m->now;
	return m->now - g->back < NEWS_MS &&
	       (named < recent || (peers < recent && !tracker_is_calm(m, recent)));
}

/*
 * Tracks which master the majority reports. Returns true if that is another Redis at a later epoch,
 * and no Sentinel may be about to report the local one again.
 */
static bool
is_replaced(struct protect *g, const struct master_view *m, const struct protect_facts *f)
{
	if (f->replica) {
		g->named = false;
		g->was_replica = true;
	} else if (m->majority && m->me) {
		if (!g->named || g->epoch != m->epoch)
			g->first_named = m->now;
		g->named = true;
		g->was_replica = false;
		g->epoch = m->epoch;
	} else if (!g->named && core_holds(m->core, m->in)) { /* svipd was restarted */
		g->named = true;
		g->epoch = m->in->hold_epoch;
		g->in_touch = m->now;
	}
	g->overtaken = m->majority && !m->me && m->epoch > g->epoch && !g->was_replica;
	return g->overtaken && !tracker_in_sentinel(m);
}

/* ---- the pause ---- */

static void
note_down_after(struct protect *g, const struct master_view *m)
{
	int32_t least = INT32_MAX;

	for (int k = 0; k < m->core->conf.n_sentinels; k++) {
		if (m->in->view[k].valid && m->ping[k].down_after_ms > 0 &&
		    m->ping[k].down_after_ms < least)
			least = m->ping[k].down_after_ms;
	}
	if (least != INT32_MAX)
		g->down_after_ms = least;
}

static svip_ms
longest_ms(const struct protect *g)
{
	return protect_longest_ms(g->down_after_ms);
}

/*
 * Returns when the pause for the present reason must end. With PROTECT_ALONE the limit counts from
 * the loss of contact, as Sentinel's down-after-milliseconds does.
 */
static svip_ms
limit(const struct protect *g)
{
	if (g->reason == PROTECT_ALONE)
		return min_ms(g->since, g->in_touch) + longest_ms(g);
	return g->since + min_ms(longest_ms(g), PROTECT_MOVING_MS);
}

/*
 * Starts, renews or ends the pause, and returns actions. The total length of consecutive pauses is
 * limited, except for a replaced master, which no majority watches any more. `vip_until` is when
 * the VIP is gone from this host at the latest.
 */
static unsigned
renew_or_end_pause(struct protect *g, bool replaced, bool pending, svip_ms vip_until, svip_ms now)
{
	svip_ms end = limit(g);
	bool paused = g->until != 0, brief = g->reason == PROTECT_ALONE;
	svip_ms length = brief ? PROTECT_SHORT_MS : PROTECT_PAUSE_MS;

	if (!paused)
		g->began = now;
	if (!g->overtaken)
		end = min_ms(end, g->began + longest_ms(g));
	/* With a long lease, a master that is cut off has the VIP long after it was replaced. */
	if (g->reason == PROTECT_ALONE)
		end = max_ms(end, vip_until);
	if (pending && g->reason == PROTECT_MOVING) {
		end = SVIP_NEVER;
		g->rest = 0;
	}
	if (g->reason == PROTECT_NONE || now >= end || now < g->rest) {
		bool unpause = paused && now <= g->long_until;

		if (paused && now >= g->began + longest_ms(g))
			g->rest = now + REST_MS;
		g->sent = g->until = g->long_until = 0;
		return unpause ? PROTECT_RESUME : 0;
	}
	/*
	 * Send nothing until the renewal is due. Renew early if the running pause was shortened to
	 * a limit that has since moved, so that it does not expire first.
	 */
	if (g->sent != 0 && now < g->until &&
	    (g->until >= end || g->until - now > PROTECT_SHORT_MS - PROTECT_SHORT_RENEW_MS) &&
	    now - g->sent < (g->until - g->sent <= PROTECT_SHORT_MS ? PROTECT_SHORT_RENEW_MS
	                                                            : PROTECT_RENEW_MS))
		return 0;
	g->sent = now;
	/*
	 * Do not shorten a replaced master's pause to the limit. It must not expire before svipd
	 * has acted on PROTECT_RESUME.
	 */
	g->until = replaced ? now + length : min_ms(now + length, end);
	if (!brief)
		g->long_until = g->until;
	return PROTECT_PAUSE;
}

unsigned
protect_next(struct protect *g, const struct master_view *m, const struct protect_facts *f)
{
	svip_ms vip_until =
	    core_holds(m->core, m->in) ? m->in->lease_end + m->core->conf.terms.guard.own_ms : 0;
	bool pending = tracker_is_pending(f->tracker, m->now);
	bool selected = tracker_selects_me(f->tracker, m->now);
	bool replaced = is_replaced(g, m, f);
	bool alone = g->named && is_alone(g, m, f) && !f->hold;
	/*
	 * Do not pause a Redis that is about to be promoted: Sentinel's commands would wait behind
	 * its paused PUBLISH.
	 */
	bool moving =
	    g->named && !selected && (replaced || tracker_replaces_me(f->tracker, m, g->epoch));
	enum protect_reason reason = alone        ? PROTECT_ALONE
	                             : f->suspect ? PROTECT_SUSPECT
	                                          : PROTECT_NONE;

	/*
	 * A failover can hang for minutes. Mark it as hung shortly before its time limit for
	 * pausing writes, so that a pause for another reason can follow without a gap.
	 */
	g->hung = moving && !replaced && !pending &&
	          (g->hung || (g->reason == PROTECT_MOVING && m->now >= limit(g) - HUNG_EARLY_MS));
	if (moving && (!g->hung || reason == PROTECT_NONE))
		reason = PROTECT_MOVING;
	note_down_after(g, m);
	/*
	 * Restart the pause's time limit for a new reason or a pending failover request. Also
	 * restart it for a Redis that is only just starting, because no Sentinel's ping is waiting
	 * there yet.
	 */
	if (reason != g->reason || pending || (f->starting && (replaced || !f->connected)))
		g->since = m->now;
	g->reason = reason;
	if (f->connected)
		return renew_or_end_pause(g, replaced, pending, vip_until, m->now) |
		       (replaced && !selected ? PROTECT_DEMOTE : 0);
	g->sent = 0; /* Redis may have restarted, so send the pause again */
	if (f->starting)
		g->until = 0;
	return 0;
}
