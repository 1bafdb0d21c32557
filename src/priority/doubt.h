/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The doubt after a stop. Samples are only in memory, so none is left when all hosts have gone
 * down. A node that stops therefore leaves a note, and blocks its Redis at the next start, because
 * a master may have gone on elsewhere. Only contact with the master ends that doubt. Pure.
 *
 * A block must not leave Sentinel a worse copy than the one that it blocks. So a host without a
 * note shares a peer's doubt, and the best copy waives its block beside a Redis that nobody blocks.
 */
#ifndef PRIORITY_DOUBT_H
#define PRIORITY_DOUBT_H

#include "cluster/dataset.h"
#include "cluster/master_view.h"

/* What a node keeps about its Redis over a stop. All zero: there is no note. */
struct doubt_note {
	enum doubt_kind {
		DOUBT_NONE,
		DOUBT_OWN,    /* this node was stopped */
		DOUBT_SHARED, /* it has crashed, or kept no note, but a peer was stopped */
	} kind;
	struct dataset_past past;
};

struct doubt {
	struct doubt_note note; /* its `past` is kept up to date, even without a doubt */
	bool had_contact;       /* this process has seen its Redis as the master, or linked to it */
	bool blocks;            /* the doubt calls for a block */
};

struct doubt_facts {
	const struct master_view *master;
	const struct dataset *data; /* from a new INFO of the local Redis */
	bool follows_other;         /* that replicates another node's Redis than the master */
	bool within;                /* the samples prove that it is within the limit */
	bool peer_doubts;
	bool is_remote_check_working; /* cluster/remote_check.h */
};

/* Returns true if the Redis is the master, or has followed it since its own start. */
bool doubt_has_met_master(const struct doubt_facts *);

/* Returns true if the node would share a peer's doubt, provided that the remote check works. */
bool doubt_may_share(const struct doubt *, const struct doubt_facts *);

/* Updates what is known of the Redis' past, and begins or ends the doubt. */
void doubt_judge(struct doubt *, const struct doubt_facts *);

enum { DOUBT_COPIES_MAX = SVIP_NODES_MAX + 1 };

/* The Redis of a node, or one outside the cluster, while the master is away. */
struct doubt_copy {
	bool runs;
	bool reported;    /* `data` is from its node; otherwise it has only an offset and keys */
	bool blocked;     /* its node has blocked it, or has waived that */
	bool unblockable; /* Sentinel could promote it, and no node is about to prevent that */
	struct dataset data;
};

/*
 * Returns the reported copy that is presumed to have the most writes, the first of equals; or -1.
 */
int doubt_find_best(const struct doubt_copy *, int n);

/* Returns true if something shows that no other reported copy has more writes than this one. */
bool doubt_is_surely_best(const struct doubt_copy *, int n, int best);

/* Returns true if the doubt must not block copy[own] now. */
bool doubt_must_waive(const struct doubt_copy *, int n, int own, const struct master_view *);

#endif
