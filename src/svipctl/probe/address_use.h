/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds out whether another machine uses an address that is about to become a VIP, because svipd
 * would take that machine's clients. All commands that introduce a VIP use this check.
 */
#ifndef PROBE_ADDRESS_USE_H
#define PROBE_ADDRESS_USE_H

#include <net/if.h>

#include "wire/arp_nd.h"

enum address_verdict {
	ADDRESS_USABLE, /* nobody answers for it, or only nodes do */
	ADDRESS_UNKNOWN,
	ADDRESS_FOREIGN,
};

struct address_use {
	struct svip_addr addr;
	/* Where the VIP will be. If it is empty, the check enters the interface in that subnet. */
	char interface[IFNAMSIZ];

	/* The result of the check. */
	enum address_verdict verdict;
	uint8_t mac[ARP_ND_MAC_LEN]; /* with ADDRESS_FOREIGN: the other machine's */
	const char *obstacle;        /* with ADDRESS_UNKNOWN: the reason, as a constant */
};

/* Checks n addresses at once, which takes about 2 s. `node` lists the nodes' own addresses. */
void address_use_check(struct address_use *, int n, const struct svip_addr *node, int n_nodes);

/* Returns one sentence with the result (text_of()). */
const char *address_use_describe(const struct address_use *);

/*
 * Checks the addresses, and warns of each whose use is unknown. Returns the refusal of the first
 * foreign one, which names the option that overrides it (text_of()), or NULL.
 */
const char *address_use_find_refusal(
    struct address_use *, int n, const struct svip_addr *node, int n_nodes);

#endif
