/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Parses, prints and compares routes. Must not look up anything on this host, so that a text means
 * the same on all nodes.
 */
#include "route.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "text.h"

enum { ROUTE_TEXT_MAX = 256, TABLE_LOCAL = 255 };

enum word { VIA, DEV, SRC, METRIC, TABLE, ONLINK, WORDS };
static const char *const words[WORDS] = { "via", "dev", "src", "metric", "table", "onlink" };

static bool
read_number(const char *text, uint32_t *to)
{
	unsigned long long n = strtoull(text, NULL, 10);

	*to = (uint32_t)n;
	return text[strspn(text, "0123456789")] == '\0' && n <= UINT32_MAX;
}

static const char *
read_value(enum word word, const char *value, struct svip_route *r)
{
	if (word == VIA || word == SRC)
		return strchr(value, '/') == NULL &&
		               svip_addr_parse(value, word == VIA ? &r->via : &r->src)
		           ? NULL
		           : "an IP address";
	if (word == METRIC)
		return read_number(value, &r->metric) ? NULL : "a number";
	if (word == DEV) {
		snprintf(r->dev, sizeof(r->dev), "%s", value);
		return strlen(value) < sizeof(r->dev) && strpbrk(value, "/:%\"'\\") == NULL
		           ? NULL
		           : "an interface name";
	}
	if (strcmp(value, "main") == 0)
		return NULL;
	return read_number(value, &r->table) && r->table != 0 && r->table != TABLE_LOCAL
	           ? NULL
	           : "main or a table's number (see /etc/iproute2/rt_tables), other than 0 and 255";
}

static const char *
read_options(char **rest, struct svip_route *r)
{
	unsigned seen = 0;

	for (const char *name; (name = strtok_r(NULL, " \t", rest)) != NULL;) {
		const char *value, *wanted;
		enum word word = VIA;

		while (word < WORDS && strcmp(name, words[word]) != 0)
			word++;
		if (word == WORDS)
			return text_of(
			    "has the unknown word \"%s\": a route can have via, dev, src, metric, table and onlink",
			    name);
		if ((seen & 1u << word) != 0)
			return text_of("has \"%s\" twice", name);
		seen |= 1u << word;
		if (word == ONLINK) {
			r->onlink = true;
			continue;
		}
		value = strtok_r(NULL, " \t", rest);
		if (value == NULL)
			return text_of("has no value after \"%s\"", name);
		wanted = read_value(word, value, r);
		if (wanted != NULL)
			return text_of("has \"%s %s\": expected %s", name, value, wanted);
	}
	return NULL;
}

static bool
has_host_bits(const struct svip_addr *a)
{
	for (size_t bit = a->prefix; bit < 8 * svip_addr_len(a); bit++) {
		if ((a->bytes[bit / 8] & 0x80 >> bit % 8) != 0)
			return true;
	}
	return false;
}

const char *
route_parse(const char *text, int family, struct svip_route *r)
{
	char copy[ROUTE_TEXT_MAX], *rest;
	const char *first, *why;

	*r = (struct svip_route){ .table = ROUTE_TABLE_MAIN };
	if (snprintf(copy, sizeof(copy), "%s", text) >= (int)sizeof(copy))
		return "is too long";
	first = strtok_r(copy, " \t", &rest);
	if (first != NULL && strcmp(first, "to") == 0)
		first = strtok_r(NULL, " \t", &rest);
	if (first == NULL || (strcmp(first, "default") != 0 && !svip_addr_parse(first, &r->to)))
		return "does not begin with a destination: write, for example, \"default via 10.0.0.1 table 100\" or \"10.1.0.0/16 via 10.0.0.1\"";
	why = read_options(&rest, r);
	if (why != NULL)
		return why;
	if (r->to.family == 0)
		r->to.family = r->via.family ?: r->src.family ?: (uint8_t)family;
	if (has_host_bits(&r->to))
		return "has a destination with bits set beyond its prefix: write the network's address";
	if ((r->via.family ?: r->to.family) != r->to.family ||
	    (r->src.family ?: r->to.family) != r->to.family)
		return "mixes IPv4 and IPv6";
	return r->onlink && r->via.family == 0 ? "has onlink, but no via" : NULL;
}

const char *
route_text(const struct svip_route *r)
{
	char out[ROUTE_TEXT_MAX];
	int n;

	/* Write "default" only with a gateway, which shows the address family. */
	if (r->to.prefix == 0 && r->via.family != 0)
		n = sprintf(out, "default");
	else
		n = sprintf(out, "%.45s/%d", svip_addr_shown(&r->to), r->to.prefix);
	if (r->via.family != 0)
		n += sprintf(out + n, " via %.45s", svip_addr_shown(&r->via));
	if (r->dev[0] != '\0')
		n += sprintf(out + n, " dev %s", r->dev);
	if (r->src.family != 0)
		n += sprintf(out + n, " src %.45s", svip_addr_shown(&r->src));
	if (r->metric != 0)
		n += sprintf(out + n, " metric %" PRIu32, r->metric);
	if (r->table != ROUTE_TABLE_MAIN)
		sprintf(out + n, " table %" PRIu32, r->table);
	return text_of("%s%s", out, r->onlink ? " onlink" : "");
}

bool
route_same_target(const struct svip_route *a, const struct svip_route *b)
{
	return a->table == b->table && a->to.prefix == b->to.prefix &&
	       svip_addr_same(&a->to, &b->to);
}

int
route_find(const struct svip_route *r, const struct svip_route *list, int n)
{
	while (--n >= 0) {
		const struct svip_route *o = &list[n];

		if (route_same_target(r, o) && svip_addr_same(&r->via, &o->via) &&
		    svip_addr_same(&r->src, &o->src) && r->metric == o->metric &&
		    r->onlink == o->onlink && strcmp(r->dev, o->dev) == 0)
			break;
	}
	return n;
}
