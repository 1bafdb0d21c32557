/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Marks which records (wire/record.h) are due to be sent, by kind and instance. Stores no contents,
 * so a record that is queued twice is sent once, with its latest values.
 */
#include "records.h"

#include "context.h"

static struct queue {
	records_fill *fill;
	bool marked[SVIP_INSTANCES_MAX];
	int n;
} queues[RECORD_KINDS];

void
records_queue(enum record_kind kind, int instance, records_fill *fill)
{
	struct queue *q = &queues[kind];

	q->fill = fill;
	q->n += !q->marked[instance];
	q->marked[instance] = true;
}

/* Returns RECORD_KINDS if all queues are empty. */
static enum record_kind
first_queued(void)
{
	enum record_kind kind = 0;

	while (kind < RECORD_KINDS && queues[kind].n == 0)
		kind++;
	return kind;
}

bool
records_queued(void)
{
	return first_queued() != RECORD_KINDS;
}

void
records_put(struct heartbeat *hb)
{
	const struct core *c = &context_get()->core;
	int room = hb_instances_fit(hb->n_echoes, hb->joint);
	enum record_kind kind = first_queued();
	struct queue *q;

	if (kind == RECORD_KINDS)
		return;
	q = &queues[kind];
	for (int s = 0; s < SVIP_INSTANCES_MAX && q->n > 0 && hb->n_instances < room; s++) {
		struct record r;

		if (!q->marked[s])
			continue;
		q->marked[s] = false;
		q->n--;
		r = (struct record){ .kind = kind };
		if (c->inst[s].used && q->fill(s, &r))
			hb->instance[hb->n_instances++] = record_encode(&r, c->inst[s].id);
	}
}

bool
records_next(struct records_reader *r, const struct heartbeat *hb, enum record_kind kind)
{
	const struct core *c = &context_get()->core;

	while (r->next < hb->n_instances) {
		const struct hb_instance *in = &hb->instance[r->next++];
		int s = core_find(c, record_id(kind, in->id), r->instance);

		if (s != -1 && record_decode(kind, in, &r->record)) {
			r->instance = s;
			return true;
		}
	}
	return false;
}
