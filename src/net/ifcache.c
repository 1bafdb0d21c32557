/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Caches the links and addresses that netlink dumps and notifications report. Must not change any.
 */
#include "ifcache.h"

#include <errno.h>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "os/log.h"
#include "rtnl.h"

enum {
	LINKS_MAX = 4096,
	TABLE_MAX = 32768,   /* the most addresses that this host may have */
	INDEX_MAX = 4096,    /* buckets in the hash table of virtual addresses */
	COMPLAIN_MS = 10000, /* minimum interval between identical log messages */
	/*
	 * The longest possible lease. An address with a longer lifetime cannot be an svipd's
	 * virtual address.
	 */
	PASSING_S = 60,
};

struct links {
	int n;
	bool too_many;
	bool had_alb; /* without a balance-alb bond, no instance needs to search for one */
	struct rtnl_link link[LINKS_MAX];
};

struct addresses {
	int n;
	bool too_many;
	struct rtnl_address table[TABLE_MAX];
};

/* The tables in use, and the spare ones that the next dump fills. */
static struct links link_tables[2];
static struct links *links = &link_tables[0], *dumped_links = &link_tables[1];
static struct addresses address_tables[2];
static struct addresses *addresses = &address_tables[0], *dumped_addresses = &address_tables[1];

static struct {
	/*
	 * Links the cached addresses of each instance: the table index + 1 of the next one, or 0 at
	 * the end.
	 */
	int next[TABLE_MAX];
	/*
	 * The table index + 1 of each instance's first address, at [1 + instance]. [0] starts the
	 * list of addresses that belong to no instance.
	 */
	int first[1 + SVIP_INSTANCES_MAX];
	struct ifcache_member *index[INDEX_MAX];
	struct log_limit links_limit;
} k;

/* ---- the owner of an address ---- */

static struct ifcache_member **
address_bucket(const struct svip_addr *a)
{
	uint64_t h = svip_hash(a->bytes, svip_addr_len(a));

	return &k.index[(h ^ h >> 32) % INDEX_MAX];
}

int
ifcache_owner(const struct svip_addr *a)
{
	for (const struct ifcache_member *m = *address_bucket(a); m != NULL; m = m->next) {
		if (svip_addr_same(m->addr, a))
			return m->owner;
	}
	return -1;
}

void
ifcache_join(int owner, const struct svip_addr *addr, int n, struct ifcache_member *member)
{
	for (int i = 0; i < n; i++) {
		struct ifcache_member **list = address_bucket(&addr[i]);

		member[i] =
		    (struct ifcache_member){ .addr = &addr[i], .owner = owner, .next = *list };
		*list = &member[i];
	}
}

void
ifcache_leave(int n, const struct ifcache_member *member)
{
	for (int i = 0; i < n; i++) {
		struct ifcache_member **at = address_bucket(member[i].addr);

		while (*at != &member[i])
			at = &(*at)->next;
		*at = member[i].next;
	}
}

/* ---- addresses ---- */

static void
on_dumped_address(const struct rtnl_info *info)
{
	struct addresses *to = dumped_addresses;

	if (info == NULL) {
		to->n = 0;
		to->too_many = false;
	} else if (info->kind == RTNL_ADDRESS && info->address.addr.family != 0) {
		if (to->n < TABLE_MAX)
			to->table[to->n++] = info->address;
		else
			to->too_many = true;
	}
}

int
ifcache_read_addresses(void)
{
	int rc = rtnl_dump(RTM_GETADDR, on_dumped_address);

	/*
	 * Fail if the table has overflowed, because a virtual address may be among those left out.
	 */
	return rc == 0 && dumped_addresses->too_many ? -E2BIG : rc;
}

void
ifcache_sort(void)
{
	memset(k.first, 0, sizeof(k.first));
	for (int t = addresses->n - 1; t >= 0; t--) {
		int *first = &k.first[1 + ifcache_owner(&addresses->table[t].addr)];

		k.next[t] = *first;
		*first = t + 1;
	}
}

void
ifcache_take_addresses(void)
{
	struct addresses *old = addresses;

	addresses = dumped_addresses;
	dumped_addresses = old;
	ifcache_sort();
}

static const struct rtnl_address *
at(int t)
{
	return t != 0 ? &addresses->table[t - 1] : NULL;
}

const struct rtnl_address *
ifcache_first(int owner)
{
	return at(k.first[1 + owner]);
}

const struct rtnl_address *
ifcache_next(const struct rtnl_address *a)
{
	return at(k.next[a - addresses->table]);
}

/*
 * Returns true if the address is the host's own: its lifetime is too long for a virtual address of
 * another svipd. If such virtual addresses counted as the host's own, two svipds on one host would
 * reorder their addresses for ever.
 */
static bool
is_own(const struct rtnl_address *a)
{
	return a->valid_s > PASSING_S;
}

const struct rtnl_address *
ifcache_own(int ifindex)
{
	for (const struct rtnl_address *a = ifcache_first(-1); a != NULL; a = ifcache_next(a)) {
		if (a->ifindex == ifindex && a->addr.family == 4 && a->scope == RT_SCOPE_UNIVERSE &&
		    is_own(a))
			return a;
	}
	return NULL;
}

/* Whether b is in the subnet of a. */
static bool
is_near(const struct svip_addr *a, const struct svip_addr *b)
{
	int whole = a->prefix / 8, rest = a->prefix % 8;

	return a->family == b->family && memcmp(a->bytes, b->bytes, (size_t)whole) == 0 &&
	       (rest == 0 || ((a->bytes[whole] ^ b->bytes[whole]) >> (8 - rest)) == 0);
}

