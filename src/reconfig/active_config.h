/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Applies the active settings: opens all event sources, and adds, keeps or removes instances when
 * the settings change.
 */
#ifndef RECONFIG_ACTIVE_CONFIG_H
#define RECONFIG_ACTIVE_CONFIG_H

#include <svip/settings.h>

/*
 * Opens netlink, packet sockets, heartbeats, and the connections to the Sentinels and the local
 * Redis. heard() is called after each accepted heartbeat. Returns 0, or -errno with *what naming
 * the part that failed.
 */
int active_config_open(void (*heard)(void), const char **what);

/*
 * Initialises the struct slot of a new instance, and registers the instance with the I/O modules.
 */
void active_config_add(int instance, const struct set_instance *);

/* Makes these settings active, and frees the previous ones. */
void active_config_put(struct settings *);

/*
 * Returns true if these settings would remove the instance, because they do not have it or give it
 * another interface or other addresses.
 */
bool active_config_ends(int instance, const struct settings *);

/*
 * Pass on changed settings when the instances stay the same. active_config_tell_io() updates the
 * I/O modules, and keeps the connections that are still needed. active_config_tell_core() gives the
 * core the new digests, except while the old and the new configuration are both active.
 */
void active_config_tell_io(void);
void active_config_tell_core(void);

/*
 * Tells the core not to wait for the nodes that the operator has declared absent with --absent-ok.
 * They are listed in the configuration file's first line.
 */
void active_config_tell_absent(const struct settings *);

#endif
