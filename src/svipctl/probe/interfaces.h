/* SPDX-License-Identifier: BSD-2-Clause */
/* This host's interfaces and their addresses, as they were when a command first asked. */
#ifndef PROBE_INTERFACES_H
#define PROBE_INTERFACES_H

#include <net/if.h>

#include "wire/arp_nd.h"

struct interface {
	char name[IFNAMSIZ];
	int index;
	unsigned flags; /* IFF_* */
	bool is_ethernet;
	uint8_t mac[ARP_ND_MAC_LEN];
};

struct interface_address {
	char interface[IFNAMSIZ];
	struct svip_addr addr, mask;
};

struct interfaces {
	struct interface *interface;
	struct interface_address *address;
	int n_interfaces, n_addresses;
};

/* Both lists are empty if the kernel does not tell them. */
const struct interfaces *interfaces_get(void);

/* Returns the interface with that name, or NULL. */
const struct interface *interfaces_find(const char *name);

/* Returns true if this host has exactly that address. */
bool interfaces_have_address(const struct svip_addr *);

/* Returns an own address in the same subnet, or NULL. An empty name means any interface. */
const struct interface_address *interfaces_find_subnet(
    const struct svip_addr *, const char *interface);

#endif
