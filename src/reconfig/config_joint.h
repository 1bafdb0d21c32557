/* SPDX-License-Identifier: BSD-2-Clause */
/* The joint phase, in which the old and the next configuration are both active (core_change()).
 * Carries out the steps that config_change.c and config_load.c have chosen. */
#ifndef RECONFIG_CONFIG_JOINT_H
#define RECONFIG_CONFIG_JOINT_H

#include "node/context.h"

/* At a start: resume_files(). If a change was under way, *before is the old configuration, which
 * the core begins with and the caller frees; else NULL. */
bool config_joint_resume(struct settings **set, struct settings **before, const char **why);
void config_joint_go_on(void); /* tells the core of that change, once the core has begun */

/* The old configuration during a change; else NULL. */
const struct settings *config_joint_before(void);

/* Both are active from now on. FILE.before must be stored. Owns `next`, unless it returns false:
 * then nothing has changed. */
bool config_joint_begin(struct context *, struct settings *next, const char **why);

/* Ends a change. `set` alone is active from now on: the context's `next`, or else the old
 * configuration, which is then owned. That must be stored. */
void config_joint_end(struct context *, struct settings *set);

/* Ends a change with the next configuration. */
void config_joint_settle(struct context *);

/* Outside the joint phase: loads FILE beside the active safety part. addresses: its virtual
 * addresses take effect now. Owns `file`, unless it returns false: out of memory. */
bool config_joint_put_one(struct context *, struct settings *file, bool addresses);

#endif
