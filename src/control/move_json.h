/* SPDX-License-Identifier: BSD-2-Clause */
/* Records of moves as JSON: for svipctl, for FILE.history, and for other nodes. No I/O. */
#ifndef CONTROL_MOVE_JSON_H
#define CONTROL_MOVE_JSON_H

#include "move_list.h"

/* Returns the entry as an element of the array "moves" that SCRIPTING.md describes. */
struct json_t *move_json_line(const struct move_entry *);

/*
 * Returns the text of the history file (PROTOCOL.md, "Moves"), with the newest records that fit
 * into `size` bytes. With for_peer, records without an epoch are left out. The caller frees the
 * text; NULL means out of memory.
 */
char *move_json_write(const struct move_list *, size_t size, bool for_peer);

/*
 * Adds the records in a text from move_json_write() to the list, and skips malformed ones. Returns
 * how many of a peer's records changed the list, or -1 if the text does not have this format.
 */
int move_json_read(struct move_list *, const char *text, size_t len, bool from_peer);

#endif
