/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Tracks which node holds each instance's VIP, and while none does, collects evidence of why. Must
 * not report an outage when this node has merely lost contact with the holder.
 */
#include "move_log.h"

#include "cluster/master.h"
#include "loss_watch.h"
#include "os/clock.h"
#include "outage_log.h"
#include "redis/redis_server.h"
#include "runtime/context.h"
#include "runtime/ipc_server.h"
#include "status/node_report.h"

/*
 * A node that holds the VIP by its peers' consent starts with a provisional epoch. A move of the
 * VIP is therefore published only when a majority of the Sentinels reports the holder's epoch, or
 * after CONFIRM_MS.
 */
enum { CONFIRM_MS = 3000 };

/* Returns true if a majority of the Sentinels gets no reply from the Redis on that node. */
static bool
redis_is_lost(int instance, int node, svip_ms now)
{
	struct master_view named = context_master(instance, now);

	return named.node == node && named.silent;
}

/*
 * Returns true if the Sentinels have gone back to an earlier epoch, or name another master at the
 * last holder's epoch. No failover does either.
 */
static bool
sentinels_were_reset(const struct move_log *w, const struct master_view *named)
{
	return w->master != 0 && named->majority &&
	       (named->epoch < w->epoch || (named->epoch == w->epoch && named->id != w->master));
}

/* Returns what is wrong at this moment with `node`, the last holder. */
static enum move_why
evidence(const struct context *d, int instance, int node, svip_ms now)
{
	const struct core *core = &d->core;
	struct node_report says = node_report_of(core, &d->slot[instance], instance, node, now);
	struct master_view named;

	if (node != core->conf.self && core->peer[node].leaving)
		return MOVE_SVIPD_STOPPED;
	if (node != core->conf.self && core_peer_state(core, node, now) != PEER_ALIVE)
		return redis_is_lost(instance, node, now) ? MOVE_HOST_DOWN : MOVE_SVIPD_SILENT;
	/* After a stall, the Sentinels' answers are outdated through no fault of theirs. */
	if (master_of(instance)->moves.stalled_ms != 0)
		return MOVE_SVIPD_SILENT;
	if (says.redis == NODE_REDIS_STOPPED)
		return MOVE_REDIS_DOWN;
	if (says.obstacle == NODE_LINK_DOWN)
		return MOVE_LINK_DOWN;
	if (says.obstacle != NODE_FREE && says.obstacle != NODE_NO_QUORUM)
		return MOVE_ADDRESS_LOST;
	/* A node that has acquired the VIP since its last report has found its majority again. */
	if (node != core->conf.self &&
	    d->slot[instance].clients.peer[node].at < master_of(instance)->moves.since)
		says.obstacle = NODE_FREE;
	named = context_master(instance, now);
	if (sentinels_were_reset(&master_of(instance)->moves, &named))
		return MOVE_SENTINELS_RESET;
	if (named.seen_down || master_of(instance)->moves.hung_since != 0)
		return MOVE_MASTER_DOWN;
	return says.obstacle == NODE_NO_QUORUM ||
	               core_sentinels_fresh(core, instance, now) < core_majority(core)
	           ? MOVE_NO_QUORUM
	           : MOVE_UNKNOWN;
}

/* Returns since when the readiness check has found that the master refuses writes, or 0. */
static svip_ms
refusing_since(const struct slot *slot, int instance, svip_ms now)
{
	const struct readiness_finding *f = &slot->readiness.finding[READINESS_WRITES];
	struct master_view named;

	if (f->state < FINDING_SUSPECTED)
		return 0;
	/* MISCONF also fails the Sentinels' pings, which are more frequent than that check. */
	named = context_master(instance, now);
	return named.errors ? min_ms(f->since, named.alive) : f->since;
}

/*
 * A Redis that has failed may keep the VIP, so its outage can begin long before the move. To count
 * as hung, it must fail to answer both svipd and the Sentinels: a pause of writes delays only their
 * pings, and a wrong password stops only svipd.
 */
