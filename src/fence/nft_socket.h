/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A netlink socket for nftables. The kernel executes transactions inside send(), one at a time per
 * network namespace, so one may wait seconds for another program's. Queries never wait.
 */
#ifndef FENCE_NFT_SOCKET_H
#define FENCE_NFT_SOCKET_H

#include "wire/nft_msg.h"

struct nft_buffers {
	char in[65536];
	char out[NFT_BATCH_MAX];
};

struct nft_socket {
	int fd; /* below 0: not open */
	uint32_t seq;
	uint32_t commits; /* how many transactions on this socket have succeeded */
	/* index of the message at which the last transaction failed; its opening message is 0 */
	uint32_t refused;
	struct nft_batch batch;
	struct nft_buffers *buf;
};

/*
 * Initialiser for a struct nft_socket at file scope. The buffers are a separate, all-zero object,
 * so that they go into .bss.
 */
#define NFT_SOCKET_CLOSED                                                                          \
	{                                                                                          \
		.fd = -1, .buf = &(struct nft_buffers)                                             \
		{                                                                                  \
			.in = ""                                                                   \
		}                                                                                  \
	}

int nft_socket_open(struct nft_socket *); /* 0 or -errno */
void nft_socket_close(struct nft_socket *);

/*
 * nft_socket_begin() starts a transaction on the tables with this name. Start no other transaction
 * or query before the commit, because they share a buffer. nft_socket_commit() executes all of it
 * or nothing, and returns 0 or -errno.
 */
struct nft_batch *nft_socket_begin(struct nft_socket *, const char *name);
int nft_socket_commit(struct nft_socket *);

/*
 * Sets *left to how long the address is still allowed, or to -1 if it is not. Returns 0 or -errno.
 */
int nft_socket_left(
    struct nft_socket *, enum nft_table, const char *name, const struct svip_addr *, svip_ms *left);

/*
 * Reads the ruleset's generation, which every program's transaction increments. Returns 0 or
 * -errno.
 */
int nft_socket_generation(struct nft_socket *, uint32_t *);

/*
 * nft_socket_tables() calls each() for every table of a family. nft_socket_fenced() calls it for a
 * table's fenced IPv4 or IPv6 addresses. Both return 0, or -errno if the list may be incomplete.
 */
int nft_socket_tables(struct nft_socket *, enum nft_table,
    void (*each)(void *ctx, const struct nft_info *), void *ctx);
int nft_socket_fenced(struct nft_socket *, enum nft_table, const char *name, int family,
    void (*each)(void *ctx, const struct nft_info *), void *ctx);

/*
 * Computes a fingerprint of the tables' rules, fenced addresses and open ports. Returns 0,
 * -EAGAIN if they changed during the read, or another -errno.
 */
int nft_socket_print(struct nft_socket *, const char *name, uint64_t *);

#endif
