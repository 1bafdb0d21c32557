/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Checks whether interfaces and virtual addresses fit this host as it is now. Only warns, because
 * the host's network setup may change.
 */
#include <ifaddrs.h>
#include <limits.h>
#include <net/if.h>
#include <string.h>
#include <unistd.h>

#include "conf_in.h"
#include "os/sysctl.h"

/* Warns if the interface is a port of a bridge or bond: such a port receives no IP traffic. */
static void
check_port(struct conf_loader *l, const struct conf_value *v, const char *device)
{
	char master[PATH_MAX] = "";
	const char *name;

	if (access(text_of("/sys/class/net/%s/brport", device), F_OK) != 0 &&
	    access(text_of("/sys/class/net/%s/bonding_slave", device), F_OK) != 0)
		return;
	if (readlink(text_of("/sys/class/net/%s/master", device), master, sizeof(master) - 1) <= 0)
		return;
	name = strrchr(master, '/') != NULL ? strrchr(master, '/') + 1 : master;
	conf_say(l, CONF_WARNING, v->at,
	    "\"%s\" is a port of %.15s and does not receive IP traffic itself: write interface = \"%.15s\"",
	    v->text, name, name);
}

/* Returns true if `a` is in the subnet of the interface address i. */
static bool
is_in(const struct svip_addr *a, const struct ifaddrs *i)
{
	struct svip_addr own, mask;

	/* Skip /32 and /128 addresses, because no other address is in their subnet. */
	return i->ifa_addr != NULL && i->ifa_netmask != NULL && svip_addr_from(i->ifa_addr, &own) &&
	       svip_addr_from(i->ifa_netmask, &mask) &&
	       mask.bytes[svip_addr_len(&mask) - 1] != 0xff && svip_addr_beside(a, &own, &mask);
}

/*
 * Warns if a virtual address is in the subnet of another interface, or needs IPv6 where that is
 * disabled. An address in no local subnet is fine: it may be routed to this host.
 */
static void
check_network(struct conf_loader *l, const struct conf_value *v, const char *interface,
    const char *device, const struct ifaddrs *all)
{
	const char *other = NULL;
	struct svip_addr a;

	if (!svip_addr_parse(v->text, &a))
		return;
	if (a.family == 6 && sysctl_ipv6_disabled(device))
		conf_say(l, CONF_WATCHED, v->at,
		    "\"%s\" can't be added while IPv6 is disabled on %s: set its sysctl disable_ipv6 to 0",
		    v->text, device);
	for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
		if (!is_in(&a, i))
			continue;
		/* Compare indexes, because an interface may have several names. */
		if (if_nametoindex(i->ifa_name) == if_nametoindex(interface))
			return;
		other = i->ifa_name;
	}
	if (other != NULL)
		conf_say(l, CONF_WATCHED, v->at,
		    "\"%s\" is in the subnet of %s, but its interface is \"%s\": unless a route leads to it there, write interface = \"%s\"",
		    v->text, other, interface, other);
}

void
conf_iface_check(struct conf_loader *l)
{
	struct ifaddrs *all = NULL;

	if (l->host == NULL || (l->host->may_wait && getifaddrs(&all) != 0))
		return;
	for (const struct conf_block *b = l->vip; b != NULL; b = b->next) {
		const struct conf_value *interface = conf_one(b, "interface");
		const struct conf_entry *e = conf_get(b, "address");
		char device[IF_NAMESIZE]; /* the primary name: /proc and /sys know no altname */

		if (interface == NULL ||
		    if_indextoname(if_nametoindex(interface->text), device) == NULL)
			continue;
		check_port(l, interface, device);
		for (int i = 0; e != NULL && i < e->n; i++)
			check_network(l, &e->value[i], interface->text, device, all);
	}
	if (all != NULL)
		freeifaddrs(all);
}