static void
watch_redis(const struct context *d, int instance, int holder, svip_ms now)
{
	enum node_redis redis =
	    node_report_of(&d->core, &d->slot[instance], instance, holder, now).redis;
	struct move_log *w = &master_of(instance)->moves;
	svip_ms since;

	if (redis != NODE_REDIS_SILENT)
		w->hung_since = 0;
	else if (w->hung_since == 0 && redis_is_lost(instance, holder, now))
		w->hung_since = max_ms(context_master(instance, now).alive, w->since);
	if (redis == NODE_REDIS_STOPPED || redis == NODE_REDIS_LOADING ||
	    redis == NODE_REDIS_REPLICA)
		since = now;
	else
		since = w->hung_since ?: refusing_since(&d->slot[instance], instance, now);
	w->failed_since = min_ms(w->failed_since ?: since, since);
}

/* Notes that the last holder no longer holds, and for how long it had taken no writes by then. */
static void
note_release(const struct context *d, int instance, int last, svip_ms now)
{
	struct move_log *w = &master_of(instance)->moves;
	bool self = last == d->core.conf.self;
	struct outage_start outage = outage_log_note_release(instance, last, now);
	svip_ms since = min_ms(w->failed_since ?: now, outage.at ?: now);

	w->lost = true;
	w->until = self ? now : d->core.peer[last].heard;
	if (self)
		since = min_ms(since, pause_since(instance) ?: now);
	if (self && d->slot[instance].redis.refused)
		since = min_ms(since, d->slot[instance].redis_error_since);
	/* A refusal that began with the hold counts for the previous move. */
	w->unwritable_ms = max_ms(w->until - max_ms(since, w->since + w->move.refused_ms), 0);
	w->unwritable_longer = outage.may_be_earlier && outage.at > w->since;
}

static void
while_unheld(const struct context *d, int instance, int last, svip_ms now)
{
	const struct core *core = &d->core;
	const struct peer_instance *says = &core->inst[instance].peer[last];
	bool self = last == core->conf.self;
	enum move_why why = evidence(d, instance, last, now);
	struct move_log *w = &master_of(instance)->moves;

	if (!w->lost)
		note_release(d, instance, last, now);
	/* The first heartbeats of a new process may say nothing about the instance. */
	w->released |= self || (says->known && !says->holding);
	if (w->released)
		w->lease_end = min_ms(w->lease_end, now);
	w->why = why > w->why ? why : w->why;
	for (int p = 0; p < core->conf.n_nodes; p++)
		w->missed_heartbeats |=
		    p != core->conf.self && core_peer_state(core, p, now) != PEER_ALIVE &&
		    core_sentinels_fresh(core, instance, now) < core_majority(core);
}

void
move_log_put(int instance, const struct move *m)
{
	struct moves *to = &ipc_server_snapshot()->moves;
	/*
	 * Count here rather than trust to->n, because the control process can write to the
	 * snapshot.
	 */
	static uint64_t n;

	if (m->to.family == 0)
		return;
	to->move[n % MOVES_MAX] = *m;
	memcpy(to->move[n % MOVES_MAX].name, context_get()->slot[instance].name, sizeof(m->name));
	to->n = ++n;
}

/* Lets the control process store that the VIP still has a holder, in case all hosts go down. */
static void
note_held(const struct context *d, int instance, svip_ms now, int64_t wall_us)
{
	struct last_held *held = &ipc_server_snapshot()->moves.last_held[instance];
	const struct move_log *w = &master_of(instance)->moves;
	int holder = core_holder(&d->core, instance, now);

	if (holder == -1 || w->holder.family == 0 || w->pending || w->lost)
		return;
	memcpy(held->name, d->slot[instance].name, sizeof(held->name));
	held->wall_us =
	    wall_us - (holder == d->core.conf.self ? 0 : now - d->core.peer[holder].heard) * 1000;
}

