/* SPDX-License-Identifier: BSD-2-Clause */
/* What each node reports about max-data-loss and its own Redis (node/max_loss_watch.c). Plain data,
 * which is kept up to date only while the key is set. */
#ifndef IPC_MAX_LOSS_STATUS_H
#define IPC_MAX_LOSS_STATUS_H

#include <svip/types.h>

struct max_loss_status {
	bool master_down;
	svip_ms unenforced_since; /* some node has been unable since then; 0: all are able */
	struct max_loss_node {
		const char
		    *unable;      /* why it could not block its Redis, a constant; NULL: it could */
		bool beyond;      /* its Redis provably lacks more than the bound, ... */
		bool everything;  /* ... as it has never synchronised, ... */
		uint16_t lacks_s; /* ... or at least so much; 0: unknown */
		bool blocked;     /* svipd has set its replica-priority to 0 */
	} node[SVIP_NODES_MAX];
};

#endif
