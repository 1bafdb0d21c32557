/* SPDX-License-Identifier: BSD-2-Clause */
/* Queues the records (wire/record.h) that this node has to send, and finds those in a peer's
 * heartbeat. Must not interpret them. */
#ifndef RUNTIME_RECORDS_H
#define RUNTIME_RECORDS_H

#include "wire/record.h"

/*
 * Fills in the instance's record just before it is sent. Returns false to send nothing. It may
 * queue the instance again, for the next datagram.
 */
typedef bool records_fill(int instance, struct record *);

/*
 * Queues the instance's record of this kind, to be sent once in this iteration of the event loop.
 * Always pass the same function for a kind.
 */
void records_queue(enum record_kind, int instance, records_fill *);

bool records_queued(void);

/*
 * Moves queued records into an empty heartbeat, as many as fit. They are all of the first kind that
 * is queued, so the kinds are sent in the order of enum record_kind.
 */
void records_put(struct heartbeat *);

/* Where records_next() is in a heartbeat. Start with all zero. */
struct records_reader {
	int next;
	int instance; /* the instance that `record` is about */
	struct record record;
};

/* Reads the next valid record of this kind about an instance that this node has. Returns false if
 * there is none left. */
bool records_next(struct records_reader *, const struct heartbeat *, enum record_kind);

#endif
