/* SPDX-License-Identifier: BSD-2-Clause */
/* Keys with a time to live. Only a master deletes them, so a replica without a link keeps them all.
 * The deletions advance the offset, but do not count as changes since the last snapshot. */
#include "world.h"

void
fake_expiry_add(int h, uint32_t id, uint32_t keys, int ttl_ms)
{
	struct write w = fake_replication_next(h);

	if (w.expiring == 0)
		w.swept = world->redis[h].data.n;
	w.id = id;
	w.changes = keys;
	w.keys += keys;
	w.expiring += keys;
	w.expires_ms = (uint32_t)(world_ms() + ttl_ms);
	fake_replication_append(h, w, keys * WRITE_BYTES);
}

uint32_t
fake_expiry_sweep(int h)
{
	struct redis *r = &world->redis[h];
	struct write w = fake_replication_next(h);
	uint32_t n = 0;

	if (r->master != NOBODY || w.expiring == 0)
		return 0;
	for (; w.swept < r->data.n && r->data.write[w.swept].expires_ms <= world_ms(); w.swept++) {
		if (r->data.write[w.swept].expires_ms != 0)
			n += r->data.write[w.swept].changes;
	}
	if (n == 0)
		return 0;
	w.keys -= n;
	w.expiring -= n;
	r->aof_changes += n;
	fake_replication_append(h, w, n * WRITE_BYTES);
	return n;
}
