/* SPDX-License-Identifier: BSD-2-Clause */
/* Records of moves as JSON: for svipctl, for FILE.history, and for other nodes. No I/O. */
#ifndef CONTROL_MOVE_JSON_H
#define CONTROL_MOVE_JSON_H

#include "move_list.h"

/* An element of "moves" in svipctl(8). */
struct json_t *move_json_line(const struct move_entry *);

/* The text of the file (doc/PROTOCOL.md, "Moves"), with the newest records that fit into so many
 * bytes. For a peer, records without an epoch are left out. malloc'd; NULL: no memory. */
char *move_json_write(const struct move_list *, size_t size, bool for_peer);

/* Adds the records of such a text, and skips malformed ones. Returns how many were news; -1: it is
 * not a history of this format. */
int move_json_read(struct move_list *, const char *text, size_t len, bool from_peer);

#endif
