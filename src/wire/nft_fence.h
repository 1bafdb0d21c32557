/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The nftables rules ("the fence") that drop traffic for a virtual address unless its lease is
 * valid. They use nftables' own timeouts. BPF would need more privileges and is invisible to nft,
 * and ipset counts whole seconds. Each update has its own timeout, because a fixed one would
 * outlast the lease.
 */
#ifndef WIRE_NFT_FENCE_H
#define WIRE_NFT_FENCE_H

#include "nft_msg.h"

/*
 * Adds the fence's rules to the current table. Call it after nft_put_sets() and nft_put() with
 * NFT_MSG_DELRULE. `device` is only for NFT_NETDEV, which needs a call for each device.
 */
void nft_put_fence(struct nft_batch *, const char *device);

/*
 * Adds rules to NFT_ARP instead of nft_put_fence(), for when the fence is updated by packets
 * (fence_cmd.h), which never pass that table. On the n interfaces in `index` the rules let all ARP
 * pass, because NFT_NETDEV filters there. On other interfaces the kernel never answers for a
 * virtual address, held or not.
 */
void nft_put_arp_elsewhere(struct nft_batch *, const uint32_t *index, int n);

/*
 * The firewall mark of svipd's TCP probes (arp_nd_tcp_probe()), which exempts them from connection
 * tracking.
 */
enum { NFT_MARK_PROBE = 0x53560100 };

/*
 * Adds rules to NFT_INET, after nft_put_fence(), for connections that go through DNAT, such as to a
 * container's published port. They turn on conntrack for the whole network namespace, so use them
 * only where it is already on.
 */
void nft_put_translated(struct nft_batch *);

/*
 * Add rules to NFT_INET that forward TCP for `port`, at any address of this host, to port `to` at
 * the first virtual address of that family. The connection is reset unless that address is allowed.
 * Call nft_put_port_chains() once, before the first port. These rules turn conntrack on.
 */
void nft_put_port_chains(struct nft_batch *);
void nft_put_port(struct nft_batch *, uint16_t port, const struct svip_addr *, int n, uint16_t to);

/*
 * Adds rules to NFT_INET that reset established TCP connections to a blocked address. `index` lists
 * the n interfaces of the virtual addresses.
 */
void nft_put_resets(struct nft_batch *, const uint32_t *index, int n);

#endif
