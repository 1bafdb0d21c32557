/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends and receives heartbeats. Checks only their form and authenticity: the core decides whether
 * they are fresh, and what they mean.
 */
#include "heartbeat_io.h"

#include <assert.h>
#include <errno.h>
#include <ev.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "heartbeat_socket.h"
#include "os/clock.h"
#include "os/cpu_budget.h"
#include "os/crypto.h"
#include "os/log.h"
#include "rtnl.h"

enum {
	BATCH = 32, /* datagrams in one system call */
	LOG_EVERY_MS = 10000,
	/*
	 * The minimum interval between two unknown() calls for one node, and between two replies to
	 * senders that are not in `nodes`.
	 */
	UNKNOWN_EVERY_MS = 200,
	/*
	 * This many datagrams per second count as a flood. Even a cluster of 16 nodes with 1000
	 * instances sends fewer.
	 */
	FLOOD = 5000,
	/* After a flood, only datagrams from the nodes' addresses are accepted for this long. */
	FLOOD_MS = 10000,
	/*
	 * During a flood, reading pauses this long between batches, because wake-ups are the main
	 * cost.
	 */
	FLOOD_REST_MS = 1,
	FLOOD_LOG_MS = 600000,
};

_Static_assert(HEARTBEAT_IO_BUDGET % BATCH == 0, "whole batches");

static const struct {
	const char *word, *text;
} refusals[HEARTBEAT_IO_REFUSALS] = {
	[HEARTBEAT_IO_TRUNCATED] = { "truncated", "too long" },
	[HEARTBEAT_IO_LOW_TTL] = { "low-ttl",
	    "its TTL is below ttl-min: it came through a router" },
	[HEARTBEAT_IO_BAD_VERSION] = { "bad-version", HB_WHY_VERSION },
	[HEARTBEAT_IO_OTHER_CLUSTER] = { "other-cluster", HB_WHY_CLUSTER },
	[HEARTBEAT_IO_BAD_TAG] = { "bad-tag", "wrong key" },
	[HEARTBEAT_IO_MALFORMED] = { "malformed", "malformed" },
	[HEARTBEAT_IO_NOT_A_NODE] = { "not-a-node", "its sender is not in `nodes`" },
	[HEARTBEAT_IO_OWN] = { "own", "this node's own heartbeat, looped back" },
};

/* The interface on which the group is joined. */
struct membership {
	int ifindex; /* 0: none */
	bool up;     /* the interface was up when the group was joined */
};

static struct {
	struct ev_loop *loop;
	const struct settings *set; /* the active settings */
	/* The multicast group, copied because the rtnl worker thread must not read the settings. */
	struct svip_addr group;
	ev_io io;
	/* While this timer runs, nothing is read, and datagrams queue in the kernel. */
	ev_timer rest;
	/*
	 * While this timer runs after a flood, only datagrams from the nodes' addresses are
	 * accepted.
	 */
	ev_timer calm;
	struct cpu_budget ration;
	uint64_t news_us; /* CPU time spent on new, authentic heartbeats in this wake-up */
	svip_ms flood_since;
	int flood_count;
	/*
	 * The reply to senders that are not in `nodes`: the header of our last heartbeat, and an
	 * echo of theirs.
	 */
	struct heartbeat answer;
	svip_ms answered;
	/*
	 * The multicast membership that is wanted, the current one, and the one that the running
	 * join request will set.
	 */
	struct membership wanted, has, next;
	struct rtnl_work join;
	bool (*heard)(int, const struct heartbeat *);
	void (*unknown)(int);
	struct heartbeat_io_counters counters;
	svip_ms unknown_next[SVIP_NODES_MAX];
	/* Log rate limits for each kind of refusal: [0] for unknown senders, [1] for nodes. */
	struct log_limit limit[2][HEARTBEAT_IO_REFUSALS];
	struct log_limit send_limit, receive_limit, join_limit, flood_limit;
} hio;

/* ---- sending ---- */

static void
send_one(const uint8_t *bytes, size_t len, const struct svip_addr *to)
{
	union heartbeat_socket_control control = { .bytes = { 0 } };
	struct sockaddr_storage at;
	struct iovec iov = { .iov_base = (void *)bytes, .iov_len = len };
	struct msghdr msg = { .msg_name = &at,
		.msg_namelen = svip_addr_to(to, hio.set->port, &at),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control.bytes };

	/* Send from this node's own address, because the routes might prefer a virtual one. */
	heartbeat_socket_source(
	    &msg, &hio.set->node[hio.set->self], to == &hio.group ? hio.has.ifindex : 0);
	if (sendmsg(hio.io.fd, &msg, MSG_DONTWAIT | MSG_NOSIGNAL) != -1) {
		hio.counters.sent++;
		return;
	}
	hio.counters.send_errors++;
	log_seldom(&hio.send_limit, LOG_EVERY_MS, "heartbeat to %s not sent: %s",
	    svip_addr_shown(to), strerror(errno));
}

