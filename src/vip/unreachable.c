/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Captures SYNs and answers them with ICMP errors. Must not wait for the network or for a kernel
 * lock.
 */
#include "unreachable.h"

#include <ev.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/tcp.h>
#include <string.h>

#include "net/ifcache.h"
#include "net/packet_socket.h"
#include "os/clock.h"
#include "os/log.h"
#include "reset.h"
#include "wire/arp_nd.h"

enum {
	/*
	 * The delay before each ICMP error is sent. A client ignores the error while connect()
	 * still owns the socket (sock_owned_by_user in tcp_v4_err()). And if the error came before
	 * the new holder's announcement, the client would connect to this host again.
	 */
	WAIT_MS = 3,
	/* After the addresses are back, earlier SYNs are still answered for this long. */
	BACK_MS = 5,
	LATE_MS = 2 * WAIT_MS + BACK_MS,
	/*
	 * The delay from a release to on_reset_local_attempts(), so that one pass over the
	 * connections covers several releases.
	 */
	GONE_MS = 20,
	QUEUE_MAX = UNREACHABLE_MAX, /* the most ICMP errors in the queue */
	SENDS_TURN = 64,             /* the most ICMP errors sent in one timer callback */
	LOG_EVERY_MS = 10000,
	SECOND_MS = 1000,

	AT_PROTOCOL4 = 23, /* offsets from the start of the frame */
	AT_IPV4 = 14,
	AT_NEXT_HEADER = 20,
	AT_IPV6_PAYLOAD = 54,
	AT_FLAGS = 13, /* offset from the start of the TCP header */
};

struct parted {
	bool expected;         /* the instance's addresses are about to be removed */
	struct rtnl_link link; /* the link that they are removed from */
	/* Index 0 is for IPv4, and 1 for IPv6: */
	/* answer SYNs until then; SVIP_LONG_AGO: do not, as the addresses may be present */
	svip_ms until[2];
	struct svip_addr own[2]; /* the source of the ICMP errors; family 0: none */
	svip_ms second;          /* start of the current second of the rate limit */
	int left;                /* answers left in this second */
};

/* An ICMP error that is queued until `due`. */
struct waiting {
	svip_ms due;
	int instance;
	int v6; /* 0 or 1 */
	size_t len;
	uint8_t frame[ARP_ND_UNREACHABLE_MAX];
};

static struct {
	struct ev_loop *loop;
	struct parted inst[SVIP_INSTANCES_MAX];
	struct packet_socket tap[2];     /* for IPv4 and IPv6 */
	struct waiting queue[QUEUE_MAX]; /* a ring buffer, ordered by `due` */
	int first, n;
	/*
	 * `end` closes the sockets UNREACHABLE_MS after the last release. `send` fires when the
	 * first queued ICMP error is due.
	 */
	ev_timer end, send;
	ev_timer gone; /* calls on_reset_local_attempts() soon after a release */
	struct log_limit limit;
} u;

static svip_ms last_release = SVIP_LONG_AGO; /* when any instance was last released */

static void
complain(const char *what, int rc)
{
	log_seldom(&u.limit, LOG_EVERY_MS,
	    "%s: %s; clients that connect just after the VIP moves may be delayed by a second",
	    what, strerror(-rc));
}

/* ---- capturing ---- */

/* Accepts TCP SYNs without ACK that are sent to this host. arp_nd_syn_read() checks the rest. */
static const struct sock_filter ipv4_syn[] = {
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_HOST, 0, 7),
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_PROTOCOL4),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_TCP, 0, 5),
	BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, AT_IPV4),
	BPF_STMT(BPF_LD | BPF_B | BPF_IND, AT_IPV4 + AT_FLAGS),
	BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TH_SYN | TH_ACK),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TH_SYN, 0, 1),
	BPF_STMT(BPF_RET | BPF_K, ARP_ND_SYN_READ),
	BPF_STMT(BPF_RET | BPF_K, 0),
};

static const struct sock_filter ipv6_syn[] = {
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE)),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PACKET_HOST, 0, 6),
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_NEXT_HEADER),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_TCP, 0, 4),
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_IPV6_PAYLOAD + AT_FLAGS),
	BPF_STMT(BPF_ALU | BPF_AND | BPF_K, TH_SYN | TH_ACK),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, TH_SYN, 0, 1),
	BPF_STMT(BPF_RET | BPF_K, ARP_ND_SYN_READ),
	BPF_STMT(BPF_RET | BPF_K, 0),
};

/*
 * Returns true if `a` is the first or last address of the subnet of `own` (RFC 1812 section 5.3.5).
 */
static bool
is_directed_broadcast(const struct svip_addr *a, const struct svip_addr *own)
{
	uint32_t address, net, host;

	if (a->family != 4 || own->prefix > 30)
		return false;
	host = UINT32_MAX >> own->prefix;
	memcpy(&address, a->bytes, sizeof(address));
	memcpy(&net, own->bytes, sizeof(net));
	address = ntohl(address);
	return ((address ^ ntohl(net)) & ~host) == 0 &&
	       ((address & host) == 0 || (address & host) == host);
}

