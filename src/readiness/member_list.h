/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The replicas of one master, as the periodic readiness checks have seen them: how far each is
 * behind, and whether it could take over. Pure, and only for reports and advice.
 */
#ifndef READINESS_MEMBER_LIST_H
#define READINESS_MEMBER_LIST_H

#include "cluster/facts.h"
#include "cluster/timeline.h"

struct member_replica {
	struct replica row;
	bool down;      /* it does not answer Sentinel */
	bool unreached; /* it is `down`, but runs: it answers its master */
	bool just_down; /* it is `down` for so short a time that Sentinel may only be connecting */
	bool node_decides;      /* only survey_node_unfit() could keep it from taking over */
	enum obstacle obstacle; /* plan_obstacle(), if the master died now */
	/* The fields below are as of the master's last answer, so they outlive the master. */
	enum obstacle link;   /* NONE, DISCONNECTED, SYNCING, BEHIND or UNKNOWN */
	uint64_t offset;      /* how far it has come; 0 if unknown */
	svip_ms behind_since; /* when the master was first seen beyond that */
	svip_ms behind_ms;    /* the time since then; -1 if unknown */
};

/* All zero: nothing is known. */
struct member_list {
	uint64_t replid;        /* of the master, as in struct position */
	struct position needed; /* to be in sync, as of the master's last answer */
	bool list_refused;      /* because of Sentinel's list, the plan allows no replica at all */
	int n;
	struct member_replica replica[REPLICATION_MAX];
};

/* Returns the number of bytes in use. A copy of only these is a valid list. */
size_t member_list_size(const struct member_list *);

/* Fills in *next from a survey and the previous list of the same master, which may be NULL. */
void member_list_update(const struct member_list *previous, const struct survey *,
    const struct timeline *, struct member_list *next);

/* Takes over the replicas in which a later survey of the same master finds no obstacle. */
void member_list_clear_obstacles(
    struct member_list *, const struct survey *, const struct timeline *);

/* The running replica that has the most of the master's writes. */
struct best_copy {
	enum { COPY_UNKNOWN, COPY_NONE, COPY_BEHIND, COPY_COMPLETE } copy;
	/* With COPY_BEHIND and COPY_COMPLETE: */
	struct svip_addr addr; /* family 0: its name has not been resolved */
	uint16_t port;
	svip_ms behind_ms;
	bool excluded; /* it has replica-priority 0 */
};
struct best_copy member_list_best(const struct member_list *);

#endif
