/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The replicas of one master, as the periodic readiness checks have seen them: how far each is
 * behind, and whether it could take over. Pure, and only for reports and advice.
 */
#ifndef READINESS_ROSTER_H
#define READINESS_ROSTER_H

#include "cluster/facts.h"

enum { ROSTER_SAMPLES = 32 };

/* Why a replica could not replace the master. If several apply, the first one is given. */
enum roster_obstacle {
	ROSTER_FREE,
	ROSTER_DOWN,     /* it does not answer Sentinel */
	ROSTER_BLOCKED,  /* by max-data-loss */
	ROSTER_UNLINKED, /* the master does not list it */
	ROSTER_SYNCING,
	ROSTER_BEHIND,
	ROSTER_PRIORITY, /* the operator has given it replica-priority 0 */
	ROSTER_OUTSIDE,  /* it runs on no node */
	ROSTER_UNFIT,    /* its node could not hold the VIP */
	ROSTER_UNKNOWN,  /* the master has not answered since the replica was first listed */
};

struct roster_replica {
	struct svip_host host;
	int node;    /* -1 if its address is no node's */
	bool master; /* Sentinel has last seen it as a master */
	int priority;
	uint64_t run_id; /* as in struct replication_candidate */
	enum roster_obstacle obstacle;
	const char *unfit; /* a constant that says why its node could not hold the VIP, or NULL */
	/* The fields below are as of the master's last answer, so they outlive the master. */
	enum roster_obstacle link; /* FREE, UNLINKED, SYNCING, BEHIND or UNKNOWN */
	uint64_t offset;           /* how far it has come; 0 if unknown */
	svip_ms behind_ms; /* how long ago the master was first seen beyond that; -1 if unknown */
};

/* All zero: nothing is known. */
struct roster {
	uint64_t replid; /* of the master, as in struct position */
	int n_samples;
	struct roster_sample {
		svip_ms at;
		uint64_t offset;
	} sample[ROSTER_SAMPLES]; /* of the master's offset, the latest first */
	int n;
	struct roster_replica replica[REPLICATION_MAX];
};

/* Returns the number of bytes in use. A copy of only these is a valid roster. */
size_t roster_size(const struct roster *);

/* Fills in *next from a survey and the previous roster of the same master, which may be NULL. */
void roster_update(
    const struct roster *previous, const struct survey *, svip_ms now, struct roster *next);

/* The running replica that has the most of the master's writes. */
struct roster_best {
	enum { COPY_UNKNOWN, COPY_NONE, COPY_BEHIND, COPY_COMPLETE } copy;
	/* With COPY_BEHIND and COPY_COMPLETE: */
	struct svip_addr addr; /* family 0: its name has not been resolved */
	uint16_t port;
	svip_ms behind_ms;
	bool excluded; /* it has replica-priority 0 */
};
struct roster_best roster_best(const struct roster *);

#endif
