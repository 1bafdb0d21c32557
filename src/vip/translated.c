/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Lists conntrack's connections, and sends probes to the servers of those that must be closed. The
 * nftables rules turn a server's answers into resets for both ends (nft_put_translated()), so no
 * sequence number needs to be known here. Must not send probes unless those rules are installed.
 */
#include "translated.h"

#include <errno.h>
#include <ev.h>
#include <linux/netlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fence/fence.h"
#include "net/ifcache.h"
#include "net/netlink.h"
#include "os/clock.h"
#include "os/log.h"
#include "os/sysctl.h"
#include "vip.h"
#include "wire/arp_nd.h"
#include "wire/ct_msg.h"
#include "wire/nft_fence.h"

enum {
	LOOK_MS = 1000,     /* interval of checking whether conntrack has become active */
	READ_BYTES = 16384, /* about 70 connections per loop iteration */
	/* First delay before listing the connections again, in case probes were lost. */
	AGAIN_MS = 20,
	TIME_MAX_MS = 3000, /* time limit for closing an instance's connections */
	LOG_EVERY_MS = 10000,
	REFUSED_MS = 60000,
	PORTS_MS = 5000, /* interval of listing the connections while a closed port has some */
};

enum due { NOT_DUE, DUE, ENDING };

static struct {
	struct ev_loop *loop;
	void (*ended)(int, int, int, svip_ms);
	ev_timer timer;
	/* When tables with NAT rules were last requested; the kernel may refuse them. */
	svip_ms asked;
	int raw[2]; /* for IPv4 and IPv6; -1: not open */
	int fd;     /* netlink socket of the running dump; -1: none */
	ev_io watch;
	ev_timer again;
	svip_ms pause_ms; /* the delay before the next conntrack dump */
	uint32_t seq;
	bool done;
	int error; /* -errno if the dump is incomplete */
	int now, count;
	svip_ms ports_due; /* when to list the connections for their ports; at first at once */
	struct log_limit limit;
} t = { .asked = SVIP_LONG_AGO, .raw = { -1, -1 }, .fd = -1, .count = -1 };

static struct {
	enum due due;
	svip_ms since;
	/* The instance's connections: the most in any dump, and those in the current one. */
	int n, left;
	/* The closed ports that had connections in the last dump, and have in the current one. */
	struct svip_ports closed, closed_now;
} entries[SVIP_INSTANCES_MAX];

static _Alignas(8) char answer_buf[READ_BYTES];

/* ---- closing one connection ---- */

/*
 * Sends the server three segments that seem to come from the client. Their sequence numbers are a
 * third of the sequence space apart, and the server's receive window is a quarter at most (RFC 7323
 * section 2.3). So at least two are outside the window, and the server answers these. The nftables
 * rules turn the first answer into a reset for the client, and the next into one for the server.
 */
static void
provoke(const struct ct_info *c)
{
	static const uint32_t numbers[] = { 0, UINT32_MAX / 3, UINT32_MAX / 3 * 2 };
	uint8_t out[ARP_ND_TCP_PROBE_MAX];
	struct sockaddr_storage to;
	socklen_t len = svip_addr_to(&c->server.addr, 0, &to);
	int fd = t.raw[c->server.addr.family == 6];

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		size_t n = arp_nd_tcp_probe(&c->client, &c->server, numbers[i], out);

		if (sendto(fd, out, n, MSG_DONTWAIT, (struct sockaddr *)&to, len) == -1)
			log_seldom(&t.limit, LOG_EVERY_MS, "a NAT connection can't be closed: %s",
			    strerror(errno));
	}
}

static void
on_connection(void *ctx, const struct ct_info *c)
{
	int instance = c->kind == CT_TRANSLATED ? ifcache_owner(&c->to) : -1;

	if (c->seq != t.seq || t.done)
		return;
	if (c->kind == CT_DONE) {
		t.done = true;
		t.error = -c->error;
	} else if (instance != -1 && vip_held(instance)) {
		t.now++;
		if (fence_refuses_port(instance, c->to_port))
			svip_ports_add(&entries[instance].closed_now, c->to_port);
	} else if (instance != -1 && entries[instance].due == ENDING) {
		provoke(c);
		entries[instance].left++;
	}
}

/* ---- the list ---- */

static void
close_list(void)
{
	if (t.fd >= 0) {
		ev_io_stop(t.loop, &t.watch);
		close(t.fd);
	}
	t.fd = -1;
}

