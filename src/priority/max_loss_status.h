/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What each node reports about max-data-loss and its own Redis (priority/max_loss_watch.c). Plain
 * data, which is all zero while there is no limit.
 */
#ifndef PRIORITY_MAX_LOSS_STATUS_H
#define PRIORITY_MAX_LOSS_STATUS_H

#include <svip/types.h>

struct max_loss_status {
	svip_ms limit_ms; /* the limit that is in effect; 0: none */
	bool master_down;
	/* Since when some node has been unable to enforce max-data-loss; 0 if all nodes can. */
	svip_ms unenforced_since;
	/* With `master_down`: the node whose replica has the most writes, or -1. */
	int best;
	bool unranked; /* nothing shows that, so it is only presumed */
	struct max_loss_node {
		/*
		 * Why the node could not set its Redis's replica-priority to 0, as a string
		 * constant; NULL if it could.
		 */
		const char *unable;
		/*
		 * The node's Redis provably lacks more of the master's writes than max-data-loss
		 * allows.
		 */
		bool beyond;
		/* With `beyond`: that Redis is empty. */
		bool everything;
		/*
		 * With `beyond`: that Redis lacks at least this many seconds of writes; 0 if
		 * unknown.
		 */
		uint16_t lacks_s;
		/* With `beyond`: a node was stopped, so that is a doubt and no proof. */
		bool doubts;
		bool shared; /* with `doubts`: it was another node */
		/* With `master_down`: that Redis has been compared with the others. */
		bool has_copy;
		uint64_t keys; /* of that copy */
		/*
		 * That Redis has just started, and most are blocked until they have synchronised.
		 */
		bool returning;
		bool blocked; /* svipd has set its replica-priority to 0 */
	} node[SVIP_NODES_MAX];
};

#endif
