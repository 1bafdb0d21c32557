/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Warns if the redis.conf of a Redis on this host would not survive a failover (redis_conf.h). Must
 * not need Redis' password, so it takes the file's name from Sentinel's copy of that Redis' INFO.
 */
#include "generate_in.h"

#include <stdlib.h>
#include <string.h>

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

/*
 * Sentinel's copy of INFO lacks the calls of MODULE LOAD, so this asks the Redis for them. If that
 * needs a password or TLS, all modules count.
 */
static int
count_modules(const redisReply *info, const redisReply *redis, bool with_tls)
{
	static const struct generate_tls plain;
	uint16_t port = (uint16_t)atoi(conn_field(redis, "port"));
	int modules = config_reply_modules(info);
	struct generate_conn c;
	struct svip_host host;
	redisReply *stats;

	if (modules == 0 || with_tls || !svip_host_parse(conn_field(redis, "ip"), port, &host))
		return modules;
	generate_open(&c, &plain, &host);
	stats = generate_command(&c, "INFO commandstats");
	modules = config_reply_modules_at_start(modules, stats);
	freeReplyObject(stats);
	generate_close(&c);
	return modules;
}

void
generate_includes_add(struct generate_includes *all, struct generate_conn *sentinel,
    const char *name, const redisReply *redis)
{
	const char *run_id = conn_field(redis, "runid");
	redisReply *cache;
	const redisReply *info;

	/* Sentinel may list one Redis twice. */
	for (int i = 0; i < all->n; i++) {
		if (strcmp(all->run_id[i], run_id) == 0)
			return;
	}
	cache = generate_command(sentinel, "SENTINEL INFO-CACHE %s", name);
	info = find_info(cache, run_id);
	if (info != NULL && all->n < SVIP_INSTANCES_MAX &&
	    config_reply_file(info, all->path[all->n], SET_PATH_MAX)) {
		text_fit(all->run_id[all->n], sizeof(all->run_id[0]), run_id);
		all->server[all->n].path = all->path[all->n];
		all->server[all->n].modules =
		    count_modules(info, redis, sentinel->conn.tls != NULL);
		all->server[all->n++].accepts_duplicates = config_reply_accepts_duplicates(info);
	}
	freeReplyObject(cache);
}

static void
warn_of_finding(void *ctx, enum redis_conf_verdict verdict, const char *text, const char *next)
{
	if (verdict != REDIS_CONF_UNREADABLE)
		generate_complain("warning", text);
	if (next != NULL)
		generate_complain("next", next);
}

void
generate_includes_check(const struct generate_includes *all)
{
	redis_conf_check(all->server, all->n, warn_of_finding, NULL);
}
