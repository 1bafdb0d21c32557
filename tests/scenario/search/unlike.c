/* SPDX-License-Identifier: BSD-2-Clause */
/* Sets a replica up differently from its master, as the schedule says. */
#include <string.h>

#include "search.h"

void
make_unlike(const struct schedule *s, int h)
{
	struct redis *r = &world->redis[h];

	if (s->unlike[h] == SMALL_MEMORY || s->unlike[h] == EVICTS)
		r->maxmemory = EMPTY_BYTES + OVERFLOW_KEYS * KEY_BYTES / 2;
	r->evicts = s->unlike[h] == EVICTS;
	r->rejects = s->unlike[h] == REJECTS;
	r->unannounced = s->unlike[h] == UNANNOUNCED;
	if (s->unlike[h] == NEEDS_ALL_REPLICAS)
		r->min_replicas = s->hosts - 1;
	if (s->unlike[h] == OTHER_PORT) {
		r->other_port = REDIS_PORT + 1;
		restart_redis(h, 0);
	}
	if (s->unlike[h] != LACKS_USER)
		return;
	refuse(h, REDIS_PORT, BY_CLIENT, "", "WRONGPASS invalid username-password pair");
	EACH_HOST(other)
	{
		if (s->unlike[other] != LACKS_USER)
			strcpy(world->redis[other].users, "shop");
	}
}
