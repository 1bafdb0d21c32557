/* SPDX-License-Identifier: BSD-2-Clause */
/* What a master had at which time, and what a replica therefore needs to replace it. Pure. */
#ifndef FAILOVER_DATASET_LOG_H
#define FAILOVER_DATASET_LOG_H

#include "dataset.h"

enum {
	DATASET_POLL_MS = 400, /* interval between two samples of the master's offset */
	/*
	 * A requested failover may lose the writes of this span before the master's last sign of
	 * life: one second, plus 250 ms for a late sample.
	 */
	DATASET_LAG_MS = 1250,
	DATASET_SAMPLES = 4,
	/* Earlier samples are thinned out: two neighbours are at most about a sixth of their age
	 * apart. They reach back as far as the largest max-data-loss. */
	DATASET_OLDER = 96,
	DATASET_SPAN_MS = 3600000,
};

/* The latest samples of the master's replication offset at one epoch. All zero: there is none. */
struct dataset_log {
	uint64_t epoch, history;
	int n;
	struct dataset_sample {
		svip_ms at; /* when the master was asked, by this node's clock */
		uint64_t offset;
	} sample[DATASET_SAMPLES]; /* the oldest first */
	int n_older;
	/* Earlier samples, thinned out; the oldest first. */
	struct dataset_sample older[DATASET_OLDER];
};

/* Adds a sample. If its epoch or history is new, all earlier samples are discarded. */
void dataset_log_add(struct dataset_log *, uint64_t epoch, const struct position *, svip_ms at);

/*
 * Returns the replication id and offset that a replica needs to replace the master of this epoch.
 * `alive` is the time of that master's last sign of life. The result's history is 0 if no sample is
 * recent enough.
 */
struct position dataset_log_needed(const struct dataset_log *, uint64_t epoch, svip_ms alive);

/*
 * Like dataset_log_needed(), but the replica may lack the writes of lag_ms before the last sign of
 * life.
 */
struct position dataset_log_within(
    const struct dataset_log *, uint64_t epoch, svip_ms alive, svip_ms lag_ms);

/* Returns how long the master provably went on writing after the first write that a replica at this
 * offset lacks. That is a lower bound, and 0 if the samples show nothing. */
svip_ms dataset_log_lag(const struct dataset_log *, uint64_t offset);

/* Returns an offset that the master had not passed at time `at`; UINT64_MAX if none is known. */
uint64_t dataset_log_offset_at(const struct dataset_log *, svip_ms at);

#endif