static void
hear(int ifindex, const uint8_t *frame, size_t len)
{
	const struct svip_addr *own;
	struct waiting *w;
	struct arp_nd_syn syn;
	svip_ms now = clock_ms();
	struct parted *s;

	if (u.n == 0)
		u.first = 0; /* restart at the front, to avoid touching new pages */
	w = &u.queue[(u.first + u.n) % QUEUE_MAX];
	if (u.n == QUEUE_MAX || !arp_nd_syn_read(frame, len, &syn))
		return;
	w->instance = ifcache_owner(&syn.to);
	if (w->instance == -1)
		return;
	s = &u.inst[w->instance];
	w->v6 = syn.to.family == 6;
	own = &s->own[w->v6];
	if (now >= s->second + SECOND_MS) {
		s->second = now;
		s->left = UNREACHABLE_MAX;
	}
	if (now >= s->until[w->v6] || s->link.ifindex != ifindex || s->left == 0 ||
	    own->family == 0 || is_directed_broadcast(&syn.from, own))
		return;
	s->left--;
	w->due = now + WAIT_MS;
	w->len = arp_nd_unreachable(s->link.mac, own, &syn, w->frame);
	if (u.n++ == 0)
		clock_alarm(u.loop, &u.send, WAIT_MS);
}

/* ---- answering ---- */

/*
 * Sends one ICMP error, without retries: if it is lost, the client merely waits. It sends nothing
 * if this process is late, because the client may be connected by then.
 */
static void
answer(const struct waiting *w, svip_ms now)
{
	const struct parted *s = &u.inst[w->instance];
	int rc;

	if (now >= s->until[w->v6] + LATE_MS)
		return;
	rc = packet_socket_send(
	    &u.tap[w->v6], s->link.ifindex, u.tap[w->v6].protocol, w->frame, w->len);
	if (rc != 0)
		complain("ICMP error", rc);
}

static void
on_send_due_replies(struct ev_loop *loop, ev_timer *timer, int revents)
{
	svip_ms now = clock_ms();

	for (int i = 0; i < SENDS_TURN && u.n > 0 && u.queue[u.first].due <= now; i++) {
		answer(&u.queue[u.first], now);
		u.first = (u.first + 1) % QUEUE_MAX;
		u.n--;
	}
	if (u.n > 0)
		clock_alarm(u.loop, &u.send, u.queue[u.first].due - now);
}

static bool
has_gone(const struct svip_addr *a)
{
	int i = ifcache_owner(a);

	return i != -1 && clock_ms() < u.inst[i].until[a->family == 6];
}

/*
 * Aborts connection attempts of local clients whose source is a released address. A client may have
 * reconnected just before the removal, and its attempt would hang for minutes.
 */
static void
on_reset_local_attempts(struct ev_loop *loop, ev_timer *timer, int revents)
{
	(void)reset_attempts(has_gone);
}

static void
on_close_sockets(struct ev_loop *loop, ev_timer *timer, int revents)
{
	packet_socket_shut(&u.tap[0]);
	packet_socket_shut(&u.tap[1]);
}

/* ---- setup ---- */

void
unreachable_init(struct ev_loop *loop)
{
	u.loop = loop;
	packet_socket_init(&u.tap[0], loop, ETH_P_IP, hear);
	packet_socket_init(&u.tap[1], loop, ETH_P_IPV6, hear);
	ev_init(&u.end, on_close_sockets);
	ev_init(&u.send, on_send_due_replies);
	ev_init(&u.gone, on_reset_local_attempts);
}

static void
listen_for(int family)
{
	struct packet_socket *t = &u.tap[family == 6];
	int rc = t->hears ? 0
	         : family == 4
	             ? packet_socket_hear(t, ipv4_syn, sizeof(ipv4_syn) / sizeof(ipv4_syn[0]))
	             : packet_socket_hear(t, ipv6_syn, sizeof(ipv6_syn) / sizeof(ipv6_syn[0]));

	if (rc != 0)
		complain("packet socket", rc);
}

void
unreachable_expect(int instance, const struct rtnl_link *link, const struct svip_addr *a, int n)
{
	struct parted *s = &u.inst[instance];

	unreachable_stop(instance);
	if (link == NULL || !link->ethernet)
		return;
	s->expected = true;
	s->link = *link;
	for (int k = 0; k < n; k++)
		listen_for(a[k].family);
	clock_alarm(u.loop, &u.end, UNREACHABLE_MS);
}

void
unreachable_begin(int instance, const struct svip_addr *own4, const struct svip_addr *own6)
{
	struct parted *s = &u.inst[instance];

	if (!s->expected)
		return;
	s->expected = false;
	s->own[0] = own4 != NULL ? *own4 : (struct svip_addr){ 0 };
	s->own[1] = own6 != NULL ? *own6 : (struct svip_addr){ 0 };
	last_release = clock_ms();
	s->until[0] = s->until[1] = last_release + UNREACHABLE_MS;
	clock_alarm_unless_set(u.loop, &u.gone, GONE_MS);
	clock_alarm(u.loop, &u.end, UNREACHABLE_MS);
}

void
unreachable_back(int instance, int family)
{
	svip_ms *until = &u.inst[instance].until[family == 6];

	*until = min_ms(*until, clock_ms() + BACK_MS);
}

void
unreachable_stop(int instance)
{
	u.inst[instance].expected = false;
	u.inst[instance].until[0] = u.inst[instance].until[1] = SVIP_LONG_AGO;
}

bool
unreachable_idle(void)
{
	return clock_ms() >= last_release + UNREACHABLE_FIRST_MS;
}
