/* SPDX-License-Identifier: BSD-2-Clause */
/* The joint phase, in which the old and the next configuration are both active (core_change()).
 * Carries out the steps that config_change.c and config_load.c have chosen. */
#ifndef RECONFIG_CONFIG_JOINT_H
#define RECONFIG_CONFIG_JOINT_H

#include "node/context.h"

/*
 * Calls resume_files() at startup. If a change was under way, *before is the old configuration; the
 * core starts with it, and the caller frees it. Otherwise *before is NULL.
 */
bool config_joint_resume(struct settings **set, struct settings **before, const char **why);
void config_joint_go_on(void); /* Resumes that change in the core. Call it after core_init(). */

/* Returns the old configuration during a change, or else NULL. */
const struct settings *config_joint_before(void);

/*
 * Starts the joint phase. FILE.before must already be stored. Takes ownership of `next`, unless it
 * returns false; nothing has changed then.
 */
bool config_joint_begin(struct context *, struct settings *next, const char **why);

/*
 * Ends a change, and makes `set` the only active configuration. `set` is either the context's
 * `next`, or the old configuration, whose ownership passes to the context. The step must already be
 * stored.
 */
void config_joint_end(struct context *, struct settings *set);

/* Ends a change with the next configuration. */
void config_joint_settle(struct context *);

/*
 * Applies FILE outside the joint phase, but keeps the active safety part. With `addresses`, FILE's
 * virtual addresses take effect now. Takes ownership of `file`, unless it returns false because it
 * is out of memory.
 */
bool config_joint_put_one(struct context *, struct settings *file, bool addresses);

#endif
