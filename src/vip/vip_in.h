/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the files vip*.c share: one struct for each instance. Nobody else includes this.
 *
 * vip.c            requests to the kernel, and their results
 * vip_setup.c      instances come and go
 * vip_left.c       what an earlier svipd has left
 * vip_monitor.c    the kernel's notifications
 * vip_reconcile.c  compares the kernel's addresses with what was requested
 * vip_attrs.c      how an address stands among the interface's others
 * vip_routes.c     routes that come and go with the addresses
 */
#ifndef VIP_VIP_IN_H
#define VIP_VIP_IN_H

#include <ev.h>

#include "net/ifcache.h"
#include "net/rtnl.h"
#include "os/log.h"
#include "vip.h"

enum { VIP_COMPLAIN_MS = 10000 }; /* the same complaint at most this often */

/* The addresses of an instance. Only vip_turn() changes it. */
enum vip_state {
	VIP_UNUSED, /* no instance has this number */
	VIP_GONE,
	/* They are to go, until a look has shown that they have: */
	VIP_LEAVES, /* at this turn's end the filter shuts, and clients' connections are reset */
	VIP_TO_LOOK,
	VIP_LOOKED, /* the look is under way */
	/* From here on they are wanted: */
	VIP_WANTED,
	VIP_LATER, /* when another hand has calmed down, or the packet filter can be had */
	VIP_HELD,  /* all are there */
};

/* What an instance requests of the kernel. rtnl's thread carries it out: until it has ended, all
 * but `owner` is the thread's. In memory of its own, for the instance may be forgotten
 * meanwhile. */
struct vip_request {
	struct rtnl_work work;
	int owner; /* -1: forgotten */
	bool keep; /* the addresses until then; else remove them */
	svip_ms until;
	bool alone; /* no packet filter: the lifetime is all that ends the hold */
	bool anew;  /* for rtnl_set_anew() */
	/* the result: when the kernel will remove them, at the earliest */
	svip_ms expires;
	int n_routes; /* added after the addresses */
	struct rtnl_route_request route[SVIP_ROUTES_MAX];
	int n;
	struct rtnl_address addr[];
};

struct vip {
	enum vip_state state;
	const char *what; /* while they are to go: what the log says of left-overs; NULL: nothing */
	uint8_t mac[6];   /* of the interface, when it was there last */
	char interface[IFNAMSIZ];
	int ifindex; /* 0: the interface isn't there */
	char
	    device[IFNAMSIZ]; /* its own name, when it was there last: `interface` may be another */
	int arp_ignore;
	bool up;
	int n;
	struct svip_addr *addr;        /* owned */
	struct ifcache_member *member; /* owned; of the same addresses */
	struct vip_routes *routes;     /* owned; NULL: it has never had any */
	svip_ms until;                 /* as requested last */
	bool renews;                   /* `until` goes to the kernel at this turn's end */
	/* owned, unless it is under way when the instance is forgotten */
	struct vip_request *request;
	svip_ms expires;  /* when the kernel will remove them, at the earliest */
	bool astray;      /* they are there, but not as vip_place() would have them */
	svip_ms mended;   /* when another hand's work was last undone */
	int refused;      /* they go, as the kernel has refused one: a positive errno */
	int stays;        /* it has refused to remove one: the same */
	svip_ms reset_ms; /* as vip_reset_clients() has it */
	/* dropped: how long its clients may be reset at this turn's end, before the addresses go;
	 * 0: not at all */
	svip_ms parting_ms;
	int n_reset;
	int n_late; /* IPv6 addresses that can't be reached yet */
	struct log_limit removed_limit, copy_limit, endless_limit;
};

struct vips {
	struct vip_calls call;
	bool dirty;       /* the addresses that are known may be out of date */
	bool links_dirty; /* so may the links */
	bool observe;
	uint64_t id; /* of this svipd among those of this host */
	int refuse;  /* why nothing may be held: the packet filter can't be had; an errno */
	struct ev_loop *loop;
	ev_timer again, mend;
	struct log_limit overrun_limit, open_limit, read_limit;
	int top;       /* numbers in use are below this */
	int n_going;   /* instances whose addresses are to go */
	unsigned news; /* notifications so far */
	int unreset;   /* why no connection can be reset, a positive errno */
	int n_renewals;
	struct vip vip[SVIP_INSTANCES_MAX];
};

struct vips *vip_all(void);

/* Lets the instance go: a look at this turn's end, or later, removes what is left of its addresses,
 * and then the owner is told. what: see struct vip. */
void vip_clear(int i, const char *what);

void vip_turn(int i, enum vip_state);
bool vip_is_going(const struct vip *);

/* Tells the owner that addresses are gone which should be held. */
void vip_lose(int i, const char *what);

/* Takes those that had to wait: VIP_LATER. */
void vip_hold_later(void);

/* To be prolonged at the end of this turn. */
void vip_renew(int i, svip_ms until);
void vip_renew_all(void);

/* Has the kernel keep the addresses until vip.until if they are wanted; else removes them, as this
 * program has added them. The look for anything else comes later. */
void vip_tell_kernel(struct vip *);

/* Lets go of all that were dropped in this turn. */
void vip_part(void);

struct vip_request *vip_request_new(int owner, int n);
void vip_request_free(struct vip_request *); /* also when it is under way */

/* Leaves the addresses so that a successor of any release can take them over. */
void vip_leave(void);

/* vip_left.c */

/* Finds the tables that were left, and removes the addresses that they block; fenced: only those
 * that no instance has, for there will be new tables. False: another svipd's tables block an
 * address of an instance. */
bool vip_left_look(const char *cluster, bool fenced);

/* After vip_left_look(): the name for fence_init(). It is the cluster's, or one made in buf if
 * another svipd of this host has the cluster's already. */
const char *vip_left_name(const char *cluster, char *buf, size_t size);

/* Removes the tables that were left, but not those in use. False: some stay. */
bool vip_left_remove(void);

/* vip_attrs.c */

/* Which of the instance's addresses this is, if this program may have put it there: same interface,
 * its own prefix or /32, /128, no other end. NULL: another hand's. */
const struct svip_addr *vip_ours(const struct vip *, const struct rtnl_address *);

void vip_place(struct rtnl_address *, const struct vip *, const struct svip_addr *);
bool vip_placed(const struct rtnl_address *, const struct vip *, const struct svip_addr *);

/* Whether vip_as_before() makes a difference to one of the instance's addresses. */
bool vip_place_varies(const struct vip *);

/* vip_routes.c */

/* Puts the instance's routes into the request, and takes note of what came of them. */
void vip_routes_prepare(const struct vip *, struct vip_request *);
void vip_routes_done(struct vip *, const struct vip_request *);

/* Has its routes removed, except those of other instances that hold. busy: that hasn't ended. */
void vip_routes_remove(struct vip *);
bool vip_routes_busy(void);

/* vip_monitor.c */

int vip_monitor_listen(void);

/* Takes over what is known of the instance's link, and tells what is new; first: in any case. */
void vip_refresh_link(int i, bool first);
void vip_refresh_links(void); /* after a look at them */

/* vip_reconcile.c */

void vip_reconcile_init(struct ev_loop *);

#endif
