/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Removes the nftables tables and addresses that an earlier svipd with the same pid file has left,
 * whatever its configuration was. The tables record which svipd fences each address
 * (nft_put_fenced()). Must not touch what belongs to another svipd, even a dead one.
 */
#include <errno.h>
#include <linux/if_addr.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "fence/fence.h"
#include "fence/fence_tables.h"
#include "os/sysctl.h"
#include "vip_in.h"

enum {
	/* The most table names tracked, of all running or dead svipds on this host. */
	TABLES_MAX = 64,
	TRIES = 5, /* tries of a read that another program's change keeps interrupting */
};

/* The nftables tables that share one name: at most one each for inet, arp and netdev. */
struct left {
	char name[NFT_NAME_MAX];
	bool fences; /* they fence at least one address */
	bool ours;
	bool others; /* they belong to another svipd, but fence an address of ours */
	bool needed; /* keep them, because an address that they fence could not be removed */
};

static struct {
	int n;
	struct left table[TABLES_MAX];
} l;

static struct nft_socket talk = NFT_SOCKET_CLOSED;

/* What judge() and empty() need to know while a table's fenced addresses are read. */
struct reading {
	struct left *table;
	const char *cluster; /* this svipd's cluster name */
	bool all;            /* this svipd will have no nftables tables, so remove all addresses */
	bool any;            /* at least one address was listed */
};

/*
 * Removes the address from every interface where it looks like svipd's: it has a limited lifetime
 * and no point-to-point peer. Returns false if the kernel refuses.
 */
static bool
take_away(const struct svip_addr *a)
{
	bool gone = true;
	int rc;

	for (const struct rtnl_address *there = ifcache_first(ifcache_owner(a)); there != NULL;
	     there = ifcache_next(there)) {
		if (!svip_addr_same(&there->addr, a) || there->has_end ||
		    (there->flags & IFA_F_PERMANENT) != 0)
			continue;
		rc = rtnl_delete(there, 1);
		log_notice(
		    "%s: left by the previous svipd, which had a different configuration: %s",
		    svip_addr_shown(a), rc == 0 ? "removed" : strerror(-rc));
		gone &= rc == 0;
	}
	return gone;
}

/* ---- reading ---- */

static void
on_table(void *ctx, const struct nft_info *info)
{
	if (info->kind != NFT_NAME || strncmp(info->name, FENCE_NAME, strlen(FENCE_NAME)) != 0 ||
	    strlen(info->name) >= NFT_NAME_MAX || l.n == TABLES_MAX)
		return;
	for (int i = 0; i < l.n; i++) {
		if (strcmp(l.table[i].name, info->name) == 0)
			return;
	}
	memset(&l.table[l.n], 0, sizeof(l.table[l.n]));
	strcpy(l.table[l.n++].name, info->name);
}

static bool
has_name(const struct left *t, const char *cluster)
{
	return strcmp(t->name + strlen(FENCE_NAME), cluster) == 0;
}

/*
 * Decides from one fenced address whether a table is ours. Each such set element has the id of the
 * svipd that owns it. Owner 0 means that the table comes from a saved ruleset. Such a table is ours
 * if it has our cluster's name, or fences an address of ours.
 */
static void
judge(void *ctx, const struct nft_info *info)
{
	const uint64_t self = vip_all()->id, owner = info->owner;
	bool known = ifcache_owner(&info->addr) != -1;
	struct reading *r = ctx;
	struct left *t = r->table;

	if (info->kind != NFT_ELEMENT)
		return;
	r->any = t->fences = true;
	t->ours |= owner == self || (owner == 0 && (known || has_name(t, r->cluster)));
	t->others |= owner != self && owner != 0 && known;
}

static void
empty(void *ctx, const struct nft_info *info)
{
	struct reading *r = ctx;

	if (info->kind != NFT_ELEMENT)
		return;
	r->any = true;
	if (r->all || ifcache_owner(&info->addr) == -1)
		r->table->needed |= !take_away(&info->addr);
}

/*
 * Calls each() for the fenced addresses, from the first of the three tables that has any. All have
 * the same addresses, but one table may have been removed manually.
 */
static void
read_fenced(struct reading *r, void (*each)(void *, const struct nft_info *))
{
	for (int family = 4; family <= 6; family += 2) {
		int rc = -EAGAIN;

		r->any = false;
		for (int i = 0; i < NFT_TABLES * TRIES && (rc == -EAGAIN || !r->any); i++)
			rc = nft_socket_fenced(&talk, (enum nft_table)(i % NFT_TABLES),
			    r->table->name, family, each, r);
	}
}

