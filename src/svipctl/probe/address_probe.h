/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Asks Ethernet links who has an address, with ARP, neighbour discovery and ICMP echo. Needs
 * CAP_NET_RAW; address_resolve.h does without. Decides nothing.
 */
#ifndef PROBE_ADDRESS_PROBE_H
#define PROBE_ADDRESS_PROBE_H

#include "wire/arp_nd.h"

/* A host with several interfaces on one link answers with each of them. */
enum { ADDRESS_PROBE_ANSWERS_MAX = 8 };

/* One question on one link, and its answers. */
struct address_probe {
	int ifindex;
	struct svip_addr target;
	uint8_t frame[ARP_ND_LEN_MAX];
	size_t len;
	bool is_echo; /* only an echo reply answers it, and that answers nothing else */

	int error; /* an errno if the question could not be asked, and otherwise 0 */
	int n_answers;
	uint8_t answer[ADDRESS_PROBE_ANSWERS_MAX][ARP_ND_MAC_LEN]; /* different MAC addresses */
};

/*
 * Opens the packet sockets, unless they are open. Returns false if it cannot. They stay usable
 * after the process has given up its privileges.
 */
bool address_probe_open(void);

/* Sends each frame several times, and collects the answers for about wait_ms. */
void address_probe_run(struct address_probe *, int n, int wait_ms);

bool address_probe_has_answer(const struct address_probe *, const uint8_t mac[ARP_ND_MAC_LEN]);

#endif
