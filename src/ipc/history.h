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
	STEP_TRIES,    /* a Sentinel tries to fail over, or was asked to */
	STEP_ELECTED,  /* a Sentinel was elected to lead the failover */
	STEP_ABORTED,  /* the leader has aborted the failover */
	STEP_SWITCHED, /* a Sentinel names another master */
	STEP_WRITES_WAIT,
	STEP_WRITES_GO_ON,
	STEP_RELEASED, /* the kernel has confirmed that the addresses are gone */
	STEP_TAKEN,    /* the kernel has confirmed that the addresses are present */
	STEP_ANNOUNCED,
	/* Under observe: what another program does with the addresses isn't what svipd would do. */
	STEP_DISAGREES_HERE,
	STEP_DISAGREES_MISSING,
	STEP_AGREES,       /* the other program and svipd agree again */
	STEP_CLIENTS_LOST, /* clients cannot reach the address, according to the nodes' probes */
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

/*
 * Returns the number of the oldest stored entry from `number` on; above h->number if there is none.
 */
static inline uint64_t
history_from(const struct history *h, uint64_t number)
{
	uint64_t oldest = h->number < HISTORY_MAX ? 1 : h->number - HISTORY_MAX + 1;

	return number > oldest ? number : oldest;
}

/* Returns the entry with this number, which must still be stored. */
static inline const struct history_entry *
history_get(const struct history *h, uint64_t number)
{
	return &h->entry[number % HISTORY_MAX];
}

#endif
