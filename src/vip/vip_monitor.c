/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Handles the kernel's link and address notifications, and polls the settings for which it sends
 * none. Both can trigger a dump of the addresses. Must not add any address.
 */
#include <linux/if_addr.h>
#include <string.h>

#include "fence/fence.h"
#include "os/sysctl.h"
#include "unreachable.h"
#include "vip_in.h"

/* vip_look_at_settings() reads an instance's arp_ignore at most once in this many calls. */
enum { LOOKS = 8 };

void
vip_refresh_link(int instance, bool first)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[instance];
	const struct rtnl_link *l = ifcache_link_named(p->interface);
	int ifindex = l != NULL ? l->ifindex : 0;
	bool up = l != NULL && l->up, moved = p->ifindex != ifindex;
	bool new_mac = l != NULL && memcmp(p->mac, l->mac, sizeof(p->mac)) != 0;
	uint64_t old_slaves = p->alb_slaves;

	p->alb_slaves = l != NULL ? ifcache_hash_alb_slaves(l->mac) : 0;
	if (moved && p->state == VIP_HELD) /* the old interface took the addresses with it */
		v->dirty = true;
	p->ifindex = ifindex;
	if (new_mac)
		memcpy(p->mac, l->mac, sizeof(p->mac));
	if (l != NULL)
		strcpy(p->device, l->name);
	if (first && l != NULL)
		p->arp_ignore = sysctl_arp_ignore(l->name);
	if (first || up != p->up) {
		p->up = up;
		v->call.link(instance, up);
	} else if (up && p->state == VIP_HELD && (moved || new_mac)) {
		v->call.relinked(instance);
	} else if (up && p->state == VIP_HELD && p->alb_slaves != old_slaves) {
		v->call.slave_changed(instance);
	}
}

/*
 * Re-creates the nftables tables if an instance's interface was re-created or renamed. A re-created
 * interface has lost its netdev chains, and since Linux 6.16 so has a renamed one. This is done
 * once for all instances, because there may be a thousand.
 */
static void
refence_links(void)
{
	struct vips *v = vip_all();

	for (int i = 0; i < v->top; i++) {
		const struct rtnl_link *l =
		    v->vip[i].state != VIP_UNUSED ? ifcache_link_named(v->vip[i].interface) : NULL;
		int rc;

		if (l == NULL ||
		    (l->ifindex == v->vip[i].ifindex && strcmp(l->name, v->vip[i].device) == 0))
			continue;
		rc = fence_make();
		if (rc != 0)
			log_error("nftables: %s: %s", l->name, strerror(-rc));
		return;
	}
}

void
vip_refresh_links(void)
{
	struct vips *v = vip_all();

	refence_links();
	for (int i = 0; i < v->top; i++) {
		if (v->vip[i].state != VIP_UNUSED)
			vip_refresh_link(i, false);
	}
}

/*
 * Counts n more of the instance's IPv6 addresses as reachable, and reports when all are. svipd adds
 * them without duplicate address detection, so the kernel's notification about an address means
 * that it is reachable.
 */
static void
be_ready(int instance, int n)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[instance];

	if (p->state != VIP_HELD || p->n_late == 0)
		return;
	p->n_late -= n;
	if (p->n_late > 0)
		return;
	unreachable_back(instance, 6);
	v->call.ready(instance);
}

static void
on_address(const struct rtnl_info *info)
{
	struct vips *v = vip_all();
	const struct rtnl_address *a = &info->address;
	bool appeared = info->kind == RTNL_ADDRESS;
	int i;

	if (a->addr.family == 0)
		return;
	i = ifcache_owner(&a->addr);
	/*
	 * Request a dump of the addresses, unless the notification is for our own renewal or
	 * removal.
	 */
	v->dirty |= i == -1 || v->observe || appeared != (v->vip[i].state >= VIP_WANTED) ||
	            !vip_ours(&v->vip[i], a) || (appeared && (a->flags & IFA_F_PERMANENT) != 0);
	if (i != -1 && appeared && a->addr.family == 6)
		be_ready(i, 1);
}

static void
on_change(void *ctx, const struct rtnl_info *info)
{
	struct vips *v = vip_all();

	v->news++;
	if (info->kind == RTNL_LINK || info->kind == RTNL_LINK_GONE) {
		ifcache_link_news(info);
		if (!v->links_dirty) /* with an outdated link cache, the next dump does this */
			vip_refresh_links();
	} else if (info->kind == RTNL_ADDRESS || info->kind == RTNL_ADDRESS_GONE) {
		on_address(info);
	}
}

static void
on_settled(bool lost)
{
	struct vips *v = vip_all();

	if (!lost)
		return;
	v->links_dirty = v->dirty = true;
	v->news++; /* mark a running dump as outdated, as it may miss the lost changes */
	log_seldom(&v->overrun_limit, VIP_COMPLAIN_MS,
	    "netlink: notifications were lost, reading everything again");
	for (int i = 0; i < v->top; i++)
		be_ready(i, v->vip[i].n_late);
}

/* ---- settings ---- */

int
vip_deaf(int instance)
{
	const struct vip *p = &vip_all()->vip[instance];

	for (int k = 0; k < p->n; k++) {
		if (p->addr[k].family == 4 &&
		    (p->arp_ignore == ARP_IGNORE_ALL ||
		        (p->arp_ignore == ARP_IGNORE_STRANGERS &&
		            ifcache_neighbour(p->ifindex, &p->addr[k]) == NULL)))
			return p->arp_ignore;
	}
	return 0;
}

struct vip_network
vip_network(int instance)
{
	const struct vip *p = &vip_all()->vip[instance];
	const struct rtnl_link *own = vip_link(instance);
	struct vip_network n = { .apart = false };

	if (own == NULL)
		return n;
	strcpy(n.device, own->name);
	for (int k = 0; k < p->n && !n.apart; k++) {
		bool has_subnet;
		const struct rtnl_address *a = ifcache_subnet(p->ifindex, &p->addr[k], &has_subnet);
		const struct rtnl_link *other = a != NULL ? ifcache_link(a->ifindex) : NULL;

		if (other == NULL || other == own)
			continue;
		strcpy(n.other, other->name);
		n.address = p->addr[k];
		n.apart = has_subnet && own->ethernet;
	}
	return n;
}

void
vip_look_at_settings(void)
{
	static int i;
	static struct log_limit limit;
	struct vips *v = vip_all();
	const struct rtnl_link *l;
	int now;

	i = i + 1 < v->top || i + 1 < LOOKS ? i + 1 : 0;
	l = i < v->top && v->vip[i].state != VIP_UNUSED ? vip_link(i) : NULL;
	if (l == NULL)
		return;
	now = sysctl_arp_ignore(l->name);
	if (now == v->vip[i].arp_ignore)
		return;
	v->vip[i].arp_ignore = now;
	v->dirty = true; /* the addresses' scopes may depend on it */
	if (vip_deaf(i) != 0)
		log_seldom(&limit, VIP_COMPLAIN_MS,
		    "%s: arp_ignore is %d now: ARP requests for virtual addresses are not answered",
		    l->name, now);
}

int
vip_monitor_listen(void)
{
	return rtnl_init(vip_all()->loop, on_change, on_settled);
}
