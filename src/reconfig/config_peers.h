/* SPDX-License-Identifier: BSD-2-Clause */
/* What the peers' heartbeats say about their configurations. */
#ifndef RECONFIG_CONFIG_PEERS_H
#define RECONFIG_CONFIG_PEERS_H

#include "node/context.h"

/* The peer has this configuration, alone or as its next one. */
bool config_peers_heads_for(const struct peer *, const struct settings *);

/* The node with this index is another one, and is heard. */
bool config_peers_is_alive(const struct context *, int node);

/* The greatest serial that this node has told or heard. */
uint64_t config_peers_serial_max(const struct context *);

/* Every peer that is heard has this node's active configuration, or has gone on to `next`. */
bool config_peers_agree(const struct context *, const struct settings *next);

/* The nodes, a bit each, that the current change adds and that this host has never heard. */
uint32_t config_peers_never_heard(void);

/* Those that it has heard, also in an earlier process: FILE.next records them. */
uint32_t config_peers_heard(void);
void config_peers_set_heard(uint32_t nodes);

#endif
