/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends the records of VIP moves to the other nodes, and receives theirs (PROTOCOL.md,
 * "Moves"). Never blocks: the network I/O runs in forked jobs.
 */
#ifndef CONTROL_MOVE_SHARE_H
#define CONTROL_MOVE_SHARE_H

#include "channel_client.h"
#include "move_list.h"

/*
 * Maps the memory for received records. Call it before the first job. Returns false if out of
 * memory.
 */
bool move_share_init(void);

/* Sends the list to each live peer that lacks this version of it. To be called regularly. */
void move_share_send(const struct move_list *, uint64_t version);

/* In the job that serves a peer: keeps its records for move_share_receive(). */
void move_share_put(int node, const uint8_t *body, size_t len, struct answer *);

/* Merges the records that peers have sent into the list. Returns false if the list is unchanged. */
bool move_share_receive(struct move_list *);

#endif
