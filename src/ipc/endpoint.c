/* SPDX-License-Identifier: BSD-2-Clause */
/* A replica's lag over time, and the sequence lock that carries endpoints between processes. The
 * writer must never wait for a reader. */
#include "endpoint.h"

#include <errno.h>
#include <sched.h>
#include <stdatomic.h>
#include <string.h>

enum { BUCKETS = ENDPOINT_RECOVER_S + 1, READ_TRIES = 100 };

void
endpoint_lag_note(struct endpoint_lag *l, svip_ms synced, svip_ms now)
{
	svip_ms second = now / 1000, before = l->known ? l->synced : synced;
	int k = (int)(second % BUCKETS);

	if (l->worst[k].second != second)
		l->worst[k].lag_ms = 0;
	l->worst[k].second = second;
	l->worst[k].lag_ms = max_ms(l->worst[k].lag_ms, now - before);
	l->synced = max_ms(before, synced);
	l->known = true;
}

svip_ms
endpoint_lag_ms(const struct endpoint_lag *l, svip_ms now)
{
	return l->known ? max_ms(now - l->synced, 0) : ENDPOINT_LAG_UNKNOWN;
}

svip_ms
endpoint_worst_lag_ms(const struct endpoint_lag *l, svip_ms now)
{
	svip_ms worst = endpoint_lag_ms(l, now);

	for (int k = 0; k < BUCKETS; k++) {
		if (now / 1000 - l->worst[k].second <= ENDPOINT_RECOVER_S)
			worst = max_ms(worst, l->worst[k].lag_ms);
	}
	return worst;
}

void
endpoint_put(struct endpoints *all, int instance, unsigned *version, const struct endpoint *e)
{
	atomic_store_explicit(&all->entry[instance].version, ++*version, memory_order_relaxed);
	atomic_thread_fence(memory_order_release);
	all->entry[instance].e = *e;
	atomic_store_explicit(&all->entry[instance].version, ++*version, memory_order_release);
}

static bool
read_entry(const struct endpoints *all, int instance, struct endpoint *e)
{
	for (int k = 0; k < READ_TRIES; k++) {
		unsigned version = all->entry[instance].version;

		*e = all->entry[instance].e;
		atomic_thread_fence(memory_order_acquire);
		if (version % 2 == 0 && version == all->entry[instance].version)
			return true;
		sched_yield();
	}
	return false;
}

int
endpoint_get(const struct endpoints *all, const char *name, struct endpoint *e)
{
	int end = all->end;

	for (int i = 0; i < end && *name != '\0'; i++) {
		if (strncmp(all->entry[i].e.name, name, SVIP_NAME_MAX) != 0)
			continue;
		if (!read_entry(all, i, e))
			return -EAGAIN;
		if (strcmp(e->name, name) == 0)
			return 0;
	}
	return -ENOENT;
}
