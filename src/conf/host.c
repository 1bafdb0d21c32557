/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lists this host's addresses with getifaddrs(), only for loading a configuration. The running
 * daemon tracks them through netlink instead.
 */
#include "conf.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <unistd.h>

#include "util/text.h"

enum {
	HOST_ADDRESSES_MAX = 32768,
	LIST_MAX = 200 /* size of the list of addresses in host_advice() */
};

struct settings *
host_load(const char *file, const struct settings *known, struct conf_report *report)
{
	static struct svip_addr address[HOST_ADDRESSES_MAX];
	struct conf_host host = { .address = address, .may_wait = true, .known = known };
	struct ifaddrs *all = NULL;

	if (getifaddrs(&all) == 0) {
		for (const struct ifaddrs *i = all;
		     i != NULL && host.n_addresses < HOST_ADDRESSES_MAX; i = i->ifa_next)
			host.n_addresses += i->ifa_addr != NULL &&
			                    svip_addr_from(i->ifa_addr, &address[host.n_addresses]);
		freeifaddrs(all);
	}
	return conf_load(file, &host, report);
}

const char *
host_advice(const struct settings *set)
{
	char list[LIST_MAX];
	struct svip_addr own, mask, best = { .family = 0 };
	struct ifaddrs *all = NULL;
	size_t len = 0;

	if (getifaddrs(&all) != 0)
		return "";
	for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
		if (i->ifa_addr == NULL || i->ifa_netmask == NULL ||
		    (i->ifa_flags & IFF_LOOPBACK) != 0 || !svip_addr_from(i->ifa_addr, &own) ||
		    !svip_addr_from(i->ifa_netmask, &mask) || own.family != set->node[0].family)
			continue;
		for (int n = 0; n < set->n_nodes && best.family == 0; n++) {
			if (svip_addr_beside(&set->node[n], &own, &mask))
				best = own;
		}
		if (len < LIST_MAX)
			len += (size_t)snprintf(list + len, LIST_MAX - len, "%s%s",
			    len > 0 ? ", " : "this host has ", text_addr(&own));
	}
	freeifaddrs(all);
	if (len == 0)
		return "this host has no address yet";
	if (best.family == 0)
		return text_of("%s", list);
	return text_of(
	    "%s; if it is a new node, add \"%s\" to `nodes`, run on an active node: svipctl config apply FILE --absent-ok %s; then copy FILE here",
	    list, text_addr(&best), text_addr(&best));
}

void
host_guess_server(void)
{
	if (access("/usr/bin/valkey-cli", X_OK) == 0 && access("/usr/bin/redis-cli", X_OK) != 0)
		markup_set_server(MARKUP_VALKEY, MARKUP_INSTALLED);
}
