/* SPDX-License-Identifier: BSD-2-Clause */
/* The last changes of state of all instances, and the steps between them, for `svipctl history`.
 * Plain data; knows no clock. */
#ifndef IPC_HISTORY_H
#define IPC_HISTORY_H

#include <svip/core.h>

#include "failover/trigger.h"

enum { HISTORY_MAX = 512 };

enum history_step {
	/* a change of state; all others happen on the way from one state to another */
	STEP_STATE,
	STEP_TRIES,    /* a Sentinel wants to fail over, or was told to */
	STEP_ELECTED,  /* and is the one that may */
	STEP_ABORTED,  /* and has given it up */
	STEP_SWITCHED, /* a Sentinel names another master */
	STEP_WRITES_WAIT,
	STEP_WRITES_GO_ON,
	STEP_RELEASED, /* the kernel has confirmed that the addresses are gone */
	STEP_TAKEN,    /* … that they are there */
	STEP_ANNOUNCED,
	/* Under observe: what another program does with the addresses isn't what svipd would do. */
	STEP_DISAGREES_HERE,
	STEP_DISAGREES_MISSING,
	STEP_AGREES,       /* … again */
	STEP_CLIENTS_LOST, /* they don't get to the address, as far as the nodes can tell */
	STEP_CLIENTS_BACK,
	STEP_AUTO_FAILOVER, /* a node has requested a failover */
	HISTORY_STEPS,      /* how many */
};

struct history_entry {
	int64_t wall_us;          /* since 1970, as the wall clock was then */
	char name[SVIP_NAME_MAX]; /* of the instance, which a reload may have taken away since */
	enum history_step step;
	struct svip_host who; /* the Sentinel; port 0: none */
	/* Of STEP_AUTO_FAILOVER, with `epoch`: */
	struct svip_addr node;
	enum trigger_kind trigger;
	/* Of a change of state: */
	enum core_state from, to;
	enum core_reason reason;
	uint64_t epoch;    /* of the hold, or the highest seen; 0: none */
	svip_ms waited_ms; /* spent in `from` */
	/* Sentinels that named the same master as most did then, and didn't see it down */
	int confirmations;
};

struct history {
	uint64_t number; /* of the newest; the first one is 1 */
	struct history_entry entry[HISTORY_MAX];
};

static inline void
history_add(struct history *h, const struct history_entry *e)
{
	h->entry[++h->number % HISTORY_MAX] = *e;
}

/* The number of the oldest one that is kept and has at least this number; above h->number: there is
 * none. */
static inline uint64_t
history_from(const struct history *h, uint64_t number)
{
	uint64_t oldest = h->number < HISTORY_MAX ? 1 : h->number - HISTORY_MAX + 1;

	return number > oldest ? number : oldest;
}

/* One that is kept. */
static inline const struct history_entry *
history_get(const struct history *h, uint64_t number)
{
	return &h->entry[number % HISTORY_MAX];
}

#endif
