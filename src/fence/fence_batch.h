/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Updates the fence by nftables transactions, where packets cannot be used (fence_packet.h). Each
 * may have to wait for another program's transaction. These updates expire, too: the last step of
 * each removes a token that has a timeout. If the token has expired, the whole update fails.
 */
#ifndef FENCE_FENCE_BATCH_H
#define FENCE_FENCE_BATCH_H

#include "nft_socket.h"

/* The addresses of one instance. */
struct fence_instance {
	bool used;
	const char *interface; /* owned by the caller, like the addresses */
	const struct svip_addr *addr;
	int n;
	uint16_t port, port_to; /* fence_port() */
	svip_ms until;          /* as requested last */
	/* with updates by packets: allowed until then, unless the kernel's clock is slewed */
	svip_ms sure_until;
	uint32_t timeout_ms; /* for fence_packet_open() */
	svip_ms ends;        /* when its elements expire; FENCE_UNKNOWN: ask the kernel */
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
 * Sets `ends` from the kernel's sets. If only part of the instance is allowed, it blocks all of it.
 * Returns 0 or -errno.
 */
int fence_batch_look(struct fence_batch *, struct fence_instance *);

/*
 * Allows n instances, each until its own time, in one transaction. Returns 0 or -errno. With
 * `renew` they must still be allowed, or it returns -ENOENT. Without it they must not be, or it
 * returns -EEXIST. It returns -ETIME if a time has passed, or nearly.
 */
int fence_batch_open(
    struct fence_batch *, struct fence_instance *const *, const svip_ms *until, int n, bool renew);

/* Blocks these instances. Returns 0 or -errno. */
int fence_batch_shut(struct fence_batch *, struct fence_instance *const *, int n);

#endif
