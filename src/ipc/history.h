/* SPDX-License-Identifier: BSD-2-Clause */
/* The last changes of state of all instances, and the steps between them, for `svipctl history`.
 * Plain data; knows no clock. */
#ifndef IPC_HISTORY_H
#define IPC_HISTORY_H

#include <svip/core.h>

#include "failover/trigger.h"

enum { HISTORY_MAX = 512 };

enum history_step {
	/*
	 * An instance has changed its state. All other steps are events between two such changes.
	 */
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
	/*
	 * In observe mode, another program has put an address here that svipd would not hold
	 * (HERE), or an address is missing that svipd would hold (MISSING).
	 */
	STEP_DISAGREES_HERE,
	STEP_DISAGREES_MISSING,
	STEP_AGREES,       /* the other program and svipd agree again */
	STEP_CLIENTS_LOST, /* clients cannot reach the address, according to the nodes' probes */
	STEP_CLIENTS_BACK,
	STEP_AUTO_FAILOVER, /* a node has requested a failover */
	/* The number of kinds of step. */
	HISTORY_STEPS,
};

struct history_entry {
	int64_t wall_us; /* since 1970, as the wall clock was then */
	/* The instance's name. A reload may have removed that instance since. */
	char name[SVIP_NAME_MAX];
	enum history_step step;
	/* The Sentinel that caused this step; port 0 if none did. */
	struct svip_host who;
	/*
	 * For STEP_AUTO_FAILOVER: the node that requested the failover, and why. That step also
	 * sets `epoch`.
	 */
	struct svip_addr node;
	enum trigger_kind trigger;
	/* The remaining members are for STEP_STATE. */
	enum core_state from, to;
	enum core_reason reason;
	/* The Sentinel epoch at which the VIP is held, or else the highest one seen; 0 if none. */
	uint64_t epoch;
	/* The time that the instance spent in the state `from`. */
	svip_ms waited_ms;
	/* How many Sentinels then reported the most-reported master, and did not see it down. */
	int confirmations;
};

struct history {
	/* The sequence number of the newest entry. The first entry has number 1. */
	uint64_t number;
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
