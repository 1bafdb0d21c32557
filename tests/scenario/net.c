/* SPDX-License-Identifier: BSD-2-Clause */
/* Carries TCP connections and heartbeats between the hosts, and knows who has the VIP. Must not
 * look into what it carries. */
#include <string.h>

#include "world.h"

enum { RETRY_MS = 200, SYN_RETRY_MS = 1000, RETRY_MAX_MS = 8000, LOCAL_US = 20 };

void
queue_put(struct queue *q, struct message *m)
{
	m->next = NULL;
	if (q->first == NULL)
		q->first = m;
	else
		q->last->next = m;
	q->last = m;
}

struct message *
queue_take(struct queue *q)
{
	struct message *m = q->first;

	if (m != NULL)
		q->first = m->next;
	return m;
}

void
queue_clear(struct queue *q)
{
	while (q->first != NULL)
		world_free(queue_take(q));
}

/* ---- hosts ---- */

static const char *const addresses[HOSTS] = { "10.0.0.11", "10.0.0.12", "10.0.0.13", "10.0.0.14",
	"10.0.0.15", "10.0.0.16" };
static const char *const second_addresses[HOSTS] = { "10.0.0.111", "10.0.0.112", "10.0.0.113",
	"10.0.0.114", "10.0.0.115", "10.0.0.116" };
static const char *const names[HOSTS] = { "a.test", "b.test", "c.test", "d.test", "e.test",
	"f.test" };

const char *
net_address(int host)
{
	return addresses[host];
}

const char *
net_node_address(int host)
{
	return world->announces ? second_addresses[host] : addresses[host];
}

const char *
net_name(int host)
{
	return world->names ? names[host] : addresses[host];
}

int
net_host(const char *text)
{
	for (int h = 0; h < HOSTS; h++) {
		if (strcmp(text, addresses[h]) == 0 || strcmp(text, names[h]) == 0 ||
		    strcmp(text, net_node_address(h)) == 0)
			return h;
	}
	return NOBODY;
}

bool
net_passes(int from, int to)
{
	return world->host[from].on && world->host[to].on && !world->cut[from][to];
}

bool
net_both_ways(int one, int other)
{
	return net_passes(one, other) && net_passes(other, one);
}

bool
net_reaches_redis(int from, int to)
{
	return net_both_ways(from, to) && (from == to || world->host[to].redis_port == PORT_OPEN);
}

/* ---- the VIP ---- */

int
net_holder(void)
{
	for (int h = 0; h < world->n_hosts; h++) {
		if (world->host[h].vip_until_us > world->now_us)
			return h;
	}
	return NOBODY;
}

static void
note_holder(int h)
{
	struct host *host = &world->host[h];
	bool holds = host->vip_until_us > world->now_us;

	if (holds != host->holds)
		world_record("host.%c %s the VIP", 'A' + h, holds ? "takes" : "drops");
	host->holds = holds;
}

void
net_hold(int h, int64_t until_us)
{
	int holder = net_holder();

	if (until_us > world->now_us && holder != NOBODY && holder != h)
		world_fail("two holders: %c and %c", 'A' + holder, 'A' + h);
	world->host[h].vip_until_us = until_us;
	note_holder(h);
	if (until_us > world->now_us)
		world_after(until_us - world->now_us, note_holder, h);
}

/* ---- TCP ---- */

static void deliver(int);

static int
latency_us(const struct link *l)
{
	return l->end[CALLER].host == l->end[SERVER].host ? LOCAL_US : world->latency_us;
}

static void
deliver_after(struct link *l, enum side to, int64_t us)
{
	l->end[to].next_us = world->now_us + us;
	world_after(us, deliver, (int)(l - world->link) * 2 + (int)to);
}

