/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends "tickle" ACKs, which make clients of the previous holder drop their connections. A client
 * answers a tickle with an ACK that has the connection's real sequence numbers. This host does not
 * know the connection, so its kernel replies with a reset that the client accepts (RFC 9293
 * sections 3.10.7.4 and 3.10.7.1). Does not decide who gets one, and never blocks.
 */
#ifndef VIP_TICKLE_H
#define VIP_TICKLE_H

#include "wire/arp_nd.h"
#include "wire/conn_list.h"

struct tickle {
	struct conn conn;
	unsigned variant; /* passed to arp_nd_tickle() */
};

/*
 * Sends a tickle ACK to the connection's client, from the server's address and port, routed like
 * the server's own packets. ifindex is used for a link-local client. vrf is that interface's VRF,
 * or 0. Returns 0 or -errno.
 */
int tickle_send(const struct tickle *, int ifindex, int vrf);

#endif
