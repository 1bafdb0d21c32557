/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends and receives the nodes' reports (target_share.h), and keeps each node's last one. Must not
 * act on them.
 */
#include "target_share.h"

#include "master.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/host_names.h"
#include "runtime/records.h"

enum {
	REFRESH_MS = 2000,
	/* The most unchanged records that are repeated per heartbeat; the instances take turns. */
	REFRESH_MAX = 16,
	/* After a change, a record is repeated regardless of REFRESH_MAX for this long. */
	CHANGE_MS = 3 * REFRESH_MS,
};

/* For each peer, the process (incarnation) that has been sent all of this node's records. */
static uint64_t greeted[SVIP_NODES_MAX];

/* A silent node keeps the address that it has told last. */
static void
update_addresses(int instance)
{
	const struct context *d = context_get();
	const struct set_instance *conf = slot_of(instance)->conf;
	const struct svip_host *given = conf->announce.port != 0 ? &conf->announce : &conf->redis;
	struct slot_names *names = &slot_of(instance)->names;
	struct svip_host resolved;
	uint32_t unheard = 0;
	bool all_tell = true;

	for (int p = 0; p < d->set->n_nodes; p++) {
		const struct target_report *r = &master_of(instance)->peer_report[p];
		bool heard = r->at != 0 && r->incarnation == d->core.peer[p].incarnation;

		names->told[p] = heard ? r->redis : 0;
		unheard |= (uint32_t)(!heard && p != d->set->self) << p;
		all_tell &= !heard || r->redis != 0;
	}
	names->told[d->set->self] = names->unheard = 0;
	if (set_nodes_tell(conf))
		return;
	resolved = *given;
	host_names_recall(&resolved);
	names->told[d->set->self] = master_view_pack_address(given, &resolved);
	if (all_tell && svip_host_addr(&resolved, &(struct svip_addr){ 0 }) &&
	    master_view_node(d->set, &resolved) == -1)
		names->unheard = unheard;
}

void
target_share_update_addresses(void)
{
	CORE_EACH(s, &context_get()->core)
		update_addresses(s);
}

static bool
fill(int instance, struct record *r)
{
	struct target_report *own = &master_of(instance)->report;

	own->at = clock_ms();
	update_addresses(instance);
	r->steering = (struct record_steering){ .epoch = own->epoch,
		.run_id = own->run_id,
		.flags = own->flags | TARGET_PRESENT,
		.redis = slot_of(instance)->names.told[context_get()->set->self] };
	return true;
}

static void
mark(int instance)
{
	const struct settings *set = context_get()->set;

	if (!set->observe && set->n_nodes > 1)
		records_queue(RECORD_STEERING, instance, fill);
}

static void
mark_all(void)
{
	CORE_EACH(s, &context_get()->core)
		mark(s);
}

static void
set_flags(int instance, unsigned flags)
{
	struct target_report *own = &master_of(instance)->report;

	if (own->flags == flags)
		return;
	own->flags = flags;
	own->changed = clock_ms();
	mark(instance);
}

void
target_share_flag(int instance, enum target_flag flag, bool set)
{
	set_flags(instance, set ? master_of(instance)->report.flags | flag
	                        : master_of(instance)->report.flags & ~(unsigned)flag);
}

void
target_share_loss_seconds(int instance, uint16_t seconds)
{
	unsigned flags =
	    master_of(instance)->report.flags & ((1u << TARGET_LOSS_SECONDS_SHIFT) - 1);

	set_flags(instance, flags | (unsigned)seconds << TARGET_LOSS_SECONDS_SHIFT);
}

void
target_share_request(int instance, uint64_t epoch, uint64_t run_id)
{
	struct target_report *own = &master_of(instance)->report;

	own->run_id = run_id;
	own->epoch = epoch;
	mark(instance);
}

bool
target_share_repeat(svip_ms now)
{
	const struct core *c = &context_get()->core;
	static int turn;
	int first = turn, room = REFRESH_MAX;
	bool requests = false;

	for (int k = 0; k < c->end; k++) {
		int s = (first + k) % c->end;
		svip_ms every =
		    master_of(s)->report.run_id != 0 ? TARGET_REQUEST_REPEAT_MS : REFRESH_MS;

		requests |= master_of(s)->report.run_id != 0;
		if (!c->inst[s].used || now - master_of(s)->report.at < every * 7 / 8)
			continue;
		if (master_of(s)->report.run_id != 0 ||
		    now - master_of(s)->report.changed < CHANGE_MS) {
			mark(s);
		} else if (room-- > 0) {
			mark(s);
			turn = s + 1;
		}
	}
	return requests;
}

bool
target_share_heard(int node, const struct heartbeat *hb)
{
	struct records_reader r = { 0 };
	bool requests = false;

	if (greeted[node] != hb->incarnation) {
		greeted[node] = hb->incarnation;
		mark_all();
	}
	while (records_next(&r, hb, RECORD_STEERING)) {
		const struct record_steering *said = &r.record.steering;
		struct target_report *last = &master_of(r.instance)->peer_report[node];

		requests |= said->run_id != 0 || last->run_id != 0;
		*last = (struct target_report){ .epoch = said->epoch,
			.run_id = said->run_id,
			.flags = said->flags,
			.redis = said->redis,
			.incarnation = hb->incarnation,
			.at = clock_ms() };
		update_addresses(r.instance);
	}
	return requests;
}

const struct target_report *
target_share_report(int instance, int node)
{
	const struct core *c = &context_get()->core;

	if (node == c->conf.self)
		return &master_of(instance)->report;
	if (core_peer_state(c, node, clock_ms()) != PEER_ALIVE ||
	    master_of(instance)->peer_report[node].incarnation != c->peer[node].incarnation)
		return NULL;
	return &master_of(instance)->peer_report[node];
}

unsigned
target_share_flags(int instance, int node)
{
	const struct target_report *r = target_share_report(instance, node);

	return r != NULL ? r->flags | TARGET_PRESENT : 0;
}
