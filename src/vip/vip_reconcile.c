/* SPDX-License-Identifier: BSD-2-Clause */
/* Looks at the kernel's addresses, at the end of a turn, and compares them with what was requested.
 * Puts lifetimes right, and removes what is too much. A lost address it only reports: the core
 * requests it again. */
#include <errno.h>
#include <linux/if_addr.h>
#include <string.h>

#include "os/clock.h"
#include "unreachable.h"
#include "vip_in.h"

enum {
	LOOKS_MAX = 8,  /* in a turn, when another hand puts addresses back each time */
	SLOW_MS = 10,   /* a look at the kernel that takes longer, or fails, ... */
	AGAIN_MS = 100, /* ... is followed by none for so long */
	MEND_MS = 100,  /* between two times that another hand's work is undone */
};

/* One look at the kernel. */
static struct {
	struct rtnl_work work;
	bool compares; /* all instances with what was requested */
	bool links;    /* the links, too */
	unsigned news; /* vips.news at its beginning */
	svip_ms began;
	int n_gone; /* addresses to be removed before it */
	struct rtnl_address gone[SVIP_ADDRESSES_MAX];
} look;

/* Has the next look remove this address first. False: there is no room for more of them. */
static bool
look_without(const struct rtnl_address *a)
{
	if (look.n_gone == SVIP_ADDRESSES_MAX)
		return false;
	look.gone[look.n_gone++] = *a;
	return true;
}

/* ---- what was to go ---- */

static void
tell_clear(int i, int err)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[i];

	vip_turn(i, VIP_GONE);
	vip_routes_remove(p);
	if (err != 0) {
		unreachable_stop(i); /* one of them may still be here */
		v->call.stuck(i, err);
	} else if (p->refused != 0) {
		v->call.refused(i, p->refused);
	} else {
		unreachable_begin(i, ifcache_source(p->ifindex, 4, p->addr, p->n),
		    ifcache_source(p->ifindex, 6, p->addr, p->n));
		v->call.clear(i);
	}
}

/* Removes what is left. True: a new look has to show it; false: the kernel refuses. */
static bool
remove_found(int i)
{
	struct vip *p = &vip_all()->vip[i];
	bool own = false;

	for (const struct rtnl_address *a = ifcache_first(i); a != NULL; a = ifcache_next(a)) {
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

/* After a look that has ended with err (0 or a positive errno): tells of the instances it was for,
 * unless something is left that may still go. */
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

/* ---- what was to stay ---- */

/* Whether to undo another hand's work now. Not again at once: `ip addr flush` looks until nothing
 * is left, and gives up after some rounds. */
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

/* An address is there, but may outlive this process, or be taken for the host's own. */
static void
put_right(int i, bool endless)
{
	struct vip *p = &vip_all()->vip[i];

	if (endless)
		log_seldom(&p->endless_limit, VIP_COMPLAIN_MS,
		    "%s: another program made the lifetime of a virtual address unlimited; restored",
		    p->interface);
	p->expires = SVIP_LONG_AGO;
	vip_renew(i, p->until);
}

/* Compares the table with the requests. */
static void
reconcile(int i)
{
	struct vips *v = vip_all();
	struct vip *p = &v->vip[i];
	int found = 0;
	bool foreign = false, endless = false, astray = false;

	for (const struct rtnl_address *a = ifcache_first(i); a != NULL; a = ifcache_next(a)) {
		const struct svip_addr *ours = vip_ours(p, a);

		if (ours == NULL) {
			foreign = true;
			/* This copy may have no lifetime, and would outlive the hold. */
			if (p->state >= VIP_WANTED)
				v->dirty |= look_without(a);
			continue;
		}
		found++;
		endless |= (a->flags & IFA_F_PERMANENT) != 0;
		astray |= !vip_placed(a, p, ours);
	}
	if (p->state >= VIP_WANTED && foreign)
		log_seldom(&p->copy_limit, VIP_COMPLAIN_MS,
		    "%s: another program added a duplicate of the virtual address; removing it",
		    p->interface);
	if (p->state == VIP_GONE && (found > 0 || foreign))
		vip_clear(i, "a virtual address that this node doesn't hold");
	if (p->state != VIP_HELD)
		return;
	p->astray = astray;
	if (found >= p->n && (endless || (astray && mends_now(p))))
		put_right(i, endless);
	if (found < p->n && !p->request->work.under_way) {
		if (!mends_now(p))
			vip_turn(i, VIP_LATER);
		vip_lose(i, "another program removed it");
	}
}

static void
on_mend(struct ev_loop *loop, ev_timer *w, int revents)
{
	vip_all()->dirty = true;
	vip_hold_later();
}

/* ---- looks ---- */

/* In rtnl's thread. */
static int
read_all(void *ctx)
{
	int rc = 0;

	if (look.n_gone > 0)
		(void)rtnl_delete(look.gone, look.n_gone); /* what stays is seen */
	if (look.links)
		rc = ifcache_read_links();
	return rc != 0 ? rc : ifcache_read_addresses();
}

/* Without the pauses a host with thousands of addresses that change all the time would keep this
 * process from everything else. */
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
		if (look.links && newest) { /* what the kernel has told meanwhile is newer */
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

/* Looks at the kernel's addresses if there is a reason: addresses that are to go, or news. False:
 * there is none, or a look is still under way. */
static bool
begin_look(void)
{
	struct vips *v = vip_all();
	bool any = false;

	if (look.work.under_way)
		return false;
	/* A look proves nothing about a request that hasn't ended. */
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
		vip_part(); /* what a look tells the owner may make it drop more */
		if (!begin_look())
			return;
	}
	for (int i = 0; i < v->top && v->n_going > 0; i++) {
		if (vip_is_going(&v->vip[i]) && !v->vip[i].request->work.under_way)
			tell_clear(i, EBUSY); /* somebody puts it back as fast as it is removed */
	}
}

void
vip_await(int i)
{
	for (int looks = 0; looks < LOOKS_MAX && vip_is_going(&vip_all()->vip[i]); looks++) {
		rtnl_finish();
		vip_confirm();
	}
}

static void
on_again(struct ev_loop *loop, ev_timer *w, int revents)
{
	/* the look comes at this turn's end */
}

void
vip_reconcile_init(struct ev_loop *loop)
{
	struct vips *v = vip_all();

	v->loop = loop;
	ev_init(&v->again, on_again);
	ev_init(&v->mend, on_mend);
	look.work = (struct rtnl_work){ .work = read_all, .ended = on_looked };
}
