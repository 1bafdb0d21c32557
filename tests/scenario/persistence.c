/* SPDX-License-Identifier: BSD-2-Clause */
/* How a fake Redis starts, saves and shuts down, and what its disk keeps meanwhile. The append-only
 * file has every write, unless Redis has stopped writing it, or a power loss drops its end. */
#include <string.h>
#include <sys/param.h>

#include "world.h"

enum { SAVE_RETRY_MS = 5000 };

/* ---- writing ---- */

bool
fake_persistence_fsync(int h)
{
	fake_redis_block(h, world->host[h].stalled_until);
	return !world->host[h].servers_disk_full;
}

/* A snapshot has a position only if the server knows one (rdbPopulateSaveInfo() in Redis). */
static void
take_snapshot(struct redis *r)
{
	fake_data_copy(&r->snapshot, &r->data);
	if (r->master == NOBODY ? !r->backlog : r->needs_full_sync)
		r->snapshot.id = 0;
	r->changes = 0;
	r->has_dump = true;
	r->saves++;
	r->saved = world_ms();
}

bool
fake_persistence_save(int h)
{
	if (!fake_persistence_fsync(h))
		return false;
	take_snapshot(&world->redis[h]);
	world->redis[h].disk_error = false;
	return true;
}

bool
fake_persistence_bgsave(int h)
{
	struct redis *r = &world->redis[h];
	bool is_full = world->host[h].servers_disk_full;

	r->save_tried = world_ms();
	r->disk_error = is_full && r->save_ms > 0;
	if (!is_full)
		take_snapshot(r);
	return !is_full;
}

static void
save_in_background(int h)
{
	struct redis *r = &world->redis[h];
	int64_t now = world_ms();

	if (r->save_ms == 0 || r->changes == 0 || now - r->saved < r->save_ms ||
	    now - r->save_tried < SAVE_RETRY_MS || now < world->host[h].stalled_until)
		return;
	(void)fake_persistence_bgsave(h);
}

void
fake_persistence_stop_aof(struct redis *r)
{
	if (!r->aof_stopped && r->rewrite != FIRST_REWRITE) {
		fake_data_copy(&r->stopped_aof, &r->data);
		r->stopped_aof_changes = r->aof_changes;
	}
	r->rewrite = NO_REWRITE;
	r->aof_stopped = true;
}

static void
begin_rewrite(struct redis *r)
{
	r->rewrites += r->aof;
	r->new_aof_hole = r->aof_error;
	r->rewrite_began = world_ms();
	r->rewrite_end = world_ms() + r->rewrite_ms;
}

/* Only a first rewrite is repeated if it fails. */
static void
end_rewrite(struct redis *r)
{
	r->rewrite_failed = r->rewrite_fails;
	if (r->rewrite_failed && r->rewrite == FIRST_REWRITE) {
		begin_rewrite(r);
		return;
	}
	r->rewrite = NO_REWRITE;
	if (r->rewrite_failed)
		return;
	r->aof_is_new = false;
	r->aof_hole = r->new_aof_hole;
	r->aof_base_keys = fake_redis_last(r)->keys;
	r->aof_changes = 0;
}

void
fake_persistence_rewrite_aof(struct redis *r)
{
	begin_rewrite(r);
	if (r->aof && r->rewrite_ms > 0)
		r->rewrite = r->aof_stopped ? FIRST_REWRITE : ROUTINE_REWRITE;
	else
		end_rewrite(r);
	r->aof_stopped = false;
}

void
fake_persistence_drop_unsynced(int h, int ms)
{
	struct redis *r = &world->redis[h];

	while (r->aof && r->data.n > 1 && fake_redis_last(r)->at_ms > world_ms() - ms) {
		uint32_t changes = fake_redis_last(r)->changes;

		r->aof_changes -= changes < r->aof_changes ? changes : r->aof_changes;
		r->data.n--;
	}
}

/* ---- starting ---- */

/* Only a snapshot keeps the position in the replication stream (loadDataFromDisk() in Redis). */
static void
load(struct redis *r, enum disk disk)
{
	struct data *d = &r->data;
	bool forgets = r->forgets_offset && r->master == NOBODY;
	bool has_position = disk == SNAPSHOT && r->snapshot.id != 0 && !forgets && !r->is_wiped;

	if (disk == EMPTY || r->is_wiped) {
		r->has_dump = false;
		d->n = 1;
		d->write[0] = (struct write){ 0 };
	} else if (disk == SNAPSHOT) {
		fake_data_copy(d, &r->snapshot);
	} else if (r->aof_stopped || r->rewrite == FIRST_REWRITE) {
		fake_data_copy(d, &r->stopped_aof);
		r->aof_changes = r->stopped_aof_changes;
	}
	for (int i = 0; !has_position && i < d->n; i++)
		d->write[i].offset =
		    disk == AOF && r->estimates_offset ? d->write[i].offset / 2 : 0;
	r->aof = disk == AOF;
	r->aof_is_new = r->is_wiped;
	r->is_wiped = false;
	r->aof_stopped = r->aof_error = r->rewrite_failed = false;
	r->aof_hole = false; /* unlike Redis, the fake starts in spite of one */
	r->rewrite = NO_REWRITE;
	r->changes = r->aof ? r->aof_changes : 0;
	r->needs_full_sync = !has_position;
	r->backlog = has_position && r->master == NOBODY;
	r->backlog_from = fake_redis_last(r)->offset;
	d->previous_id = r->backlog ? d->id : 0;
	d->second_offset = r->backlog ? (int64_t)r->backlog_from + 1 : -1;
	if (!has_position || r->master == NOBODY)
		d->id = fake_replication_new_id();
}

