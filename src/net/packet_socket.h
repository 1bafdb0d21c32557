/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A packet socket that receives the frames of one protocol that pass a kernel filter, on all
 * interfaces. Bound to a protocol, it does not see what this host sends, and costs other traffic
 * nothing. Binding it to one interface as well would make the kernel copy each IP packet there
 * (deliver_ptype_list_skb(), skb_share_check()).
 *
 * Frames for other hosts are dropped. That includes frames of a VLAN in which this host has no
 * interface: they arrive untagged and marked as for another host (__netif_receive_skb_core() in
 * net/core/dev.c). The same address in such a VLAN is another host's.
 *
 * Unbinding or closing a socket takes an RCU grace period of about 10 ms (packet_release(),
 * synchronize_net()). So an unused socket stays open, with a filter that accepts nothing.
 */
#ifndef NET_PACKET_SOCKET_H
#define NET_PACKET_SOCKET_H

#include <ev.h>
#include <linux/filter.h>

#include "wire/arp_nd.h"

enum { PACKET_SOCKET_READ = ARP_ND_SYN_READ }; /* bytes read of each frame; no caller needs more */

struct packet_socket {
	struct ev_loop *loop;
	void (*heard)(int ifindex, const uint8_t *frame, size_t len);
	uint16_t protocol; /* ETH_P_* */
	int fd;            /* -1: not opened yet */
	bool hears;        /* its filter accepts some frames */
	ev_io io;
};

void packet_socket_init(struct packet_socket *, struct ev_loop *, uint16_t protocol,
    void (*heard)(int ifindex, const uint8_t *frame, size_t len));

/* Installs this filter, opening the socket if needed. Returns 0 or -errno. */
int packet_socket_hear(struct packet_socket *, const struct sock_filter *, size_t n);
void packet_socket_shut(struct packet_socket *);

/*
 * Sends a frame; call it only after packet_socket_hear(). Returns 0 or -errno. A missing or down
 * interface gives 0, because netlink reports that. `protocol` is what this host's kernel takes the
 * frame for, and does not change the frame.
 */
int packet_socket_send(
    const struct packet_socket *, int ifindex, uint16_t protocol, const uint8_t *frame, size_t len);

#endif
