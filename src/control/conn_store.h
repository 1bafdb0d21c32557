/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Stores the lists of client connections that peers have sent, in memory that the control process
 * shares with its jobs and with restarted control processes. For each node it keeps the latest
 * list, and the last list of that node's previous svipd process, because a host that has rebooted
 * no longer knows its old clients.
 */
#ifndef CONTROL_CONN_STORE_H
#define CONTROL_CONN_STORE_H

#include "channel_client.h"
#include "wire/conn_list.h"

enum {
	/* How long a list is kept after it has arrived. */
	CONN_STORE_LATEST_MS = 3600000,
	/* How long a list is kept after a new svipd process on its node has sent another one. */
	CONN_STORE_PREVIOUS_MS = 300000,
};

/* Maps the store. Call it before the first fork. Returns false if out of memory. */
bool conn_store_init(void);

/* Stores a node's list and fills in the reply. A malformed list is refused and changes nothing. */
void conn_store_put(
    const struct svip_addr *node, const uint8_t *list, size_t len, svip_ms now, struct answer *);

/*
 * Stores the list that this node's previous svipd process made, which a peer has returned. Ignores
 * an empty or malformed list.
 */
void conn_store_put_own(const struct svip_addr *self, const uint8_t *list, size_t len, svip_ms now);

/*
 * Calls each() for every stored connection, with the id of the svipd process that listed it. each()
 * must not wait: the store is locked.
 */
typedef void conn_store_visit(void *ctx, uint64_t incarnation, const struct conn *);
void conn_store_each(svip_ms now, conn_store_visit *each, void *ctx);

#endif
