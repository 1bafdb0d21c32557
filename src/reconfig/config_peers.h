/* SPDX-License-Identifier: BSD-2-Clause */
/* What the peers' heartbeats say about their configurations. */
#ifndef RECONFIG_CONFIG_PEERS_H
#define RECONFIG_CONFIG_PEERS_H

#include "runtime/context.h"

/* Returns true if the peer has this configuration, as its only or its next one. */
bool config_peers_heads_for(const struct peer *, const struct settings *);

/* Returns the greatest serial of this node or any peer. */
uint64_t config_peers_serial_max(const struct context *);

/*
 * Returns true if every live peer has this node's active configuration or has moved on to `next`.
 */
bool config_peers_agree(const struct context *, const struct settings *next);

/*
 * Returns a bit mask of the nodes that the current change adds, and from which this host has never
 * received a heartbeat.
 */
uint32_t config_peers_never_heard(void);

/*
 * Get and set the bit mask of added nodes from which this host has received heartbeats. FILE.next
 * keeps it across restarts.
 */
uint32_t config_peers_heard(void);
void config_peers_set_heard(uint32_t nodes);

#endif
