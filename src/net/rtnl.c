/* SPDX-License-Identifier: BSD-2-Clause */
/* Sends rtnetlink requests and checks every reply. Decides nothing. */
#include "rtnl.h"

#include <assert.h>
#include <errno.h>
#include <ev.h>
#include <linux/rtnetlink.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <unistd.h>

#include "netlink.h"
#include "os/clock.h"
#include "os/sysctl.h"
#include "os/worker.h"

enum {
	/*
	 * The size of the socket buffers, in bytes. Notifications queue there while the daemon is
	 * busy.
	 */
	BUFFER = 4 << 20,
	/* The size of a read buffer. No datagram of a dump is larger (NLMSG_GOODSIZE). */
	READ_BYTES = 32768,
	/*
	 * The most datagrams that are read in one wake-up for notifications, or in one
	 * rtnl_dump_on().
	 */
	READS_MAX = 64,
	/*
	 * The most notifications that are discarded after an overrun. The receive buffer holds
	 * fewer.
	 */
	DRAIN_MAX = 65536,
	/* How often a dump is tried if concurrent changes keep interrupting it. */
	DUMP_TRIES = 5,
	PATIENCE_MS = 5, /* how long the event loop waits for the worker thread */
	PAUSE_MS = 100,  /* after a wait has timed out, do not wait again for this long */
	LAST_MS = 200,   /* the wait for each work item once the loop has ended */
};

static struct {
	struct ev_loop *loop;
	int ask, hear;
	uint32_t seq;
	ev_io watch;
	void (*change)(void *, const struct rtnl_info *);
	void (*settled)(bool);
	/*
	 * The worker thread. While it is busy, only it may use the socket `ask` and the request and
	 * answer buffers.
	 */
	struct aside *aside;
	struct rtnl_work *first, **last; /* work that waits for the thread */
	struct rtnl_work *row;           /* the batch of work that the thread is running */
	atomic_uint pieces;              /* the number of work items that the thread has done */
	bool awaited;                    /* the loop has already waited for this batch */
	bool telling;                    /* the batch's ended() callbacks are running */
	svip_ms hurry;                   /* until this time the loop does not wait for work */
	bool leaves;                     /* the event loop has ended: rtnl_leave() */
} nl = { .ask = -1, .hear = -1 };

static _Alignas(8) char answer_buf[READ_BYTES];
/*
 * Notifications have their own buffer, because handling one may send a request that uses
 * answer_buf.
 */
static _Alignas(8) char event_buf[READ_BYTES];
static _Alignas(8) char request_buf[SVIP_ADDRESSES_MAX * RTNL_MSG_MAX];

/*
 * Passes notifications on. After an overrun the kernel silently drops all further ones until the
 * queue has been emptied (netlink_overrun() and netlink_rcv_wake() in net/netlink/af_netlink.c). So
 * the queue is drained before settled() makes the caller read everything again; otherwise a change
 * after that dump could go unnoticed. The drained notifications are discarded.
 */
static void
on_change(struct ev_loop *loop, ev_io *w, int revents)
{
	int most = READS_MAX;
	bool lost = false;

	for (int i = 0; i < most; i++) {
		int n = netlink_read(nl.hear, event_buf, sizeof(event_buf));

		if (n < 0 && n != -ENOBUFS)
			break;
		if (lost || (n > 0 && rtnl_parse(event_buf, (size_t)n, nl.change, NULL)))
			continue;
		lost = true;
		most = DRAIN_MAX;
	}
	nl.settled(lost);
}

/* ---- work ---- */

/* Runs a batch of work items, in the thread. */
static int
do_row(void *first)
{
	for (struct rtnl_work *w = first; w != NULL; w = w->next) {
		w->result = w->work(w->ctx);
		nl.pieces++;
	}
	return 0;
}

/*
 * Calls the batch's ended() callbacks. Work that they queue is deferred, to keep callbacks in
 * order.
 */
