/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that say whether a restarted master lacks data, and which of two copies has more. */
#include "cluster/dataset.c"

#include "table.h"

enum { OLD_LINEAGE = 1, NEW_LINEAGE = 3, OTHER_LINEAGE = 5 };

static struct dataset_restart restart;
static struct dataset copy;

/* The master has loaded data of unknown age. The replica was in sync, at offset 900. */
static void
start(void)
{
	restart = (struct dataset_restart){
		.now = { .master = true, .at.replid = NEW_LINEAGE, .keys = 9 },
		.needed = { OLD_LINEAGE, 900 }
	};
	copy = (struct dataset){ .at = restart.needed, .keys = 9 };
}

static void
load_snapshot(uint64_t offset)
{
	restart.now.fork = (struct position){ OLD_LINEAGE, offset };
}

static void
empty_master(void)
{
	restart.now.keys = 0;
	restart.now.started_empty = true;
}

/* The master persists nothing, and the replica has started from its append-only file. */
static void
load_old_dump(void)
{
	load_snapshot(500);
	restart.is_cache = true;
	restart.needed.replid = 0;
	copy = (struct dataset){ .keys = 9, .aof = true, .follows_master = true };
}

TABLE(dataset_judge_restart, start, dataset_judge_restart(&restart, &copy))
{
	ROW(1, "the replica is empty", copy.keys = 0, result == DATASET_NO_LOSS);
	ROW(2, "the snapshot has all writes", load_snapshot(900), result == DATASET_NO_LOSS);
	ROW(2, "it lacks one", load_snapshot(899), result == DATASET_LOST);
	ROW(2, "the replica's offset is of another lineage",
	    (load_snapshot(900), copy.at.replid = OTHER_LINEAGE), result == DATASET_UNKNOWN);
	ROW(2, "it is, but the snapshot is of a drained queue",
	    (load_snapshot(950), copy.at.replid = OTHER_LINEAGE, empty_master()),
	    result == DATASET_NO_LOSS);
	ROW(2, "an append-only file goes beyond its snapshot",
	    (load_snapshot(899), restart.now.aof = true), result == DATASET_NO_LOSS);
	ROW(2, "it is the dump of an old full copy", load_old_dump(), result == DATASET_LOST);
	ROW(3, "an append-only file is newer than that", load_old_dump(), result == DATASET_LOST);
	ROW(3, "the master is empty, and the replica lagged", (empty_master(), copy.at.offset--),
	    result == DATASET_LOST);
	ROW(4, "its append-only file was in use", restart.now.aof = true,
	    result == DATASET_NO_LOSS);
	ROW(4, "it has loaded another one", restart.now.aof = restart.other_aof = true,
	    result == DATASET_LOST);
	ROW(4, "it has none", USUAL, result == DATASET_LOST);
	ROW(5, "the replica was in sync", USUAL, result == DATASET_LOST);
	ROW(5, "it lagged", copy.at.offset--, result == DATASET_UNKNOWN);
}

static struct dataset one, other;

/* Both have started from append-only files, which keep no offset, and neither has a note. */
static void
start_two_copies(void)
{
	one = other = (struct dataset){ .keys = 9, .unlinked_s = INT32_MAX };
}

static void
load_snapshots(uint64_t offset_of_one, uint64_t offset_of_other)
{
	one.at = (struct position){ NEW_LINEAGE, offset_of_one };
	other.at = (struct position){ OTHER_LINEAGE, offset_of_other };
}

/* Returns with two copies that have kept running. The first has followed its master until later. */
static void
diverge(uint64_t offset_of_one, uint64_t offset_of_other)
{
	load_snapshots(offset_of_one, offset_of_other);
	one.unlinked_s = 5;
	other.unlinked_s = 60;
}

static void
note_offsets(uint64_t of_one, uint64_t of_other)
{
	one.past.at = (struct position){ OLD_LINEAGE, of_one };
	other.past.at = (struct position){ OLD_LINEAGE, of_other };
}

static void
note_epochs(uint64_t of_one, uint64_t of_other)
{
	one.past = (struct dataset_past){ .knows_epoch = true, .epoch = of_one };
	other.past = (struct dataset_past){ .knows_epoch = true, .epoch = of_other };
}

TABLE(weigh_evidence, start_two_copies, weigh_evidence(&one, &other, OLD_LINEAGE))
{
	ROW(1, "its note has the greater offset", note_offsets(901, 900), result > 0);
	ROW(1, "its note has the earlier epoch", note_epochs(6, 7), result < 0);
	ROW(1, "its note is beyond the other's snapshot",
	    (note_offsets(901, 0), other.at = (struct position){ OLD_LINEAGE, 900 }), result > 0);
	ROW(1, "it has lost its files since", (note_offsets(901, 900), one.keys = 0), result < 0);
	ROW(2, "only it has writes of the master",
	    (load_snapshots(5, 900), one.at.replid = OLD_LINEAGE), result > 0);
	ROW(3, "the other is empty", other.keys = 0, result > 0);
	ROW(3, "it is empty", one.keys = 0, result < 0);
	ROW(3, "only it has an offset", diverge(900, 0), result == 0);
	ROW(3, "only the other has one", diverge(0, 900), result == 0);
	ROW(4, "they share a lineage", (diverge(899, 900), one.at.replid = OTHER_LINEAGE),
	    result < 0);
	ROW(4, "both have loaded snapshots", load_snapshots(901, 900), result > 0);
	ROW(4, "only the other has", (load_snapshots(901, 900), one.unlinked_s = 5), result == 0);
	ROW(4, "only it has", (load_snapshots(901, 900), other.unlinked_s = 5), result == 0);
	ROW(4, "it has followed its master until later", diverge(5, 900), result > 0);
}
