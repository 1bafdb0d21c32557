/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Messages of connection tracking: which TCP connections have a translated destination? No I/O.
 * Source: net/netfilter/nf_conntrack_netlink.c in the kernel.
 */
#ifndef WIRE_CT_MSG_H
#define WIRE_CT_MSG_H

#include <svip/types.h>

enum { CT_DUMP_MAX = 32 }; /* bytes of a question */

/* Asks for connections with a translated destination. A kernel before 5.15 lists all there are;
 * ct_parse() gives the others as CT_OTHER. Returns the length. */
size_t ct_put_dump(void *out, uint32_t seq);

struct ct_end {
	struct svip_addr addr;
	uint16_t port; /* host byte order */
};

enum ct_kind { CT_OTHER, CT_TRANSLATED, CT_DONE };

struct ct_info {
	enum ct_kind kind;
	uint32_t seq;
	int error; /* CT_DONE, the last answer to a question: 0 or a positive errno */
	/* CT_TRANSLATED: a TCP connection that hasn't ended */
	struct svip_addr to; /* the address that the client connected to */
	struct ct_end server,
	    client; /* as the server sees both: translated, and the client perhaps masqueraded */
};

/* Calls each() for every message. Returns false if the buffer is malformed. */
bool ct_parse(
    const void *in, size_t len, void (*each)(void *ctx, const struct ct_info *), void *ctx);

#endif