void
fake_persistence_start(int h, enum disk disk, int loading_ms)
{
	struct redis *r = &world->redis[h];
	uint32_t expired;

	r->running = true;
	r->frozen = r->stalled = false;
	r->run_id =
	    r->run_id_seed != 0 ? (r->run_id_seed *= 2654435761u) : fake_replication_new_id();
	r->started = r->saved = r->link_next = world_ms();
	r->had_replicas = world_ms() + loading_ms; /* repl-backlog-ttl counts from then */
	r->blocked_until = r->shutdown_at = r->final_save_end = r->link_lost = 0;
	r->cron_phase_ms = (int)((world_ms() + loading_ms) % 1000);
	r->pause = PAUSE_OFF;
	r->master = r->file.master;
	r->priority = r->file.priority;
	r->file_rewrites = 0;
	r->ping_period_s = r->file.ping_period_s;
	r->locked_out &= !r->file.new_password;
	r->file.new_password = false;
	r->link = LINK_DOWN;
	r->unread = r->saves = 0;
	r->rewrites = 0;
	r->refused_misconf = r->refused_oom = r->refused_noreplicas = r->refused_noperm = 0;
	r->refused_logins = 0;
	r->in_failover = false;
	memset(r->follower, 0, sizeof(r->follower));
	load(r, disk);
	expired = disk == SNAPSHOT ? fake_expiry_sweep(h) : 0;
	fake_redis_load(r, fake_redis_last(r)->keys, loading_ms);
	r->expired_at_load = expired;
	r->expired = r->evicted = r->rejected = 0;
	if (disk == AOF) /* Redis counts only the snapshot at the file's beginning. */
		r->keys_loaded = r->aof_base_keys;
	world_after((int64_t)loading_ms * 1000, fake_client_rush, h);
}

/* ---- shutting down ---- */

static bool
replicas_have_all(const struct redis *r)
{
	for (const struct follower *f = r->follower; f < r->follower + HOSTS; f++) {
		if (f->link != LINK_DOWN && f->offset != fake_redis_last(r)->offset)
			return false;
	}
	return true;
}

void
fake_persistence_shutdown(int h)
{
	struct redis *r = &world->redis[h];

	if (r->shutdown_at != 0)
		return;
	r->shutdown_at = world_ms() + r->shutdown_timeout_s * 1000;
	if (r->shutdown_timeout_s == 0)
		return;
	if (!replicas_have_all(r) && r->master == NOBODY && r->pause == PAUSE_OFF &&
	    !fake_redis_blocked(r))
		fake_replication_request_acks(h);
}

static void
finish_shutdown(int h)
{
	struct redis *r = &world->redis[h];

	if (r->save_ms > 0 && !fake_redis_loading(r) && !fake_persistence_save(h)) {
		r->shutdown_at = 0;
		world_record("redis.%c cannot save, and keeps running", 'A' + h);
		fake_redis_resume(h);
	} else if (!fake_redis_blocked(r)) {
		r->running = false;
		net_close_server(h, REDIS_PORT);
		world_record("redis.%c exits", 'A' + h);
	}
}

static void
end_final_save(int h)
{
	struct redis *r = &world->redis[h];

	/* The process may have been killed meanwhile. */
	if (!r->running || r->final_save_end == 0 || world_ms() < r->final_save_end)
		return;
	if (r->frozen || world_ms() < MAX(r->blocked_until, world->host[h].stalled_until)) {
		world_after(TICK_MS * 1000, end_final_save, h);
		return;
	}
	r->final_save_end = 0;
	finish_shutdown(h);
}

/* The old snapshot stays until the new one is complete. */
static void
begin_final_save(int h)
{
	struct redis *r = &world->redis[h];

	if (r->final_save_ms == 0 || r->save_ms == 0 || fake_redis_loading(r)) {
		finish_shutdown(h);
		return;
	}
	r->final_save_end = world_ms() + r->final_save_ms;
	world_record("redis.%c begins its final save", 'A' + h);
	world_after(r->final_save_ms * INT64_C(1000), end_final_save, h);
}

void
fake_persistence_tick(int h)
{
	struct redis *r = &world->redis[h];

	r->aof_error &= world->host[h].servers_disk_full;
	if (r->rewrite != NO_REWRITE && world_ms() >= r->rewrite_end)
		end_rewrite(r);
	if (r->shutdown_at != 0 && (replicas_have_all(r) || world_ms() >= r->shutdown_at))
		begin_final_save(h);
	else if (!fake_redis_loading(r))
		save_in_background(h);
}
