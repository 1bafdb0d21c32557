/* SPDX-License-Identifier: BSD-2-Clause */
/* A small set of TCP ports, as plain data. */
#ifndef SVIP_PORTS_H
#define SVIP_PORTS_H

#include <stdbool.h>
#include <stdint.h>

enum { SVIP_PORTS_MAX = 48 };

/* A set that is all zero is empty. Equal sets have equal bytes. */
struct svip_ports {
	bool all; /* the set has every port, whatever the list says */
	uint8_t n;
	uint16_t port[SVIP_PORTS_MAX]; /* ascending */
};

static inline bool
svip_ports_has(const struct svip_ports *set, uint16_t port)
{
	for (int i = 0; i < set->n; i++) {
		if (set->port[i] == port)
			return true;
	}
	return set->all;
}

/* Adds a port, unless it is 0 or the set is full. */
static inline void
svip_ports_add(struct svip_ports *set, uint16_t port)
{
	int at = set->n;

	if (port == 0 || set->n == SVIP_PORTS_MAX || svip_ports_has(set, port))
		return;
	for (; at > 0 && set->port[at - 1] > port; at--)
		set->port[at] = set->port[at - 1];
	set->port[at] = port;
	set->n++;
}

static inline void
svip_ports_merge(struct svip_ports *set, const struct svip_ports *more)
{
	for (int i = 0; i < more->n; i++)
		svip_ports_add(set, more->port[i]);
	set->all |= more->all;
}

#endif
