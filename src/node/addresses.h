/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Adds, removes and announces an instance's virtual addresses as the core decides, and records the
 * lease for the next svipd process on this host.
 */
#ifndef NODE_ADDRESSES_H
#define NODE_ADDRESSES_H

#include <svip/types.h>

/*
 * Opens the netlink and packet sockets. Returns 0, or -errno with *what naming the part that
 * failed.
 */
int addresses_open(const char **what);

/* Joins the heartbeats' multicast group on the link that has this node's own address now. */
void addresses_rejoin(void);

void addresses_hold(int instance, svip_ms until);
void addresses_drop(int instance);

/* Starts a burst of announcements, if this node holds. */
void addresses_announce(int instance);

/*
 * Starts or stops conflict detection. It runs while this node holds the addresses, and while it has
 * yielded them to a conflicting host.
 */
void addresses_watch(int instance);

/*
 * The kernel's clock may run slow, so it is given a shorter lifetime than the lease
 * (clock_kernel_span()). Whenever half of the remaining time has passed without a renewal,
 * addresses_renew() passes it the rest, so that the addresses stay until the lease really ends.
 * addresses_due() returns when that is next needed.
 */
svip_ms addresses_due(void);
void addresses_renew(svip_ms now);

/* With each heartbeat: chooses how addresses are marked in the kernel. As long as some node may run
 * 0.1.0, they are marked as that version understands it. */
void addresses_choose_mark(void);

#endif