/* Returns for how long the server at this end is blocked, and so sends nothing. */
static int64_t
blocked_us(const struct link *l, enum side side)
{
	int h = l->end[side].host;
	int64_t until = 0;

	if (side == SERVER && l->port == REDIS_PORT)
		until = world->redis[h].running ? world->redis[h].blocked_until : 0;
	else if (side == SERVER || l->user == BY_SENTINEL)
		until = world->sentinel[h].running ? world->sentinel[h].blocked_until : 0;
	return until * 1000 > world->now_us ? until * 1000 - world->now_us : 0;
}

static void
transmit(struct link *l, enum side to, struct message *m)
{
	struct queue *flight = &l->end[to].flight;
	int64_t us = latency_us(l) + (m->kind == DATA || m->kind == FIN ? blocked_us(l, !to) : 0);

	m->due_us = world->now_us + us;
	/* A blocked server's output is lost if it is killed, or if the connection is reset. */
	if (m->kind != DATA && flight->first != NULL && flight->first->due_us > m->due_us)
		queue_clear(flight);
	if (flight->first == NULL)
		deliver_after(l, to, us);
	queue_put(flight, m);
}

static enum firewall
firewall(const struct link *l, enum side to)
{
	int h = l->end[SERVER].host;

	if (to != SERVER || l->port != REDIS_PORT || h == l->end[CALLER].host)
		return PORT_OPEN;
	return world->host[h].redis_port;
}

static bool
listens(int host, int port)
{
	return (port == REDIS_PORT && world->redis[host].running) ||
	       (port == SENTINEL_PORT && world->sentinel[host].running);
}

/* The fence lets only resets pass once the VIP has gone. */
static bool
gets_through(const struct link *l, enum side to, const struct message *m)
{
	int server = l->end[SERVER].host;

	if (server == NOBODY || !net_passes(l->end[!to].host, l->end[to].host) ||
	    firewall(l, to) == PORT_DROPS)
		return false;
	return !l->to_vip || m->kind == RST ||
	       (net_holder() == server && !world->host[server].vip_blocked);
}

/* A blocked server has yet to read what came before the end of the connection. */
static bool
has_unread(const struct link *l)
{
	const struct end *e = &l->end[SERVER];

	if (e->inbox.first == NULL)
		return false;
	return l->port == REDIS_PORT ? fake_redis_blocked(&world->redis[e->host])
	                             : fake_sentinel_blocked(&world->sentinel[e->host]);
}

static void
arrive(struct link *l, enum side to, struct message *m)
{
	struct end *e = &l->end[to];
	enum message_kind kind = m->kind;

	if (firewall(l, to) == PORT_REJECTS) {
		net_close(l, SERVER, RST);
	} else if (kind == SYN) {
		e->open = listens(e->host, l->port);
		transmit(l, CALLER, world_message(e->open ? SYN_ACK : RST, "", 0));
	} else if (!e->open) {
		if (kind == DATA)
			transmit(l, !to, world_message(RST, "", 0));
	} else if (kind == SYN_ACK) {
		l->connected = true;
	} else if (to == SERVER && kind != DATA && !has_unread(l)) {
		net_close(l, SERVER, DATA);
	} else {
		queue_put(&e->inbox, m);
		return;
	}
	world_free(m);
}

static void
tell(struct link *l, enum side to)
{
	if (!l->end[to].open)
		return;
	if (to == CALLER)
		l->readable(l);
	else if (l->port == REDIS_PORT)
		fake_redis_serve(l);
	else
		fake_sentinel_serve(l);
}

