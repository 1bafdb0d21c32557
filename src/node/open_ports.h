/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Works out which TCP ports are open at each instance's addresses, and passes them to the fence's
 * tables. Every node does so all the time, so that a takeover needs no nftables transaction.
 *
 * The settings give one port of Redis, but it may have a plain one and one for TLS. Redis is asked
 * for the other. Until it has answered, as at a restart of svipd, or if it refuses to, its ports
 * are guessed from the kernel's listening sockets.
 */
#ifndef NODE_OPEN_PORTS_H
#define NODE_OPEN_PORTS_H

#include <stdint.h>

void open_ports_add(int instance);
void open_ports_remove(int instance);

/* Follows the active settings. The caller must then make the tables. */
void open_ports_follow(void);

/* Records the local Redis' other port: 0 if it has none, or SETTING_UNKNOWN if it hides that. */
void open_ports_note_port(int instance, int port);

/* Records that the local Redis has answered ROLE, or that the connection to it has failed. */
void open_ports_note_role(int instance);

/* Updates the tables now if those two have brought news, which otherwise takes a moment. */
void open_ports_flush(void);

#endif
