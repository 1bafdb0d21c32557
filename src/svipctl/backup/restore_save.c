/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sees to the snapshots that Redis writes during a restore. Must never take a save point away, and
 * must never hold the clients' writes.
 */
#include "restore_in.h"

#include <string.h>
#include <sys/param.h>

#include "os/clock.h"
#include "util/text.h"
#include "wire/replication_reply.h"

/* A save point that is never reached. It only makes Redis save when it stops. */
#define SAVE_AT_STOP "2000000000 2000000000"

enum {
	CHILD_LIMIT_MS = 600000,
	LARGE_BYTES = 64 * MB, /* A sound machine saves less than this within about a second. */
};

/* Waits while this field of INFO says that Redis is writing a file. */
static const char *
await_child(const struct restore *r, const char *field, const char *work)
{
	svip_ms deadline = clock_ms() + CHILD_LIMIT_MS;

	do {
		struct target_info info = target_read_info(&r->target, &r->target.instance->redis);
		bool is_busy = server_info_is(info.reply, field, "1");

		freeReplyObject(info.reply);
		if (!is_busy)
			return NULL;
		progress_show(text_of("waiting while Redis is %s", work));
		if (progress_wait() > 0)
			return PROGRESS_INTERRUPTED;
	} while (clock_ms() < deadline);
	return text_of("%s does not finish %s: see its log; " RESTORE_AGAIN, r->target.name, work);
}

/* ---- what is known of the last snapshot of the old data ---- */

static bool
is_large(const struct restore *r)
{
	return server_info_number(r->before, "used_memory") >= LARGE_BYTES;
}

/* A rewrite of the append-only file does the same work. Returns 0 if Redis has done neither. */
static svip_ms
get_last_duration(const struct restore *r)
{
	long long seconds = server_info_number(r->before, "rdb_last_bgsave_time_sec");

	if (seconds < 0)
		seconds = server_info_number(r->before, "aof_last_rewrite_time_sec");
	return r->keys_before > 0 ? MAX(seconds, 0) * 1000 : 0;
}

const char *
restore_save_check(const struct restore *r)
{
	svip_ms save_ms = r->has_data ? get_last_duration(r) : 0;
	const char *why = restore_stop_check(r, save_ms), *raise;

	if (why != NULL || !r->has_data)
		return why;
	if (server_info_is(r->before, "rdb_last_bgsave_status", "err"))
		return text_of(
		    "%s has failed to save its data, and would then refuse to stop: correct what its log says, and try it with «%s BGSAVE»; " RESTORE_AGAIN,
		    r->target.name, target_get_cli(&r->target));
	if (r->timeout_ms == 0 || r->is_alone || save_ms < r->timeout_ms)
		return NULL;
	raise = restore_cluster_advise_timeout(r, save_ms);
	return text_of(
	    "%s has last taken %s to save its data, as it must at its stop, but Sentinel would replace it after %s. If the data has shrunk since, BGSAVE measures that time anew. Otherwise %s; " RESTORE_AGAIN,
	    r->target.name, text_age(save_ms), text_age(r->timeout_ms), raise);
}

/* The last duration may be that of a replica's first copy, from when there was hardly any data. */
bool
restore_save_may_be_slow(const struct restore *r)
{
	struct replication_info info;

	if (!r->has_data || r->is_alone || !is_large(r))
		return false;
	(void)replication_reply_info(r->before, &info);
	if (info.never_saved || server_info_number(r->before, "rdb_last_bgsave_time_sec") < 0)
		return true;
	return !r->has_save_points && info.changes > info.keys / 2;
}

/* A Redis with save points may save at any moment anyway. It may also refuse the command. */
const char *
restore_save_rehearse(const struct restore *r)
{
	if (!r->has_data || !r->has_save_points || is_large(r) ||
	    target_send_command(&r->target, "BGSAVE") != NULL)
		return NULL;
	return await_child(r, "rdb_bgsave_in_progress", "saving its data");
}

/* ---- making it save at its stop ---- */

static const char *
set_running(const struct restore *r, const char *name, const char *value)
{
	const char *why = target_send_command(&r->target, "CONFIG SET %s %s", name, value);

	if (why == NULL)
		return NULL;
	return text_of(
	    "%s would lose its present data when it stops, and its setting %s cannot be changed, because %s: give the login in svipd.conf '+config|set'; " RESTORE_AGAIN,
	    r->target.name, name, markup_escape(why));
}

/* Redis ignores a stop while it writes its first append-only file, as it does after a promotion. */
static const char *
await_rewrite(const struct restore *r)
{
	static const char work[] = "rewriting its append-only file";

	return await_child(r, "aof_rewrite_scheduled", work)
	           ?: await_child(r, "aof_rewrite_in_progress", work);
}

/* A signal's own setting can forbid the save. Redis has those settings since 7.0. */
static const char *
allow_saving(const struct restore *r, const char *setting)
{
	if (strstr(target_get_setting(&r->target, setting, ""), "nosave") == NULL)
		return NULL;
	return set_running(r, setting, "save");
}

/*
 * An append-only file may be damaged or missing, so the old data always gets a snapshot. Only a
 * save point also covers a unit that stops Redis with the command SHUTDOWN.
 */
const char *
restore_save_prepare_stop(struct restore *r)
{
	const char *why;

	if (!r->has_data)
		return NULL;
	why = r->layout.has_aof ? await_rewrite(r) : NULL;
	why = why ?: allow_saving(r, "shutdown-on-sigterm") ?: allow_saving(r, "shutdown-on-sigint");
	return why != NULL || r->has_save_points ? why : set_running(r, "save", SAVE_AT_STOP);
}

/* ---- the first snapshot after the load ---- */

bool
restore_save_is_due(const struct restore *r)
{
	return !r->persists_nothing && !r->layout.has_aof &&
	       !restore_files_have_new_snapshot(r, r->backup_date);
}

const char *
restore_save_request(struct restore *r, const redisReply *info)
{
	const char *why;

	if (r->save == SAVE_REFUSED || !server_info_is(info, "rdb_bgsave_in_progress", "0") ||
	    !restore_save_is_due(r))
		return NULL;
	if (r->save == SAVE_ASKED && server_info_is(info, "rdb_last_bgsave_status", "err"))
		return text_of(
		    "%s cannot save the restored data: correct what its log says", r->target.name);
	why = target_send_command(&r->target, "BGSAVE");
	if (why != NULL &&
	    (strstr(why, "NOPERM") != NULL || strstr(why, "unknown command") != NULL))
		r->save = SAVE_REFUSED;
	else if (why == NULL)
		r->save = SAVE_ASKED;
	return NULL;
}
