/* SPDX-License-Identifier: BSD-2-Clause */
/* Routes as text, in the words of ip-route(8). No I/O. */
#ifndef UTIL_ROUTE_H
#define UTIL_ROUTE_H

#include <svip/types.h>

enum { ROUTE_TABLE_MAIN = 254 };

/*
 * Parses "PREFIX|default [via IP] [dev NAME] [src IP] [metric N] [table N] [onlink]". A bare
 * "default" gets the family `family`. Returns NULL, or an error phrase to print after the text.
 */
const char *route_parse(const char *text, int family, struct svip_route *);

/* Formats a route as route_parse() reads it, with text_of(). Equal routes give equal text. */
const char *route_text(const struct svip_route *);

/* Returns true if both routes have the same destination in the same table. */
bool route_same_target(const struct svip_route *, const struct svip_route *);

/* Returns the index of an equal route in a list of n, or -1. */
int route_find(const struct svip_route *, const struct svip_route *list, int n);

#endif
