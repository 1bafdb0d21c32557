/* SPDX-License-Identifier: BSD-2-Clause */
/* What a reload and `config apply` do to the active configuration. */
#ifndef RECONFIG_CONFIG_LOAD_H
#define RECONFIG_CONFIG_LOAD_H

#include <svip/settings.h>

/* For `config apply`: whether the daemon can change to this one; else *why says why not. decided:
 * all nodes have agreed to it. *change: both would be active at once; else it becomes pending. */
bool config_load_fits(const struct settings *next, bool decided, bool *change, const char **why);

/* Loads FILE, which has been read again, and owns it. False: nothing has changed. */
bool config_load_file(struct settings *file, const char **why);

#endif
