/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * With auto-failover: keeps a local master that may have been replaced from taking writes, from
 * any client, and says when to demote it. Pure: the core's views and time in, actions out.
 *
 * A requested failover comes long before Sentinel's own, so the master is often alive, and what it
 * acknowledges from then on is lost. A pause has a limit: Sentinel's pings wait behind its paused
 * PUBLISH, and must not be what makes it fail over. There are two exceptions, in which the master
 * may be replaced at any time: while this node is cut off, and during a failover that svipd has
 * requested and cannot cancel. The pause of a cut ends at once if it takes too much memory.
 */
#ifndef PROTECT_PROTECT_H
#define PROTECT_PROTECT_H

#include "failover/trigger.h"

enum {
	PROTECT_MOVING_MS = 10000, /* longest pause for one failover */
	/* The length of each CLIENT PAUSE. If svipd dies, writes resume when it expires. */
	PROTECT_PAUSE_MS = 3000,
	PROTECT_RENEW_MS = 1000,
	/*
	 * The length and renewal interval of the pauses for PROTECT_ALONE. They are short so that
	 * the last one can expire by itself: CLIENT UNPAUSE would also end a pause that an operator
	 * has begun.
	 */
	PROTECT_SHORT_MS = 600,
	PROTECT_SHORT_RENEW_MS = 200,
};

enum protect_reason {
	PROTECT_NONE,
	/* This node is cut off, so the other nodes may be replacing its master. */
	PROTECT_ALONE,
	PROTECT_MOVING,  /* this master is being replaced, or has been */
	PROTECT_SUSPECT, /* it has restarted, and may have lost its data */
};

struct protect_facts {
	bool connected; /* svipd is connected to the local Redis */
	bool starting;  /* it refuses connections, or loads its data */
	bool replica;   /* it reports that it is a replica */
	bool suspect;   /* see PROTECT_SUSPECT */
	bool hold;      /* on-quorum-loss = hold: clients are served whatever the others do */
	/* A bit for each Sentinel that refuses connections while its host's svipd is heard. */
	uint32_t stopped;
	const struct tracker *tracker;
};

/* The memory of a paused Redis, in bytes. */
struct protect_memory {
	uint64_t used;
	uint64_t clients;       /* its number of connections */
	uint64_t waiting;       /* those that are blocked, as by the pause */
	uint64_t largest_input; /* the largest query buffer of the last seconds */
	uint64_t evicts_at;     /* its maxmemory if its policy evicts keys, and otherwise 0 */
};

/* The state for pausing and demoting one instance's local master. All zero at first. */
struct protect {
	/* A majority has named the local Redis at this epoch, and it has been a master since. */
	bool named;
	uint64_t epoch;
	bool was_replica; /* it has been a replica since a majority last reported it */
	int32_t down_after_ms;
	svip_ms first_named; /* when a majority first reported it at this epoch */
	svip_ms answered;    /* when a majority of the Sentinels last had an answer from it */
	/*
	 * When this node last heard a majority of the Sentinels, or all peers that could replace
	 * its master.
	 */
	svip_ms in_touch;
	svip_ms back; /* when contact returned after PROTECT_ALONE; 0 if it has not */

	bool overtaken; /* a majority names another master at a later epoch */
	/* A failover is still going on, but has reached the time limit for pausing writes. */
	bool hung;
	enum protect_reason reason;
	svip_ms since; /* when the present reason began */
	svip_ms began; /* when the unbroken pause began, or its last cut ended */
	/* No pause may begin before this time, because the last one reached the maximum length. */
	svip_ms rest;
	svip_ms sent;  /* when the last CLIENT PAUSE was sent */
	svip_ms until; /* when that pause expires; 0 if writes are not paused */
	/* When the last pause expires whose reason was not PROTECT_ALONE. */
	svip_ms long_until;

	/* During PROTECT_ALONE: */
	svip_ms memory_asked;
	struct protect_memory first_memory; /* when this pause began; `used` is 0 if unknown */
	bool lacks_memory;                  /* the commands that wait in it take too much */
};

enum protect_action {
	PROTECT_PAUSE = 1,  /* pause writes until g->until */
	PROTECT_RESUME = 2, /* send CLIENT UNPAUSE; not used after a short pause */
	/*
	 * Demote the local Redis: a majority reports another master at a later epoch.
	 * protect/repoint.c first checks that the other Redis is a master, and that Sentinel
	 * lists the local Redis as its replica.
	 */
	PROTECT_DEMOTE = 4,
};

/* Returns how long a pause may last without making Sentinel fail over. */
static inline svip_ms
protect_longest_ms(int32_t down_after_ms)
{
	return (svip_ms)down_after_ms * 2 / 3;
}

/*
 * Returns bits of enum protect_action. Call it a few times a second, and after events from
 * Sentinel or the local Redis.
 */
unsigned protect_next(struct protect *, const struct master_view *, const struct protect_facts *);

/* Takes a reading during PROTECT_ALONE. Returns true if that ends the pause. */
bool protect_note_memory(struct protect *, const struct protect_memory *);

const char *protect_text(enum protect_reason); /* a clause for messages */

#endif
