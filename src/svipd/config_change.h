/* SPDX-License-Identifier: BSD-2-Clause */
/* Takes the running daemon from one configuration to the next. When Sentinels, nodes, lease, fence,
 * guard or clock drift differ, both are active until all nodes have both (core_change()). */
#ifndef SVIPD_CONFIG_CHANGE_H
#define SVIPD_CONFIG_CHANGE_H

#include <svip/settings.h>

/* At a start: resume_files(). If a change was under way, *before is the old configuration, which
 * the core begins with and the caller frees; else NULL. */
bool config_change_resume(struct settings **set, struct settings **before, const char **why);
void config_change_go_on(void); /* tells the core of that change, once the core has begun */

/* The old configuration during a change; else NULL. */
const struct settings *config_change_before(void);

/* For `config apply`: whether the daemon can change to this one; else *why says why not. decided:
 * all nodes have agreed to it. *change: both would be active at once; else it becomes pending. */
bool config_change_fits(const struct settings *next, bool decided, bool *change, const char **why);

/* Takes over FILE, which has been read again. False: nothing has changed. */
bool config_change_load(struct settings *file, const char **why);

/* With each heartbeat: begins, ends or abandons a change, and keeps on disk what is active. */
void config_change_tick(void);

/* A peer's heartbeat has arrived, which a pending file may have waited for. */
void config_change_heard(void);

/* The nodes, a bit each, that the current change adds and that this host has never heard. */
uint32_t config_change_never_heard(void);

#endif
