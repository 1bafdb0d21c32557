/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends the records of moves to the other nodes, and receives theirs (doc/PROTOCOL.md, "Moves").
 * Never waits: jobs do. */
#ifndef CONTROL_MOVE_SHARE_H
#define CONTROL_MOVE_SHARE_H

#include "channel_client.h"
#include "move_list.h"

bool move_share_init(void); /* before the first job. False: no memory */

/* Sends the list to each live peer that lacks this version of it. To be called regularly. */
void move_share_send(const struct move_list *, uint64_t version);

/* In the job that serves a peer: keeps its records for move_share_receive(). */
void move_share_put(int node, const uint8_t *body, size_t len, struct answer *);

/* Merges what has come. False: there was no news. */
bool move_share_receive(struct move_list *);

#endif
