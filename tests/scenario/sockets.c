/* SPDX-License-Identifier: BSD-2-Clause */
/* A node's clock, descriptors and name service, on top of the fake network. Must never open a real
 * socket. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "net/heartbeat_socket.h"
#include "net/listen_probe.h"
#include "net/resolver.h"
#include "net/route_probe.h"
#include "net/tcp.h"
#include "node.h"
#include "os/clock.h"
#include "vip/vip.h"

static int64_t timer_us = NEVER;
static int64_t alarm_us[FD_LINKS - FD_SCRIPTS]; /* 0: unused */

/* ---- time ---- */

/* The hosts' clocks differ, so that a time that is taken to another host shows. */
static int64_t
skew_us(void)
{
	return this_host * INT64_C(7777000000);
}

int
fake_clock_gettime(clockid_t id, struct timespec *ts)
{
	int64_t us = world->now_us + (id == CLOCK_REALTIME ? INT64_C(1700000000000000) : skew_us());

	if (id == CLOCK_PROCESS_CPUTIME_ID)
		us = 0;
	*ts = (struct timespec){ (time_t)(us / 1000000), (long)(us % 1000000 * 1000) };
	return 0;
}

int
fake_timerfd_create(void)
{
	return FD_TIMER;
}

int
fake_timerfd_settime(const struct itimerspec *t)
{
	timer_us = (int64_t)t->it_value.tv_sec * 1000000 + t->it_value.tv_nsec / 1000 - skew_us();
	return 0;
}

/* ---- descriptors ---- */

static struct link *
link_of(int fd)
{
	return &world->link[fd - FD_LINKS];
}

int
sockets_alarm(int64_t us)
{
	int i = 0;

	while (alarm_us[i] != 0)
		i++;
	alarm_us[i] = world->now_us + us;
	return FD_SCRIPTS + i;
}

void
sockets_ring(int fd)
{
	alarm_us[fd - FD_SCRIPTS] = world->now_us;
}

int64_t
sockets_ready_us(int fd, bool write)
{
	switch (fd) {
	case FD_TIMER:
		return timer_us;
	case FD_HEARTBEATS:
		return HERE->heartbeats.first != NULL ? HERE->heartbeats.first->due_us : NEVER;
	case FD_REQUESTS:
		return 0;
	case FD_CONTROL:
		return HERE->request[0] != '\0' ? 0 : NEVER;
	case FD_INTERFACE:
		return kernel_has_news() ? 0 : NEVER;
	}
	if (fd < FD_SCRIPTS)
		world_fail("svipd.%c waits for a real descriptor", 'A' + this_host);
	else if (fd < FD_LINKS)
		return alarm_us[fd - FD_SCRIPTS] ?: NEVER;
	return link_of(fd)->end[CALLER].inbox.first != NULL || (write && link_of(fd)->connected)
	           ? 0
	           : NEVER;
}

int
fake_poll(struct pollfd *p, int ms)
{
	int64_t until = world->now_us + ms * 1000;

	while (p == NULL || sockets_ready_us(p->fd, false) > world->now_us) {
		if (world->now_us >= until)
			return 0;
		node_sleep(until);
	}
	return 1;
}

int
fake_close(int fd)
{
	if (fd >= FD_LINKS)
		net_close(link_of(fd), CALLER, FIN);
	else if (fd >= FD_SCRIPTS)
		alarm_us[fd - FD_SCRIPTS] = 0;
	return fd < FD_TIMER ? (close)(fd) : 0;
}

/* ---- TCP ---- */

static void
on_readable(struct link *l)
{
	world_wake(l->end[CALLER].host);
}

static const char *
server_word(bool vip, int port)
{
	return vip ? "vip" : port == SENTINEL_PORT ? "sentinel" : "redis";
}

int
tcp_connect(const struct svip_addr *from, int vrf, const struct svip_addr *addr, uint16_t port,
    svip_ms user_timeout_ms, int *fd)
{
	const char *text = svip_addr_shown(addr);
	int to = svip_addr_loopback(addr) ? this_host : net_host(text);

	if (to == NOBODY && strcmp(text, VIP) != 0)
		world_fail("svipd.%c connects to the unknown host %s", 'A' + this_host, text);
	if (to != NOBODY && (world->host[this_host].blackholes >> to & 1) != 0) {
		*fd = -1;
		return -EINVAL;
	}
	if (to == NOBODY && world->host[this_host].connect_error != 0) {
		*fd = -1;
		return -world->host[this_host].connect_error;
	}
	world_record("svipd.%c connects to %s.%c", 'A' + this_host, server_word(to == NOBODY, port),
	    to == NOBODY ? '-' : 'A' + to);
	*fd =
	    FD_LINKS + (int)(net_connect(BY_SVIPD, this_host, to, port, on_readable) - world->link);
	return 0;
}

int
tcp_connected(int fd)
{
	return link_of(fd)->connected ? 0 : -ECONNREFUSED;
}

int
tcp_listen(const struct svip_addr *addr, uint16_t port, int backlog, int *fd)
{
	*fd = -1;
	return -ENOSYS;
}

int
tcp_accept(int fd, struct svip_addr *from)
{
	return -ENOSYS;
}