static void
report_batch(void)
{
	struct rtnl_work *w = nl.row, *next;

	nl.row = NULL;
	nl.telling = true;
	for (; w != NULL; w = next) {
		next = w->next;
		w->under_way = false;
		if (w->ended != NULL)
			w->ended(w->ctx, w->result);
	}
	nl.telling = false;
}

/*
 * Waits briefly for the worker thread's current batch. After rtnl_leave() it waits as long as the
 * batch makes progress.
 */
static void
settle(void)
{
	svip_ms patience = nl.leaves ? LAST_MS : clock_ms() < nl.hurry ? 0 : PATIENCE_MS;
	unsigned before;
	int none, rc;

	if (nl.awaited || nl.row == NULL)
		return;
	nl.awaited = true;
	do {
		before = nl.pieces;
		rc = worker_wait(nl.aside, patience, &none);
	} while (rc != 0 && nl.leaves && nl.pieces != before);
	if (rc == 0)
		report_batch();
	else
		nl.hurry = clock_ms() + PAUSE_MS;
}

/*
 * Hands all queued work to the thread as one batch, because the next chance may be a whole loop
 * iteration away. Returns false if there is no work, or the thread is busy.
 */
static bool
begin_row(void)
{
	if (nl.telling || nl.first == NULL || worker_do(nl.aside, do_row, nl.first) != 0)
		return false;
	nl.row = nl.first;
	nl.first = NULL;
	nl.last = &nl.first;
	nl.awaited = false;
	return true;
}

static void
on_worker_done(void *ctx, int result)
{
	report_batch();
	(void)begin_row();
}

void
rtnl_do_later(struct rtnl_work *w)
{
	assert(!w->under_way);
	w->under_way = true;
	w->next = NULL;
	*nl.last = w;
	nl.last = &w->next;
	(void)begin_row();
	if (nl.leaves) /* wait now: no event loop will collect the result */
		rtnl_settle();
}

void
rtnl_do(struct rtnl_work *w)
{
	rtnl_do_later(w);
	rtnl_settle();
}

void
rtnl_settle(void)
{
	do
		settle();
	while (begin_row());
}

void
rtnl_finish(void)
{
	int none;

	while (nl.row != NULL) {
		if (worker_wait(nl.aside, LAST_MS, &none) == 0)
			on_worker_done(NULL, 0);
	}
}

void
rtnl_wake(void)
{
	worker_wake(nl.aside);
}

void
rtnl_leave(void)
{
	nl.leaves = true;
	nl.awaited = false; /* wait again for a batch that has timed out before */
}

/* ---- setup and teardown ---- */

int
rtnl_init(
    struct ev_loop *loop, void (*change)(void *, const struct rtnl_info *), void (*settled)(bool))
{
	nl.loop = loop;
	nl.change = change;
	nl.settled = settled;
	nl.hear = netlink_open(
	    NETLINK_ROUTE, RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR, BUFFER);
	if (nl.hear < 0)
		return nl.hear;
	nl.ask = netlink_open(NETLINK_ROUTE, 0, BUFFER);
	nl.last = &nl.first;
	nl.aside = nl.ask >= 0 ? worker_start(loop, on_worker_done, NULL) : NULL;
	if (nl.aside == NULL) {
		int rc = nl.ask < 0 ? nl.ask : -errno;

		rtnl_fini();
		return rc;
	}
	ev_io_init(&nl.watch, on_change, nl.hear, EV_READ);
	ev_io_start(loop, &nl.watch);
	return 0;
}

void
rtnl_fini(void)
{
	bool busy = nl.aside != NULL && worker_busy(nl.aside);

	if (nl.hear < 0)
		return;
	ev_io_stop(nl.loop, &nl.watch);
	worker_stop(nl.aside);
	nl.aside = NULL;
	if (nl.ask >= 0 && !busy) /* a busy worker thread still uses the socket */
		close(nl.ask);
	close(nl.hear);
	nl.ask = nl.hear = -1;
}

/* ---- queries and changes ---- */

/* The messages of one send(), and their results. */
struct request {
	uint32_t first; /* the sequence number of the first message */
	int n, left;    /* messages sent, and those not fully answered yet */
	int reads;      /* the most datagrams to read; 0: no limit */
	bool deletes;   /* a missing address or interface is no error */
	int error;      /* the first refusal, a positive errno */
	bool interrupted;
	void (*each)(const struct rtnl_info *); /* called for each entry of a dump */
};

