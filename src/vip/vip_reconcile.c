/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Dumps the kernel's addresses at the end of a loop iteration (a "look"), and compares them with
 * what was requested. Repairs lifetimes and removes unwanted addresses. A lost address is only
 * reported; the core requests it again.
 */
#include <errno.h>
#include <linux/if_addr.h>
#include <string.h>

#include "os/clock.h"
#include "unreachable.h"
#include "vip_in.h"

enum {
	/* The most dumps per loop iteration, in case another program keeps adding addresses. */
	LOOKS_MAX = 8,
	SLOW_MS = 10,   /* a dump that takes this long counts as slow */
	AGAIN_MS = 100, /* pause after a slow or failed dump */
	MEND_MS = 100,  /* minimum interval between repairs of external changes */
};

/* The current dump of the kernel's addresses. */
static struct {
	struct rtnl_work work;
	bool compares; /* afterwards, compare each instance's addresses with what was requested */
	bool links;    /* dump the links, too */
	unsigned news; /* the count of notifications (vips.news) when the dump started */
	svip_ms began;
	int n_gone; /* how many addresses in `gone` are to be removed before the dump */
	struct rtnl_address gone[SVIP_ADDRESSES_MAX];
} look;

/* Queues an address for removal before the next dump. Returns false if the queue is full. */
static bool
look_without(const struct rtnl_address *a)
{
	if (look.n_gone == SVIP_ADDRESSES_MAX)
		return false;
	look.gone[look.n_gone++] = *a;
	return true;
}

/* ---- addresses being released ---- */

static void
tell_clear(int instance, int err)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[instance];

	vip_turn(instance, VIP_GONE);
	vip_routes_remove(p);
	if (err != 0) {
		unreachable_stop(instance); /* send no ICMP errors: an address may still be here */
		v->call.stuck(instance, err);
	} else if (p->refused != 0) {
		v->call.refused(instance, p->refused);
	} else {
		unreachable_begin(instance, ifcache_source(p->ifindex, 4, p->addr, p->n),
		    ifcache_source(p->ifindex, 6, p->addr, p->n));
		v->call.clear(instance);
	}
}

/*
 * Removes the instance's addresses that the dump still shows. Returns true if another dump must
 * confirm the removal, or false if the kernel has refused to remove one.
 */
static bool
remove_found(int instance)
{
	struct vip *p = &vip_all()->vip[instance];
	bool own = false;

	for (const struct rtnl_address *a = ifcache_first(instance); a != NULL;
	     a = ifcache_next(a)) {
		if (vip_ours(p, a))
			own = true;
		else
			look_without(a);
	}
	if (own && p->stays != 0)
		return false;
	if (own)
		vip_tell_kernel(p);
	return true;
}

/*
 * Handles the instances being released after a dump of the addresses; err is the dump's errno, or
 * 0. For each it calls clear() or stuck(), or removes what is left and waits for another dump.
 */
static void
judge(int err)
{
	struct vips *v = vip_all();

	for (int i = 0; i < v->top; i++) {
		struct vip *p = &v->vip[i];

		if (p->state != VIP_LOOKED)
			continue;
		if (v->observe || err != 0 || ifcache_first(i) == NULL) {
			tell_clear(i, v->observe ? 0 : err);
		} else if (!remove_found(i)) {
			tell_clear(i, p->stays);
		} else {
			vip_turn(i, VIP_TO_LOOK);
			if (p->what != NULL)
				log_seldom(&p->removed_limit, VIP_COMPLAIN_MS,
				    "%s on %s: %s; removed", svip_addr_shown(&p->addr[0]),
				    p->interface, p->what);
			p->what = NULL;
		}
	}
}

/* ---- addresses being held ---- */

/*
 * Returns true if another program's change to the addresses may be undone now, or else schedules a
 * retry. Repairs are rate-limited, because `ip addr flush` repeats until nothing is left, and would
 * fail if the address came back at once.
 */
static bool
mends_now(struct vip *p)
{
	struct vips *v = vip_all();
	svip_ms now = clock_ms();

	if (now - p->mended < MEND_MS) {
		clock_alarm_unless_set(v->loop, &v->mend, MEND_MS);
		return false;
	}
	p->mended = now;
	return true;
}

/*
 * Sets the addresses again, because one has an unlimited lifetime (`endless`), or attributes that
 * make it look like the host's own address.
 */
static void
put_right(int instance, bool endless)
{
	struct vip *p = &vip_all()->vip[instance];

	if (endless)
		log_seldom(&p->endless_limit, VIP_COMPLAIN_MS,
		    "%s: another program made the lifetime of a virtual address unlimited; restored",
		    p->interface);
	p->expires = SVIP_LONG_AGO;
	vip_renew(instance, p->until);
}

