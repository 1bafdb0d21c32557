/* SPDX-License-Identifier: BSD-2-Clause */
/* Finds the host's routes that depend on a virtual address, for `svipctl check`. */
#ifndef DIAGNOSIS_ROUTES_H
#define DIAGNOSIS_ROUTES_H

#include <svip/settings.h>

enum { ROUTES_AT_RISK_MAX = 16 };

/* A route that the kernel deletes when the instance releases, and that svipd would not restore. */
struct routes_at_risk {
	const struct set_instance *instance;
	struct svip_route route;
	bool by_source; /* its src is a virtual address; else the interface has no other address */
};

/*
 * Fills `found` and returns the number of routes. May block on the kernel's RTNL lock (net/rtnl.h).
 */
int routes_at_risk(const struct settings *, struct routes_at_risk found[ROUTES_AT_RISK_MAX]);

#endif
