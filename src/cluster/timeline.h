/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * When clients wrote to the master, and what a replica therefore needs to replace it. Pure.
 *
 * The replication offset alone does not show writes. Pings and Sentinel's hello messages advance
 * it, and it stands still on a master without a backlog. So writes are recognised by Redis'
 * counter of changes.
 */
#ifndef CLUSTER_TIMELINE_H
#define CLUSTER_TIMELINE_H

#include "dataset.h"
#include "durability.h"

enum {
	TIMELINE_POLL_MS = 400, /* interval between two samples of the master's offset */
	/*
	 * A requested failover may lose the writes of this span before the master's last sign of
	 * life: one second, plus 250 ms for a late sample.
	 */
	TIMELINE_LAG_MS = 1250,
	TIMELINE_SAMPLES = 4,
	/* Earlier samples are thinned out: two neighbours are at most about a sixth of their age
	 * apart. They reach back as far as the largest max-data-loss. */
	TIMELINE_OLDER = 96,
	TIMELINE_SPAN_MS = 3600000,
};

struct timeline_sample {
	svip_ms at; /* when the master was asked, by this node's clock */
	uint64_t replid, offset;
	uint64_t end;    /* a replica with this offset has all writes so far */
	svip_ms written; /* a client has written after this time; SVIP_LONG_AGO if none is known */
};

/* The samples of the present master, and of those before it. All zero: there is none. */
struct timeline {
	/*
	 * The latest sample's epoch and replication id, and the time of the first sample that has
	 * them.
	 */
	uint64_t epoch, replid;
	svip_ms since;
	uint64_t keys;                /* see timeline_keys() */
	svip_ms counted;              /* the time of the last sample whose writes were counted */
	uint64_t changes, saves;      /* of the latest sample; 0 if it came from a peer */
	struct durability_watch disk; /* of this node's own samples of the present master */
	svip_ms lost_from, lost_to;   /* a failover has discarded the writes between these times */
	int n, n_older;
	/*
	 * The latest samples of this epoch and replication id, and all earlier ones; the oldest
	 * first.
	 */
	struct timeline_sample sample[TIMELINE_SAMPLES], older[TIMELINE_OLDER];
};

/* Adds a sample from the master's own INFO. */
void timeline_read(struct timeline *, uint64_t epoch, const struct replication_info *, svip_ms at);

/*
 * Adds a sample of which only the offset is known. If timeline_amend() never follows, because
 * the `changes` records are lost, every advance of the offset counts as a write.
 */
void timeline_add(struct timeline *, uint64_t epoch, const struct position *, svip_ms at);

/*
 * Adds any INFO of the master to a timeline that only serves to measure lags. Such a timeline has
 * no epochs, and every advance of the offset counts.
 */
void timeline_observe(struct timeline *, const struct replication_info *, svip_ms at);

/* Completes the latest sample with what timeline_read() has found on the master's node. */
void timeline_amend(struct timeline *, uint64_t end, svip_ms written, uint64_t keys);

/* Returns the latest sample, or NULL. */
const struct timeline_sample *timeline_last(const struct timeline *);

/* Returns the number of keys that the master last had, or UINT64_MAX if that is unknown. */
uint64_t timeline_keys(const struct timeline *);

/*
 * Returns the replication id and offset that a replica needs to replace the master of this epoch.
 * `alive` is the time of that master's last sign of life. The result's replication id is 0 if no
 * sample is recent enough.
 */
struct position timeline_needed(const struct timeline *, uint64_t epoch, svip_ms alive);

/*
 * Like timeline_needed(), but the replica may lack the writes of lag_ms before the last sign of
 * life.
 */
struct position timeline_within(
    const struct timeline *, uint64_t epoch, svip_ms alive, svip_ms lag_ms);

/* Returns the time of the latest sample that this position has reached, or SVIP_LONG_AGO. */
svip_ms timeline_reached(const struct timeline *, const struct position *);

/* Where the writes that a replica has end, in time. */
struct timeline_cutoff {
	svip_ms until;   /* it has no write that was made after this time */
	svip_ms missing; /* it lacks one that was made by this time; SVIP_NEVER if none is known */
};

/*
 * Finds the cutoff of a replica that is at this position now. Returns false, and leaves the cutoff
 * alone, if no sample has that replication id.
 */
bool timeline_locate(
    const struct timeline *, const struct position *, svip_ms now, struct timeline_cutoff *);

/* Returns true if the samples reach back to before the first write that a replica lacks. */
bool timeline_covers(const struct timeline *, const struct timeline_cutoff *);

/* Notes that the present master had this cutoff as a replica, so nobody lacks what it has lost. */
void timeline_discard(struct timeline *, const struct timeline_cutoff *);

/*
 * Returns a lower bound on the time from the first write that a replica lacks to the last write,
 * less the time that was last discarded.
 */
svip_ms timeline_lack(const struct timeline *, const struct timeline_cutoff *);

#endif
