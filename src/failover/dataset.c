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
		.unlinked_s = info->unlinked_s,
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

uint64_t
dataset_reach(const struct dataset *d, uint64_t history)
{
	if (history == 0)
		return 0;
	return d->at.history == history     ? d->at.offset
	       : d->fork.history == history ? d->fork.offset
	                                    : 0;
}

/*
 * Returns the offset up to which a copy has received writes. A replica that was promoted and then
 * abandoned has no clients, and only Sentinel's hello messages advance its offset.
 */
static uint64_t
received(const struct dataset *d)
{
	return d->master && d->fork.history != 0 ? d->fork.offset : d->at.offset;
}

static int
order(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

/*
 * Offsets continue across promotions, so they also rank copies of other histories. Replicas that
 * have not synchronised since their start are all at offset 0, and are ranked by their keys.
 */
int
dataset_compare(const struct dataset *a, const struct dataset *b, uint64_t history)
{
	int by_history = order(dataset_reach(a, history), dataset_reach(b, history));

	if (by_history != 0)
		return by_history;
	return received(a) == 0 && received(b) == 0 ? order(a->keys, b->keys)
	                                            : order(received(a), received(b));
}

bool
dataset_emptied(const struct dataset *d, uint64_t master_keys, bool in_sync)
{
	return d->keys == 0 && master_keys != 0 && !in_sync;
}

bool
dataset_in_sync(const struct dataset *d, const struct dataset_end *end)
{
	/* Redis subtracts two times in whole seconds, so the result may be one too large. */
	return (end->written.history == 0 || dataset_contains(d, &end->written)) &&
	       ((svip_ms)d->unlinked_s - 1) * 1000 <= end->fault_ms;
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
 * Returns true if the file that the master has loaded may be newer than the replica. Offsets
 * continue when a master frees its backlog, although its history gets an unrelated id.
 */
static bool
may_have_deletions(const struct dataset *master, const struct dataset *replica)
{
	if (master->aof)
		return master->aof_size > NEW_AOF_BYTES;
	return restored_its_offset(master) && received(replica) != 0 &&
	       master->fork.offset > received(replica);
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
	                                 : may_have_deletions(master, replica))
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
	/*
	 * The restarted master itself may have emptied a replica, so being in sync is not enough.
	 */
	bool drained = current && r->keys_before == 0;
	bool abandoned = r->needed.history != 0 && replica->fork.history == r->needed.history;

	if ((replica->master && !abandoned) || replica->at.history == master->at.history ||
	    dataset_emptied(replica, master->keys, drained))
		return false;
	if (!restored_its_offset(master))
		return has_more_keys(r, replica, current);
	/* Offsets continue across promotions, so the snapshot may be of an earlier history. */
	if (current || dataset_contains(replica, &master->fork))
		return received(replica) > offset_of_writes(master);
	return !dataset_contains(master, &replica->at) && has_more_keys(r, replica, false);
}
