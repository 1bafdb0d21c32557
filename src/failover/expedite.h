/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Decides when a local master is certainly gone, and which Sentinel is then asked to fail over.
 * Pure: no sockets, clock or log. Must not act twice on one fault.
 */
#ifndef FAILOVER_EXPEDITE_H
#define FAILOVER_EXPEDITE_H

#include <svip/types.h>

#include "wire/replication_reply.h"

enum {
	/*
	 * A series of refused connections ends if svipd does not try to connect for this long,
	 * because Redis may have been up meanwhile.
	 */
	EXPEDITE_GAP_MS = 500,
	/* A series of refused connections counts only if it has at least this many. */
	EXPEDITE_REFUSALS = 3,
	EXPEDITE_AGAIN_MS = 1000, /* retry delay after NOGOODSLAVE */
	EXPEDITE_ASK_MAX = 4,
	EXPEDITE_ASK_FOR_MS = 10000, /* after this long, the failover is left to Sentinel */
};

struct expedite {
	svip_ms since, last; /* times of the first and last refusal in the series */
	int n;               /* refusals in the series */
	/* The VIP was released at `epoch`, and Redis has refused every connection since. */
	bool begun;
	uint64_t epoch;
	/*
	 * SENTINEL FAILOVER is still to be sent. failover/expedite_failover.c clears this flag when
	 * Redis reports that it is a master.
	 */
	bool asking;
	int sentinel;   /* the Sentinel whose reply is awaited, or -1 */
	int asked;      /* number of requests that were sent and have ended */
	uint32_t tried; /* bit for each Sentinel that couldn't be asked */
	svip_ms again, until;
};

/*
 * Notes the result of an attempt to connect. Returns true if all attempts have been refused for
 * limit_ms; never if limit_ms is 0.
 */
bool expedite_note_connect(struct expedite *, bool refused, svip_ms limit_ms, svip_ms now);

/*
 * Starts requesting a failover of the master at this epoch. Returns false if that was done before.
 */
bool expedite_begin(struct expedite *, uint64_t epoch, svip_ms now);

/*
 * Returns the Sentinel to send SENTINEL FAILOVER to now, or -1. `usable` has n elements. Call this
 * function every 10 ms while the field `asking` is set.
 */
int expedite_ask(struct expedite *, const bool *usable, int n, svip_ms now);

/*
 * Notes the outcome of a request. `lost` means that no reply came; with `sent`, the request may
 * still have arrived. Returns false if the reply was not awaited, or the request never left and the
 * next Sentinel is to be asked. Otherwise returns true; if e->asking is then still set, no replica
 * could be promoted yet and the request will be repeated.
 */
bool expedite_answer(
    struct expedite *, int sentinel, enum replication_verdict, bool lost, bool sent, svip_ms now);

#endif