static void
deliver(int which)
{
	struct link *l = &world->link[which / 2];
	enum side to = which % 2;
	struct end *e = &l->end[to];
	struct message *m;

	if (e->next_us > world->now_us)
		return;
	while ((m = e->flight.first) != NULL && m->due_us <= world->now_us) {
		if (m->kind == SYN && l->to_vip)
			e->host = net_holder();
		if (!gets_through(l, to, m)) {
			/* svipd's sockets retransmit without a back-off. */
			e->retry_ms = e->retry_ms == 0 ? (m->kind == SYN ? SYN_RETRY_MS : RETRY_MS)
			              : l->user == BY_SVIPD || e->retry_ms >= RETRY_MAX_MS
			                  ? e->retry_ms
			                  : 2 * e->retry_ms;
			deliver_after(l, to, e->retry_ms * 1000);
			return;
		}
		e->retry_ms = 0;
		if (to == SERVER && m->kind != DATA)
			tell(l, to);
		if (e->flight.first == m)
			arrive(l, to, queue_take(&e->flight));
	}
	if (m != NULL)
		deliver_after(l, to, m->due_us - world->now_us);
	tell(l, to);
}

struct link *
net_connect(enum user user, int from, int to, int port, void (*readable)(struct link *))
{
	struct link *l = world->link;

	while (l < world->link + world->n_links && (l->end[CALLER].open || l->end[SERVER].open))
		l++;
	if (l == world->link + world->n_links && world->n_links++ == LINKS_MAX)
		world_fail("too many connections are open");
	/* Inside the world all Redis servers have one port, so swap the two for svipd. */
	if (user == BY_SVIPD && to != NOBODY && to < HOSTS && port != SENTINEL_PORT)
		port = port == fake_redis_port(to) ? REDIS_PORT
		       : port == REDIS_PORT && !world->redis[to].port_forwarded
		           ? fake_redis_port(to)
		           : port;
	*l = (struct link){ .end = { { .open = true, .host = from }, { .host = to } },
		.user = user,
		.port = port,
		.to_vip = to == NOBODY,
		.readable = readable };
	transmit(l, SERVER, world_message(SYN, "", 0));
	return l;
}

void
net_send(struct link *l, enum side from, int tag, const void *bytes, size_t len)
{
	struct message *m = world_message(DATA, bytes, len);

	m->tag = tag;
	transmit(l, !from, m);
}

void
net_close(struct link *l, enum side side, enum message_kind how)
{
	l->end[side].open = false;
	queue_clear(&l->end[side].inbox);
	if (how == DATA || !l->end[!side].open)
		queue_clear(&l->end[!side].flight);
	if (!l->end[!side].open)
		queue_clear(&l->end[side].flight);
	else if (how != DATA)
		transmit(l, !side, world_message(how, "", 0));
}

bool
net_serves(const struct link *l, int host, int port)
{
	return l->end[SERVER].open && l->end[SERVER].host == host && l->port == port;
}

void
net_close_server(int host, int port)
{
	EACH_LINK(l)
	{
		if (net_serves(l, host, port))
			net_close(l, SERVER, FIN);
	}
}

void
net_close_user(int host, enum user user)
{
	EACH_LINK(l)
	{
		if (l->end[CALLER].open && l->end[CALLER].host == host && l->user == user)
			net_close(l, CALLER, FIN);
	}
}

int
net_reset_vip(int host)
{
	int n = 0;

	EACH_LINK(l)
	{
		if (l->to_vip && net_serves(l, host, REDIS_PORT)) {
			net_close(l, SERVER, RST);
			n++;
		}
	}
	world_record("host.%c resets %d connections", 'A' + host, n);
	return n;
}

void
net_power_off(int host)
{
	world->host[host].on = false;
	net_hold(host, 0);
	EACH_LINK(l)
	{
		for (int side = CALLER; side <= SERVER; side++) {
			if (l->end[side].host == host && l->end[side].open)
				net_close(l, side, DATA);
		}
	}
}

/* ---- heartbeats ---- */

void
net_heartbeat(int from, int to, const void *bytes, size_t len)
{
	struct message *m;

	if (!net_passes(from, to) || world->heartbeats_cut[from][to] || !world->host[to].running)
		return;
	m = world_message(DATA, bytes, len);
	m->tag = from;
	m->due_us = world->now_us + world->latency_us;
	queue_put(&world->host[to].heartbeats, m);
	world_after(world->latency_us, world_wake, to);
}
