/* SPDX-License-Identifier: BSD-2-Clause */
/* Tells which IP addresses a host can have, as its own or as a VIP. Does no I/O. */
#ifndef UTIL_HOST_ADDRESS_H
#define UTIL_HOST_ADDRESS_H

#include <svip/types.h>

bool host_address_is_multicast(const struct svip_addr *);

/* Returns why no host can be reached at this address ("is …"), or NULL if it is valid. */
const char *host_address_fault(const struct svip_addr *);

/* Returns why this address, with its prefix length, can't be a virtual one, or NULL if it can. */
const char *host_address_check_vip(const struct svip_addr *);

#endif
