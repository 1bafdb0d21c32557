/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Polls one Sentinel, and combines each pair of replies into a view: its report of an instance's
 * master. Must not interpret the view.
 *
 * Views stay in the order in which the Sentinel replied. On one connection, replies come in the
 * order of the queries. A reply on the other connection counts only if its query was sent after the
 * last view arrived.
 */
#include "sentinel_in.h"

#include "os/clock.h"
#include "util/timing.h"

static svip_ms
lag_ms(const struct sentinels *set)
{
	return max_ms(timing_poll_ms(set->conf) * 3 / 2, LAG_MIN_MS);
}

static struct query *
query_of(const struct rkeep *k)
{
	struct server *s = k->ctx;

	return &s->query[k == &s->query[1].keep];
}

/* ---- answers ---- */

/*
 * Records a poll whose two replies name different masters, as those of a Sentinel that leads a
 * failover may. Returns true if the previous poll's replies were the same. Sets *asked to when the
 * previous poll was sent.
 */
static bool
same_disagreement(struct disagreement *odd, const struct sentinel_master *m,
    const struct svip_host *addr, svip_ms *asked)
{
	struct disagreement now = { true, m->epoch, svip_host_id(&m->host), svip_host_id(addr),
		*asked };
	svip_ms before = odd->asked;
	bool same = odd->set && odd->epoch == now.epoch && odd->master == now.master &&
	            odd->addr == now.addr;

	*odd = now;
	*asked = before;
	return same;
}

static void
tell_fault(struct query *q, int instance, enum reply_fault fault, const char *text)
{
	struct server *s = q->server;

	s->track[instance].calm = false;
	s->set->owner->fault(s->index, instance, fault, text);
	if (fault == REPLY_WRONG_TYPE || fault == REPLY_MISSING_FIELD)
		/*
		 * Reconnect: the reply does not fit the query, so later ones may be misattributed.
		 */
		rkeep_fail(&q->keep, RCONN_PROTOCOL, text, false);
	else if (fault == REPLY_NO_AUTH || (fault == REPLY_NO_PERMISSION && q->old))
		rkeep_fail(&q->keep, RCONN_AUTH_REFUSED, text, fault == REPLY_NO_AUTH);
	else if (fault == REPLY_NO_SENTINEL)
		rkeep_fail(&q->keep, RCONN_PROTOCOL, text, true);
}

/*
 * Updates the estimate of when the Sentinel's process started, which may be too late but never too
 * early. role-reported-time counts from that start, but is reset whenever the Sentinel switches to
 * a new master. One connection reaches one process, so the earliest estimate on it is kept. After a
 * reconnect, a Sentinel that switched recently looks younger than it is. The time is reduced by an
 * eighth, because the Sentinel's clock may run a tenth fast.
 */
static void
note_age(struct query *q)
{
	q->alive = min_ms(q->alive, clock_ms() - q->half.role_ms + q->half.role_ms / 8);
}

/* Returns when the oldest unanswered query was queued, or SVIP_NEVER. */
static svip_ms
oldest(const struct server *s)
{
	return min_ms(rconn_oldest(s->query[0].keep.conn), rconn_oldest(s->query[1].keep.conn));
}

static void pump(struct query *);

