/* SPDX-License-Identifier: BSD-2-Clause */
/* What a reload and `config apply` do to the active configuration. */
#ifndef RECONFIG_CONFIG_LOAD_H
#define RECONFIG_CONFIG_LOAD_H

#include <svip/settings.h>

/*
 * Checks for `config apply` whether the daemon can change to `next`. Returns false and sets *why if
 * not. `decided` means that all nodes have agreed to `next`. *change is set if a change, with the
 * old and the new configuration both active, would start at once.
 */
bool config_load_fits(const struct settings *next, bool decided, bool *change, const char **why);

/* Applies the newly read FILE and takes ownership of it. Returns false if nothing was changed. */
bool config_load_file(struct settings *file, const char **why);

#endif