static void
on_answer(void *ctx, const struct rtnl_info *info)
{
	struct request *r = ctx;

	if (info->seq - r->first >= (uint32_t)r->n) /* a reply to an abandoned request */
		return;
	r->interrupted |= info->interrupted;
	if (info->kind != RTNL_END) {
		if (r->each != NULL)
			r->each(info);
		return;
	}
	r->left--;
	if (r->error == 0 &&
	    !(r->deletes && (info->error == EADDRNOTAVAIL || info->error == ENODEV)))
		r->error = info->error;
}

/* Sends len bytes of request_buf and reads the answers. 0 or -errno. */
static int
ask(int fd, struct request *r, size_t len)
{
	int rc = netlink_send(fd, request_buf, len);

	r->left = r->n;
	/*
	 * Read until all is answered. No waiting is needed: each read makes the kernel queue the
	 * next part of a dump.
	 */
	for (int i = 0; rc == 0 && r->left > 0 && (r->reads == 0 || i < r->reads); i++) {
		int n = netlink_read(fd, answer_buf, sizeof(answer_buf));

		if (n < 0)
			rc = n;
		else if (!rtnl_parse(answer_buf, (size_t)n, on_answer, r))
			rc = -EBADMSG;
	}
	return rc != 0 ? rc : -r->error;
}

/*
 * Adds or removes the routes to the addresses' subnets; valid_s = 0 removes them. Errors are
 * ignored, just as the kernel accepts an address whose route it cannot add.
 */
static void
set_subnets(const struct rtnl_address *a, int n, uint32_t valid_s)
{
	struct request r = { .first = nl.seq + 1 };
	size_t len = 0;

	for (int i = 0; i < n; i++) {
		if (a[i].net == 0)
			continue;
		len += rtnl_put_subnet(request_buf + len, ++nl.seq,
		    a[i].routed && valid_s != 0 ? RTM_NEWROUTE : RTM_DELROUTE, &a[i], valid_s);
		r.n++;
	}
	if (r.n > 0)
		(void)ask(nl.ask, &r, len);
}

int
rtnl_set(const struct rtnl_address *a, int n, uint32_t valid_s)
{
	struct request r = { .first = nl.seq + 1, .n = n };
	size_t len = 0;
	int rc;

	for (int i = 0; i < n; i++)
		len += rtnl_put_address(request_buf + len, ++nl.seq, &a[i], valid_s);
	rc = ask(nl.ask, &r, len);
	if (rc == 0)
		set_subnets(a, n, valid_s);
	return rc;
}

/*
 * Appends a request to delete the address to the len bytes in request_buf, and returns the new
 * length. When the first address of an IPv4 subnet is deleted, the kernel removes the subnet's
 * others, too, even the host's own, unless promote_secondaries is on (__inet_del_ifa() in
 * net/ipv4/devinet.c). So that setting is turned on for the deletion, and restored afterwards.
 */
static size_t
put_delete(struct request *r, size_t len, const struct rtnl_address *a)
{
	bool guarded = a->addr.family == 4 && a->addr.prefix < 32,
	     promotes = guarded && sysctl_promotes(a->ifindex);

	r->n += guarded ? 3 : 1;
	if (guarded)
		len += rtnl_put_promotes(request_buf + len, ++nl.seq, a->ifindex, true);
	len += rtnl_put_delete(request_buf + len, ++nl.seq, a);
	if (guarded)
		len += rtnl_put_promotes(request_buf + len, ++nl.seq, a->ifindex, promotes);
	return len;
}

int
rtnl_delete(const struct rtnl_address *a, int n)
{
	struct request r = { .first = nl.seq + 1, .deletes = true };
	size_t len = 0;
	int rc;

	for (int i = 0; i < n; i++)
		len = put_delete(&r, len, &a[i]);
	rc = ask(nl.ask, &r, len);
	set_subnets(a, n, 0);
	return rc;
}