static void
publish(const struct context *d, int instance)
{
	const struct slot_epochs *epochs = &d->slot[instance].epochs;
	const struct trigger_request *r = &d->slot[instance].trigger.last;
	const struct handover *h = d->slot[instance].handover;
	struct move_log *w = &master_of(instance)->moves;
	struct move *m = &w->move;

	m->resumed = m->resumed && m->epoch == w->epoch;
	m->epoch = w->epoch;
	if (!m->resumed && m->epoch == epochs->current &&
	    slot_master_was_requested(&d->slot[instance]) && r->node >= 0 &&
	    r->node < d->set->n_nodes) {
		m->trigger = r->kind;
		m->requested_by = d->set->node[r->node];
	}
	if (!m->resumed && h != NULL && h->opt.kind == HANDOVER_OPERATOR && handover_requested(h) &&
	    h->epoch == epochs->previous && h->now > epochs->since - CONFIRM_MS)
		m->handover = h->opt.force ? MOVE_BY_FORCE : MOVE_BY_OPERATOR;
	move_log_put(instance, m);
	w->pending = false;
	note_held(d, instance, clock_ms(), clock_wall_us());
}

/*
 * Fills in the history entry *m for a holder of the VIP that this node has just noticed. Returns
 * false if the VIP has not moved, and the last holder was merely out of contact or restarting.
 */
static bool
describe(const struct context *d, int instance, int last, int holder, svip_ms now, struct move *m)
{
	const struct move_log *w = &master_of(instance)->moves;
	const struct peer *peer = &d->core.peer[holder];
	bool self = holder == d->core.conf.self;
	uint64_t process = self ? d->core.conf.incarnation : peer->incarnation;
	bool restarted = holder == last && process != w->incarnation;

	*m = (struct move){ .wall_us = clock_wall_us(),
		.epoch = w->epoch,
		.from = w->holder,
		.to = d->set->node[holder],
		.why = MOVE_FOUND,
		.gap_ms = -1,
		.held = true,
		.resumed = holder == last };
	if (self) {
		m->restart = w->restart;
		m->restarted = w->restarted;
	}
	if (last == -1) {
		if (self && d->core.inst[instance].take_reason != WHY_TAKEN_OVER) {
			m->why = MOVE_STARTED;
			m->process = process;
		}
		return true;
	}
	/* A new process either resumes the lease, or reports that it waits for a new one. */
	if (holder == last && !w->released)
		return false;
	m->why = holder == last || w->missed_heartbeats || w->why > MOVE_UNKNOWN ? w->why
	                                                                         : MOVE_SWITCHOVER;
	if (w->missed_heartbeats && w->stalled_ms == 0 &&
	    w->why == MOVE_SVIPD_SILENT) /* this node may have been the one cut off */
		m->why = MOVE_UNKNOWN;
	if (holder != last && w->missed_heartbeats) {
		m->gap_max_ms = now - w->until + max_ms(w->unwritable_ms, w->stalled_ms);
		m->process = self ? process : 0;
		return true;
	}
	/* If only svipd has gone, the kernel has kept the addresses for the rest of the lease. */
	m->gap_ms = now - (w->why == MOVE_SVIPD_SILENT ? min_ms(max_ms(w->lease_end, w->until), now)
	                                               : w->until);
	m->hung_ms = w->hung_since != 0 ? w->until - w->hung_since : 0;
	m->unwritable_ms = w->unwritable_ms;
	/* At another epoch, a peer may have served the clients during this node's stall. */
	if (self && d->core.inst[instance].hold_epoch == w->epoch)
		m->unwritable_ms = max_ms(m->unwritable_ms, w->blocked_ms);
	/* While Redis rejects svipd's login, the outage may go on unseen, as during a load. */
	m->measured = last == d->core.conf.self && !w->unwritable_longer && w->stalled_ms == 0 &&
	              !(self && d->core.inst[instance].role_refused);
	m->process = process;
	m->stamp_ms = restarted ? 0 : (svip_ms)((self ? clock_us() : peer->sent_us) / 1000);
	return true;
}

/*
 * A svipd that stops exits before it has shared its history, so its peers record the reason. Its
 * handover has paused writes at least since it requested the failover.
 */