const struct rtnl_address *
ifcache_neighbour(int ifindex, const struct svip_addr *of)
{
	for (const struct rtnl_address *a = ifcache_first(-1); a != NULL; a = ifcache_next(a)) {
		if (a->ifindex == ifindex && is_own(a) &&
		    (is_near(of, &a->addr) || is_near(&a->addr, of)))
			return a;
	}
	return NULL;
}

const struct rtnl_address *
ifcache_subnet(int ifindex, const struct svip_addr *addr, bool *has_subnet)
{
	const struct rtnl_address *found = NULL;

	*has_subnet = false;
	for (const struct rtnl_address *a = ifcache_first(-1); a != NULL; a = ifcache_next(a)) {
		if (a->addr.family != addr->family || a->addr.prefix == 8 * svip_addr_len(addr) ||
		    a->scope != RT_SCOPE_UNIVERSE || !is_own(a))
			continue;
		*has_subnet |= a->ifindex == ifindex;
		if (is_near(&a->addr, addr) && (found == NULL || a->ifindex == ifindex))
			found = a;
	}
	return found;
}

/* ---- links ---- */

static struct rtnl_link *
find_link(struct links *in, int ifindex)
{
	for (int i = 0; i < in->n; i++) {
		if (in->link[i].ifindex == ifindex)
			return &in->link[i];
	}
	return NULL;
}

static void
put_link(struct links *to, const struct rtnl_link *l)
{
	struct rtnl_link *old = find_link(to, l->ifindex);

	to->had_alb |= l->alb;
	if (old == NULL && to->n < LINKS_MAX)
		old = &to->link[to->n++];
	if (old != NULL)
		*old = *l;
	else
		to->too_many = true;
}

static void
on_dumped_link(const struct rtnl_info *info)
{
	if (info == NULL) {
		dumped_links->n = 0;
		dumped_links->too_many = false;
	} else if (info->kind == RTNL_LINK) {
		put_link(dumped_links, &info->link);
	}
}

int
ifcache_read_links(void)
{
	return rtnl_dump(RTM_GETLINK, on_dumped_link);
}

static void
complain_of_links(void)
{
	if (links->too_many)
		log_seldom(&k.links_limit, COMPLAIN_MS,
		    "netlink: more than %d interfaces, the rest are ignored", LINKS_MAX);
}

void
ifcache_take_links(void)
{
	struct links *old = links;

	links = dumped_links;
	dumped_links = old;
	complain_of_links();
}

void
ifcache_link_news(const struct rtnl_info *info)
{
	struct rtnl_link *old = find_link(links, info->link.ifindex);

	if (info->kind == RTNL_LINK)
		put_link(links, &info->link);
	else if (old != NULL)
		*old = links->link[--links->n];
	complain_of_links();
}

const struct rtnl_link *
ifcache_link(int ifindex)
{
	return find_link(links, ifindex);
}

/*
 * Finds an interface's index by binding a socket to its name. For a missing interface,
 * if_nametoindex(3) would make the kernel try to load a module, and wait for that (dev_load() in
 * net/core/dev_ioctl.c).
 */
int
ifcache_index(const char *name)
{
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), ifindex = 0;
	socklen_t len = sizeof(ifindex);

	if (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name, (socklen_t)strlen(name)) == 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_BINDTOIFINDEX, &ifindex, &len);
	close(fd);
	return ifindex;
}

const struct rtnl_link *
ifcache_link_named(const char *name)
{
	for (int i = 0; i < links->n; i++) {
		if (strcmp(links->link[i].name, name) == 0)
			return &links->link[i];
	}
	return find_link(links, ifcache_index(name)); /* may be an altname */
}

bool
ifcache_mac(const uint8_t mac[6])
{
	for (int i = 0; i < links->n; i++) {
		if (memcmp(links->link[i].mac, mac, 6) == 0)
			return true;
	}
	return false;
}

static uint64_t
hash_slaves(int bond)
{
	uint64_t sum = 0; /* a sum, because the order of the links can change */

	for (int i = 0; i < links->n; i++) {
		const struct rtnl_link *l = &links->link[i];

		if (l->bond == bond) {
			const uint64_t state[] = { (uint64_t)l->ifindex, l->bond_link,
				svip_hash(l->mac, sizeof(l->mac)) };

			sum += svip_hash(state, sizeof(state));
		}
	}
	return sum;
}

uint64_t
ifcache_hash_alb_slaves(const uint8_t mac[6])
{
	for (int i = 0; links->had_alb && i < links->n; i++) {
		if (links->link[i].alb && memcmp(links->link[i].mac, mac, 6) == 0)
			return hash_slaves(links->link[i].ifindex);
	}
	return 0;
}

/* ---- the best source ---- */

/*
 * Rates an address as a source, from 0 (unusable) to 3. One in a virtual address's subnet is best,
 * because clients expect it. A link-local one is worst: it passes no router (RFC 4291 section
 * 2.5.6).
 */
static int
fitness(const struct rtnl_address *a, const struct svip_addr *about, int n_about)
{
	if ((a->flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) != 0)
		return 0;
	if (a->addr.family == 6 && a->addr.bytes[0] == 0xfe && (a->addr.bytes[1] & 0xc0) == 0x80)
		return 1;
	for (int i = 0; i < n_about; i++) {
		if (is_near(&a->addr, &about[i]))
			return 3;
	}
	return 2;
}

const struct svip_addr *
ifcache_source(int ifindex, int family, const struct svip_addr *about, int n_about)
{
	const struct svip_addr *found = NULL;
	int best = 0;

	for (const struct rtnl_address *a = ifcache_first(-1); a != NULL; a = ifcache_next(a)) {
		int fit = a->ifindex == ifindex && a->addr.family == family
		              ? fitness(a, about, n_about)
		              : 0;

		if (fit > best) {
			best = fit;
			found = &a->addr;
		}
	}
	return found;
}
