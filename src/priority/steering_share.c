/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends and receives the heartbeat records about replica-priority (steering_share.h), and keeps
 * each node's last one. Must not act on them.
 */
#include "steering_share.h"

#include "cluster/master.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/records.h"

enum {
	REFRESH_MS = 2000,
	/* The most unchanged records that are repeated per heartbeat; the instances take turns. */
	REFRESH_MAX = 16,
	/* After a change, a record is repeated regardless of REFRESH_MAX for this long. */
	CHANGE_MS = 3 * REFRESH_MS,
	/* A request to promote a replica expires after this long, as its withdrawal may be lost. */
	REQUEST_VALID_MS = 6 * STEERING_REPEAT_MS,
};

/* For each peer, the process (incarnation) that has been sent all of this node's records. */
static uint64_t greeted[SVIP_NODES_MAX];

static bool
fill(int instance, struct record *r)
{
	struct steering_report *own = &master_of(instance)->report;

	own->at = clock_ms();
	r->steering = (struct record_steering){
		.epoch = own->epoch, .run_id = own->run_id, .flags = own->flags | STEERING_PRESENT
	};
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
	struct steering_report *own = &master_of(instance)->report;

	if (own->flags == flags)
		return;
	own->flags = flags;
	own->changed = clock_ms();
	mark(instance);
}

void
steering_share_flag(int instance, enum steering_flag flag, bool set)
{
	set_flags(instance, set ? master_of(instance)->report.flags | flag
	                        : master_of(instance)->report.flags & ~(unsigned)flag);
}

void
steering_share_lag(int instance, svip_ms ms)
{
	unsigned seconds = (unsigned)min_ms(ms / 1000, UINT16_MAX);

	set_flags(instance, (master_of(instance)->report.flags & ((1u << STEERING_LAG_SHIFT) - 1)) |
	                        seconds << STEERING_LAG_SHIFT);
}

void
steering_share_request(int instance, uint64_t epoch, uint64_t run_id)
{
	struct steering_report *own = &master_of(instance)->report;

	if (run_id == own->run_id && (run_id == 0 || epoch == own->epoch))
		return;
	own->run_id = run_id;
	own->epoch = epoch;
	mark(instance);
}

bool
steering_share_repeat(svip_ms now)
{
	const struct core *c = &context_get()->core;
	static int turn;
	int first = turn, room = REFRESH_MAX;
	bool requests = false;

	for (int k = 0; k < c->end; k++) {
		int s = (first + k) % c->end;
		svip_ms every = master_of(s)->report.run_id != 0 ? STEERING_REPEAT_MS : REFRESH_MS;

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
steering_share_heard(int node, const struct heartbeat *hb)
{
	struct records_reader r = { 0 };
	bool requests = false;

	if (greeted[node] != hb->incarnation) {
		greeted[node] = hb->incarnation;
		mark_all();
	}
	while (records_next(&r, hb, RECORD_STEERING)) {
		const struct record_steering *said = &r.record.steering;
		struct steering_report *last = &master_of(r.instance)->peer_report[node];

		requests |= said->run_id != 0 || last->run_id != 0;
		*last = (struct steering_report){ .epoch = said->epoch,
			.run_id = said->run_id,
			.flags = said->flags,
			.incarnation = hb->incarnation,
			.at = clock_ms() };
	}
	return requests;
}

/* Returns the node's last record, or NULL if the node is silent or has restarted since. */
static const struct steering_report *
record_of(int instance, int node)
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
steering_share_flags(int instance, int node)
{
	const struct steering_report *r = record_of(instance, node);

	return r != NULL ? r->flags | STEERING_PRESENT : 0;
}

uint64_t
steering_share_requested(int instance, int node, uint64_t *epoch)
{
	const struct steering_report *r = record_of(instance, node);

	if (r == NULL ||
	    (r != &master_of(instance)->report && clock_ms() - r->at > REQUEST_VALID_MS))
		return 0;
	*epoch = r->epoch;
	return r->run_id;
}