static void
watch_for_stop(const struct context *d, int instance)
{
	const struct request *r = &d->slot[instance].tracker.request;
	struct move_log *w = &master_of(instance)->moves;
	struct move *m = &w->move;
	int from = svip_addr_find(&m->from, d->set->node, d->set->n_nodes);

	if (m->why == MOVE_SWITCHOVER && m->handover == MOVE_NO_HANDOVER && from != -1 &&
	    d->core.peer[from].leaving) {
		m->handover = MOVE_BY_STOP;
		if (r->at > w->since - HANDOVER_PAUSE_MAX_MS &&
		    r->epoch == d->slot[instance].epochs.previous)
			m->unwritable_ms = max_ms(m->unwritable_ms, w->since - m->gap_ms - r->at);
		move_log_put(instance, m);
	}
}

/*
 * An outage can outlast the move, as when a firewall on the new holder keeps clients out. If it
 * ends without another move, the rest counts for this one. note_writes() is more exact, so its
 * figure is kept.
 */
static void
count_rest_of_outage(int instance)
{
	const struct outage_span *o = &master_of(instance)->outages.current;
	struct move_log *w = &master_of(instance)->moves;
	svip_ms ms = o->seen - w->since;

	if (o->served == 0 || o->start.at > w->since + OUTAGE_SERVED_MS || w->move.process == 0 ||
	    w->refused != 0 || ms < w->move.refused_ms + OUTAGE_SERVED_MS)
		return;
	w->move.refused_ms = ms;
	move_log_put(instance, &w->move);
}

/* Notes the epoch at which the VIP is held, and its master once a majority has named that. */
static void
note_epoch(int instance, uint64_t epoch, svip_ms now)
{
	struct move_log *w = &master_of(instance)->moves;
	struct master_view named;

	if (epoch == w->epoch && w->master != 0)
		return;
	named = context_master(instance, now);
	w->epoch = epoch;
	w->master = named.majority && named.epoch == epoch ? named.id : 0;
}

/*
 * Returns true if a peer reports the VIP, but its lease has ended, so its kernel blocks the VIP.
 * The first heartbeat after a stall can say that, just before the release.
 */
static bool
has_only_ended_lease(int instance, int node)
{
	const struct context *d = context_get();

	return node != d->core.conf.self && d->core.inst[instance].peer[node].lease_left_ms == 0 &&
	       d->set->on_quorum_loss != SET_LOSS_HOLD;
}

static void
look(int instance, svip_ms now)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[instance];
	struct move_log *w = &master_of(instance)->moves;
	int self = d->core.conf.self, holder = core_holder(&d->core, instance, now), last;

	loss_watch_look(instance, now);
	/* A replica's data comes from another master. */
	if (d->slot[instance].redis.role == ROLE_REPLICA)
		w->restarted = false;
	last = svip_addr_find(&w->holder, d->set->node, d->set->n_nodes);
	/* The first record proves to auto-failover that the VIP has existed, so it must be sure. */
	if (holder != -1 && w->holder.family == 0 && !core_has_acquired(&d->core, instance, holder))
		return;
	/*
	 * Ignore a former holder whose heartbeats resume: it seems to have the VIP until its
	 * current state arrives.
	 */
	if (holder != -1 && holder != last && holder != self && last != -1 &&
	    in->peer[holder].hold_epoch <= w->epoch &&
	    in->peer[holder].hold_epoch < d->slot[instance].epochs.current)
		return;
	if (holder != -1 && holder == last && w->lost && has_only_ended_lease(instance, holder))
		return;
	if (w->pending && (holder != last || now - w->since >= CONFIRM_MS))
		publish(d, instance);
	if (last != -1 && holder != last)
		while_unheld(d, instance, last, now);
	if (holder == -1)
		return;
	if (holder != last || w->lost) {
		struct move_log next = { .holder = d->set->node[holder],
			.incarnation = holder == self ? d->core.conf.incarnation
			                              : d->core.peer[holder].incarnation,
			.since = now };

		next.pending = describe(d, instance, last, holder, now, &next.move);
		next.awaits_writes = next.pending && holder == self && next.move.process != 0;
		*w = next;
	}
	watch_redis(d, instance, holder, now);
	note_epoch(instance, holder == self ? in->hold_epoch : in->peer[holder].hold_epoch, now);
	if (w->pending && d->slot[instance].epochs.known &&
	    w->epoch == d->slot[instance].epochs.current)
		publish(d, instance);
	if (!w->pending && now - w->since < CONFIRM_MS)
		watch_for_stop(d, instance);
	if (!w->pending && holder == self)
		count_rest_of_outage(instance);
}

