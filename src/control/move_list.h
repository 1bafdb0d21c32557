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

	/* `svipctl history` shows this record. */
	bool shown;
	/* No earlier record that is shown is about this instance. */
	bool first;
	bool replaces; /* the master has changed, or lost data in a restart, so `loss` applies */
	struct svip_addr from;
	struct loss loss;
	/* The loss as last handled by move_store.c, which logs each result only once. */
	struct loss told;
	/* When `loss` last changed; 0 once move_store.c has handled that change. */
	svip_ms changed;
};

struct move_list {
	int n;
	struct move_entry entry[MOVE_LIST_MAX]; /* the oldest first */
	/* In no order. These times are not shared, so that no two hosts' clocks are compared. */
	struct last_held last_held[SVIP_INSTANCES_MAX];
};

/*
 * Adds a record, or merges it into an existing record of the same move. Returns false if the list
 * is unchanged. A full list drops its oldest record.
 */
bool move_list_add(struct move_list *, const struct move *);

/*
 * Adds a record that this node has made. If that is its first acquisition of the VIP since svipd
 * started, the time without a holder is bounded by the one in `last_held`.
 */
bool move_list_add_own(struct move_list *, const struct move *);

/* Notes when a VIP last had a holder. */
void move_list_note_held(struct move_list *, const struct last_held *);

/*
 * Returns true if the instance's VIP has had a holder. That stays known when the moves of other
 * instances have pushed all its records out of the list.
 */
bool move_list_has_holder(const struct move_list *, const char *name);

/*
 * Sorts the list, and recomputes the members that depend on other records. Call it after adding
 * records. `now` is stored in `changed` where the loss has changed.
 */
void move_list_review(struct move_list *, svip_ms now);

#endif
