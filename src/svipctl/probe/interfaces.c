/* SPDX-License-Identifier: BSD-2-Clause */
#include "interfaces.h"

#include <err.h>
#include <ifaddrs.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An IPv4 address may have a label, such as eth0:1, in place of its interface's name. */
static void
copy_name(char name[IFNAMSIZ], const struct ifaddrs *a)
{
	snprintf(name, IFNAMSIZ, "%.*s", (int)strcspn(a->ifa_name, ":"), a->ifa_name);
}

static void
add_interface(struct interfaces *all, const struct ifaddrs *a)
{
	const struct sockaddr_ll *link = (const void *)a->ifa_addr;
	struct interface *to = &all->interface[all->n_interfaces++];

	copy_name(to->name, a);
	to->index = link->sll_ifindex;
	to->flags = a->ifa_flags;
	to->is_ethernet = link->sll_hatype == ARPHRD_ETHER;
	memcpy(to->mac, link->sll_addr, sizeof(to->mac));
}

static void
add_address(struct interfaces *all, const struct ifaddrs *a)
{
	struct interface_address *to = &all->address[all->n_addresses];

	copy_name(to->interface, a);
	if (a->ifa_netmask != NULL && svip_addr_from(a->ifa_addr, &to->addr) &&
	    svip_addr_from(a->ifa_netmask, &to->mask))
		all->n_addresses++;
}

const struct interfaces *
interfaces_get(void)
{
	static struct interfaces all;
	struct ifaddrs *list;
	size_t room = 1;

	if (all.address != NULL || getifaddrs(&list) == -1)
		return &all;
	for (const struct ifaddrs *a = list; a != NULL; a = a->ifa_next)
		room++;
	all.interface = calloc(room, sizeof(*all.interface));
	all.address = calloc(room, sizeof(*all.address));
	if (all.interface == NULL || all.address == NULL)
		err(EXIT_FAILURE, NULL);
	for (const struct ifaddrs *a = list; a != NULL; a = a->ifa_next) {
		if (a->ifa_addr == NULL)
			continue;
		if (a->ifa_addr->sa_family == AF_PACKET)
			add_interface(&all, a);
		else
			add_address(&all, a);
	}
	freeifaddrs(list);
	return &all;
}

const struct interface *
interfaces_find(const char *name)
{
	const struct interfaces *all = interfaces_get();

	for (int i = 0; i < all->n_interfaces; i++) {
		if (strcmp(all->interface[i].name, name) == 0)
			return &all->interface[i];
	}
	return NULL;
}

bool
interfaces_have_address(const struct svip_addr *addr)
{
	const struct interfaces *all = interfaces_get();

	for (int i = 0; i < all->n_addresses; i++) {
		if (svip_addr_same(&all->address[i].addr, addr))
			return true;
	}
	return false;
}

const struct interface_address *
interfaces_find_subnet(const struct svip_addr *addr, const char *interface)
{
	const struct interfaces *all = interfaces_get();

	for (int i = 0; i < all->n_addresses; i++) {
		const struct interface_address *own = &all->address[i];

		if ((interface[0] == '\0' || strcmp(own->interface, interface) == 0) &&
		    svip_addr_beside(addr, &own->addr, &own->mask))
			return own;
	}
	return NULL;
}
