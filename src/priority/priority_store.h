/* SPDX-License-Identifier: BSD-2-Clause */
/* The replica priorities that svipd must restore, by master name, in FILE.priorities. The file
 * exists only while there are any. */
#ifndef PRIORITY_PRIORITY_STORE_H
#define PRIORITY_PRIORITY_STORE_H

#include "priority.h"
#include "store_sync.h"

/*
 * Loads the priorities that the previous svipd process saved, if path is not NULL. stored() is
 * called from the event loop after each attempt to write the file.
 */
void priority_store_start(const char *path, void (*stored)(void));

const struct priority_record *priority_store_find(const char *name); /* NULL: there is none */

/* These two change only the list in memory. priority_store_put() returns false if it is full. */
bool priority_store_put(const char *name, const struct priority_record *);
void priority_store_remove(const char *name);

enum store_sync_state priority_store_sync(void);

#endif
