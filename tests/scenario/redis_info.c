/* SPDX-License-Identifier: BSD-2-Clause */
/* What a fake Redis says in INFO. Changes nothing. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "world.h"

static long long
link_down_s(const struct redis *r)
{
	return r->link_lost == 0 ? -1 : (world_ms() - r->link_lost) / 1000;
}

/* A Redis that starts learns its position only when it has loaded the whole snapshot. */
static bool
is_starting(const struct redis *r)
{
	return fake_redis_loading(r) && r->link == LINK_DOWN;
}

/* Returns slave_repl_offset, by which Sentinel sorts the replicas. */
static uint32_t
replica_offset(const struct redis *r)
{
	return r->needs_full_sync || is_starting(r) ? 1 : fake_redis_last(r)->offset;
}

static uint32_t
keys(const struct redis *r)
{
	if (!fake_redis_loading(r))
		return fake_redis_last(r)->keys;
	if (world_ms() >= r->loading_until)
		return r->loading_keys;
	return (uint32_t)(r->loading_keys * (world_ms() - r->loading_since) /
	                  (r->loading_until - r->loading_since));
}

static void
position(const struct redis *r, struct reply *text)
{
	bool known = !is_starting(r);
	bool own_id = r->master == NOBODY || r->needs_full_sync;
	uint32_t offset = fake_redis_last(r)->offset;
	uint32_t kept = r->backlog && known ? offset - r->backlog_from : 0;

	reply_raw(text,
	    "master_failover_state:%s\r\nmaster_replid:%s\r\nmaster_replid2:%s\r\n"
	    "master_repl_offset:%u\r\nsecond_repl_offset:%lld\r\nrepl_backlog_active:%d\r\n",
	    r->in_failover ? "waiting-for-sync" : "no-failover",
	    reply_id(known || own_id ? r->data.id : ~r->run_id),
	    reply_id(known ? r->data.previous_id : 0), known ? offset : 0,
	    known ? (long long)r->data.second_offset : -1, r->backlog);
	if (kept > (uint32_t)r->backlog_bytes)
		kept = (uint32_t)r->backlog_bytes;
	reply_raw(text,
	    "repl_backlog_size:%d\r\nrepl_backlog_first_byte_offset:%u\r\nrepl_backlog_histlen:%u\r\n",
	    r->backlog_bytes, r->backlog ? (known ? offset : 0) - kept + 1 : 0, kept);
}

static void
as_replica(const struct redis *r, struct reply *text)
{
	reply_raw(text,
	    "role:slave\r\nmaster_host:%s\r\nmaster_port:%d\r\nmaster_link_status:%s\r\n"
	    "master_last_io_seconds_ago:%lld\r\nmaster_sync_in_progress:%d\r\n"
	    "slave_read_repl_offset:%u\r\nslave_repl_offset:%u\r\n",
	    net_name(r->master), fake_redis_port(r->master), r->link == LINK_UP ? "up" : "down",
	    r->link == LINK_UP ? (long long)(world_ms() - r->link_heard) / 1000 : -1,
	    r->link == LINK_SYNCING && r->sync_step != SYNC_WAITING, replica_offset(r),
	    replica_offset(r));
	if (r->link != LINK_UP)
		reply_raw(text, "master_link_down_since_seconds:%lld\r\n", link_down_s(r));
	reply_raw(text, "slave_priority:%d\r\nslave_read_only:1\r\nreplica_announced:%d\r\n",
	    r->priority, !r->unannounced);
}

static void
replication(const struct redis *r, struct reply *text)
{
	int n = 0;

	reply_raw(text, "# Replication\r\n%s", r->master == NOBODY ? "role:master\r\n" : "");
	if (r->master != NOBODY)
		as_replica(r, text);
	for (int i = 0; i < HOSTS; i++)
		n += r->follower[i].link != LINK_DOWN;
	reply_raw(text, "connected_slaves:%d\r\n", n);
	if (r->min_replicas > 0)
		reply_raw(text, "min_slaves_good_slaves:%d\r\n", fake_redis_good_replicas(r));
	for (int i = n = 0; i < HOSTS; i++) {
		const struct follower *f = &r->follower[i];
		const char *wrong = world->redis[i].wrong_entry;
		char entry[80];

		snprintf(entry, sizeof(entry), "ip=%s,port=%d", net_name(i), fake_redis_port(i));
		if (f->link != LINK_DOWN)
			reply_raw(text, "slave%d:%s,state=%s,offset=%u,lag=%lld\r\n", n++,
			    *wrong != '\0' ? wrong : entry,
			    f->link == LINK_UP ? "online" : "wait_bgsave", f->offset,
			    f->link == LINK_UP
			        ? (long long)(world_ms() / 1000 - f->acknowledged / 1000)
			        : 0);
	}
	position(r, text);
}

