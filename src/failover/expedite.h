/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * When a master's Redis counts as certainly gone, and how Sentinel is asked to fail over then.
 * Pure: no sockets, clock, log. Must not give the same hold up twice.
 */
#ifndef FAILOVER_EXPEDITE_H
#define FAILOVER_EXPEDITE_H

#include <svip/types.h>

#include "wire/replication_reply.h"

enum {
	/* A run of refusals ends when nobody has tried to connect for so long: Redis may have been
	 * there meanwhile. */
	EXPEDITE_GAP_MS = 500,
	EXPEDITE_REFUSALS = 3,    /* in a run, at least */
	EXPEDITE_AGAIN_MS = 1000, /* after NOGOODSLAVE */
	EXPEDITE_ASK_MAX = 4,
	EXPEDITE_ASK_FOR_MS = 10000, /* after that Sentinel fails over by itself, or never will */
};

struct expedite {
	svip_ms since, last; /* of the run of refusals */
	int n;               /* in it */
	/* the hold at `epoch` was given up, and Redis has only refused since */
	bool begun;
	uint64_t epoch;
	/* Sentinel is to be asked; to be cleared when Redis says that it is a master */
	bool asking;
	int sentinel;   /* that is asked at this moment; -1: none */
	int asked;      /* so many answers came */
	uint32_t tried; /* bit for each Sentinel that couldn't be asked */
	svip_ms again, until;
};

/* An attempt to connect has ended. True: all have been refused for `limit_ms` now. limit_ms 0:
 * never true. */
bool expedite_tried(struct expedite *, bool refused, svip_ms limit_ms, svip_ms now);

/* The hold of that epoch is to be given up. False: it was already. */
bool expedite_begin(struct expedite *, uint64_t epoch, svip_ms now);

/* The Sentinel to be asked to fail over now; -1: none. usable: n of them. Call it every 10 ms while
 * e->asking. */
int expedite_ask(struct expedite *, const bool *usable, int n, svip_ms now);

/* A Sentinel's answer. lost: none came, but if `sent` it may have heard the request. False: nobody
 * waits for this answer, or the request never left, and the next Sentinel is asked. True: the
 * request is settled, unless e->asking is still set: then no replica can be promoted yet, and
 * Sentinel is asked again. */
bool expedite_answer(
    struct expedite *, int sentinel, enum replication_verdict, bool lost, bool sent, svip_ms now);

#endif
