/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether a host could be lost now without an outage or a lost write: this host, for wait-ready,
 * or the master's, for status. For operators; the core never uses the verdicts. */
#ifndef FAILOVER_READINESS_H
#define FAILOVER_READINESS_H

#include "facts.h"

enum { READINESS_TEXT_MAX = 384 };

/* What an obstacle prevents. */
enum { BLOCKS_TAKEOVER = 1, BLOCKS_HANDOVER = 2, BLOCKS_BOTH = 3, BLOCKS_WRITES = 4 };

struct readiness {
	bool ready;
	bool pending;      /* not ready only because the measurement is incomplete */
	const char *cause; /* a constant code, listed in svipctl(8); NULL: ready */
	char text[READINESS_TEXT_MAX], next[READINESS_TEXT_MAX];
	/* Only from readiness_assess(): */
	unsigned blocks;
	bool progressing;   /* the replica has begun to sync */
	bool former_master; /* the replica is a former master that Sentinel has yet to convert */
	bool note;         /* deliberate, or possibly no obstacle at all: no reason for a warning */
	svip_ms settle_ms; /* how long a normal failover or restart may cause this obstacle */
};

enum readiness_aspect {
	READINESS_WRITES,
	READINESS_SENTINELS,
	READINESS_COMMANDS,
	READINESS_REPLICAS,
	READINESS_ASPECTS,
};

struct readiness_assessment {
	bool master_down; /* no majority confirms it: only the writes were checked */
	struct readiness aspect[READINESS_ASPECTS]; /* pending: it could not be measured */
	bool no_replica;   /* Sentinel has none to promote, whether or not the master is down */
	int in_sync;       /* number of replicas in sync; -1 if unknown */
	int down_after_ms; /* until a quorum of the remaining Sentinels sees the master down */
	svip_ms delay_ms;  /* until they may start a failover again */
};

/* Both are pure: no I/O, no clock. */

/* Assesses the loss of this host, and reports the first obstacle. */
void readiness_judge(const struct survey *, struct readiness *);
/* Assesses the loss of the master's host, and reports the worst obstacle of each aspect. */
void readiness_assess(const struct survey *, struct readiness_assessment *);

#endif
