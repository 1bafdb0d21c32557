/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Warns if the redis.conf of a Redis on this host would not survive a failover (redis_conf.h). Must
 * not need Redis' password, so it takes the file's name from Sentinel's copy of that Redis' INFO.
 */
#include "generate_in.h"

#include <string.h>

#include "redis_conf.h"
#include "util/text.h"
#include "wire/config_reply.h"

/* Returns the INFO with this run id from a reply to SENTINEL INFO-CACHE, or NULL. */
static const redisReply *
find_info(const redisReply *cache, const char *run_id)
{
	const char *line = text_of("\nrun_id:%s\r", run_id);

	if (cache == NULL || cache->type != REDIS_REPLY_ARRAY || cache->elements != 2)
		return NULL;
	for (size_t i = 0; i < cache->element[1]->elements; i++) {
		const redisReply *entry = cache->element[1]->element[i];

		if (entry->elements == 2 && entry->element[1]->type == REDIS_REPLY_STRING &&
		    strstr(entry->element[1]->str, line) != NULL)
			return entry->element[1];
	}
	return NULL;
}

void
generate_includes_check(struct generate_conn *sentinel, const char *name, const char *run_id)
{
	redisReply *cache = generate_command(sentinel, "SENTINEL INFO-CACHE %s", name);
	const redisReply *info = find_info(cache, run_id);
	enum redis_conf_verdict verdict = REDIS_CONF_FINE;
	char path[SET_PATH_MAX];
	const char *text = "";

	if (info != NULL && !config_reply_accepts_duplicates(info) &&
	    config_reply_file(info, path, sizeof(path)))
		verdict = redis_conf_check(path, &text);
	if (verdict >= REDIS_CONF_INCOMPLETE)
		generate_complain(name, text);
	if (verdict == REDIS_CONF_DUPLICATES)
		generate_complain(name, REDIS_CONF_NEXT);
	freeReplyObject(cache);
}
