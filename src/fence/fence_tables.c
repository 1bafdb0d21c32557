/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds svipd's nftables tables for the registered instances. Must not know what is held, nor
 * touch any other table.
 */
#include "fence_tables.h"

#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>
#include <string.h>

#include "net/ifcache.h"
#include "wire/nft_fence.h"
#include "wire/nft_ports.h"

/*
 * Returns the index of the instance's interface. Returns 0 if the interface does not exist, so that
 * no chain can use it, or if an earlier instance has the same one.
 */
static uint32_t
new_device(const struct fence_tables *f, int i)
{
	const char *name = f->inst[i].interface;

	for (int k = 0; k < i && f->inst[i].used; k++) {
		if (f->inst[k].used && strcmp(f->inst[k].interface, name) == 0)
			return 0;
	}
	return f->inst[i].used ? ifcache_index(name) : 0;
}

/*
 * Writes the ARP table for use with updates by packets (fence_packet.h). Those packets never pass
 * the ARP table, so they cannot allow or block an address there. On interfaces with virtual
 * addresses the netdev table fences ARP instead. On all others the ARP table always blocks replies
 * for a virtual address.
 *
 * The ARP table's set of allowed addresses is then unused. It still gets all addresses, because a
 * later svipd that updates by transactions counts an address as allowed only if all tables allow
 * it.
 */
static void
put_arp_elsewhere(struct nft_batch *b, const struct fence_tables *f)
{
	uint32_t index[SVIP_INSTANCES_MAX];
	int n = 0;

	nft_put_none(b, NFT_ALIVE);
	for (int i = 0; i < f->top; i++) {
		if (f->inst[i].used)
			nft_put_alive(b, f->inst[i].addr, f->inst[i].n, 0);
		index[n] = new_device(f, i);
		n += index[n] != 0;
	}
	nft_put_arp_elsewhere(b, index, n);
}

static void
put_forwarded_ports(struct nft_batch *b, const struct fence_tables *f)
{
	nft_put_port_chains(b);
	for (const struct fence_instance *s = f->inst; s < f->inst + f->top; s++) {
		if (s->used && s->port != 0)
			nft_put_port(b, s->port, s->addr, s->n, s->port_to);
	}
}

static void
put_resets(struct nft_batch *b, const struct fence_tables *f)
{
	uint32_t index[SVIP_INSTANCES_MAX];
	int n = 0;

	for (int i = 0; i < f->top; i++) {
		index[n] = new_device(f, i);
		n += index[n] != 0;
	}
	nft_put_resets(b, index, n);
}

static void
put_closed_ports(struct nft_batch *b, const struct fence_tables *f)
{
	static const struct svip_ports all = { .all = true };
	struct nft_ports ports[SVIP_INSTANCES_MAX];
	int n = 0;

	for (const struct fence_instance *s = f->inst; s < f->inst + f->top; s++) {
		if (s->used)
			ports[n++] = (struct nft_ports){ s->addr, s->n, s->open_ports ?: &all };
	}
	nft_ports_put(b, ports, n, f->delays);
}

static void
put_table(struct nft_batch *b, enum nft_table t, const struct fence_tables *f,
    enum fence_grade grade, bool anew)
{
	/* The interface's primary name: since Linux 6.16 a chain accepts no altname. */
	char name[IFNAMSIZ];

	b->t = t;
	nft_put_table(b, f->comment);
	if (anew) {
		nft_put(b, NFT_MSG_DELTABLE, 0);
		nft_put_table(b, f->comment);
	}
	nft_put_sets(b);
	nft_put(b, NFT_MSG_DELRULE, 0);
	nft_put_none(b, NFT_VIPS);
	for (int i = 0; i < f->top; i++) {
		if (f->inst[i].used)
			nft_put_fenced(b, f->inst[i].addr, f->inst[i].n, f->id);
		if (t == NFT_NETDEV && if_indextoname(new_device(f, i), name) != NULL)
			nft_put_fence(b, name);
	}
	if (t == NFT_ARP && grade == FENCE_BY_PACKET)
		put_arp_elsewhere(b, f);
	else if (t != NFT_NETDEV)
		nft_put_fence(b, NULL);
	if (t == NFT_INET && f->translated)
		nft_put_translated(b);
	if (t == NFT_INET && f->ports)
		put_forwarded_ports(b, f);
	if (t == NFT_INET && f->resets)
		put_resets(b, f);
	if (t == NFT_INET && f->closes)
		put_closed_ports(b, f);
	if (t != NFT_ARP && grade == FENCE_BY_PACKET)
		fence_cmd_rules(b, f->table, f->step);
}

int
fence_tables_put(struct nft_batch *b, const struct fence_tables *f, int way, enum fence_grade best,
    enum fence_grade *grade)
{
	/*
	 * Some variants replace the netdev table. The kernel may be unable to update one from a
	 * previous svipd, or one whose interface was re-created.
	 */
	static const struct {
		enum fence_grade grade;
		bool anew, netdev_anew;
	} ways[] = {
		{ FENCE_BY_PACKET, false, false },
		{ FENCE_BY_PACKET, false, true },
		{ FENCE_EGRESS, false, false },
		{ FENCE_EGRESS, false, true },
		{ FENCE_PLAIN, false, false },
		{ FENCE_BY_PACKET, true, true },
		{ FENCE_EGRESS, true, true },
		{ FENCE_PLAIN, true, false },
	};
	const int n = sizeof(ways) / sizeof(ways[0]);

	while (way < n && ways[way].grade < best)
		way++;
	if (way >= n)
		return -1;
	*grade = ways[way].grade;
	put_table(b, NFT_INET, f, *grade, ways[way].anew);
	put_table(b, NFT_ARP, f, *grade, ways[way].anew);
	if (*grade != FENCE_PLAIN)
		put_table(b, NFT_NETDEV, f, *grade, ways[way].netdev_anew);
	return way;
}

int
fence_tables_remove_one(struct nft_socket *t, enum nft_table table, const char *name)
{
	int rc;

	nft_socket_begin(t, name)->t = table;
	nft_put(&t->batch, NFT_MSG_DELTABLE, 0);
	rc = nft_socket_commit(t);
	return rc == -ENOENT || rc == -EOPNOTSUPP || rc == -EAFNOSUPPORT ? 0 : rc;
}

int
fence_tables_remove(struct nft_socket *t, const char *name)
{
	int worst = 0;

	for (int i = 0; i < NFT_TABLES; i++) { /* one by one, for some may be missing */
		int rc = fence_tables_remove_one(t, (enum nft_table)i, name);

		worst = rc != 0 ? rc : worst;
	}
	return worst;
}
