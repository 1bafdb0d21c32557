/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends and receives the records of past_share.h, and keeps each node's last. Must not act on them.
 */
#include "past_share.h"

#include "master.h"
#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/records.h"

/* A Redis without a link is sampled several times a second. */
enum { VALID_MS = 2000 };

struct past_report
past_share_get(int instance, int node)
{
	const struct past_report *r = &master_of(instance)->past[node];

	return r->at != 0 && clock_ms() - r->at < VALID_MS ? *r : (struct past_report){ .at = 0 };
}

static void
keep(int instance, int node, const struct dataset_past *past)
{
	svip_ms since = past_share_get(instance, node).since ?: clock_ms();

	master_of(instance)->past[node] = (struct past_report){ *past, since, clock_ms() };
}

static bool
fill(int instance, struct record *r)
{
	struct dataset_past past = past_share_get(instance, context_get()->core.conf.self).past;

	r->past = (struct record_past){ past.epoch, past.at.replid, past.at.offset };
	return past.knows_epoch;
}

void
past_share_send(int instance, const struct dataset_past *past)
{
	keep(instance, context_get()->core.conf.self, past);
	records_queue(RECORD_PAST, instance, fill);
}

void
past_share_heard(int node, const struct heartbeat *hb)
{
	for (struct records_reader r = { 0 }; records_next(&r, hb, RECORD_PAST);) {
		const struct record_past *said = &r.record.past;

		keep(r.instance, node,
		    &(struct dataset_past){ .knows_epoch = true,
		        .epoch = said->epoch,
		        .at = { said->replid, said->offset } });
	}
}
