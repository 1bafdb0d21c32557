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
