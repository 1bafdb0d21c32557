/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Follows the state of a Redis' files. Must not call an append-only file complete without evidence,
 * nor doubt it beyond the end of a rewrite.
 */
#include "durability.h"

#include <string.h>

static uint64_t
hash_replid(const struct replication_info *info)
{
	return svip_hash(info->id, strlen(info->id));
}

/*
 * Returns true if the Redis may have replaced its data since the last INFO. No field counts a
 * replica's full resynchronisations, but each one needs a new link, loads keys, forgets the
 * previous replication id, and empties the backlog. The start of a backlog moves otherwise only
 * when that is full.
 *
 * Redis reports the first rewrite after a resynchronisation just like a routine one, during which
 * the file is complete. On a busy cluster, a resynchronisation that begins and ends between two
 * checks can be missed. The file then counts as complete.
 */
static bool
may_have_reloaded(const struct durability_watch *w, const struct replication_info *info)
{
	bool backlog_full = info->offset + 1 >= info->backlog_from + info->backlog_size;
	bool other_lineage = hash_replid(info) != w->replid && info->promoted_at == 0;

	if (info->master) /* a watch of a master ends with its replication id */
		return false;
	return replication_run_id(info) != w->run_id || other_lineage ||
	       (w->unlinked && info->linked) || info->keys_loaded != w->keys_loaded ||
	       (info->backlog_from != w->backlog_from && !backlog_full);
}

static bool
is_complete(const struct durability_watch *w, const struct replication_info *info)
{
	/* Redis schedules a first rewrite again until it succeeds. */
	if (!info->aof || !info->aof_rewrite)
		return info->aof;
	if (may_have_reloaded(w, info))
		return false;
	/* A younger rewrite than before shows that the previous one has ended. */
	return w->complete || (info->aof_rewrite_s < w->rewrite_s && !info->aof_rewrite_failed);
}

void
durability_observe(struct durability_watch *w, const struct replication_info *info)
{
	bool complete = is_complete(w, info);

	/*
	 * The size that Redis reports during a first rewrite includes writes that the old file does
	 * not get. So a file that is in doubt counts only if it has grown since the doubt began.
	 */
	if (!info->aof || info->aof_error)
		w->least_size = UINT64_MAX;
	else if (!complete && !w->aof)
		w->least_size = info->aof_size + 1;
	else if (complete || info->aof_size > w->least_size)
		w->least_size = info->aof_size;
	w->complete = complete;
	w->aof = info->aof;
	w->unlinked = !info->linked;
	w->rewrite_s = info->aof_rewrite_s;
	w->run_id = replication_run_id(info);
	w->replid = hash_replid(info);
	w->keys_loaded = info->keys_loaded;
	w->backlog_from = info->backlog_from;
}

/* Redis turns the file off while it loads, and leaves it off if a resynchronisation fails. */
bool
durability_needs_appendonly(const struct replication_info *info)
{
	return !info->aof && (info->loading || !info->linked);
}

enum durability
durability_judge_replica(const struct durability_watch *w, const struct replication_info *info,
    const char *appendonly, const char *save)
{
	if (info->aof)
		return w->complete ? DURABILITY_AOF : DURABILITY_UNFINISHED_AOF;
	if (durability_needs_appendonly(info) && appendonly != NULL &&
	    strcmp(appendonly, "yes") == 0)
		return info->loading ? DURABILITY_UNKNOWN : DURABILITY_UNFINISHED_AOF;
	if (appendonly == NULL && (info->loading || info->syncing))
		return DURABILITY_UNKNOWN;
	return save != NULL && save[0] == '\0' ? DURABILITY_NOTHING : DURABILITY_SNAPSHOT;
}

enum durability
durability_judge_save(const char *save)
{
	if (save == NULL)
		return DURABILITY_UNKNOWN;
	return save[0] == '\0' ? DURABILITY_NOTHING : DURABILITY_SNAPSHOT;
}

bool
durability_lacks_aof(enum durability d)
{
	return d == DURABILITY_NOTHING || d == DURABILITY_SNAPSHOT;
}

bool
durability_is_poorer(enum durability replica, enum durability master)
{
	if (master == DURABILITY_UNKNOWN)
		return replica == DURABILITY_UNFINISHED_AOF;
	return replica != DURABILITY_UNKNOWN && replica < master;
}

/*
 * With a bare `user default off`, Redis 7.0 and Valkey 9.1.0 refuse the transactions in their own
 * file. They count those like the rejected commands of a master.
 */
bool
durability_restored_aof(const struct durability_watch *w, const struct replication_info *info)
{
	return info->aof_size >= w->least_size && !(info->aof && info->rejected > 0);
}
