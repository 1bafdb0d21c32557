/* SPDX-License-Identifier: BSD-2-Clause */
/* Follows the holder of each instance, and collects evidence while there is none. Must not report
 * an outage when this node has merely lost sight of the holder. */
#include "move_log.h"

#include "context.h"
#include "ipc/node_report.h"
#include "ipc/tally.h"
#include "ipc_server.h"
#include "os/clock.h"

enum { REQUEST_MS = 15000 }; /* a holder that outlasts a request so long was not moved by it */

static struct watch {
	uint64_t id;             /* of the instance */
	struct svip_addr holder; /* the last one; family 0: none yet */
	uint64_t incarnation;    /* of its svipd */
	bool lost;               /* it doesn't hold any more, or isn't heard */
	bool released;           /* it has said so */
	bool blind;              /* meanwhile another node may have held unseen */
	svip_ms since;           /* when it was first seen to hold */
	svip_ms until;           /* when it was last known to hold */
	enum move_why why;
} watches[SVIP_INSTANCES_MAX];

/* Most Sentinels have no reply from the Redis on that node. */
static bool
redis_is_lost(const struct context *d, int i, int node, svip_ms now)
{
	const struct instance *in = &d->core.inst[i];
	int n = 0;

	for (int s = 0; s < d->core.conf.n_sentinels; s++) {
		const struct view *v = &in->view[s];

		n += core_fresh(&d->core, in, v, now) &&
		     (node == d->core.conf.self ? v->me : v->epoch == in->peer[node].hold_epoch) &&
		     sentinel_master_ping(d->sentinels, s, i).reply_ms > SENTINEL_PING_LATE_MS;
	}
	return n >= core_majority(&d->core);
}

/* What is wrong with the last holder at this moment. */
static enum move_why
evidence(const struct context *d, int i, int node, svip_ms now)
{
	const struct core *core = &d->core;
	struct node_report says = node_report_of(core, &d->slot[i], i, node, now);
	struct tally named;

	if (node != core->conf.self && core->peer[node].leaving)
		return MOVE_SVIPD_STOPPED;
	if (node != core->conf.self && core_peer_state(core, node, now) != PEER_ALIVE)
		return redis_is_lost(d, i, node, now) ? MOVE_HOST_DOWN : MOVE_SVIPD_SILENT;
	if (says.redis == NODE_REDIS_STOPPED)
		return MOVE_REDIS_DOWN;
	if (says.obstacle == NODE_LINK_DOWN)
		return MOVE_LINK_DOWN;
	if (says.obstacle != NODE_FREE && says.obstacle != NODE_NO_QUORUM)
		return MOVE_ADDRESS_LOST;
	tally_most(core, i, now, &named);
	if (named.count - named.up >= core_majority(core))
		return MOVE_MASTER_DOWN;
	return says.obstacle == NODE_NO_QUORUM ||
	               core_sentinels_fresh(core, i, now) < core_majority(core)
	           ? MOVE_NO_QUORUM
	           : MOVE_UNKNOWN;
}

static void
while_unheld(const struct context *d, int i, int last, svip_ms now)
{
	const struct core *core = &d->core;
	bool self = last == core->conf.self;
	enum move_why why = evidence(d, i, last, now);
	struct watch *w = &watches[i];

	if (!w->lost) {
		w->lost = true;
		w->until = self ? now : core->peer[last].heard;
	}
	w->released |= self || !core->inst[i].peer[last].holding;
	w->why = why > w->why ? why : w->why;
	for (int p = 0; p < core->conf.n_nodes; p++)
		w->blind |= p != core->conf.self && core_peer_state(core, p, now) != PEER_ALIVE &&
		            core_sentinels_fresh(core, i, now) < core_majority(core);
}

static void
publish(const struct context *d, int i, int holder, enum move_why why, svip_ms gap_ms)
{
	struct moves *to = &ipc_server_snapshot()->moves;
	const struct trigger_request *r = &d->slot[i].auto_failover.trigger.last;
	const struct watch *w = &watches[i];
	static uint64_t n; /* the control process may have written to the snapshot */
	struct move m = { .wall_us = clock_wall_us(),
		.from = w->holder,
		.to = d->set->node[holder],
		.why = why,
		.gap_ms = gap_ms };

	if (r->kind != TRIGGER_NONE && r->node >= 0 && r->node < d->set->n_nodes && gap_ms >= 0 &&
	    !svip_addr_same(&m.from, &m.to) && r->at > max_ms(w->since, w->until - REQUEST_MS)) {
		m.trigger = r->kind;
		m.requested_by = d->set->node[r->node];
	}
	memcpy(m.name, d->slot[i].name, sizeof(m.name));
	to->move[n % MOVES_MAX] = m;
	to->n = ++n;
}

void
move_log_look(int i)
{
	const struct context *d = context_get();
	const struct instance *in = &d->core.inst[i];
	struct watch *w = &watches[i];
	svip_ms now = clock_ms();
	int self = d->core.conf.self, holder = core_holder(&d->core, i, now), last;
	uint64_t incarnation;

	if (w->id != in->id)
		*w = (struct watch){ .id = in->id };
	last = svip_addr_find(&w->holder, d->set->node, d->set->n_nodes);
	if (holder == last && !w->lost)
		return;
	if (last != -1 && holder != last)
		while_unheld(d, i, last, now);
	if (holder == -1)
		return;
	incarnation = holder != self ? d->core.peer[holder].incarnation : 0;
	if (last == -1)
		publish(d, i, holder,
		    holder == self && in->take_reason != WHY_TAKEN_OVER ? MOVE_STARTED : MOVE_FOUND,
		    -1);
	else if (holder != last && w->blind && last != self)
		publish(d, i, holder, MOVE_UNKNOWN, -1);
	else if (holder != last)
		publish(d, i, holder, w->why > MOVE_UNKNOWN ? w->why : MOVE_SWITCHOVER,
		    w->blind ? -1 : now - w->until);
	else if (w->released || (incarnation != w->incarnation && !w->blind))
		publish(d, i, holder, w->why, now - w->until);
	*w = (struct watch){ .id = in->id,
		.holder = d->set->node[holder],
		.incarnation = incarnation,
		.since = now };
}

void
move_log_heard(const struct heartbeat *hb)
{
	const struct core *core = &context_get()->core;

	for (int k = 0, from = 0; k < hb->n_instances; k++) {
		int i = core_find(core, hb->instance[k].id, from);

		if (i != -1) {
			move_log_look(i);
			from = i;
		}
	}
}

void
move_log_tick(void)
{
	CORE_EACH(i, &context_get()->core)
		move_log_look(i);
}
