/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds the host's routes that depend on a virtual address, for `svipctl check`. */
#ifndef DIAGNOSIS_ROUTES_H
#define DIAGNOSIS_ROUTES_H

#include <svip/settings.h>

enum { ROUTES_AT_RISK_MAX = 16 };

/*
 * A route that the kernel deletes when the instance's VIP is released, and that svipd would not
 * restore.
 */
struct routes_at_risk {
	const struct set_instance *instance;
	struct svip_route route;
	/*
	 * True if the route's source is a virtual address. False if the route is at risk because
	 * its interface has only virtual IPv4 addresses.
	 */
	bool by_source;
};

/*
 * Fills `found` and returns the number of routes. May block on the kernel's RTNL lock (net/rtnl.h).
 */
int routes_at_risk(const struct settings *, struct routes_at_risk found[ROUTES_AT_RISK_MAX]);

#endif
