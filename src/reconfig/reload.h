/* SPDX-License-Identifier: BSD-2-Clause */
/* Loads FILE into the running daemon, all of it or nothing. */
#ifndef RECONFIG_RELOAD_H
#define RECONFIG_RELOAD_H

#include <stdbool.h>

/* Reads it again. False: nothing has changed, and *why has a line for each fault.
 * *busy: only because another program is changing interfaces. */
bool reload_file(const char **why, bool *busy);

/* Whether this process would take the file over, when all nodes do; else *why as above. decided:
 * all nodes have agreed to it, so it may name an interface that isn't there yet. *change: the old
 * and the new one would both be in force for a while. */
bool reload_fits(const char *file, bool decided, bool *change, const char **why);

#endif
