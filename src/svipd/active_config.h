/* SPDX-License-Identifier: BSD-2-Clause */
/* The settings in force: opens everything that events come from, and adds, keeps or removes
 * instances when the settings change. */
#ifndef SVIPD_ACTIVE_CONFIG_H
#define SVIPD_ACTIVE_CONFIG_H

#include <svip/core.h>
#include <svip/settings.h>

/* Opens netlink, packet sockets, heartbeats, and the connections to the Sentinels and the local
 * Redis. 0; or -errno, and *what names the one that failed. heard() follows each new heartbeat. */
int active_config_open(void (*heard)(void), const char **what);

/* Sets up the slot of a new instance, and tells the I/O modules of it. */
void active_config_add(int instance, const struct set_instance *);

/* Puts these settings in force, and frees those before. */
void active_config_put(struct settings *);

/* With these settings the instance would have to go: it isn't in them, or has another interface or
 * other addresses. */
bool active_config_ends(int instance, const struct settings *);

/* For when the settings in force have changed, but not the instances. tell_io(): tells the I/O
 * modules; connections to those who stay are kept. tell_core(): tells the core their digests,
 * unless two configurations are in force. */
void active_config_tell_io(void);
void active_config_tell_core(void);

/* Tells the core which nodes it needn't wait for: those that the file's first line calls absent. */
void active_config_tell_absent(const struct settings *);

/* ---- sentinel_events.c, redis_events.c ---- */

/* NULL: no memory. */
struct sentinels *sentinel_events_open(void);
struct local_redis *redis_events_open(void);

/* ---- fencing.c: whether the packet filter ends a hold, and so how late a release may come ---- */

/* Sets up the packet filter for all instances, if `fence` asks for it in FILE or in an active
 * configuration. False: why says what is missing.
 * before: the old configuration during a change; else NULL. */
bool fencing_start(const struct settings *before, const char **why);

/* After a change: removes the packet filter if no configuration asks for it any more. */
void fencing_follow(void);

/* The terms of a lease with these settings, as this node is fenced now. */
struct core_terms fencing_terms(const struct settings *);

/* ---- sentinel_id_store.c: which Sentinel this node takes to be at each entry of `sentinels`
 * ---- */

void sentinel_id_store_start(int from); /* reads them from FILE.sentinels, from this entry on */
void sentinel_id_store_tick(void);      /* with each heartbeat: writes them if they have changed */

#endif