static void
persistence(const struct redis *r, struct reply *text)
{
	bool aof = r->aof && !r->aof_stopped && !is_starting(r);
	uint32_t base_size = r->aof_is_new ? 0 : 89 + 40 * r->aof_base_keys;

	reply_raw(text,
	    "# Persistence\r\nloading:%d\r\nrdb_changes_since_last_save:%u\r\n"
	    "rdb_last_save_time:%lld\r\nrdb_last_bgsave_status:%s\r\n"
	    "rdb_last_load_keys_expired:%u\r\nrdb_last_load_keys_loaded:%u\r\n"
	    "aof_enabled:%d\r\naof_rewrite_in_progress:%d\r\naof_last_write_status:%s\r\n",
	    fake_redis_loading(r), is_starting(r) ? 0 : r->changes,
	    (long long)(r->saved + r->clock_ahead_ms) / 1000, r->disk_error ? "err" : "ok",
	    r->expired_at_load,
	    fake_redis_loading(r) ? MIN(keys(r), r->keys_loaded) : r->keys_loaded, aof,
	    r->rewrite != NO_REWRITE, r->aof_error ? "err" : "ok");
	reply_raw(text, "aof_current_rewrite_time_sec:%lld\r\naof_last_bgrewrite_status:%s\r\n",
	    r->rewrite != NO_REWRITE ? (long long)(world_ms() - r->rewrite_began) / 1000 : -1,
	    r->rewrite_failed ? "err" : "ok");
	if (!r->forgets_offset)
		reply_raw(text, "rdb_saves:%d\r\n", r->saves);
	reply_raw(text, "aof_rewrites:%u\r\n", r->rewrites);
	if (r->aof)
		reply_raw(text, "aof_current_size:%u\r\naof_base_size:%u\r\n",
		    base_size + 40 * r->aof_changes, base_size);
}

static void
errors(const struct redis *r, struct reply *text)
{
	reply_raw(text, "# Errorstats\r\n");
	if (r->refused_misconf > 0)
		reply_raw(text, "errorstat_MISCONF:count=%d\r\n", r->refused_misconf);
	if (r->refused_noperm > 0)
		reply_raw(text, "errorstat_NOPERM:count=%d\r\n", r->refused_noperm);
	if (r->refused_logins > 0)
		reply_raw(text, "errorstat_WRONGPASS:count=%d\r\n", r->refused_logins);
	if (r->refused_oom > 0)
		reply_raw(text, "errorstat_OOM:count=%d\r\n", r->refused_oom);
	if (r->refused_noreplicas > 0)
		reply_raw(text, "errorstat_NOREPLICAS:count=%d\r\n", r->refused_noreplicas);
}

static bool
wants(const struct words *asked, const char *section)
{
	for (int i = 1; i < asked->n; i++) {
		if (strcasecmp(asked->word[i], section) == 0)
			return true;
	}
	return asked->n == 1;
}

void
fake_redis_info(int h, const struct words *asked, struct reply *out)
{
	const struct redis *r = &world->redis[h];
	struct reply text;

	text.len = 0;
	text.bytes[0] = '\0';
	if (wants(asked, "server"))
		reply_raw(&text,
		    "# Server\r\nredis_version:7.0.15\r\nredis_mode:standalone\r\nrun_id:%s\r\n"
		    "tcp_port:%d\r\nserver_time_usec:%lld\r\nuptime_in_seconds:%lld\r\n",
		    reply_id(r->run_id), r->port_forwarded ? REDIS_PORT : fake_redis_port(h),
		    (long long)(world_ms() + r->clock_ahead_ms) * 1000,
		    (long long)(world_ms() - r->started) / 1000);
	if (wants(asked, "clients"))
		reply_raw(&text,
		    "# Clients\r\nconnected_clients:%d\r\nmaxclients:%d\r\nblocked_clients:%d\r\n"
		    "client_recent_max_input_buffer:%d\r\n",
		    r->clients, r->maxclients ?: 10000, r->blocked_clients, r->largest_input);
	if (wants(asked, "memory"))
		reply_raw(&text,
		    "# Memory\r\nused_memory:%d\r\nmaxmemory:%d\r\n"
		    "maxmemory_policy:%s\r\nmem_not_counted_for_evict:0\r\nmem_clients_normal:%d\r\n",
		    fake_redis_memory(r), r->out_of_memory ? EMPTY_BYTES - 1 : r->maxmemory,
		    r->evicts ? "allkeys-lru" : "noeviction", r->client_buffers);
	if (wants(asked, "persistence"))
		persistence(r, &text);
	if (wants(asked, "stats"))
		reply_raw(&text,
		    "# Stats\r\nexpired_keys:%u\r\nevicted_keys:%u\r\nunexpected_error_replies:%u\r\n",
		    r->expired, r->evicted, r->rejected);
	if (wants(asked, "replication"))
		replication(r, &text);
	if (wants(asked, "errorstats"))
		errors(r, &text);
	if (asked->n > 1 && wants(asked, "commandstats") && !r->forgets_offset)
		reply_raw(&text,
		    "# Commandstats\r\ncmdstat_config|get:calls=1\r\ncmdstat_config|rewrite:calls=%d,failed_calls=0\r\n",
		    r->file_rewrites);
	if (wants(asked, "keyspace") && keys(r) > 0)
		reply_raw(&text, "# Keyspace\r\ndb0:keys=%u,expires=%u,avg_ttl=0\r\n", keys(r),
		    MIN(keys(r), fake_redis_last(r)->expiring));
	reply_bulk(out, text.bytes);
}

void
fake_redis_report(int h, struct redis_report *to)
{
	const struct redis *r = &world->redis[h];

	*to = (struct redis_report){ .mark = '$',
		.run_id = r->run_id,
		.master = r->master,
		.priority = r->priority,
		.linked = r->link == LINK_UP,
		.unannounced = r->unannounced,
		.link_down_ms =
		    r->master == NOBODY || r->link == LINK_UP ? 0 : link_down_s(r) * 1000,
		.offset = replica_offset(r) };
	for (int i = 0; i < HOSTS; i++)
		to->replicas |= (unsigned)(r->follower[i].link != LINK_DOWN) << i;
}
