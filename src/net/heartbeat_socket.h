/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Opens and configures the heartbeats' UDP sockets. Also used to check whether their port is free.
 */
#ifndef NET_HEARTBEAT_SOCKET_H
#define NET_HEARTBEAT_SOCKET_H

#include <svip/types.h>

#include <sys/socket.h>

/*
 * Opens a non-blocking socket of the family (4 or 6), bound to the port on all addresses, which
 * multicast requires. It sends with TTL 255 and class CS6, and reports the TTL of received
 * datagrams. It receives only the groups that it joins, and not its own datagrams. Returns it, or
 * -errno.
 */
int heartbeat_socket_open(int family, uint16_t port);

/*
 * Joins (MCAST_JOIN_GROUP) or leaves (MCAST_LEAVE_GROUP) a group on this interface. It may wait for
 * the kernel's lock (rtnl.h), as may closing a socket that has joined. Returns 0 or -errno.
 */
int heartbeat_socket_group(int fd, int what, const struct svip_addr *group, int ifindex);

/*
 * Makes the kernel drop datagrams that come from none of these addresses, which must be of the
 * socket's family. n = 0 removes the filter. Returns 0 or -errno.
 */
int heartbeat_socket_only(int fd, const struct svip_addr *from, int n);

/* Room for the control messages of a datagram, sent or received. */
union heartbeat_socket_control {
	struct cmsghdr align;
	uint8_t bytes[64];
};

/*
 * Sets the source address and outgoing interface (0: the kernel's choice) of a message. Its
 * msg_control must point to a union heartbeat_socket_control.
 */
void heartbeat_socket_source(struct msghdr *, const struct svip_addr *from, int ifindex);

/* Returns a received message's TTL or hop limit, or -1. Sets *group if it came by multicast. */
int heartbeat_socket_ttl(struct msghdr *, bool *group);

#endif
