/* SPDX-License-Identifier: BSD-2-Clause */
/* The last moves of all VIPs, kept across restarts in FILE.history. Never waits for the disk: jobs
 * read and write the file. */
#ifndef CONTROL_MOVE_STORE_H
#define CONTROL_MOVE_STORE_H

#include "ipc/moves.h"

/* Starts a job that reads the history file. The ring of observations must remain valid. */
void move_store_init(const struct moves *);
/* Writes the file if svipd has stopped. Only this waits for the disk, so call it last. */
void move_store_fini(void);

/* Takes new observations from the ring and from peers, reports losses, and has the records written.
 * To be called regularly. */
void move_store_tick(void);
/* Sends the records to the peers. Call it after conn_share_tick(). */
void move_store_share(void);

/*
 * Returns the array "moves" of SCRIPTING.md, the oldest first, for the instance `name` or, with
 * NULL, for all instances.
 */
struct json_t *move_store_json(const char *name);

/*
 * Returns the instance's last move that changed the master or, with `lost`, its last move that lost
 * writes. Returns NULL if there is none.
 */
struct json_t *move_store_last(const char *name, bool lost);

#endif
