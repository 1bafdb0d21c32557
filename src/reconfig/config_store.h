/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Stores the steps of a configuration change on disk. While both configurations are active,
 * FILE.before has the old one and FILE.next the new one; otherwise FILE.inforce has the active one.
 * Each step is stored before heartbeats show it to the peers. A restart therefore continues where
 * this process was, or one step further, which no peer has seen yet (resume.h).
 */
#ifndef RECONFIG_CONFIG_STORE_H
#define RECONFIG_CONFIG_STORE_H

#include <svip/settings.h>

/* Initialises the store with what resume_files() has found. */
void config_store_init(bool before_there, bool withdrawn);

/* Returns true if FILE.before exists, as far as this process knows. */
bool config_store_has_before(void);

/*
 * Returns true if svipd started in the withdrawn state, in which it holds no VIP (core_withdraw()),
 * and FILE.before may not record that yet.
 */
bool config_store_lacks_withdrawal(void);

/* Returns true if a write failed recently, so the caller should not store anything yet. */
bool config_store_backs_off(void);

/* Returns the disk error that blocks a change, or "" if there is none. */
const char *config_store_error(void);

/*
 * Tells the peers which configuration file is pending here, and whether a disk error blocks the
 * change (pending_advertise()). Call it when the file has changed.
 */
void config_store_advertise(void);

/*
 * Record that the core has entered or left the joint phase, in which both configurations are
 * active. FILE.before must be stored before the core enters it.
 */
void config_store_joint_began(void);
void config_store_joint_ended(void);

/* Returns a number that identifies a configuration together with its serial. */
uint64_t config_store_stamp(const struct settings *);

/*
 * Stores the active configuration, so that a restart continues with it even if FILE changes.
 * `heard` is a bit mask of the added nodes from which this host has received heartbeats. Returns
 * false if there was nothing to store.
 */
bool config_store_active(uint32_t heard);

/*
 * The functions below each store one step, and only one may run at a time (ipc_server_busy()). They
 * copy the settings. `then` is called from the event loop once the step is on disk. After an error
 * it is not called, and the caller must try again.
 */
typedef void config_store_done(void);

/* Starts a change: FILE.inforce becomes FILE.before, and `next` is stored as FILE.next. */
void config_store_begin(const struct settings *next, config_store_done *then);

/*
 * Ends a change: stores `set` as FILE.inforce, and removes FILE.before and FILE.next. `then` is not
 * called if another change has started meanwhile.
 */
void config_store_commit(const struct settings *set, config_store_done *then);

/* Like config_store_commit(), but keeps the old configuration of a cancelled change. */
void config_store_abandon(const struct settings *old, config_store_done *then);

/*
 * Stores `old` as FILE.before, with a comment line saying that this node holds no VIP until the
 * change is over.
 */
void config_store_withdraw(const struct settings *old, config_store_done *then);

#endif
