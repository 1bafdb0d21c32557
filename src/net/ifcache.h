/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * A cache of this host's links and addresses, and of which instance owns each virtual address. It
 * only reads from the kernel.
 */
#ifndef NET_IFCACHE_H
#define NET_IFCACHE_H

#include "wire/rtnl_msg.h"

/*
 * An entry in the hash table that maps virtual addresses to instances. A hash table is used because
 * there may be thousands of addresses, and the kernel sends a notification for each.
 */
struct ifcache_member {
	const struct svip_addr *addr;
	int owner;
	struct ifcache_member *next; /* in the same hash bucket */
};

/*
 * Register and unregister n addresses as belonging to instance `owner`. Both arrays must stay
 * unchanged until ifcache_leave().
 */
void ifcache_join(int owner, const struct svip_addr *, int n, struct ifcache_member *);
void ifcache_leave(int n, const struct ifcache_member *);

/* Returns the instance that owns this virtual address, or -1. */
int ifcache_owner(const struct svip_addr *);

/*
 * ifcache_read_*() dump all links or addresses into a spare table. Call them from rtnl's thread, or
 * before the loop runs. They return 0 or -errno; -E2BIG means too many addresses. The loop then
 * calls ifcache_take_*() to make that table the current one.
 */
int ifcache_read_links(void);
int ifcache_read_addresses(void);
void ifcache_take_links(void);
void ifcache_take_addresses(void);

/*
 * Rebuilds the per-instance lists of cached addresses. Call it before ifcache_first() if
 * ifcache_join() or ifcache_leave() has been called.
 */
void ifcache_sort(void);

/* Updates the cache from a link notification. */
void ifcache_link_news(const struct rtnl_info *);

/*
 * Return the link, or NULL if it does not exist. It is valid until the next dump or notification.
 */
const struct rtnl_link *ifcache_link(int ifindex);
const struct rtnl_link *ifcache_link_named(const char *name);
bool ifcache_mac(const uint8_t mac[6]);

/*
 * Returns a hash of the slaves of the balance-alb bond that has this MAC, and of their states, or 0
 * if there is no such bond or slave. The bond, too, recognises by the MAC whose ARP it balances, so
 * this covers a VLAN or a bridge on it (rlb_arp_xmit() in the kernel's bond_alb.c).
 */
uint64_t ifcache_hash_alb_slaves(const uint8_t mac[6]);

/*
 * Asks the kernel for an interface's index, also by an alternative name. Returns 0 if it is
 * missing.
 */
int ifcache_index(const char *name);

/*
 * Iterate over the addresses in the last dump that belong to one instance, or to none (-1). Return
 * NULL at the end.
 */
const struct rtnl_address *ifcache_first(int owner);
const struct rtnl_address *ifcache_next(const struct rtnl_address *);

/*
 * Returns the interface's first non-virtual IPv4 address with global scope, or NULL. Comparing the
 * pointers of two cached addresses gives their order in the kernel.
 */
const struct rtnl_address *ifcache_own(int ifindex);

/*
 * Returns one of the host's own addresses on the interface that shares a subnet with this one, or
 * NULL.
 */
const struct rtnl_address *ifcache_neighbour(int ifindex, const struct svip_addr *);

/*
 * Finds an own address whose subnet has `addr`, preferably on this interface, or returns NULL. Sets
 * *has_subnet if this interface is in any global subnet of that family.
 */
const struct rtnl_address *ifcache_subnet(
    int ifindex, const struct svip_addr *addr, bool *has_subnet);

/*
 * Returns the interface's non-virtual address that is the best source for ICMP errors about these
 * virtual addresses, or NULL.
 */
const struct svip_addr *ifcache_source(
    int ifindex, int family, const struct svip_addr *about, int n_about);

#endif