void
heartbeat_io_send(const struct heartbeat *hb)
{
	uint8_t bytes[HB_SIZE_MAX];
	size_t len = hb_encode(hb, crypto_key_id(), bytes, sizeof(bytes));

	assert(len != 0); /* callers respect hb_instances_fit() */
	len = crypto_mac_append(SEAL_HEARTBEAT, bytes, len);
	memcpy(&hio.answer, hb, offsetof(struct heartbeat, n_echoes));
	if (hio.has.ifindex != 0)
		send_one(bytes, len, &hio.group);
	for (int i = 0; hio.set->unicast && i < hio.set->n_nodes; i++) {
		if (i != hio.set->self)
			send_one(bytes, len, &hio.set->node[i]);
	}
}

/*
 * Replies to a sender that has our key but is not in our `nodes`. No node here would wait for that
 * sender's lease to expire. The reply shows the sender that the configurations differ, which stops
 * it from acquiring a VIP. The reply echoes the sender's heartbeat, or the sender would ignore it.
 */
static void
answer(const struct heartbeat *its, const struct svip_addr *from)
{
	struct heartbeat *hb = &hio.answer;
	uint8_t bytes[HB_SIZE_MAX];
	svip_ms now = clock_ms();
	size_t len;

	/* Never reply to such a reply, which is recognised by having no instances. */
	if (hb->incarnation == 0 || its->n_instances == 0 || now - hio.answered < UNKNOWN_EVERY_MS)
		return;
	hio.answered = now;
	hb->n_echoes = 1;
	hb->echo[0] = (struct hb_echo){ .incarnation = its->incarnation, .sent_us = its->sent_us };
	memcpy(hb->echo[0].node, its->node, sizeof(its->node));
	len = hb_encode(hb, crypto_key_id(), bytes, sizeof(bytes));
	send_one(bytes, crypto_mac_append(SEAL_HEARTBEAT, bytes, len), from);
}

/* ---- receiving ---- */

/*
 * Counts a datagram, and in a flood makes the kernel drop all that are not from a node's address.
 * That filter is normally off, because a node behind NAT sends from another address.
 */
static void
count_flood(void)
{
	svip_ms now = clock_ms();

	if (now - hio.flood_since >= 1000) {
		hio.flood_since = now;
		hio.flood_count = 0;
	}
	if (++hio.flood_count != FLOOD || ev_is_active(&hio.calm) ||
	    heartbeat_socket_only(hio.io.fd, hio.set->node, hio.set->n_nodes) != 0)
		return;
	clock_alarm(hio.loop, &hio.calm, FLOOD_MS);
	log_seldom(&hio.flood_limit, FLOOD_LOG_MS,
	    "heartbeats: flood detected: temporarily accepting datagrams from the nodes' own addresses only");
}

static void
refuse(enum heartbeat_io_refusal kind, const char *why, const struct svip_addr *from)
{
	int node = svip_addr_find(from, hio.set->node, hio.set->n_nodes);
	svip_ms now = clock_ms();

	if (node == hio.set->self)
		node = -1;
	hio.counters.refused[kind]++;
	if (node != -1)
		hio.counters.last_refused[node] = kind;
	/* Another cluster may share the multicast group, so do not log that. */
	if (node == -1 && kind == HEARTBEAT_IO_OTHER_CLUSTER)
		return;
	log_seldom_as(node != -1 ? SET_LOG_WARNING : SET_LOG_INFO, &hio.limit[node != -1][kind],
	    LOG_EVERY_MS, "heartbeat from %s%s refused: %s", node != -1 ? "node " : "",
	    svip_addr_shown(from), why);
	if (node != -1 && now >= hio.unknown_next[node]) {
		hio.unknown_next[node] = now + UNKNOWN_EVERY_MS;
		hio.unknown(node);
	}
}

/* Returns the index of the node whose address a heartbeat gives as its sender, or -1. */
static int
node_named(const uint8_t name[16])
{
	const struct svip_addr a = svip_addr_from6(name);

	return svip_addr_find(&a, hio.set->node, hio.set->n_nodes);
}

