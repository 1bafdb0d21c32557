/* SPDX-License-Identifier: BSD-2-Clause */
/* The joint phase, in which the old and the next configuration are both active (core_change()).
 * Carries out the steps that config_change.c and config_load.c have chosen. */
#ifndef RECONFIG_CONFIG_JOINT_H
#define RECONFIG_CONFIG_JOINT_H

#include "runtime/context.h"

/*
 * Calls resume_files() at startup. If a change was under way, *before is the old configuration; the
 * core starts with it, and the caller frees it. Otherwise *before is NULL.
 */
bool config_joint_resume(struct settings **set, struct settings **before, const char **why);
/* Resumes in the core the change that config_joint_resume() found. Call it after core_init(). */
void config_joint_go_on(void);

/* Returns the old configuration during a change, or else NULL. */
const struct settings *config_joint_before(void);

/*
 * Makes `next` active beside the old configuration. FILE.before must already be stored. Takes
 * ownership of `next` on success. Returns false, with nothing changed, on failure.
 */
bool config_joint_begin(struct context *, struct settings *next, const char **why);

/*
 * Ends a change, and makes `set` the only active configuration. `set` is either the context's
 * `next`, or the old configuration, whose ownership passes to the context. The step must already be
 * stored.
 */
void config_joint_end(struct context *, struct settings *set);

/* Completes a change: the new configuration becomes the only active one. */
void config_joint_settle(struct context *);

/*
 * Applies the configuration `file` while no change is under way, but keeps the active safety
 * settings (pending.h). With `addresses`, the file's virtual addresses take effect now. Takes
 * ownership of `file`, or returns false if out of memory.
 */
bool config_joint_put_one(struct context *, struct settings *file, bool addresses);

#endif
