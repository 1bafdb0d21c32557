/* SPDX-License-Identifier: BSD-2-Clause */
/* How an instance's addresses fit the subnets of this host's interfaces. Plain data. */
#ifndef VIP_VIP_NETWORK_H
#define VIP_VIP_NETWORK_H

#include <net/if.h>
#include <svip/types.h>

struct vip_network {
	/* The interface's primary name, which /proc and /sys use; empty if it does not exist. */
	char device[IF_NAMESIZE];
	/* Another interface, in whose subnet `address` is; empty if all addresses fit. */
	char other[IF_NAMESIZE];
	struct svip_addr address;
	/*
	 * The instance's interface is in a different subnet. Without any, it may be a deliberate
	 * choice, such as a macvlan or, behind a load balancer, lo. In a snapshot, it is set only
	 * once the client probes agree.
	 */
	bool apart;
};

#endif