/* Compares the instance's addresses in the last dump with what was requested, and repairs them. */
static void
reconcile(int instance)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[instance];
	int found = 0;
	bool foreign = false, endless = false, misplaced = false;

	for (const struct rtnl_address *a = ifcache_first(instance); a != NULL;
	     a = ifcache_next(a)) {
		const struct svip_addr *ours = vip_ours(p, a);

		if (ours == NULL) {
			foreign = true;
			/* Remove another program's copy: it could outlive the hold. */
			if (p->state >= VIP_WANTED)
				v->dirty |= look_without(a);
			continue;
		}
		found++;
		endless |= (a->flags & IFA_F_PERMANENT) != 0;
		misplaced |= !vip_placed(a, p, ours);
	}
	if (p->state >= VIP_WANTED && foreign)
		log_seldom(&p->copy_limit, VIP_COMPLAIN_MS,
		    "%s: another program added a duplicate of the virtual address; removing it",
		    p->interface);
	if (p->state == VIP_GONE && (found > 0 || foreign))
		vip_clear(instance, "a virtual address that this node doesn't hold");
	if (p->state != VIP_HELD)
		return;
	p->misplaced = misplaced;
	if (found >= p->n && (endless || (misplaced && mends_now(p))))
		put_right(instance, endless);
	if (found < p->n && !p->request->work.under_way) {
		if (!mends_now(p))
			vip_turn(instance, VIP_LATER);
		vip_lose(instance, "another program removed it");
	}
}

static void
on_request_reconcile(struct ev_loop *loop, ev_timer *w, int revents)
{
	vip_all()->dirty = true;
	vip_hold_later();
}

/* ---- dumps ---- */

/* Removes the queued addresses, then dumps links and addresses. Runs in the netlink thread. */
static int
read_all(void *ctx)
{
	int rc = 0;

	if (look.n_gone > 0)
		(void)rtnl_delete(look.gone, look.n_gone); /* the dump shows any that stay */
	if (look.links)
		rc = ifcache_read_links();
	return rc != 0 ? rc : ifcache_read_addresses();
}

/*
 * Handles a finished dump of the addresses. After a slow dump it delays the next comparison.
 * Otherwise a host with thousands of changing addresses would keep this process from all other
 * work.
 */
static void
on_looked(void *ctx, int rc)
{
	struct vips *v = vip_all();
	bool newest = v->news == look.news;

	look.n_gone = 0;
	if (rc != 0 || clock_ms() - look.began >= SLOW_MS)
		clock_alarm(v->loop, &v->again, AGAIN_MS);
	if (rc == 0) {
		ifcache_take_addresses();
		v->dirty = !newest || (v->dirty && !look.compares);
		/* Use the dumped links only if no notification has arrived since the dump began. */
		if (look.links && newest) {
			ifcache_take_links();
			v->links_dirty = false;
			vip_refresh_links();
		}
	} else {
		log_seldom_as(SET_LOG_ERROR, &v->read_limit, VIP_COMPLAIN_MS,
		    "netlink: this host's addresses can't be read: %s", strerror(-rc));
	}
	judge(-rc);
	if (rc != 0 || !look.compares)
		return;
	for (int i = 0; i < v->top && !v->observe; i++) {
		if (v->vip[i].state != VIP_UNUSED)
			reconcile(i);
	}
	v->call.locals();
}

/*
 * Starts a dump if addresses are being released or the cache is stale. Returns true if a dump was
 * started and has already finished.
 */
static bool
begin_look(void)
{
	struct vips *v = vip_all();
	bool any = false;

	if (look.work.under_way)
		return false;
	/* Skip an instance whose removal is still running: the dump would prove nothing. */
	for (int i = 0; i < v->top && v->n_going > 0; i++) {
		if (v->vip[i].state != VIP_TO_LOOK || v->vip[i].request->work.under_way)
			continue;
		vip_turn(i, VIP_LOOKED);
		any = true;
	}
	look.compares = (v->dirty || v->links_dirty) && !ev_is_active(&v->again);
	if (!any && !look.compares)
		return false;
	look.links = v->links_dirty;
	look.news = v->news;
	look.began = clock_ms();
	rtnl_do(&look.work);
	return !look.work.under_way;
}

void
vip_confirm(void)
{
	struct vips *v = vip_all();

	if (v->n_renewals > 0)
		vip_renew_all();
	for (int looks = 0; looks < LOOKS_MAX; looks++) {
		vip_release_dropped(); /* callbacks after a dump may release more instances */
		if (!begin_look())
			return;
	}
	for (int i = 0; i < v->top && v->n_going > 0; i++) {
		if (vip_is_going(&v->vip[i]) && !v->vip[i].request->work.under_way)
			tell_clear(i, EBUSY); /* another program keeps re-adding the address */
	}
}

void
vip_await(int instance)
{
	for (int looks = 0; looks < LOOKS_MAX && vip_is_going(&vip_all()->vip[instance]); looks++) {
		rtnl_finish();
		vip_confirm();
	}
}

static void
on_wake_loop(struct ev_loop *loop, ev_timer *w, int revents)
{
	/* Only wakes the loop: the dump starts at the end of this iteration. */
}

void
vip_reconcile_init(struct ev_loop *loop)
{
	struct vips *v = vip_all();

	v->loop = loop;
	ev_init(&v->again, on_wake_loop);
	ev_init(&v->mend, on_request_reconcile);
	look.work = (struct rtnl_work){ .work = read_all, .ended = on_looked };
}