/*
 * Removes the address and adds it again. A copy with the peer address 0.0.0.0 stands in meanwhile,
 * so that no packet finds the address missing. All of this is one system call, because a process
 * that is stopped between several could add the address after its lease has expired.
 */
static int
recreate(const struct rtnl_address *a, uint32_t valid_s)
{
	struct rtnl_address copy = *a, old = *a;
	struct request r = { .n = 2, .deletes = true };
	size_t len;

	copy.has_end = true;
	copy.end.family = 4; /* peer 0.0.0.0, for which the kernel adds no route */
	copy.addr.prefix = 32;
	old.addr.prefix = a->was;
	set_subnets(a, 1, valid_s);
	r.first = nl.seq + 1;
	len = rtnl_put_address(request_buf, ++nl.seq, &copy, valid_s);
	len = put_delete(&r, len, &old);
	len += rtnl_put_address(request_buf + len, ++nl.seq, a, valid_s);
	return ask(nl.ask, &r, put_delete(&r, len, &copy));
}

int
rtnl_recreate(const struct rtnl_address *a, int n, uint32_t valid_s)
{
	int rc = 0;

	for (int i = 0; i < n && rc == 0; i++)
		rc = a[i].addr.family == 4 ? recreate(&a[i], valid_s) : rtnl_set(&a[i], 1, valid_s);
	return rc;
}

void
rtnl_routes(struct rtnl_route_request *o, int n, bool add)
{
	for (; n > 0; n--, o++) {
		struct request r = { .first = ++nl.seq, .n = 1 };

		o->error =
		    o->ifindex == -1
		        ? ENODEV
		        : -ask(nl.ask, &r,
		              rtnl_put_route(request_buf, r.first, add, &o->route, o->ifindex));
	}
}

/* Waits for the kernel's RTNL lock by deleting an address that does not exist. */
int
rtnl_probe_neighbour(const struct rtnl_neighbour *n)
{
	struct request r = { .first = ++nl.seq, .n = 1 };
	int rc = ask(nl.ask, &r, rtnl_put_neighbour_probe(request_buf, r.first, n));

	/* The kernel answers EINVAL if the entry has lost its MAC address (__neigh_update()). */
	return rc == -ENOENT || rc == -ENODEV || rc == -EINVAL ? 0 : rc;
}

int
rtnl_wait(void *ctx)
{
	static const struct rtnl_address nobodys = { .ifindex = 1, .addr = { 4, 32, { 0 } } };

	return rtnl_delete(&nobodys, 1);
}

bool
rtnl_free(void)
{
	static struct rtnl_work wait = { .work = rtnl_wait };

	if (!wait.under_way)
		rtnl_do(&wait);
	return !wait.under_way;
}

int
rtnl_dump(uint16_t type, void (*each)(const struct rtnl_info *))
{
	for (int i = 0; i < DUMP_TRIES; i++) {
		struct request r = { .first = ++nl.seq, .n = 1, .each = each };
		int rc;

		each(NULL);
		rc = ask(nl.ask, &r, rtnl_put_dump(request_buf, r.first, type));
		if (rc != 0 || !r.interrupted)
			return rc;
	}
	return -EAGAIN; /* the dump may be incomplete, so it must not be used */
}

int
rtnl_dump_on(uint16_t type, int family, int ifindex, void (*each)(const struct rtnl_info *))
{
	struct request r = { .first = ++nl.seq, .n = 1, .reads = READS_MAX, .each = each };
	/* Use a separate socket, because the unread rest of a dump would block the next one. */
	int fd = netlink_open(NETLINK_ROUTE, 0, 0), on = 1, rc;

	if (fd < 0)
		return fd;
	/* Ask the kernel to filter the dump. Otherwise it sends the routes of all interfaces. */
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_GET_STRICT_CHK, &on, sizeof(on));
	rc = ask(fd, &r, rtnl_put_dump_on(request_buf, r.first, type, family, ifindex));
	close(fd);
	return rc == -ENOENT ? 0 : rc; /* a missing routing table just has no routes */
}
