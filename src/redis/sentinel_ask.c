/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends single commands to one Sentinel, and passes each reply to the caller's callback. Must not
 * retry a command: that is up to the caller.
 */
#include "sentinel_in.h"

#include <errno.h>
#include <stdlib.h>

struct request {
	uint64_t instance; /* sentinel_tag() */
	sentinel_told *told;
	int tag;
};

static void
on_answer(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct server *s = ((struct rkeep *)ctx)->ctx;
	struct request r = *(struct request *)(uintptr_t)tag;
	int instance = sentinel_tag_instance(s->set, r.instance);

	free((void *)(uintptr_t)tag);
	if (instance != -1)
		r.told(instance, s->index, r.tag, reply, asked);
}

static struct rconn *
connection(const struct sentinels *set, int sentinel)
{
	const struct server *s = set->server[sentinel];

	return s->query[s->current].keep.conn;
}

int
sentinel_ask(struct sentinels *set, int sentinel, int instance, const char **words,
    sentinel_told *told, int tag)
{
	struct request *r = malloc(sizeof(*r));
	int rc;

	if (r == NULL)
		return -ENOBUFS;
	*r = (struct request){ sentinel_tag(set, instance), told, tag };
	rc = rconn_command(connection(set, sentinel), words, on_answer, (uintptr_t)r);
	if (rc != 0)
		free(r);
	return rc;
}

void
sentinel_flush(struct sentinels *set, int sentinel)
{
	rconn_flush(connection(set, sentinel));
}

int
sentinel_command(
    struct sentinels *set, int sentinel, int instance, const char *subcommand, sentinel_told *told)
{
	int rc = sentinel_ask(set, sentinel, instance,
	    RCONN_WORDS("SENTINEL", subcommand, set->instance[instance].name), told, 0);

	sentinel_flush(set, sentinel);
	return rc;
}

bool
sentinel_is_busy(const struct sentinels *set, int sentinel)
{
	return rconn_room(connection(set, sentinel)) < RCONN_QUEUE_MAX / 8;
}

bool
sentinel_connected(const struct sentinels *set, int sentinel)
{
	const struct server *s = set->server[sentinel];

	return s->query[s->current].keep.up;
}

bool
sentinel_refuses(const struct sentinels *set, int sentinel)
{
	const struct server *s = set->server[sentinel];
	const struct rkeep *k = &s->query[s->current].keep;

	return !k->up && k->why == RCONN_REFUSED;
}