static void
on_start_dump(struct ev_loop *loop, ev_timer *w, int revents)
{
	char out[CT_DUMP_MAX] __attribute__((aligned(8)));
	int rc;

	t.done = false;
	t.error = t.now = 0;
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++) {
		entries[i].left = 0;
		entries[i].closed_now = (struct svip_ports){ .n = 0 };
		/* An instance released during a dump waits for the next. */
		if (entries[i].due == DUE)
			entries[i].due = ENDING;
	}
	t.fd = netlink_open(NETLINK_NETFILTER, 0, 0);
	rc = t.fd < 0 ? t.fd : netlink_send(t.fd, out, ct_put_dump(out, ++t.seq));
	if (rc == 0) {
		ev_io_set(&t.watch, t.fd, EV_READ);
		ev_io_start(t.loop, &t.watch);
		return;
	}
	close_list();
	memset(entries, 0, sizeof(entries));
	log_seldom(
	    &t.limit, LOG_EVERY_MS, "conntrack: connections can't be listed: %s", strerror(-rc));
}

/*
 * Finishes a dump. An instance is done when a dump shows none of its connections, or on an error.
 */
static void
end_list(void)
{
	svip_ms now = clock_ms();
	bool again = false;

	close_list();
	t.count = t.error == 0 ? t.now : -1;
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++) {
		svip_ms took = now - entries[i].since;
		int left = entries[i].left, err = -t.error;

		if (left > entries[i].n)
			entries[i].n = left;
		if (err == 0 && left > 0 && took >= TIME_MAX_MS)
			err = ETIME;
		if (entries[i].due == ENDING && (left == 0 || err != 0)) {
			entries[i].due = NOT_DUE;
			t.ended(i, entries[i].n, err, took);
		}
		entries[i].closed = entries[i].closed_now;
		if (entries[i].closed.n > 0)
			t.ports_due = min_ms(t.ports_due, now + PORTS_MS);
		again |= entries[i].due != NOT_DUE;
	}
	if (again) {
		clock_alarm(t.loop, &t.again, t.pause_ms);
		t.pause_ms *= 2; /* back off, in case a server never answers */
	}
}

static void
on_readable(struct ev_loop *loop, ev_io *w, int revents)
{
	int n = netlink_read(t.fd, answer_buf, sizeof(answer_buf));

	if (n == -EAGAIN)
		return;
	if (n < 0)
		t.error = n;
	else if (!ct_parse(answer_buf, (size_t)n, on_connection, NULL))
		t.error = -EBADMSG;
	if (t.done || t.error != 0)
		end_list();
}

void
translated_end(int instance)
{
	if (!fence_translated())
		return;
	entries[instance].due = DUE;
	entries[instance].since = clock_ms();
	entries[instance].n = 0;
	t.pause_ms = AGAIN_MS;
	if (t.fd == -1) /* start in the next iteration, so that one dump serves all releases */
		clock_alarm(t.loop, &t.again, 0);
}

bool
translated_idle(void)
{
	return t.fd == -1 && !ev_is_active(&t.again);
}

void
translated_look(void)
{
	if (t.fd == -1 && sysctl_tracks_connections())
		clock_alarm(t.loop, &t.again, 0);
}

int
translated_count(void)
{
	return t.count;
}

void
translated_check_ports(void)
{
	t.ports_due = 0;
}

struct svip_ports
translated_closed_ports(int instance)
{
	const struct svip_ports *found = &entries[instance].closed;
	struct svip_ports closed = { .n = 0 };

	for (int i = 0; i < found->n; i++) {
		if (fence_refuses_port(instance, found->port[i])) /* it may be open by now */
			svip_ports_add(&closed, found->port[i]);
	}
	return closed;
}

/* ---- setup ---- */

/*
 * Detects conntrack becoming active after svipd has started, as with Docker, and re-creates the
 * nftables tables with the NAT rules. It then lists the connections once, because the first listing
 * may load a kernel module, and that delay must not happen during a release. It lists them
 * again for translated_check_ports().
 */
static void
on_check_conntrack(struct ev_loop *loop, ev_timer *w, int revents)
{
	svip_ms now = clock_ms();

	if (!vip_fenced() || (fence_translated() && (now < t.ports_due || t.fd != -1)))
		return;
	if (fence_translated()) {
		t.ports_due = SVIP_NEVER;
		translated_look();
	} else if (now - t.asked >= REFUSED_MS && sysctl_tracks_connections()) {
		t.asked = now;
		(void)fence_make();
	}
}

static int
open_raw(int family)
{
	int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_RAW);
	const uint32_t mark = NFT_MARK_PROBE;

	if (fd != -1 && setsockopt(fd, SOL_SOCKET, SO_MARK, &mark, sizeof(mark)) == -1) {
		close(fd);
		return -1;
	}
	return fd;
}

void
translated_init(struct ev_loop *loop, void (*ended)(int, int, int, svip_ms))
{
	t.loop = loop;
	t.ended = ended;
	t.raw[0] = open_raw(AF_INET);
	t.raw[1] = open_raw(AF_INET6);
	ev_init(&t.watch, on_readable);
	ev_init(&t.again, on_start_dump);
	ev_timer_init(&t.timer, on_check_conntrack, 0, LOOK_MS / 1000.0);
	ev_timer_start(loop, &t.timer);
}
