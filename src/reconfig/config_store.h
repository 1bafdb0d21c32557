/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the disk knows of a configuration change. While both configurations are active, FILE.before
 * has the old one and FILE.next the new one; otherwise FILE.inforce has the active one. Each step
 * is stored before peers hear of it. So a restart continues where this process was, or one step
 * further, which no other node has heard of yet (resume.h).
 */
#ifndef RECONFIG_CONFIG_STORE_H
#define RECONFIG_CONFIG_STORE_H

#include <svip/settings.h>

/* What resume_files() has found. */
void config_store_init(bool before_there, bool withdrawn);

/* FILE.before exists, as far as this process knows. */
bool config_store_has_before(void);

/* This node has started withdrawn, and FILE.before may not say so yet. */
bool config_store_lacks_withdrawal(void);

/* The last attempt failed a moment ago: store nothing yet. */
bool config_store_backs_off(void);

/* Why the disk blocks a change; "": it does not. */
const char *config_store_error(void);

/* pending_advertise(), with whether the disk blocks. To be called when FILE has changed. */
void config_store_advertise(void);

/* The core has entered or left the joint phase. FILE.before must be stored before it enters. */
void config_store_joint_began(void);
void config_store_joint_ended(void);

/* Tells one file under one serial from all others. */
uint64_t config_store_stamp(const struct settings *);

/* Stores what is active, so that a start continues with it whatever FILE has by then. heard: the
 * added nodes that this host has heard, a bit each. False: the disk has it already. */
bool config_store_active(uint32_t heard);

/*
 * The steps; one at a time (ipc_server_busy()). The settings are copied. `then` is called from the
 * event loop once the step is on the disk. After an error it is not, and the caller tries again.
 */
typedef void config_store_done(void);

/* FILE.inforce becomes FILE.before, and `next` FILE.next. */
void config_store_begin(const struct settings *next, config_store_done *then);

/* `set` becomes FILE.inforce, and FILE.before and FILE.next go. `then` is not called if another
 * change has begun meanwhile. */
void config_store_commit(const struct settings *set, config_store_done *then);

/* The same with the old configuration, for a change that the core has cancelled. */
void config_store_abandon(const struct settings *old, config_store_done *then);

/* `old` becomes FILE.before, with the remark that this node holds nothing. */
void config_store_withdraw(const struct settings *old, config_store_done *then);

#endif
