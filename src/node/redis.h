/* SPDX-License-Identifier: BSD-2-Clause */
/* An instance's Redis on this host: which one it is, and requests to it. */
#ifndef NODE_REDIS_H
#define NODE_REDIS_H

#include <svip/types.h>

#include "ipc/slot.h"

/*
 * Is this endpoint, as Sentinel knows it, this node's Redis? No address may be taken for that on
 * two nodes. So a loopback address doesn't count, nor one on an interface that may be the same on
 * every host (docker0, virbr0): only those on the interface of this node's own address, or of the
 * virtual ones. A virtual address never counts: that would be following one's own tail. *why: what
 * is wrong with such an address, for people; else NULL. A host name is judged by
 * redis_name_is_own().
 */
bool redis_is_own(int instance, const struct svip_host *, const char **why);

/* Tells whether the host is a name that this node has to look up: `announce` is not set. */
bool redis_goes_by_name(int instance, const struct svip_host *);

/* Judges such a name by its last lookup, and notes a fault for `svipctl status`. Returns true if all
 * its addresses are on this host, and one of them is the local Redis'. Never waits. */
bool redis_name_is_own(int instance, const struct svip_host *, enum name_fault *);

/* Notes that the name has this fault now, or none. */
void redis_note_name(int instance, const struct svip_host *, enum name_fault);

/* If `hold-writes` is on, clients' writes wait for so long at most; 0 or less: the core no longer
 * needs them to wait. */
void redis_hold_writes(int instance, svip_ms ms);

/* Clients' writes go on, unless the core or a handover still needs them to wait. */
void redis_give_writes_back(int instance);

/* With `expedite-failover` svipd tries often to connect to a local Redis that it has lost: while
 * this node holds, and after it has let go because that Redis was gone, until the Sentinels name
 * another master. */
void redis_eager(int instance);

/* After a change of state: resumes writes if that was put off until the addresses are released. */
void redis_resume_if_due(int instance);

#endif
