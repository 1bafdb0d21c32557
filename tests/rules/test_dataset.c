/* SPDX-License-Identifier: BSD-2-Clause */
/* The rules that say whether a restarted master lacks data that a replica has. */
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
