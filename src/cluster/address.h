/* SPDX-License-Identifier: BSD-2-Clause */
/* Recognises an instance's local Redis among the servers that Sentinel reports. */
#ifndef CLUSTER_ADDRESS_H
#define CLUSTER_ADDRESS_H

#include <svip/types.h>

#include "status/slot.h"

/*
 * Returns true for a loopback address or name, and for an address of any local interface. It
 * resolves no name, and does not look at the port.
 */
bool address_is_on_this_host(const struct svip_host *);

/*
 * Returns true if the endpoint that Sentinel reports is this node's Redis.
 *
 * No address may be accepted by two nodes. So only addresses on the interface of this node's own
 * address or of the virtual addresses count: not loopback, nor those that every host may have
 * (docker0, virbr0). A virtual address never counts, because it follows the master. *why is set to
 * a message for such a rejected address, and otherwise to NULL. A host name is judged by
 * redis_name_is_own().
 */
bool redis_is_own(int instance, const struct svip_host *, const char **why);

/*
 * Masters on different hosts may use the same port, so that several instances have the same local
 * Redis. It belongs to the one for which Sentinel lists it.
 */
enum redis_owner { REDIS_THIS_MASTER, REDIS_OTHER_MASTER, REDIS_OWNER_UNKNOWN };
enum redis_owner redis_owner(int instance);

/*
 * Returns true if the host is a DNS name that must be resolved to tell whether it is the local
 * Redis. That is not needed if `announce` is set.
 */
bool redis_goes_by_name(int instance, const struct svip_host *);

/*
 * Checks a host name against its last DNS lookup, and records any problem for `svipctl status`.
 * Returns true if all its addresses are on this host, and one of them is the local Redis'. Never
 * waits.
 */
bool redis_name_is_own(int instance, const struct svip_host *, enum name_fault *);

/* Records the host name's current problem for `svipctl status`; NAME_FINE clears it. */
void redis_note_name(int instance, const struct svip_host *, enum name_fault);

#endif