/* Validates a datagram. Returns the refusal, or HEARTBEAT_IO_ACCEPTED with *hb and *node set. */
static enum heartbeat_io_refusal
check(const struct msghdr *msg, int ttl, const uint8_t *bytes, size_t len, struct heartbeat *hb,
    int *node, const char **why)
{
	if (msg->msg_flags & MSG_TRUNC)
		return HEARTBEAT_IO_TRUNCATED;
	if (ttl < hio.set->ttl_min)
		return HEARTBEAT_IO_LOW_TTL;
	if (!hb_peek(bytes, len, hio.set->cluster_id, why))
		return strcmp(*why, HB_WHY_VERSION) == 0   ? HEARTBEAT_IO_BAD_VERSION
		       : strcmp(*why, HB_WHY_CLUSTER) == 0 ? HEARTBEAT_IO_OTHER_CLUSTER
		                                           : HEARTBEAT_IO_MALFORMED;
	if (!crypto_mac_verify(SEAL_HEARTBEAT, bytes, len))
		return HEARTBEAT_IO_BAD_TAG;
	if (!hb_decode(bytes, len - HB_TAG_LEN, hb, why))
		return HEARTBEAT_IO_MALFORMED;
	*node = node_named(hb->node);
	if (*node == -1)
		return HEARTBEAT_IO_NOT_A_NODE;
	return *node == hio.set->self ? HEARTBEAT_IO_OWN : HEARTBEAT_IO_ACCEPTED;
}

static void
note_sequence(struct heartbeat_io_window *w, const struct heartbeat *hb)
{
	uint64_t ahead = hb->sequence - w->sequence;

	if (hb->incarnation != w->incarnation) {
		w->missing = 0;
	} else if (hb->sequence <= w->sequence) {
		if (-ahead < 64)
			w->missing &= ~(UINT64_C(1) << -ahead);
		return;
	} else {
		w->missing = ahead < 64 ? w->missing << ahead | ((UINT64_C(1) << ahead) - 2) : 0;
	}
	w->incarnation = hb->incarnation;
	w->sequence = hb->sequence;
}

static void
take(struct msghdr *msg, const uint8_t *bytes, size_t len)
{
	static struct heartbeat hb;
	enum heartbeat_io_refusal kind;
	struct svip_addr from;
	const char *why = NULL;
	uint64_t begin;
	bool group;
	int ttl = heartbeat_socket_ttl(msg, &group), node;

	hio.counters.received++;
	count_flood();
	svip_addr_from(msg->msg_name, &from);
	kind = check(msg, ttl, bytes, len, &hb, &node, &why);
	if (kind != HEARTBEAT_IO_ACCEPTED) {
		refuse(kind, why != NULL ? why : refusals[kind].text, &from);
		if (kind == HEARTBEAT_IO_NOT_A_NODE)
			answer(&hb, &from);
		return;
	}
	hio.counters.accepted++;
	note_sequence(&hio.counters.window[node], &hb);
	if (group)
		hio.counters.group_heard[node] = clock_ms();
	begin = clock_work_us();
	if (hio.heard(node, &hb))
		hio.news_us += clock_work_us() - begin;
}

static void
read_some(int fd)
{
	static uint8_t bytes[BATCH][HB_SIZE_MAX];
	static struct sockaddr_storage from[BATCH];
	static union heartbeat_socket_control control[BATCH];
	struct mmsghdr msg[BATCH];
	struct iovec iov[BATCH];

	for (int read = 0; read < HEARTBEAT_IO_BUDGET; read += BATCH) {
		int n;

		for (int i = 0; i < BATCH; i++) {
			iov[i] = (struct iovec){ .iov_base = bytes[i], .iov_len = HB_SIZE_MAX };
			msg[i].msg_hdr = (struct msghdr){ .msg_name = &from[i],
				.msg_namelen = sizeof(from[i]),
				.msg_iov = &iov[i],
				.msg_iovlen = 1,
				.msg_control = control[i].bytes,
				.msg_controllen = sizeof(control[i].bytes) };
		}
		n = recvmmsg(fd, msg, BATCH, MSG_DONTWAIT, NULL);
		if (n == -1 && errno != EAGAIN && errno != EINTR)
			log_seldom(&hio.receive_limit, LOG_EVERY_MS, "heartbeats: receiving: %s",
			    strerror(errno));
		for (int i = 0; i < n; i++)
			take(&msg[i].msg_hdr, bytes[i], msg[i].msg_len);
		if (n < BATCH)
			return;
	}
}

static void
on_remove_flood_filter(struct ev_loop *loop, ev_timer *w, int revents)
{
	ev_timer_stop(loop, w);
	(void)heartbeat_socket_only(hio.io.fd, NULL, 0); /* fails if no filter is set */
}

/*
 * Reads datagrams within the CPU budget. New, authentic heartbeats are not charged to it: an
 * attacker cannot send them, and moving a thousand addresses would exhaust the budget.
 */
