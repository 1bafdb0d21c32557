/* SPDX-License-Identifier: BSD-2-Clause */
/* Classifies IP addresses by their leading bits. Must not look at this host. */
#include "host_address.h"

#include <string.h>

bool
host_address_is_multicast(const struct svip_addr *a)
{
	return a->family == 4 ? (a->bytes[0] & 0xf0) == 0xe0 : a->bytes[0] == 0xff;
}

const char *
host_address_fault(const struct svip_addr *a)
{
	static const uint8_t zero[16];

	if (a->family == 6 && svip_addr_from6(a->bytes).family == 4)
		return "is an IPv4 address in IPv6 form: write it as IPv4";
	if (a->family == 4 ? a->bytes[0] == 0 : memcmp(a->bytes, zero, sizeof(zero)) == 0)
		return "is not a valid host address";
	if (host_address_is_multicast(a))
		return "is a multicast address";
	if (a->family == 4 && a->bytes[0] >= 240)
		return "is a reserved address";
	if (a->family == 6 && a->bytes[0] == 0xfe && (a->bytes[1] & 0xc0) == 0x80)
		return "is a link-local address, which is not reachable without an interface name";
	return NULL;
}

/* Returns true if the address is its IPv4 subnet's network address or broadcast address. */
static bool
is_border(const struct svip_addr *a)
{
	uint32_t n, rest;

	if (a->family != 4 || a->prefix >= 31)
		return false;
	memcpy(&n, a->bytes, sizeof(n));
	rest = UINT32_MAX >> a->prefix;
	n = ntohl(n) & rest;
	return n == 0 || n == rest;
}

const char *
host_address_check_vip(const struct svip_addr *a)
{
	const char *why;

	if (a->prefix == 0)
		return "has no network: /32 and /128 are the usual prefixes";
	if (svip_addr_loopback(a))
		return "is a loopback address";
	why = host_address_fault(a);
	if (why != NULL)
		return why;
	if (is_border(a))
		return "is the network's own or its broadcast address";
	return NULL;
}
