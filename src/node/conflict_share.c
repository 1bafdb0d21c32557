/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends and reads the records about address conflicts. Must not affect who holds the VIP. */
#include "conflict_share.h"

#include <string.h>

#include "os/clock.h"
#include "runtime/context.h"
#include "runtime/records.h"
#include "vip/conflict.h"

/* A conflict goes on through so many lost answers or records, and through a move of the VIP. */
enum { LOSSES_MAX = 4 };

/* Returns the longest time between two probes of one address. */
static svip_ms
probe_interval_ms(const struct settings *set)
{
	int n = 0;

	for (int i = 0; i < set->n_instances; i++)
		n += set->instance[i].n_addresses;
	return (n + CONFLICT_PROBES_MAX - 1) / CONFLICT_PROBES_MAX * CONFLICT_PROBE_MS;
}

static void
note_conflict(int instance, int node, const struct record_conflict *seen)
{
	struct context *d = context_get();

	d->slot[instance].current_conflict = (struct slot_conflict){
		.until = clock_ms() + (1 + LOSSES_MAX) * probe_interval_ms(d->set),
		.node = d->set->node[node],
		.seen = *seen,
	};
}

static bool
fill_record(int instance, struct record *r)
{
	r->conflict = context_get()->slot[instance].current_conflict.seen;
	return r->conflict.addr.family != 0;
}

void
conflict_share_tell(int instance, const struct svip_addr *addr, const uint8_t mac[6])
{
	struct record_conflict seen = { .addr = *addr };

	memcpy(seen.mac, mac, sizeof(seen.mac));
	note_conflict(instance, context_get()->core.conf.self, &seen);
	records_queue(RECORD_CONFLICT, instance, fill_record);
}

void
conflict_share_read(int node, const struct heartbeat *hb)
{
	for (struct records_reader r = { 0 }; records_next(&r, hb, RECORD_CONFLICT);)
		note_conflict(r.instance, node, &r.record.conflict);
}