/* Returns true if the process has exited. That includes a zombie, which may never be reaped. */
static bool
has_ended(int pid)
{
	char path[32], stat[64]; /* "PID (NAME) STATE" comes first */
	const char *name_end;

	snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	sysctl_read(path, stat, sizeof(stat));
	name_end = strrchr(stat, ')');
	return name_end == NULL || name_end[2] == 'Z' || name_end[2] == 'X';
}

/* Returns true for tables left by a self-test whose process exited during the test. */
static bool
is_litter(const struct left *t)
{
	int pid, end = 0;

	return !t->fences && sscanf(t->name, FENCE_PROBE_NAME "%n", &pid, &end) == 1 &&
	       t->name[end] == '\0' && (pid == getpid() || has_ended(pid));
}

/* ---- removing ---- */

bool
vip_left_look(const char *cluster, bool fenced)
{
	bool fine = true;

	l.n = 0;
	if (nft_socket_open(&talk) != 0)
		return true;
	ifcache_sort();
	for (int i = 0; i < NFT_TABLES; i++)
		(void)nft_socket_tables(&talk, (enum nft_table)i, on_table, NULL);
	for (int i = 0; i < l.n; i++) {
		struct left *t = &l.table[i];
		struct reading r = { .table = t, .cluster = cluster, .all = !fenced };

		read_fenced(&r, judge);
		t->ours |= is_litter(t);
		if (t->ours)
			read_fenced(&r, empty);
		if (t->ours || !t->others || (fenced && has_name(t, cluster)))
			continue;
		fine = false;
		log_warning(
		    "nftables: the tables %s block traffic for an address of this configuration. They belong to an svipd with another pid file and are left alone: after it has exited, remove them with svipd -c -p ITS-PIDFILE",
		    t->name);
	}
	nft_socket_close(&talk);
	return fine;
}

/*
 * If tables named with this svipd's id exist, keep that name even if the svipd that used the plain
 * cluster name is gone. A restarted process must find the tables that allow its addresses.
 */
const char *
vip_left_name(const char *cluster, char *buf, size_t size)
{
	bool taken = false;

	snprintf(buf, size, "%.50s-%08x", cluster, (unsigned)vip_all()->id);
	for (int i = 0; i < l.n; i++) {
		const struct left *t = &l.table[i];

		taken |= has_name(t, buf) ||
		         (has_name(t, cluster) && t->fences && !t->ours && !t->others);
	}
	return taken ? buf : cluster;
}

bool
vip_left_remove(void)
{
	const char *own = fence_name();
	bool fine = true;

	if (nft_socket_open(&talk) != 0)
		return l.n == 0;
	for (int i = 0; i < l.n; i++) {
		const struct left *t = &l.table[i];
		int rc;

		if (!t->ours || (own != NULL && strcmp(t->name, own) == 0))
			continue;
		rc = t->needed ? -EBUSY : fence_tables_remove(&talk, t->name);
		fine &= rc == 0;
		if (rc == 0)
			log_notice("nftables: the tables %s were left over: removed", t->name);
		else
			log_error("nftables: the tables %s are left over, and stay: %s", t->name,
			    strerror(-rc));
	}
	nft_socket_close(&talk);
	return fine;
}

void
vip_sweep(const struct svip_addr *a)
{
	if (!vip_all()->observe && ifcache_owner(a) == -1)
		(void)take_away(a);
}

void
vip_fence_sweep(const char *cluster)
{
	if (vip_fenced() || vip_all()->refuse != 0)
		return;
	(void)vip_left_look(cluster, false);
	(void)vip_left_remove();
}

bool
vip_clean(const char *cluster)
{
	struct vips *v = vip_all();
	bool fine = vip_left_look(cluster, false);

	if (ifcache_read_addresses() == 0) /* refresh the cache after the removals above */
		ifcache_take_addresses();
	for (int i = 0; i < v->top && fine; i++) {
		for (int k = 0; k < v->vip[i].n; k++)
			fine &= take_away(&v->vip[i].addr[k]);
	}
	for (int i = 0; i < v->top && fine; i++) {
		v->vip[i].ifindex = ifcache_index(v->vip[i].interface);
		vip_routes_remove(&v->vip[i]);
	}
	/* Remove the tables last, because they still fence any address that remains. */
	return vip_left_remove() && fine;
}
