/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Adds and removes routes together with an instance's addresses. Every renewal adds them again,
 * which repairs them without monitoring all of the host's routes. A route that cannot be added must
 * never cause a release, and another program's route must never be changed.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/route.h"
#include "vip_in.h"

/*
 * A route counts as failed only after this many failures in a row, because a new IPv6 address
 * cannot be a route's source at once.
 */
enum { FAILURES_SURE = 2 };

struct vip_routes {
	int n;
	struct svip_route route[SVIP_ROUTES_MAX];
	struct outcome {
		bool there;
		int failures; /* consecutive failures to add the route, up to FAILURES_SURE */
		int error;    /* the positive errno of the last failure */
	} outcome[SVIP_ROUTES_MAX];
	struct log_limit restored_limit;
};

/* A request to remove routes. It frees itself when done, because the instance may be gone. */
struct removal {
	struct rtnl_work work;
	int n;
	struct rtnl_route_request route[SVIP_ROUTES_MAX];
};

static int n_removals;

/*
 * Returns the request for a route, with its interface chosen. As with ip-route(8), the kernel
 * derives the interface from the gateway where it can. Otherwise it is the instance's interface.
 */
static struct rtnl_route_request
resolve(const struct vip *p, const struct svip_route *r)
{
	const struct rtnl_link *dev = r->dev[0] != '\0' ? ifcache_link_named(r->dev) : NULL;
	bool link_local =
	    r->via.family == 6 && r->via.bytes[0] == 0xfe && (r->via.bytes[1] & 0xc0) == 0x80;
	struct rtnl_route_request o = { .route = *r };

	if (r->dev[0] != '\0')
		o.ifindex = dev != NULL ? dev->ifindex : -1;
	else if (r->via.family == 0 || r->onlink || link_local)
		o.ifindex = p->ifindex ?: -1;
	return o;
}

/* ---- adding ---- */

void
vip_routes_prepare(const struct vip *p, struct vip_request *o)
{
	o->n_routes = p->routes != NULL ? p->routes->n : 0;
	for (int k = 0; k < o->n_routes; k++)
		o->route[k] = resolve(p, &p->routes->route[k]);
}

void
vip_routes_done(struct vip *p, const struct vip_request *o)
{
	for (int k = 0; k < o->n_routes; k++) {
		const struct svip_route *r = &o->route[k].route;
		int at = route_find(r, p->routes->route, p->routes->n), error = o->route[k].error;
		struct outcome *was;

		if (at == -1) /* a reload has removed the route meanwhile */
			continue;
		was = &p->routes->outcome[at];
		if (error == 0 && was->there)
			log_seldom(&p->routes->restored_limit, VIP_COMPLAIN_MS,
			    "route \"%s\" was removed; restored", route_text(r));
		else if (error == 0)
			log_info("route \"%s\" added", route_text(r));
		if (error == 0 || error == EEXIST) {
			*was = (struct outcome){ .there = true };
			continue;
		}
		was->there = false;
		was->error = error;
		if (was->failures < FAILURES_SURE && ++was->failures == FAILURES_SURE)
			log_error("route \"%s\" can't be added: %s; svipd keeps trying",
			    route_text(r), strerror(error));
	}
}

int
vip_route_error(int instance, int *which)
{
	const struct vip_routes *all = vip_all()->vip[instance].routes;

	for (*which = 0; all != NULL && *which < all->n; ++*which) {
		if (all->outcome[*which].failures == FAILURES_SURE)
			return all->outcome[*which].error;
	}
	return *which = 0;
}

/* ---- removing ---- */

/* Removes the routes. Runs in the netlink worker thread (rtnl.h). */
static int
remove_all(void *ctx)
{
	struct removal *job = ctx;

	rtnl_routes(job->route, job->n, false);
	return 0;
}

static void
on_removed(void *ctx, int rc)
{
	struct removal *job = ctx;

	for (int k = 0; k < job->n; k++) {
		int error = job->route[k].error;

		if (error == 0)
			log_info("route \"%s\" removed", route_text(&job->route[k].route));
		else if (error != ESRCH && error != ENODEV)
			log_warning("route \"%s\" can't be removed: %s",
			    route_text(&job->route[k].route), strerror(error));
	}
	n_removals--;
	free(job);
}

/* Returns true if another instance that holds has the same route. */
static bool
is_shared(const struct vip *p, const struct svip_route *r)
{
	const struct vips *v = vip_all();

	for (const struct vip *q = v->vip; q < v->vip + v->top; q++) {
		int at = q != p && q->state >= VIP_WANTED && q->routes != NULL
		             ? route_find(r, q->routes->route, q->routes->n)
		             : -1;

		if (at != -1 && resolve(q, r).ifindex == resolve(p, r).ifindex)
			return true;
	}
	return false;
}

/*
 * Removes the instance's routes, except those in `keep` and shared ones. It goes in reverse order,
 * because a route may depend on an earlier one.
 */
static void
remove_except(struct vip *p, const struct svip_route *keep, int n_keep)
{
	struct removal *job;

	if (p->routes == NULL || vip_all()->observe)
		return;
	job = calloc(1, sizeof(*job));
	if (job == NULL)
		abort();
	for (int k = p->routes->n - 1; k >= 0; k--) {
		const struct svip_route *r = &p->routes->route[k];

		if (route_find(r, keep, n_keep) == -1 && !is_shared(p, r))
			job->route[job->n++] = resolve(p, r);
	}
	memset(p->routes->outcome, 0, sizeof(p->routes->outcome));
	job->work = (struct rtnl_work){ .work = remove_all, .ended = on_removed, .ctx = job };
	n_removals++;
	rtnl_do_later(&job->work);
}

void
vip_routes_remove(struct vip *p)
{
	remove_except(p, NULL, 0);
}

bool
vip_routes_busy(void)
{
	return n_removals > 0;
}

/* ---- configuration ---- */

void
vip_routes(int instance, const struct svip_route *route, int n)
{
	struct vip *p = &vip_all()->vip[instance];
	bool same = n == (p->routes != NULL ? p->routes->n : 0);

	for (int k = 0; same && k < n; k++)
		same = route_find(&route[k], p->routes->route, n) == k;
	if (same)
		return;
	remove_except(p, route, n);
	if (p->routes == NULL && (p->routes = calloc(1, sizeof(*p->routes))) == NULL)
		abort();
	p->routes->n = n;
	memcpy(p->routes->route, route, (size_t)n * sizeof(*route));
	if (p->state == VIP_HELD)
		vip_renew(instance, p->until);
}
