/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The masters that may have gone on elsewhere since svipd was stopped, in FILE.stale. The local
 * Redis may lack their later writes, and after a stop of all hosts no sample shows that. The file
 * exists only while there are any. Its first line has the version, and each further line a name:
 *
 *   # svipd 1: masters that may have gone on without this host
 *   mymaster
 */
#ifndef PRIORITY_STALE_LIST_H
#define PRIORITY_STALE_LIST_H

#include "store_sync.h"

/* Loads the list, if path is not NULL. stored() is called after each attempt to write the file. */
void stale_list_start(const char *path, void (*stored)(void));

bool stale_list_has(const char *name);

/* Adds the name to the list in memory, or removes it. */
void stale_list_set(const char *name, bool stale);

enum store_sync_state stale_list_sync(void);

#endif
