/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * With auto-failover: after a restart of the local master, compares it with its replicas before the
 * core learns that it is a master. A master that has lost data in a restart gets no VIP, and its
 * replicas are kept from resynchronising, until the failover is done.
 */
#ifndef PROTECT_RESTART_CHECK_H
#define PROTECT_RESTART_CHECK_H

#include <stdbool.h>

void restart_check_connection(int instance); /* a connection was made, lost or refused */
/* Handles the local Redis' answer to ROLE. Returns false if the core must not learn of it yet. */
bool restart_check_role(int instance, bool master);
/* Notes that the local Redis is a master that is still loading its data. */
void restart_check_loading(int instance);
/* Returns true while a local master that answers ROLE is being checked. */
bool restart_check_running(int instance);
void restart_check_forget(int instance);

#endif
