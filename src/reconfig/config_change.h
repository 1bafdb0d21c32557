/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Takes the running daemon from one configuration to the next. When Sentinels, nodes, lease, fence,
 * guard or clock drift differ, both configurations are active until all nodes have both
 * (core_change()).
 */
#ifndef RECONFIG_CONFIG_CHANGE_H
#define RECONFIG_CONFIG_CHANGE_H

/* Starts, ends or abandons a change, and stores what is active. Call it with each heartbeat. */
void config_change_tick(void);

/* Schedules a tick after a peer's heartbeat, in case a pending file was waiting for it. */
void config_change_heard(void);

/*
 * Activates the virtual addresses of the pending file if all nodes have it. They change before the
 * other settings, and without a phase in which old and new are both active.
 */
void config_change_addresses(void);

#endif