void
move_log_look(int instance)
{
	look(instance, clock_ms());
}

void
move_log_note_stall(svip_ms stalled_ms)
{
	const struct core *core = &context_get()->core;
	svip_ms now = clock_ms();

	CORE_EACH(i, core) {
		struct move_log *w = &master_of(i)->moves;

		if (!core_holds(core, &core->inst[i]))
			continue;
		w->stalled_ms = stalled_ms;
		w->blocked_ms = max_ms(now - max_ms(core->inst[i].lease_end, now - stalled_ms), 0);
	}
}

void
move_log_note_reconfiguration(int instance)
{
	move_log_look(instance);
	if (context_holds(instance))
		master_of(instance)->moves.why = MOVE_RECONFIGURED;
}

void
move_log_restarted(int instance)
{
	move_log_look(instance);
	master_of(instance)->moves.restarted = true;
}

void
move_log_restart_lost(int instance, uint64_t keys_left, uint64_t keys_before)
{
	move_log_look(instance);
	master_of(instance)->moves.restart = (struct loss_restart){ true, keys_left, keys_before };
}

void
move_log_heard(int node, const struct heartbeat *hb)
{
	const struct core *core = &context_get()->core;
	svip_ms now = clock_ms();

	for (int k = 0, from = 0; k < hb->n_instances; k++) {
		int i = core_find(core, hb->instance[k].id, from);

		if (i == -1)
			continue;
		look(i, now);
		if (core_holder(core, i, now) == node && !has_only_ended_lease(i, node))
			master_of(i)->moves.lease_end =
			    now + core->inst[i].peer[node].lease_left_ms;
		from = i + 1;
	}
}

void
move_log_tick(void)
{
	const struct context *d = context_get();
	svip_ms now = clock_ms();
	int64_t wall_us = clock_wall_us();

	CORE_EACH(i, &d->core) {
		look(i, now);
		note_held(d, i, now, wall_us);
	}
}

/* ---- writes that are refused after the move ---- */

bool
move_log_wants_samples(int instance)
{
	return master_of(instance)->moves.awaits_writes && !master_of(instance)->moves.lost;
}

/*
 * Notes whether the local Redis refuses writes. A refusal is taken to end halfway between two
 * samples. One that goes on is recorded whenever it has grown by a tenth, because each record is
 * written to disk and sent to the peers.
 */
static void
note_writes(int instance, svip_ms asked, bool refuses)
{
	struct move_log *w = &master_of(instance)->moves;
	svip_ms ms = (refuses ? asked : (w->refused + asked) / 2) - w->since;

	w->awaits_writes = refuses;
	if (refuses)
		w->refused = asked;
	if (w->refused == 0 || (refuses && ms <= w->move.refused_ms * 11 / 10))
		return;
	w->move.refused_ms = ms;
	if (!w->pending)
		move_log_put(instance, &w->move);
}

static void
on_min_replicas(int instance, svip_ms asked, const struct replication_info *info,
    enum reply_fault fault, const char *text)
{
	if (fault == REPLY_FINE && move_log_wants_samples(instance) &&
	    asked >= master_of(instance)->moves.since)
		note_writes(instance, asked,
		    info->needs_replicas && info->good_replicas < info->min_replicas);
}

void
move_log_sample(int instance, svip_ms asked, const struct replication_info *info)
{
	if (!move_log_wants_samples(instance) || asked < master_of(instance)->moves.since ||
	    !info->master)
		return;
	if (info->aof_error || (info->needs_replicas && info->good_replicas == 0))
		note_writes(instance, asked, true);
	else if (info->needs_replicas) /* INFO does not say how many */
		(void)redis_server_info(
		    context_get()->redis, instance, INFO_CONFIG, on_min_replicas);
	else
		note_writes(instance, asked, false);
}
