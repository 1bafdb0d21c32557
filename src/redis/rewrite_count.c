/* SPDX-License-Identifier: BSD-2-Clause */
/* Reads the number of rewrites from INFO commandstats. Must not take a missing count for 0. */
#include "rewrite_count.h"

#include <string.h>

#include "redis_server_in.h"
#include "wire/config_reply.h"
#include "wire/hiredis_codec.h"

/* Redis omits a command that was never called, so only another subcommand shows that it counts. */
static bool
counts_subcommands(const struct redisReply *reply)
{
	return reply != NULL && reply->type == REDIS_REPLY_STRING &&
	       strstr(reply->str, "cmdstat_config|") != NULL;
}

/* `tag` is the caller's callback. */
static void
on_commandstats(void *ctx, uint64_t tag, const struct redisReply *reply, svip_ms asked)
{
	const struct link *l = ((struct rkeep *)ctx)->ctx;

	((rewrite_count_told *)(uintptr_t)tag)(l->instance, reply != NULL,
	    counts_subcommands(reply) ? config_reply_rewrites(reply) : -1);
}

int
rewrite_count_ask(struct redis_server *set, int instance, rewrite_count_told *told)
{
	return rconn_ask(set->link[instance].keep.conn, RCONN_WORDS("INFO", "commandstats"),
	    on_commandstats, (uintptr_t)told);
}
