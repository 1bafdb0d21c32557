/* SPDX-License-Identifier: BSD-2-Clause */
/* Whether a host could be lost now without an outage or a lost write: this host, for wait-ready,
 * or the master's, for status. For operators; the core never uses the verdicts. */
#ifndef FAILOVER_READINESS_H
#define FAILOVER_READINESS_H

#include "redis/sentinel.h"
#include "wire/readiness_reply.h"

enum { READINESS_TEXT_MAX = 384 };

/* What one Sentinel reports about the instance. */
struct readiness_sentinel {
	const struct svip_host *host;
	bool local;                    /* it runs on the host in question, and goes down with it */
	int node;                      /* that it runs on; -1: none, or unknown */
	const struct svip_host *names; /* as master; NULL: it does not answer */
	bool sees_down;
	bool confirms; /* it names the majority's master, and does not see it down */
	bool failing;  /* it is running a failover */
	bool answered; /* the fields below are recent */
	bool tilt;
	bool hidden;                    /* it knows replicas that it does not list */
	char no_quorum[REPLY_TEXT_MAX]; /* the refusal of SENTINEL CKQUORUM; empty: none */
	struct readiness_monitor monitor;
	/* The Sentinels that it knows, with itself; those of them that it reaches; those of these
	 * that are not local; those of these that have voted since the last failover. */
	int voters, reached, remaining, voted;
	const struct svip_host *unreached; /* one of the others; NULL: none */
	int n_replicas;
	struct replication_candidate replica[REPLICATION_MAX];
};

/* A replica as its master reports it. */
struct readiness_replica {
	struct replication_replica info;
	bool local;        /* this node's Redis */
	const char *unfit; /* why its node could not take the addresses; NULL: it could */
};

struct readiness_facts {
	const char *name;
	const char *subject; /* the host in question, for messages: "this host" */
	bool holds;
	const char *holder; /* its address; NULL: no node holds */
	const char *unfit;  /* why this node could not take the addresses; NULL: it could */
	bool handover_runs, handover_on_stop;
	const struct svip_host *master;
	const struct svip_addr *node;
	int n_nodes;
	int majority, n_sentinels;

	const char *master_error; /* why the master's INFO is missing; NULL: it isn't */
	bool measuring;           /* answers and acknowledgements may still be on their way */
	uint64_t target;          /* a replica that has acknowledged this offset is in sync */
	uint64_t offset;          /* of the master */
	int min_replicas;         /* min-replicas-to-write; 0 also if it is unknown */
	int n_replicas;
	struct readiness_replica replica[REPLICATION_MAX];

	/* Only for readiness_survey(): */
	bool unresolved;   /* a replica is known by a name without an address */
	int good_replicas; /* that count for min_replicas */
	struct readiness_writes writes;
	bool refusing[REFUSALS];     /* the master has done so since the previous check */
	const char *missing_command; /* at the local Redis (command_probe.h) */
	bool command_disabled;
	svip_ms tried_ms; /* since a Sentinel tried to fail this master over; -1: none has */

	/* Last, as it is large: only the first n_sentinels are initialised. */
	struct readiness_sentinel sentinel[SVIP_SENTINELS_MAX];
};

/* What an obstacle prevents. */
enum { BLOCKS_TAKEOVER = 1, BLOCKS_HANDOVER = 2, BLOCKS_BOTH = 3, BLOCKS_WRITES = 4 };

struct readiness {
	bool ready;
	bool pending;      /* not ready only because the measurement is incomplete */
	const char *cause; /* a constant code, listed in svipctl(8); NULL: ready */
	char text[READINESS_TEXT_MAX], next[READINESS_TEXT_MAX];
	/* Only from readiness_survey(): */
	unsigned blocks;
	bool progressing;  /* the replica has begun to sync */
	bool note;         /* deliberate, or possibly no obstacle at all: no reason for a warning */
	svip_ms settle_ms; /* a failover or a restart may cause it for so long */
};

enum readiness_aspect {
	READINESS_WRITES,
	READINESS_SENTINELS,
	READINESS_COMMANDS,
	READINESS_REPLICAS,
	READINESS_ASPECTS,
};

struct readiness_survey {
	bool master_down; /* no majority confirms it: only the writes were checked */
	struct readiness aspect[READINESS_ASPECTS]; /* pending: it could not be measured */
	int in_sync;                                /* -1: unknown */
	int down_after_ms; /* until a quorum of the remaining Sentinels sees the master down */
	svip_ms delay_ms;  /* until they may start a failover again */
};

/* Both are pure: no I/O, no clock. */

/* For this host: the first obstacle. */
void readiness_judge(const struct readiness_facts *, struct readiness *);
/* For the master's host: the worst obstacle of each aspect. */
void readiness_survey(const struct readiness_facts *, struct readiness_survey *);

#endif