static void
tell_view(struct query *q, int instance, const struct svip_host *addr)
{
	struct server *s = q->server;
	struct track *tr = &s->track[instance];
	const struct sentinel_master *m = &q->half;
	bool agree = svip_host_same(&m->host, addr);
	svip_ms now = clock_ms(), asked = q->half_asked;
	struct view v = { 0 };
	uint64_t before = tr->mine;

	rkeep_proved(&q->keep);
	if (!s->said_up)
		log_notice("sentinel %s: answers", s->text);
	s->said_up = true;
	s->rtt_ms = now - q->half_asked;
	/*
	 * If the replies name two masters, either the Sentinel leads a failover, or it switched
	 * between them and the address belongs to a later epoch. So ask again. If the next pair is
	 * the same, its epoch was read after the first pair's address, and they belong together.
	 * The view gets the time of the first pair's query, because a SENTINEL RESET between the
	 * pairs and a switch within the second would give the same replies.
	 */
	if (!agree && !same_disagreement(&tr->odd[q->n], m, addr, &asked)) {
		tr->wanted |= 1u << q->n;
		pump(q);
		return;
	}
	tr->odd[q->n].set = !agree;
	if (tr->from != q->n && q->half_asked <= tr->heard)
		/* Drop a reply from the other connection if it may be older than the last view. */
		return;
	tr->from = s->current = q->n;
	tr->heard = now;
	tr->ping = agree ? m->ping : q->promoted;
	tr->ping.reconfiguring = !agree;
	tr->ping.timeout_ms = m->ping.timeout_ms;
	v.asked = asked;
	v.epoch = m->epoch;
	v.valid = true;
	v.me = s->set->owner->is_me(instance, addr);
	/*
	 * Use the flags only if both replies name the same master: a Sentinel that leads a failover
	 * shows the old master's flags beside the new epoch.
	 */
	v.down = agree && (m->s_down || m->o_down);
	v.failing = agree && m->failing;
	v.alive = q->alive;
	/* Some steps of a failover have no event, so keep polling unless all is stable. */
	tr->calm = agree && !v.me && !v.down && !v.failing;
	tr->mine = v.me ? v.epoch : 0;
	s->set->owner->view(s->index, instance, &v, addr);
	/*
	 * The local Redis is newly reported as the master. Send a PING on the pub/sub connection,
	 * whose reply proves that no older event is still on its way.
	 */
	if (tr->mine != 0 && tr->mine != before) {
		s->named = clock_ms();
		sentinel_ping(s, s->named);
	}
}

static void
on_master(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct query *q = query_of(ctx);

	q->half_fault = sentinel_reply_master(reply, &q->half);
	if (q->half_fault != REPLY_FINE)
		reply_text(reply, q->half_fault, q->half_text);
	else
		note_age(q);
	q->half_asked = asked;
	q->promoted = (struct sentinel_ping){ 0 };
}

static void
on_replicas(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	query_of(ctx)->promoted = sentinel_reply_promoted(reply);
}

static void
on_addr(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	struct query *q = query_of(ctx);
	struct sentinels *set = q->server->set;
	int instance = sentinel_tag_instance(set, tag);
	enum reply_fault fault;
	struct svip_host addr;
	char text[REPLY_TEXT_MAX];

	if (instance != -1)
		q->server->track[instance].out[q->n]--;
	if (instance == -1 || reply == NULL)
		return;
	q->server->replied = clock_ms();
	if (!q->keep.up) /* handling an earlier reply has closed the connection */
		return;
	fault = sentinel_reply_addr(reply, &addr);
	if (q->half_fault != REPLY_FINE)
		tell_fault(q, instance, q->half_fault, q->half_text);
	else if (fault != REPLY_FINE)
		tell_fault(q, instance, fault, reply_text(reply, fault, text));
	else
		tell_view(q, instance, &addr);
	if (q->starved && q->keep.up && rconn_room(q->keep.conn) >= RCONN_QUEUE_MAX / 2)
		pump(q);
	if (oldest(q->server) == SVIP_NEVER)
		ev_timer_stop(set->loop, &q->server->lag);
}

struct sentinel_ping
sentinel_master_ping(const struct sentinels *set, int sentinel, int instance)
{
	return set->server[sentinel]->track[instance].ping;
}

/* ---- queries ---- */

