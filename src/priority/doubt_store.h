/* SPDX-License-Identifier: BSD-2-Clause */
/* The notes of a stop (doubt.h), in FILE.stale. The file exists only while there are any. */
#ifndef PRIORITY_DOUBT_STORE_H
#define PRIORITY_DOUBT_STORE_H

#include "doubt.h"
#include "store_sync.h"

/* Loads the list, if path is not NULL. stored() is called after each attempt to write the file. */
void doubt_store_start(const char *path, void (*stored)(void));

/* Returns the note about that master; all zero if there is none. */
struct doubt_note doubt_store_get(const char *name);

/* Puts the note into the list in memory. One of the kind DOUBT_NONE removes the name. */
void doubt_store_set(const char *name, const struct doubt_note *);

/* Removes the notes about other masters, because nothing would ever end their doubts. */
void doubt_store_prune(const struct settings *);

enum store_sync_state doubt_store_sync(void);

#endif
