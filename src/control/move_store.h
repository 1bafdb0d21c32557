/* SPDX-License-Identifier: BSD-2-Clause */
/* The last moves of all VIPs, kept across restarts in FILE.history. Never waits for the disk: jobs
 * read and write the file. */
#ifndef CONTROL_MOVE_STORE_H
#define CONTROL_MOVE_STORE_H

#include "ipc/moves.h"

/* Starts to read the file. The ring must stay. */
void move_store_init(const struct moves *);

/* Takes new observations from the ring and from peers, reports losses, and has the records written.
 * To be called regularly. */
void move_store_tick(void);
void move_store_share(void); /* sends them to the peers; after conn_share_tick() */

/* "moves" of svipctl(8), the oldest first. name: only of this instance; NULL: all. */
struct json_t *move_store_json(const char *name);

/* The last of them that changed the master, and the last that lost writes; NULL: there is none. */
struct json_t *move_store_last(const char *name, bool lost);

#endif
