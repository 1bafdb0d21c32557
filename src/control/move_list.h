/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * One record for each move, merged from the observations of all nodes. Pure. Merging is idempotent
 * and picks by rank, not by arrival, so nodes that have exchanged their records agree.
 */
#ifndef CONTROL_MOVE_LIST_H
#define CONTROL_MOVE_LIST_H

#include "ipc/moves.h"

enum { MOVE_LIST_MAX = 1000 };

struct move_entry {
	struct move move;
	/* Set by move_list_review(), as they depend on other records: */
	bool shown;    /* it is a line of the history */
	bool first;    /* no earlier line is about this instance */
	bool replaces; /* the master has changed, or lost data in a restart, so `loss` applies */
	struct svip_addr from;
	struct loss loss;
	/* The owner's: */
	struct loss told;
	svip_ms changed; /* when `loss` last did; 0: it has been told */
};

struct move_list {
	int n;
	struct move_entry entry[MOVE_LIST_MAX]; /* the oldest first */
};

/* False: that was no news. A full list drops its oldest record. */
bool move_list_add(struct move_list *, const struct move *);

/* To be called after additions. now: for `changed`. */
void move_list_review(struct move_list *, svip_ms now);

#endif
