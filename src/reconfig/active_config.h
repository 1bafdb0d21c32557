/* SPDX-License-Identifier: BSD-2-Clause */
/* The settings in force: opens everything that events come from, and adds, keeps or removes
 * instances when the settings change. */
#ifndef RECONFIG_ACTIVE_CONFIG_H
#define RECONFIG_ACTIVE_CONFIG_H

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

#endif
