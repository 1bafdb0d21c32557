/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Two rtnetlink sockets: one for requests (netlink.h), and one for notifications.
 *
 * Changing interfaces or addresses takes a machine-wide kernel lock (RTNL), which other programs
 * may hold for seconds. Most requests wait for it, including dumps. So do joining and leaving a
 * multicast group, and closing a socket that has joined one. One worker thread therefore does all
 * of these for the whole program, and the event loop never takes that lock.
 */
#ifndef NET_RTNL_H
#define NET_RTNL_H

#include "wire/rtnl_msg.h"

struct ev_loop;

/*
 * Opens the sockets and starts the thread. change(NULL, info) is called for each notification, and
 * settled() after each batch of them. `lost` means that some were dropped, so the caller must read
 * everything again. Returns 0 or -errno.
 */
int rtnl_init(
    struct ev_loop *, void (*change)(void *, const struct rtnl_info *), void (*settled)(bool lost));
void rtnl_fini(void);

/* ---- work ---- */

struct rtnl_work {
	int (*work)(void *ctx); /* runs in the worker thread; see worker_do() */
	/* called from the loop, or before rtnl_do() returns; may be NULL */
	void (*ended)(void *ctx, int result);
	void *ctx;
	bool under_way; /* from rtnl_do() until ended() is called */
	int result;     /* private to rtnl.c, as is `next` */
	struct rtnl_work *next;
};

/*
 * Queues the work for the worker thread, behind all earlier work, and waits briefly. The work has
 * nearly always ended on return. It must not be under way already.
 */
void rtnl_do(struct rtnl_work *);

/* rtnl_do_later() queues work without waiting. rtnl_settle() waits briefly for all queued work. */
void rtnl_do_later(struct rtnl_work *);
void rtnl_settle(void);

/* Waits for all work, however long that takes. No lease is renewed meanwhile. */
void rtnl_finish(void);

/* Wakes the thread ahead of an rtnl_do(); see worker_wake(). */
void rtnl_wake(void);

/*
 * Call this once the event loop has ended: it makes rtnl_do() wait longer for each work item. If
 * one item exceeds even that wait, the later ones are not done.
 */
void rtnl_leave(void);

/* Returns true if the kernel's RTNL lock is free, or was a moment ago. */
bool rtnl_free(void);

/* ---- requests: only from the worker thread, or before the loop runs ---- */

/*
 * Add or delete n addresses in one batch. Return 0, or -errno for the first refusal or a failed
 * read. Deleting a missing address is no error, and a deletion never removes other addresses.
 */
int rtnl_set(const struct rtnl_address *, int n, uint32_t valid_s);
int rtnl_delete(const struct rtnl_address *, int n);

/*
 * Like rtnl_set(), for addresses that are present with the wrong attributes. IPv4 ones are
 * re-created after the interface's others, because the kernel cannot change scope, prefix or order
 * in place. The host never lacks an address meanwhile.
 */
int rtnl_recreate(const struct rtnl_address *, int n, uint32_t valid_s);

struct rtnl_route_request {
	struct svip_route route;
	int ifindex; /* 0: the kernel finds it; -1: the interface is missing */
	int error;   /* the result: 0 or a positive errno (rtnl_put_route()) */
};

/* Adds or deletes n routes, in this order. */
void rtnl_routes(struct rtnl_route_request *, int n, bool add);

/* Has the kernel probe an entry. Returns 0, also if that has gone meanwhile, or -errno. */
int rtnl_probe_neighbour(const struct rtnl_neighbour *);

/* A work function that waits for the kernel's RTNL lock, and changes nothing. */
int rtnl_wait(void *);

/*
 * Dumps all addresses (RTM_GETADDR) or links (RTM_GETLINK). Calls each(info) for every entry, and
 * each(NULL) at the start and whenever the dump restarts. Returns 0 or -errno.
 */
int rtnl_dump(uint16_t type, void (*each)(const struct rtnl_info *));

/*
 * Dumps one family's neighbours or routes on a link (rtnl_put_dump_on()). each() may be called for
 * other links' entries, too. It reads only the start of a very long dump, which is where the
 * default routes are. Works without rtnl_init(). Returns 0 or -errno.
 */
int rtnl_dump_on(uint16_t type, int family, int ifindex, void (*each)(const struct rtnl_info *));

#endif
