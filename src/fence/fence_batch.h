/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Updates the fence by nftables transactions, where packets cannot be used (fence_packet.h). Each
 * may have to wait for another program's transaction. A delayed update has no effect: the last step
 * of each removes a token, which is a set element with a short timeout that was added just before.
 * If the token has expired, the whole update fails.
 */
#ifndef FENCE_FENCE_BATCH_H
#define FENCE_FENCE_BATCH_H

#include <svip/ports.h>

#include "nft_socket.h"

/* The addresses of one instance. */
struct fence_instance {
	bool used;
	const char *interface; /* owned by the caller, like the addresses */
	const struct svip_addr *addr;
	int n;
	uint16_t port, port_to;              /* set by fence_forward_port() */
	const struct svip_ports *open_ports; /* set by fence_open_ports(); NULL: all */
	svip_ms until;                       /* the end of the hold, as last requested */
	/*
	 * With updates by packets: the addresses are certainly allowed until then, unless the
	 * kernel's clock is slewed.
	 */
	svip_ms sure_until;
	uint32_t timeout_ms; /* state that fence_packet_open() keeps between calls */
	svip_ms ends; /* when the addresses' set elements expire; FENCE_UNKNOWN: ask the kernel */
};

#define FENCE_UNKNOWN SVIP_NEVER

struct fence_batch {
	struct nft_socket *talk;
	const char *name;
	bool arp;    /* updates go to the ARP table, too */
	bool egress; /* there is a netdev table */
	uint32_t token;
};

/*
 * Reads from the kernel's sets until when the instance's addresses are allowed, and stores that in
 * `ends`. If only some of them are allowed, it blocks them all. Returns 0 or -errno.
 */
int fence_batch_look(struct fence_batch *, struct fence_instance *);

/*
 * Allows n instances, each until its own time, in one transaction. Returns 0 or -errno. With
 * `renew` they must still be allowed, or it returns -ENOENT. Without it they must not be, or it
 * returns -EEXIST. It returns -ETIME if one of the times in `until` has passed, or is about to.
 */
int fence_batch_open(
    struct fence_batch *, struct fence_instance *const *, const svip_ms *until, int n, bool renew);

/* Blocks these instances. Returns 0 or -errno. */
int fence_batch_shut(struct fence_batch *, struct fence_instance *const *, int n);

#endif