static bool
ask(struct query *q, int instance)
{
	struct sentinels *set = q->server->set;
	const char *name = set->instance[instance].name;
	uint64_t tag = sentinel_tag(set, instance);
	/*
	 * A leader lists the new master as a replica until all others follow it, and for good if it
	 * dies before that. auto-failover needs this Sentinel's pings to notice such a death.
	 */
	bool leads = set->conf->auto_failover && q->server->track[instance].odd[q->n].set;

	if (rconn_room(q->keep.conn) < (leads ? 3 : 2))
		return false;
	/*
	 * Ask for the epoch first, then for the address. If the Sentinel switches in between, the
	 * two answers name two masters, and tell_view() notices. In the reverse order the leader of
	 * a failover could tell the old address, then the new epoch, still with the old master:
	 * that would look right.
	 */
	if (rconn_command(q->keep.conn, RCONN_WORDS("SENTINEL", "MASTER", name), on_master, tag) ||
	    (leads && rconn_command(q->keep.conn, RCONN_WORDS("SENTINEL", "REPLICAS", name),
	                  on_replicas, tag)) ||
	    rconn_command(q->keep.conn, RCONN_WORDS("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name),
	        on_addr, tag)) {
		rkeep_fail(&q->keep, RCONN_SYSTEM, "too many queries are pending", false);
		return false;
	}
	q->server->track[instance].wanted &= ~(1u << q->n);
	q->server->track[instance].out[q->n]++;
	return true;
}

/*
 * Sends all polls that are due, in one write. If the queue fills up, the next call continues there.
 */
static void
pump(struct query *q)
{
	struct server *s = q->server;
	int n = s->set->instances_end, i = 0;

	if (!q->keep.up)
		return;
	q->starved = false;
	for (int k = 0; k < n; k++) {
		i = (q->next + k) % n;
		if (s->set->instance[i].serial == 0 || (s->track[i].wanted & 1u << q->n) == 0)
			continue;
		if (s->track[i].out[q->n] >= POLLS_OUT_MAX) {
			q->starved = true;
			continue;
		}
		if (!ask(q, i)) {
			q->starved = true;
			q->next = i;
			break;
		}
	}
	if (!q->keep.up)
		return;
	rconn_flush(q->keep.conn);
	clock_alarm_unless_set(s->set->loop, &s->lag, lag_ms(s->set));
}

static void
pump_all(struct server *s)
{
	for (int i = 0; i < QUERIES; i++)
		pump(&s->query[i]);
}

void
sentinel_poll_hint(struct server *s, int instance)
{
	svip_ms now = clock_ms();

	s->track[instance].wanted = (1u << QUERIES) - 1;
	if (!s->query[s->current].keep.up) {
		rkeep_hint(&s->query[s->current].keep);
	} else if (now - s->hinted >= HINT_GAP_MS) {
		s->hinted = now;
		pump_all(s);
	} else {
		clock_alarm_unless_set(s->set->loop, &s->soon, HINT_GAP_MS);
	}
}

/*
 * Returns true if the last poll showed a live master on another node and no failover, and the
 * Sentinel's events would report any change.
 */
static bool
is_sure(const struct server *s, int instance)
{
	return s->track[instance].calm && s->listening;
}

bool
sentinel_poll_unsure(struct sentinels *set, int instance)
{
	bool any = false;

	for (int i = 0; i < set->n_servers; i++) {
		if (is_sure(set->server[i], instance))
			continue;
		sentinel_poll_hint(set->server[i], instance);
		any = true;
	}
	return any;
}

static void
on_send_queries(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct server *s = w->data;

	s->hinted = clock_ms();
	pump_all(s);
}

/* ---- the spare connection ---- */

static void
on_reply_overdue(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct server *s = w->data;
	svip_ms now = clock_ms(), first = oldest(s), wait = lag_ms(s->set);

	if (first == SVIP_NEVER)
		return;
	if (now - first < wait) {
		clock_alarm_unless_set(loop, w, first + wait - now);
		return;
	}
	s->lagged = now;
	for (int i = 0; i < QUERIES; i++)
		rkeep_start(&s->query[i].keep);
	clock_alarm_unless_set(loop, w, LAG_MIN_MS);
}

static void
close_spare(struct server *s, svip_ms now)
{
	struct query *spare = &s->query[1 - s->current];

	if (!spare->keep.on || !s->query[s->current].keep.up || now - s->lagged < CALM_MS)
		return;
	/*
	 * Close the spare unless a reply is overdue. With none pending, the difference is negative.
	 */
	if (now - rconn_oldest(s->query[s->current].keep.conn) < lag_ms(s->set))
		rkeep_stop(&spare->keep);
}

/*
 * Returns true if this tick may skip the poll. A stable instance is polled every other tick, unless
 * there are fewer than four polls per lease.
 */
static bool
may_skip(const struct server *s, int instance)
{
	return is_sure(s, instance) && 4 * timing_poll_ms(s->set->conf) <= s->set->conf->lease_ms &&
	       (s->set->ticks + (unsigned)instance) % 2 != 0;
}

static void
tick(struct server *s, svip_ms now)
{
	for (int i = 0; i < s->set->instances_end; i++) {
		if (!may_skip(s, i))
			s->track[i].wanted = (1u << QUERIES) - 1;
	}
	pump_all(s);
	close_spare(s, now);
	if (now - s->pinged >= PING_MS)
		sentinel_ping(s, now);
	sentinel_name_tick(s, now);
	if (s->query[s->current].keep.up)
		sentinel_members_tick(s, &s->query[s->current].keep, now);
}

/* Polls all Sentinels together, because a wake-up costs more than a query. */
static void
on_poll_sentinels(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct sentinels *set = w->data;
	svip_ms now = clock_ms();

	set->ticks++;
	for (int i = 0; i < set->n_servers; i++)
		tick(set->server[i], now);
}

/* ---- connections ---- */

static void
on_up(struct rkeep *k)
{
	struct query *q = query_of(k);
	struct server *s = q->server;

	q->alive = SVIP_NEVER;
	q->old = false;
	/* Send SENTINEL MYID first, so that the id is known before any poll is answered. */
	sentinel_greet(k);
	if (!s->query[1 - q->n].keep.up) {
		s->current = q->n;
		sentinel_session(s);
	}
	for (int i = 0; i < s->set->instances_end; i++) {
		s->track[i].wanted |= 1u << q->n;
		s->track[i].odd[q->n].set = false;
	}
	pump(q);
}

static void
on_down(struct rkeep *k, bool was_up, enum rconn_why why, const char *text)
{
	struct query *q = query_of(k);
	struct server *s = q->server;
	struct query *other = &s->query[1 - q->n];
	bool current = s->current == q->n;

	sentinel_where_failed(k, was_up);
	q->starved = false;
	if (other->keep.on) { /* the other connection takes over */
		s->current = other->n;
		rkeep_stop(k);
	} else if (log_allowed(&s->log_limit, SAY_DOWN_MS)) {
		log_warning("sentinel %s: %s: %s", s->text, rconn_why_word(why), text);
		s->said_up = false;
	}
	if (was_up && current)
		sentinel_session(s);
}

void
sentinel_poll_timing(struct sentinels *set)
{
	double every = (double)timing_poll_ms(set->conf) / 1000.0;

	if (ev_is_active(&set->tick) && set->tick.repeat == every)
		/* Leave a running timer alone, so that a reload does not delay the next poll. */
		return;
	ev_set_cb(&set->tick, on_poll_sentinels);
	set->tick.data = set;
	set->tick.repeat = every;
	ev_timer_again(set->loop, &set->tick);
}

void
sentinel_poll_init(struct server *s)
{
	static const struct rkeep_owner owner = { sentinel_where, on_up, NULL, on_down };

	ev_init(&s->soon, on_send_queries);
	ev_init(&s->lag, on_reply_overdue);
	s->soon.data = s->lag.data = s;
	for (int i = 0; i < QUERIES; i++) {
		s->query[i].server = s;
		s->query[i].n = i;
		rkeep_init(&s->query[i].keep, s->set->loop, &owner, s);
	}
	rkeep_start(&s->query[0].keep);
}
