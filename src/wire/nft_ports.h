/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * The nftables rules that refuse new TCP connections to a held virtual address, except at its open
 * ports. They need no connection tracking. They are in the fence's inet table, whose rules every
 * release deletes at its start, so a release that lacks them leaves all ports open.
 */
#ifndef WIRE_NFT_PORTS_H
#define WIRE_NFT_PORTS_H

#include <svip/ports.h>

#include "nft_msg.h"

/* The addresses of one instance, and the ports that are open at each of them. */
struct nft_ports {
	const struct svip_addr *addr;
	int n;
	const struct svip_ports *open;
};

/*
 * Adds the sets and rules to NFT_INET, after nft_put_fence(). A connection attempt at a closed port
 * gets a reset (Linux 5.9) or, with `drop`, no answer, so that its client tries again.
 */
void nft_ports_put(struct nft_batch *, const struct nft_ports *, int n, bool drop);

#endif
