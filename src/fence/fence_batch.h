/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Updates to the fence by transactions of nftables, for kernels where packets can't carry them
 * (fence_packet.h). Each may have to wait for another program's transaction. They are dated, too:
 * the last thing that an update does is to remove a token, which has a time-out. If that has run
 * out, the whole update fails.
 */
#ifndef FENCE_FENCE_BATCH_H
#define FENCE_FENCE_BATCH_H

#include "nft_socket.h"

/* The addresses of one instance. */
struct fence_instance {
	bool used;
	const char *interface; /* the caller's, as are the addresses */
	const struct svip_addr *addr;
	int n;
	uint16_t port, port_to; /* fence_port() */
	svip_ms until;          /* as requested last */
	/* by packets: until then the kernel lets them through, unless its clock is slewed */
	svip_ms sure_until;
	uint32_t timeout_ms; /* for fence_packet_open() */
	svip_ms ends;        /* when its elements run out; FENCE_UNKNOWN: look */
};

#define FENCE_UNKNOWN SVIP_NEVER

struct fence_batch {
	struct nft_socket *talk;
	const char *name;
	bool arp;    /* updates go to the ARP table, too */
	bool egress; /* there is a netdev table */
	uint32_t token;
};

/* Asks the kernel until when the instance is open. Shuts it if only a part of it is. 0 or
 * -errno. */
int fence_batch_look(struct fence_batch *, struct fence_instance *);

/* Lets n instances through, each until its time, in one transaction. renew: they must still be let
 * through, else -ENOENT; without it they must not be, else -EEXIST. -ETIME: the time is over, or
 * nearly. 0 or -errno: nothing has changed. */
int fence_batch_open(
    struct fence_batch *, struct fence_instance *const *, const svip_ms *until, int n, bool renew);

/* Shuts these. 0 or -errno. */
int fence_batch_shut(struct fence_batch *, struct fence_instance *const *, int n);

#endif
