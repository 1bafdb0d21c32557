/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Remembers a write error of the append-only file. Must not forget it before Redis has provably
 * replaced that file, or has started from it.
 */
#include "aof_damage.h"

/*
 * A rewrite keeps the writes that arrive while it runs. So one that ran during the error may have
 * kept the hole.
 */
static bool
has_new_file(const struct aof_damage *d, const struct replication_info *info)
{
	if (info->aof_rewrite)
		return false;
	if (d->rewrite_began && info->aof_rewrite_ok)
		return true;
	/*
	 * Valkey counts no rewrite if the snapshot of a full resynchronisation becomes its base
	 * file, and CONFIG RESETSTAT can hide one. Only a new base file changes the sizes so.
	 */
	return !d->rewriting && (info->aof_base_size != d->base_size || info->aof_size < d->size);
}

void
aof_damage_observe(struct aof_damage *d, const struct replication_info *info, svip_ms asked)
{
	/* A Redis that is loading has yet to reach the hole. */
	if (asked < d->asked || info->loading)
		return;
	d->asked = asked;
	if (replication_run_id(info) != d->run_id)
		d->suspected = false;
	d->run_id = replication_run_id(info);
	if (!info->aof) {
		/* A replica without a link may have stopped the file only to resynchronise. */
		d->turned_off |= info->master || info->linked;
		return;
	}
	d->turned_off = false;
	d->rewrite_began |= info->aof_rewrites > d->rewrites;
	if (info->aof_error && info->aof_multipart) {
		d->suspected = true;
		d->rewrite_began = false;
		d->error_at = asked;
	} else if (has_new_file(d, info)) {
		d->suspected = false;
	}
	d->rewriting = info->aof_rewrite;
	d->rewrites = info->aof_rewrites;
	d->base_size = info->aof_base_size;
	d->size = info->aof_size;
}

bool
aof_damage_threatens_start(const struct aof_damage *d)
{
	return d->suspected && !d->turned_off;
}
