/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds and parses conntrack messages, to find the TCP connections that go through DNAT. No I/O.
 * Source: net/netfilter/nf_conntrack_netlink.c in the kernel.
 */
#ifndef WIRE_CT_MSG_H
#define WIRE_CT_MSG_H

#include <svip/types.h>

enum { CT_DUMP_MAX = 32 }; /* the most bytes that ct_put_dump() writes */

/*
 * Builds a request to dump the connections that go through DNAT, and returns its length. A kernel
 * before 5.15 dumps all connections; ct_parse() reports the others as CT_OTHER.
 */
size_t ct_put_dump(void *out, uint32_t seq);

struct ct_end {
	struct svip_addr addr;
	uint16_t port; /* host byte order */
};

enum ct_kind { CT_OTHER, CT_TRANSLATED, CT_DONE };

struct ct_info {
	enum ct_kind kind;
	uint32_t seq;
	int error; /* for CT_DONE, which ends a dump: 0 or a positive errno */
	/* The rest is for CT_TRANSLATED, an open TCP connection that goes through DNAT. */
	struct svip_addr to; /* the address that the client connected to */
	uint16_t to_port;
	/*
	 * Both ends as the server sees them: after DNAT, and with the client perhaps masqueraded.
	 */
	struct ct_end server, client;
};

/* Calls each() for every message. Returns false if the buffer is malformed. */
bool ct_parse(
    const void *in, size_t len, void (*each)(void *ctx, const struct ct_info *), void *ctx);

#endif