/* Turns one command in RESP2 into words with blanks between them. Returns the next command. */
static const char *
read_command(const char *at, char *line, size_t size)
{
	char *end;
	long n = strtol(at + 1, &end, 10);
	size_t used = 0;

	for (at = end + 2; n > 0; n--) {
		size_t len = strtoul(at + 1, &end, 10);

		if (used + len >= size)
			world_fail("svipd.%c sends too long a command", 'A' + this_host);
		memcpy(line + used, end + 2, len);
		used += len;
		line[used++] = n > 1 ? ' ' : '\0';
		at = end + 2 + len + 2;
	}
	return at;
}

ssize_t
fake_send(int fd, const void *bytes, size_t len)
{
	char line[256];

	if (fd == FD_REQUESTS)
		control_request(bytes);
	for (const char *at = bytes; fd >= FD_LINKS && at < (const char *)bytes + len;) {
		struct link *l = link_of(fd);

		at = read_command(at, line, sizeof(line));
		world_record_command(server_word(l->to_vip, l->port), l->end[SERVER].host, line);
		net_send(l, CALLER, 0, line, strlen(line));
	}
	return (ssize_t)len;
}

ssize_t
fake_recv(int fd, void *bytes, size_t size)
{
	struct queue *inbox = &link_of(fd)->end[CALLER].inbox;
	const struct message *m;
	size_t len = 0;

	while ((m = inbox->first) != NULL && m->kind == DATA && len + m->len <= size) {
		memcpy((char *)bytes + len, m->bytes, m->len);
		len += m->len;
		world_free(queue_take(inbox));
	}
	if (len > 0 || (m != NULL && m->kind == FIN))
		return (ssize_t)len;
	errno = m != NULL && m->kind == RST ? ECONNRESET : EAGAIN;
	return -1;
}

ssize_t
fake_recvmsg(struct msghdr *m)
{
	m->msg_controllen = 0;
	return (ssize_t)control_reply(m->msg_iov->iov_base);
}

int
listen_probe_at(const struct svip_addr *addr, uint16_t port)
{
	if (!world->redis[this_host].running)
		return -1;
	return world->host[this_host].bound_to_own_address ? 0 : 1;
}

struct vip_network
vip_network(int instance)
{
	if (world->host[this_host].wrong_interface)
		return (struct vip_network){ .device = "eth0", .other = "eth1", .apart = true };
	return (struct vip_network){ .device = "eth0" };
}

int
route_probe(const struct svip_addr *addr, int vrf)
{
	return net_holder() == this_host ? ROUTE_PROBE_LOCAL : 0;
}

/* ---- heartbeats ---- */

int
heartbeat_socket_open(int family, uint16_t port)
{
	queue_clear(&HERE->heartbeats);
	return FD_HEARTBEATS;
}

int
heartbeat_socket_group(int fd, int what, const struct svip_addr *group, int ifindex)
{
	return 0;
}

int
heartbeat_socket_only(int fd, const struct svip_addr *from, int n)
{
	return 0;
}

void
heartbeat_socket_source(struct msghdr *m, const struct svip_addr *from, int ifindex)
{
}

int
heartbeat_socket_ttl(struct msghdr *m, bool *group)
{
	*group = false;
	return 255;
}

ssize_t
fake_sendmsg(const struct msghdr *m)
{
	struct svip_addr addr;
	int to;

	svip_addr_from(m->msg_name, &addr);
	to = net_host(svip_addr_shown(&addr));
	if (to != NOBODY)
		net_heartbeat(this_host, to, m->msg_iov->iov_base, m->msg_iov->iov_len);
	return (ssize_t)m->msg_iov->iov_len;
}

int
fake_recvmmsg(struct mmsghdr *all, unsigned most)
{
	struct svip_addr from;
	unsigned n = 0;

	for (; n < most && sockets_ready_us(FD_HEARTBEATS, false) <= world->now_us; n++) {
		struct message *m = queue_take(&HERE->heartbeats);

		memcpy(all[n].msg_hdr.msg_iov->iov_base, m->bytes, m->len);
		all[n].msg_len = (unsigned)m->len;
		svip_addr_parse(net_node_address(m->tag), &from);
		svip_addr_to(&from, 0, all[n].msg_hdr.msg_name);
		world_free(m);
	}
	return (int)n;
}

/* ---- names ---- */

struct resolver {
	ev_timer timer;
	int host;
	resolver_done *done;
	void *ctx;
};

static void
on_resolved(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct resolver r = *(struct resolver *)w;
	struct svip_addr addr;

	free(w);
	if (r.host != NOBODY && !HERE->no_dns && !world->host[r.host].name_removed &&
	    svip_addr_parse(net_address(r.host), &addr))
		r.done(r.ctx, &addr, 1, NULL);
	else
		r.done(r.ctx, NULL, 0, "Name or service not known");
}

struct resolver *
resolver_start(struct ev_loop *loop, const char *name, resolver_done *done, void *ctx)
{
	struct resolver *r = malloc(sizeof(*r));

	if (r == NULL)
		return NULL;
	world_record("svipd.%c looks up %s", 'A' + this_host, name);
	*r = (struct resolver){ .host = net_host(name), .done = done, .ctx = ctx };
	ev_init(&r->timer, on_resolved);
	clock_alarm(loop, &r->timer, 5);
	return r;
}

void
resolver_cancel(struct resolver *r)
{
	if (r != NULL)
		ev_timer_stop(NULL, &r->timer);
	free(r);
}
