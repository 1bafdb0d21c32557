/* SPDX-License-Identifier: BSD-2-Clause */
/* Holds, drops and announces an instance's virtual addresses as the core decides, and records for a
 * successor on this host what is held. */
#ifndef NODE_ADDRESSES_H
#define NODE_ADDRESSES_H

#include <svip/types.h>

/* Opens the netlink and packet sockets. 0; or -errno, and *what names the one that failed. */
int addresses_open(const char **what);

/* Joins the heartbeats' multicast group on the link that has this node's own address now. */
void addresses_rejoin(void);

void addresses_hold(int instance, svip_ms until);
void addresses_drop(int instance);

/* Starts a burst of announcements, if this node holds. */
void addresses_announce(int instance);

/* Listens for other hosts with these addresses while this node holds them, and while it has yielded
 * to one. */
void addresses_watch(int instance);

/*
 * The kernel may count slowly, so it is told a shorter lifetime than the lease has
 * (clock_kernel_span()). Whenever half of what was left has passed without a renewal,
 * addresses_renew() tells it the rest, so that the addresses stay until the lease really ends.
 * addresses_due(): when that is next.
 */
svip_ms addresses_due(void);
void addresses_renew(svip_ms now);

/* With each heartbeat: chooses how addresses are marked in the kernel. As long as some node may run
 * 0.1.0, they are marked as that version understands it. */
void addresses_choose_mark(void);

#endif
