/* SPDX-License-Identifier: BSD-2-Clause */
/* Loads FILE into the running daemon, all of it or nothing. */
#ifndef RECONFIG_RELOAD_H
#define RECONFIG_RELOAD_H

#include <stdbool.h>

/*
 * Reloads FILE. Returns false if nothing was changed; *why then has one line for each error. *busy
 * is set if the only obstacle is that another program is changing interfaces, or that the file
 * system is slow. `responds` is the result of the caller's file_responds(why); if it is false, the
 * reload fails with that reason. Only this file writes `reload_failed` in the context.
 */
bool reload_file(bool responds, const char **why, bool *busy);

/* Counts a reload as failed that svipctl has refused, because another machine has a new address. */
void reload_note_used_address(void);

/*
 * Checks whether this process would accept the file if all nodes loaded it. Returns false and sets
 * *why if not. `decided` means that all nodes have agreed to the file, so it may name an interface
 * that does not exist yet. *change is set if loading it starts a change in which the old and the
 * new configuration are both active.
 */
bool reload_fits(const char *file, bool decided, bool *change, const char **why);

#endif
