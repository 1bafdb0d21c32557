/* SPDX-License-Identifier: BSD-2-Clause */
/* Compares the data of two Redis servers. Must answer no wherever the evidence is missing. */
#include "dataset.h"

#include <string.h>

enum {
	/* Size of an append-only file with an empty snapshot and a few writes. */
	NEW_AOF_BYTES = 4096,
	LAST_DELETIONS = 10,
};

/* Returns the hash of a replication id, or 0 for "none", which Redis reports as forty zeros. */
static uint64_t
history_of(const char *id)
{
	return id[strspn(id, "0")] == '\0' ? 0 : svip_hash(id, strlen(id)) | 1;
}

void
dataset_read(struct dataset *d, const struct replication_info *info)
{
	*d = (struct dataset){ .at = { history_of(info->id), info->offset },
		.fork = { history_of(info->previous_id), info->promoted_at },
		.keys = info->keys,
		.expiring = info->expiring,
		.partly_expiring = info->partly_expiring,
		.changes = info->changes,
		.expired = info->expired,
		.master = info->master,
		.aof = info->aof,
		.aof_size = info->aof_size,
		.loading = info->loading,
		.syncing = info->syncing };
}

static bool
reaches(const struct position *p, const struct position *needed)
{
	return needed->history != 0 && p->history == needed->history && p->offset >= needed->offset;
}

bool
dataset_contains(const struct dataset *d, const struct position *needed)
{
	return reaches(&d->at, needed) || reaches(&d->fork, needed);
}

/* ---- a master that has restarted ---- */

/*
 * Returns true if the master has kept its previous id and offset over the restart. Since Redis 7.0
 * it does so when it loads a snapshot (loadDataFromDisk()). With an append-only file they are
 * useless, because they do not cover the file's end.
 */
static bool
restored_its_offset(const struct dataset *master)
{
	return master->fork.history != 0 && !master->aof;
}

/*
 * Estimates the master's offset without the DEL that it has sent for each expired key, also while
 * loading (RDBFLAGS_FEED_REPL). Redis counts those DELs separately from the clients' changes, but
 * does not count their bytes, so all commands are assumed to be of equal size.
 */
static uint64_t
offset_of_writes(const struct dataset *master)
{
	if (master->expired == 0 || master->at.offset < master->fork.offset)
		return master->at.offset;
	return master->fork.offset + (master->at.offset - master->fork.offset) /
	                                 (master->changes + master->expired) * master->changes;
}

/* These two return the bounds of how many keys never expire. A key may have a time to live both for
 * itself and for a field, and is then counted twice. */
static uint64_t
lasting_at_most(const struct dataset *d)
{
	uint64_t expiring = d->expiring > d->partly_expiring ? d->expiring : d->partly_expiring;

	return d->keys > expiring ? d->keys - expiring : 0;
}

static uint64_t
lasting_at_least(const struct dataset *d)
{
	uint64_t expiring = d->expiring + d->partly_expiring;

	return d->keys > expiring ? d->keys - expiring : 0;
}

/* Returns true if `has` is at most half of `of`, and `of` is not 0. */
static bool
lacks_most(uint64_t has, uint64_t of)
{
	return has <= of / 2 && has < of;
}

/*
 * Returns true if the key counts prove that the master has lost data; for when offsets cannot be
 * compared. `current` means that the replica was in sync before the restart. Keys that can expire
 * prove little, because a replica keeps them until its master deletes them.
 */
static bool
has_more_keys(const struct dataset_restart *r, const struct dataset *replica, bool current)
{
	const struct dataset *master = &r->now;
	uint64_t loaded = master->keys + master->expired;
	uint64_t lasting = lasting_at_most(master), its = lasting_at_least(replica);

	/*
	 * Allow a margin: an append-only file has the last deletions, which the replica may lack.
	 */
	if (current && its > lasting + (master->aof ? LAST_DELETIONS + lasting / 100 : 0))
		return true;
	/*
	 * A replica of another history may be a former master of a split. However many keys it has,
	 * it may lack those that the master has loaded.
	 */
	if (!current && master->keys > 0 && r->needed.history != 0 &&
	    replica->at.history != r->needed.history)
		return false;
	/*
	 * A lagging replica still has keys that clients have deleted since. So only the loss of
	 * most keys counts, and only if nothing suggests that they were deleted before the restart.
	 */
	if (r->keys_before != UINT64_MAX ? !lacks_most(loaded, r->keys_before)
	                                 : master->aof && master->aof_size > NEW_AOF_BYTES)
		return false;
	/* Redis 6 drops expired keys from a snapshot without counting them. */
	if (!master->aof && master->expiring > 0 && master->expired == 0)
		return lacks_most(lasting, its);
	return lacks_most(loaded, replica->keys);
}

bool
dataset_restart_lost(const struct dataset_restart *r, const struct dataset *replica)
{
	const struct dataset *master = &r->now;
	bool current = dataset_contains(replica, &r->needed);

	/* A replica whose diskless load was broken off is empty, and keeps its offset. */
	if (replica->master || replica->at.history == master->at.history ||
	    (replica->keys == 0 && master->keys > 0))
		return false;
	if (!restored_its_offset(master))
		return has_more_keys(r, replica, current);
	/* Offsets continue across promotions, so the snapshot may be of an earlier history. */
	if (current || dataset_contains(replica, &master->fork))
		return replica->at.offset > offset_of_writes(master);
	return has_more_keys(r, replica, false);
}