static void
on_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	uint64_t begin = clock_work_us();
	svip_ms rest;

	hio.news_us = 0;
	read_some(w->fd);
	rest = max_ms(cpu_budget_spent(&hio.ration, begin + hio.news_us),
	    ev_is_active(&hio.calm) ? FLOOD_REST_MS : 0);
	if (rest == 0)
		return;
	ev_io_stop(loop, w);
	clock_alarm(loop, &hio.rest, rest);
}

static void
on_resume_reading(struct ev_loop *loop, ev_timer *w, int revents)
{
	ev_io_start(loop, &hio.io);
}

/* ---- the group ---- */

static bool
is_wanted(const struct membership *m)
{
	return m->ifindex == hio.wanted.ifindex && (m->ifindex == 0 || m->up == hio.wanted.up);
}

/*
 * Leaves the multicast group and joins it again, in the rtnl worker thread. It does so even on the
 * same interface, because a snooping switch may have dropped the membership when the link went
 * down.
 */
static int
change(void *ctx)
{
	if (hio.has.ifindex != 0)
		/* Ignore errors: the interface may be gone, and the membership with it. */
		(void)heartbeat_socket_group(
		    hio.io.fd, MCAST_LEAVE_GROUP, &hio.group, hio.has.ifindex);
	if (hio.next.ifindex == 0)
		return 0;
	return heartbeat_socket_group(hio.io.fd, MCAST_JOIN_GROUP, &hio.group, hio.next.ifindex);
}

static void
complain(const char *what)
{
	log_seldom(&hio.join_limit, LOG_EVERY_MS,
	    "heartbeats: %s not joined on the interface of %s: %s", svip_addr_shown(&hio.group),
	    svip_addr_shown(&hio.set->node[hio.set->self]), what);
}

static void settle(void);

/* Records the result of a join, and starts another if the wanted interface has changed since. */
static void
on_changed(void *ctx, int rc)
{
	char name[IF_NAMESIZE] = "?";

	hio.has = hio.next;
	if (rc != 0) {
		hio.has.ifindex = 0;
		complain(strerror(-rc));
	} else if (hio.has.ifindex != 0) {
		log_info("heartbeats: joined %s on %s", svip_addr_shown(&hio.group),
		    if_indextoname((unsigned)hio.has.ifindex, name));
	}
	if (!is_wanted(&hio.next))
		settle();
}

static void
settle(void)
{
	if (hio.join.under_way || is_wanted(&hio.has))
		return;
	hio.next = hio.wanted;
	hio.join = (struct rtnl_work){ .work = change, .ended = on_changed };
	rtnl_do(&hio.join);
}

void
heartbeat_io_rejoin(int ifindex, bool up)
{
	if (hio.loop == NULL)
		return;
	hio.wanted = (struct membership){ hio.set->multicast ? ifindex : 0, up };
	if (hio.set->multicast && ifindex == 0)
		complain("no interface has that address");
	settle();
}

/* ---- setup and teardown ---- */

void
heartbeat_io_nodes(const struct settings *set)
{
	size_t size = (size_t)set->n_nodes * sizeof(set->node[0]);

	assert(set->self >= 0 && set->self < set->n_nodes);
	if (set->n_nodes != hio.set->n_nodes || memcmp(set->node, hio.set->node, size) != 0)
		memset(hio.counters.group_heard, 0, sizeof(hio.counters.group_heard));
	hio.set = set;
	on_remove_flood_filter(hio.loop, &hio.calm, 0);
	memset(hio.unknown_next, 0, sizeof(hio.unknown_next));
}

int
heartbeat_io_init(struct ev_loop *loop, const struct settings *set,
    bool (*heard)(int, const struct heartbeat *), void (*unknown)(int))
{
	int fd = heartbeat_socket_open(set->node[set->self].family, set->port);

	if (fd < 0)
		return fd;
	hio.loop = loop;
	hio.heard = heard;
	hio.unknown = unknown;
	hio.set = set;
	hio.group = set->group;
	ev_io_init(&hio.io, on_readable, fd, EV_READ);
	ev_io_start(loop, &hio.io);
	ev_init(&hio.rest, on_resume_reading);
	ev_init(&hio.calm, on_remove_flood_filter);
	heartbeat_io_nodes(set);
	return 0;
}

void
heartbeat_io_fini(void)
{
	/* This may wait for the kernel's RTNL lock, but so would exiting with the socket open. */
	close(hio.io.fd);
}

const struct heartbeat_io_counters *
heartbeat_io_counters(void)
{
	return &hio.counters;
}

const char *
heartbeat_io_refusal_word(enum heartbeat_io_refusal kind)
{
	return refusals[kind].word;
}
