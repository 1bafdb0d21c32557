/* SPDX-License-Identifier: BSD-2-Clause */
/* Exchanges the master's replication offsets in heartbeats. Must not start a failover. */
#include "timeline_share.h"

#include "cluster/liveness.h"
#include "os/clock.h"
#include "redis/redis_server.h"
#include "runtime/context.h"
#include "runtime/records.h"

static bool
fill_position(int instance, struct record *r)
{
	const struct timeline *log = &slot_of(instance)->timeline;

	if (log->n == 0 || log->replid == 0)
		return false;
	r->position = (struct record_position){ .epoch = log->epoch,
		.replid = log->replid,
		.offset = log->sample[log->n - 1].offset,
		.age_ms = clock_ms() - log->sample[log->n - 1].at };
	return true;
}

static bool
fill_changes(int instance, struct record *r)
{
	const struct timeline *log = &slot_of(instance)->timeline;
	const struct timeline_sample *last = timeline_last(log);

	if (last == NULL)
		return false;
	r->changes =
	    (struct record_changes){ .sample = record_sample_id(last->replid, last->offset),
		    .keys = log->keys,
		    .end = last->end,
		    .quiet_ms =
		        last->written != SVIP_LONG_AGO ? max_ms(last->at - last->written, 0) : -1 };
	return true;
}

/* A Redis that has restarted does not count as a master (role_master) until its data is trusted. */
bool
timeline_share_is_source(int instance)
{
	const struct context *d = context_get();

	return d->set->auto_failover && slot_of(instance)->trigger.node == d->core.conf.self &&
	       d->core.inst[instance].role_master;
}

void
timeline_share_sample(int instance, svip_ms asked, const struct replication_info *info)
{
	struct slot *slot = slot_of(instance);

	if (!timeline_share_is_source(instance))
		return;
	/* A master that has become a replica counts as failed only from its reply to ROLE. */
	if (!info->master) {
		redis_server_poll(context_get()->redis, instance);
		return;
	}
	timeline_read(&slot->timeline, slot->trigger.epoch, info, asked);
	records_queue(RECORD_POSITION, instance, fill_position);
	records_queue(RECORD_CHANGES, instance, fill_changes);
}

static void
hear_positions(const struct heartbeat *hb)
{
	struct records_reader r = { 0 };

	while (records_next(&r, hb, RECORD_POSITION)) {
		const struct record_position *p = &r.record.position;
		struct slot *slot = slot_of(r.instance);

		/*
		 * Ignore older epochs: a former master keeps sending until it learns of its
		 * successor. Add 1 ms to the age, which was rounded down.
		 */
		if (p->epoch >= slot->trigger.epoch)
			timeline_add(&slot->timeline, p->epoch,
			    &(struct position){ p->replid, p->offset }, clock_ms() - p->age_ms - 1);
	}
}

static void
hear_changes(const struct heartbeat *hb)
{
	struct records_reader r = { 0 };

	while (records_next(&r, hb, RECORD_CHANGES)) {
		const struct record_changes *c = &r.record.changes;
		struct timeline *log = &slot_of(r.instance)->timeline;
		const struct timeline_sample *last = timeline_last(log);

		if (last != NULL && c->sample == record_sample_id(last->replid, last->offset))
			timeline_amend(log, c->end,
			    c->quiet_ms >= 0 ? last->at - c->quiet_ms : SVIP_LONG_AGO, c->keys);
	}
}

void
timeline_share_heard(int node, const struct heartbeat *hb)
{
	const struct core *c = &context_get()->core;

	/*
	 * Accept the master's replication offsets only from a peer that receives this node's
	 * heartbeats. A master that is cut off cannot replicate either and has paused its writes,
	 * so its earlier offsets are the ones to use.
	 */
	if (context_get()->set->auto_failover &&
	    clock_ms() - liveness_get_last_exchange(c, node) < TIMELINE_POLL_MS) {
		hear_positions(hb);
		hear_changes(hb);
	}
}
