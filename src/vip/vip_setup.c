/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Adds and removes instances, and sets up and removes their fencing. Must not acquire anything.
 */
#include <assert.h>
#include <errno.h>
#include <linux/if_addr.h>
#include <stdlib.h>
#include <string.h>

#include "fence/fence.h"
#include "os/clock.h"
#include "reset.h"
#include "unreachable.h"
#include "vip_in.h"

/*
 * The most times that read_all() calls the ifcache readers, each of which makes up to five tries
 * itself. With 100 interfaces, all the calls together take about 0.1 s.
 */
enum { START_READS = 50 };

/*
 * Reads all links and addresses. It retries, because the lists can change during the read while
 * many containers start or stop. Returns 0 or -errno.
 */
static int
read_all(void)
{
	int rc = -EAGAIN;

	for (int i = 0; i < START_READS && rc == -EAGAIN; i++)
		rc = ifcache_read_links() ?: ifcache_read_addresses();
	return rc;
}

int
vip_init(struct ev_loop *loop, const struct vip_calls *call, bool observe, uint64_t id)
{
	struct vips *v = vip_all();
	int rc;

	v->call = *call;
	v->observe = observe;
	v->id = id;
	vip_reconcile_init(loop);
	(void)reset_init();
	v->unreset = reset_probe();
	if (v->unreset == EADDRNOTAVAIL) /* "lo" is not up yet, so assume that resets work */
		v->unreset = 0;
	unreachable_init(loop);
	rc = vip_monitor_listen() ?: read_all();
	v->dirty = rc == -E2BIG;
	if (rc != 0 && !v->dirty)
		return rc;
	ifcache_take_links();
	ifcache_take_addresses();
	return 0;
}

/* Called after the nftables tables were re-created: allows the held addresses again. */
static void
on_torn(int err)
{
	struct vips *v = vip_all();

	for (int i = 0; i < v->top; i++) {
		const struct vip *p = &v->vip[i];

		if (p->state == VIP_HELD && (err != 0 || fence_open(i, p->until) != 0))
			vip_lose(i, "another program removed it from svipd's nftables rules");
	}
	vip_hold_later();
}

int
vip_fence(const char *cluster, bool must)
{
	struct vips *v = vip_all();
	char name[SVIP_NAME_MAX];
	int rc;

	(void)vip_left_look(cluster, true);
	rc = fence_init(v->loop, vip_left_name(cluster, name, sizeof(name)), v->id, on_torn);
	if (rc == 0)
		rc = fence_make();
	if (rc == 0)
		(void)vip_left_remove();
	else
		fence_fini(true);
	v->refuse = must ? -rc : 0;
	return rc;
}

void
vip_fence_relax(bool keep)
{
	vip_all()->refuse = 0;
	if (!keep)
		fence_fini(false);
}

bool
vip_refuses(void)
{
	return vip_all()->refuse != 0;
}

bool
vip_held(int instance)
{
	return vip_all()->vip[instance].state == VIP_HELD;
}

bool
vip_ready(int instance)
{
	return vip_all()->vip[instance].n_late == 0;
}

void
vip_fini(bool leave)
{
	if (leave)
		vip_leave();
	fence_fini(leave);
	if (vip_routes_busy()) {
		rtnl_leave();
		rtnl_settle();
	}
	rtnl_fini();
}

void
vip_add(int instance, const char *interface, const struct svip_addr *addr, int n)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[instance];

	assert(p->state == VIP_UNUSED && n >= 1 && n <= SVIP_ADDRESSES_MAX);
	p->addr = calloc((size_t)n, sizeof(*addr));
	p->member = calloc((size_t)n, sizeof(*p->member));
	if (p->addr == NULL || p->member == NULL)
		abort();
	memcpy(p->addr, addr, (size_t)n * sizeof(*addr));
	p->n = n;
	p->request = vip_request_new(instance, n);
	ifcache_join(instance, p->addr, n, p->member);
	memcpy(p->interface, interface, strnlen(interface, IFNAMSIZ - 1));
	p->state = VIP_GONE;
	if (instance >= v->top)
		v->top = instance + 1;
	fence_add(instance, p->interface, p->addr, p->n);
}

const struct svip_addr *
vip_addresses(int instance, int *n)
{
	*n = vip_all()->vip[instance].n;
	return vip_all()->vip[instance].addr;
}

void
vip_reset_clients(int instance, svip_ms ms)
{
	vip_all()->vip[instance].reset_ms = ms;
}

bool
vip_inherit(int instance, svip_ms until)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[instance];
	svip_ms now = clock_ms();
	int found = 0;

	vip_refresh_link(instance, true);
	if (!p->up || v->observe || v->refuse != 0 || v->dirty)
		return false;
	ifcache_sort(); /* uses vip_init()'s dump; later changes arrive as notifications */
	for (const struct rtnl_address *a = ifcache_first(instance); a != NULL;
	     a = ifcache_next(a)) {
		const struct svip_addr *ours = vip_ours(p, a);

		if (ours == NULL || (a->flags & IFA_F_PERMANENT) != 0)
			return false;
		p->misplaced |= !vip_placed(a, p, ours);
		found++;
	}
	if (found != p->n || (vip_fenced() && fence_ends(instance) <= now))
		return false;
	vip_turn(instance, VIP_HELD);
	p->until = p->expires = now; /* so that the first renewal sets both anew */
	p->inherited = until;
	return true;
}

void
vip_start(int instance)
{
	vip_refresh_link(instance, true);
	if (vip_all()->observe)
		ifcache_sort(); /* lets ifcache_first() find them in vip_init()'s dump */
	vip_clear(instance, "left over");
}

void
vip_remove(int instance)
{
	struct vips *v = vip_all();

	fence_remove(instance);
	vip_turn(instance, VIP_UNUSED);
	unreachable_stop(instance);
	ifcache_leave(v->vip[instance].n, v->vip[instance].member);
	free(v->vip[instance].addr);
	free(v->vip[instance].member);
	free(v->vip[instance].routes);
	vip_request_free(v->vip[instance].request);
	memset(&v->vip[instance], 0, sizeof(v->vip[instance]));
}

int
vip_local_on(const struct svip_addr *addr)
{
	if (ifcache_owner(addr) != -1)
		return 0;
	for (const struct rtnl_address *a = ifcache_first(-1); a != NULL; a = ifcache_next(a)) {
		if (svip_addr_same(&a->addr, addr))
			return a->ifindex;
	}
	return 0;
}

int
vip_locals(struct svip_addr *out, int max)
{
	int n = 0;

	for (int owner = -1; owner < vip_all()->top; owner++) {
		for (const struct rtnl_address *a = ifcache_first(owner); a != NULL && n < max;
		     a = ifcache_next(a))
			out[n++] = a->addr;
	}
	return n;
}
