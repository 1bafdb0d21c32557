/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * `svipctl check-vip`: says whether another machine uses an address, for a svipd.conf that is
 * written by hand or by another tool. Needs no daemon, and changes nothing.
 */
#include "commands.h"

#include <err.h>
#include <stdio.h>
#include <string.h>

#include "svipctl/probe/address_use.h"

enum { UNKNOWN = 3 };

static struct svip_addr
parse_address(const char *text)
{
	struct svip_addr addr;

	if (!svip_addr_parse(text, &addr))
		errx(USAGE,
		    "check-vip: \"%s\" is not an IP address: give the interface first, as in eth0 10.0.0.50",
		    text);
	return addr;
}

int
check_vip(const struct given *g)
{
	struct address_use use = { .addr = parse_address(g->arg[1]) };
	struct svip_addr node[SVIP_NODES_MAX];
	int n_nodes = 0;

	if (strlen(g->arg[0]) >= sizeof(use.interface))
		errx(
		    USAGE, "check-vip: \"%s\" is too long for the name of an interface", g->arg[0]);
	strcpy(use.interface, g->arg[0]);
	for (int i = 2; i < g->n; i++)
		node[n_nodes++] = parse_address(g->arg[i]);
	address_use_check(&use, 1, node, n_nodes);
	puts(address_use_describe(&use));
	if (use.verdict == ADDRESS_UNKNOWN)
		return UNKNOWN;
	return use.verdict == ADDRESS_FOREIGN ? FAILED : DONE;
}
