/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Two rtnetlink sockets: one for requests, answered at once (netlink.h), and one that listens to
 * changes.
 *
 * Whoever changes interfaces or addresses holds a lock of the kernel (RTNL), one for the whole
 * machine, and others may hold it for seconds. Most requests wait for it, dumps among them, and so
 * do the joining and leaving of groups and the end of a socket that has joined one. So a thread
 * does all of these, for the whole program, and the loop never asks for that lock.
 */
#ifndef NET_RTNL_H
#define NET_RTNL_H

#include "wire/rtnl_msg.h"

struct ev_loop;

/* change(NULL, info): one notification. settled(): all that were waiting have been passed on; lost:
 * some were dropped, so look at everything. 0 or -errno. */
int rtnl_init(
    struct ev_loop *, void (*change)(void *, const struct rtnl_info *), void (*settled)(bool lost));
void rtnl_fini(void);

/* ---- work ---- */

struct rtnl_work {
	int (*work)(void *ctx); /* in the thread; see worker_do() */
	/* in the loop, or before rtnl_do() returns; NULL: nobody wants to know */
	void (*ended)(void *ctx, int result);
	void *ctx;
	bool under_way; /* from rtnl_do() until ended() is called */
	int result;     /* rtnl's own, as is `next` */
	struct rtnl_work *next;
};

/* Has the work done, after all that was given before. In nearly all cases it has ended when this
 * returns. It must not be under way. */
void rtnl_do(struct rtnl_work *);

/* The same for what isn't urgent: the loop doesn't wait for it, unless rtnl_settle() or rtnl_do()
 * makes it wait for all work. */
void rtnl_do_later(struct rtnl_work *);
void rtnl_settle(void);

/* Waits for all work, however long that takes. No lease is renewed meanwhile. */
void rtnl_finish(void);

/* Something for rtnl_do() is about to come: worker_wake(). */
void rtnl_wake(void);

/* The loop has ended: work may take longer from here on. But if a piece takes too long even so,
 * the later ones aren't done. */
void rtnl_leave(void);

/* The lock can be had now, or could a moment ago. */
bool rtnl_free(void);

/* ---- requests: only from work, or at the start, before the loop runs ---- */

/* Sends n requests in one batch. 0, or -errno: the kernel's first refusal, or not all answers could
 * be had. To delete an address that isn't there is no error, and no other one ever goes with it. */
int rtnl_set(const struct rtnl_address *, int n, uint32_t valid_s);
int rtnl_delete(const struct rtnl_address *, int n);

/*
 * The same as rtnl_set() for addresses that are there, but not as they should be. IPv4 ones are
 * made anew, behind the interface's others, with the given scope and prefix: the kernel changes
 * none of these in place. This host has each address all the time.
 */
int rtnl_set_anew(const struct rtnl_address *, int n, uint32_t valid_s);

struct rtnl_route_request {
	struct svip_route route;
	int ifindex; /* 0: the kernel finds it; -1: the interface is missing */
	int error;   /* the result: 0 or a positive errno (rtnl_put_route()) */
};

/* Adds or deletes n routes, in this order. */
void rtnl_routes(struct rtnl_route_request *, int n, bool add);

/* Waits for the lock, and changes nothing. */
int rtnl_wait(void *);

/* Asks for all addresses or links (RTM_GETADDR, RTM_GETLINK) of this network namespace: each(info)
 * for one, and each(NULL) before the first and whenever the dump has to begin again. 0 or
 * -errno. */
int rtnl_dump(uint16_t type, void (*each)(const struct rtnl_info *));

/* Asks for one family's neighbours or routes on a link (rtnl_put_dump_on()). Reads only the
 * beginning of a very long answer: a kernel that tells of all routes begins with the default ones.
 * each() may be called for others, too. Works without rtnl_init(). 0 or -errno. */
int rtnl_dump_on(uint16_t type, int family, int ifindex, void (*each)(const struct rtnl_info *));

#endif
