/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends announcements on a schedule. Must send only right after the caller has confirmed the hold.
 */
#include "announcer.h"

#include <assert.h>
#include <errno.h>
#include <ev.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <string.h>
#include <sys/socket.h>

#include "net/ifcache.h"
#include "net/neighbours.h"
#include "os/clock.h"
#include "os/crypto.h"
#include "os/log.h"
#include "vip.h"
#include "wire/arp_nd.h"

enum {
	/* The socket's buffer in bytes; holds the first frames of 1000 instances. */
	SEND_BUFFER = 4 << 20,
	LOG_EVERY_MS = 10000,
	REFRESH_JITTER = 10, /* random variation of the refresh interval, in percent */
	/*
	 * A "question" is an ARP request or neighbour solicitation from a virtual address, which
	 * updates the neighbour's cache.
	 */
	ASK_AGAIN = 2,   /* the step of the schedule at which the questions are repeated */
	ASKS_TURN = 256, /* the most questions sent in one timer callback */
	ASKS_ONCE = 64,  /* the most questions between two checks that the address is still held */
	ASK_PAUSE_MS = 10, /* the pause between two of those timer callbacks */
	ASKS_MAX = 4096,   /* the most questions for one instance in one round */
	LOOK_AGE_MS = 200, /* maximum age of the cached neighbour list at the start of a round */
	DEFEND_MS = 10000, /* DEFEND_INTERVAL of RFC 5227 */
};

/* Progress of the ARP requests and neighbour solicitations ("questions") to the neighbours. */
struct asking {
	int family; /* the address family in progress: 4, then 6; 0: no questions are due */
	bool begun; /* this family's questions have started */
	int at;     /* the next question: about address at % n_addr, to neighbour at / n_addr */
	int n;      /* questions so far */
};

struct announcement {
	const char *name;
	const struct svip_addr *addr; /* from vip_addresses(), at the start of the burst */
	int n_addr;
	struct rtnl_link link;
	svip_ms started;
	int step; /* the next step of the schedule; n_steps: the refresh */
	ev_timer timer;
	bool running; /* between announcer_start() and announcer_stop() */
	ev_timer repair_timer;
	int repair_step; /* the next index into repair_ms[] */
	struct asking ask;
	/* The questions to the neighbours are still to be repeated, at step ASK_AGAIN. */
	bool again;
	/* The IPv6 addresses are not reachable yet, so are not announced; see vip_ready(). */
	bool late;
	/* When to send a rate-limited reply to an address conflict; SVIP_NEVER: none. */
	svip_ms due;
	uint64_t frames, errors;
	struct log_limit limit;
	bool said; /* "not Ethernet" has been logged */
};

static struct {
	struct ev_loop *loop; /* NULL: not open */
	int fd;
	struct set_arp arp;
	bool (*may)(int);
	ev_timer ask_timer;
	struct announcement inst[SVIP_INSTANCES_MAX];
	/*
	 * When each address was last announced in reply to a conflict; 0: never. The first index is
	 * the address's index within its instance. Few instances have many addresses, so most pages
	 * of this array are never touched.
	 */
	svip_ms defended[SVIP_ADDRESSES_MAX][SVIP_INSTANCES_MAX];
} an;

static void
send_frame(struct announcement *a, const uint8_t *frame, size_t len)
{
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET, .sll_ifindex = a->link.ifindex, .sll_halen = ETH_ALEN
	};

	/*
	 * Let the kernel write the Ethernet header. Only then can nftables parse the frame on every
	 * kind of interface.
	 */
	/* cppcheck-suppress uninitvar ; the call that gives len writes the frame */
	memcpy(to.sll_addr, frame, ETH_ALEN);
	memcpy(&to.sll_protocol, &frame[2 * ETH_ALEN], sizeof(to.sll_protocol));
	if (sendto(an.fd, frame + ETH_HLEN, len - ETH_HLEN, MSG_DONTWAIT,
	        (const struct sockaddr *)&to, sizeof(to)) != -1) {
		a->frames++;
		return;
	}
	a->errors++;
	/*
	 * Not fatal, because the burst's next step follows anyway. ENOBUFS means that the fence
	 * dropped the frame; it closes shortly before the lease ends.
	 */
	if (errno != ENOBUFS)
		log_seldom(&a->limit, LOG_EVERY_MS, "%s: announcement not sent: %s", a->name,
		    strerror(errno));
}

static void
send_announcement(struct announcement *a, const struct svip_addr *addr)
{
	uint8_t frame[ARP_ND_LEN_MAX];

	if (addr->family == 4) {
		send_frame(a, frame, arp_nd_ask(a->link.mac, addr, addr, NULL, frame));
		send_frame(a, frame, arp_nd_arp_reply(a->link.mac, addr, frame));
	} else if (!a->late) {
		send_frame(a, frame, arp_nd_na(a->link.mac, addr, frame));
	}
}

static void
send_all(struct announcement *a, bool ipv4)
{
	for (int i = 0; i < a->n_addr; i++) {
		if (a->addr[i].family == 6 || ipv4)
			send_announcement(a, &a->addr[i]);
	}
}

/* ---- questions to the neighbours ---- */

static struct announcement *
next_asking(void)
{
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++) {
		if (an.inst[i].ask.family != 0)
			return &an.inst[i];
	}
	return NULL;
}

/*
 * Schedules ARP requests or neighbour solicitations to the neighbours for the next loop iteration,
 * so that all announcements go first. A running timer is left alone, so that no pause is shortened.
 */
static void
ask_neighbours(struct announcement *a, int family)
{
	a->ask = (struct asking){ .family = family };
	clock_alarm_unless_set(an.loop, &an.ask_timer, 0);
}

static void
next_family(struct asking *k)
{
	*k = (struct asking){ .family = k->family == 4 ? 6 : 0, .n = k->n };
}

/* Sends at most `max` ARP requests or neighbour solicitations, and returns how many. */
static int
ask_some(struct announcement *a, const struct rtnl_neighbour *list, int n_list, int max)
{
	uint8_t frame[ARP_ND_LEN_MAX];
	struct asking *k = &a->ask;
	int before = k->n;

	for (; k->at < n_list * a->n_addr && k->n - before < max; k->at++) {
		const struct svip_addr *addr = &a->addr[k->at % a->n_addr];
		const struct rtnl_neighbour *to = &list[k->at / a->n_addr];
		const uint8_t *mac = to->has_mac ? to->mac : NULL;

		/*
		 * Skip entries for a virtual address or with our own MAC. A peer that had the
		 * virtual address is asked at its own address.
		 */
		if (addr->family != k->family || ifcache_owner(&to->addr) != -1 ||
		    memcmp(to->mac, a->link.mac, sizeof(a->link.mac)) == 0)
			continue;
		k->n++;
		send_frame(a, frame, arp_nd_ask(a->link.mac, addr, &to->addr, mac, frame));
	}
	if (k->n >= ASKS_MAX)
		k->family = 0;
	else if (k->at == n_list * a->n_addr)
		next_family(k);
	return k->n - before;
}

static bool
has_family(const struct announcement *a, int family)
{
	for (int i = 0; i < a->n_addr; i++) {
		if (a->addr[i].family == family)
			return family == 4 || !a->late;
	}
	return false;
}

static void
on_ask_neighbours(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct announcement *a;
	int left = ASKS_TURN;

	for (; left > 0 && (a = next_asking()) != NULL; left--) {
		const struct rtnl_neighbour *list = NULL;
		int n = 0, instance = (int)(a - an.inst),
		    most = left < ASKS_ONCE ? left : ASKS_ONCE;

		if (has_family(a, a->ask.family)) {
			list = neighbours_on(a->link.ifindex, a->ask.family,
			    a->ask.begun ? SVIP_NEVER : LOOK_AGE_MS, &n);
			if (list == NULL)
				break; /* try again after the pause */
		}
		a->ask.begun = true;
		if (a->ask.at >= n * a->n_addr) /* no neighbours, or the list has shrunk */
			next_family(&a->ask);
		/* Check the hold just before sending. may() can stop or restart the burst. */
		else if (!an.may(instance))
			announcer_stop(instance);
		else if (a->ask.begun)
			left -= ask_some(a, list, n, most) - 1;
	}
	if (next_asking() != NULL)
		clock_alarm_unless_set(loop, w, ASK_PAUSE_MS);
}

/* ---- the schedule ---- */

/*
 * Sets the timer to the next announcement of the schedule, skipping steps whose time has already
 * passed.
 */
static void
arm(struct announcement *a)
{
	const struct set_arp *arp = &an.arp;
	svip_ms now = clock_ms(), elapsed = now - a->started, wait = SVIP_NEVER;

	while (a->step < arp->n_steps && arp->step_ms[a->step] <= elapsed)
		a->step++;
	if (a->step < arp->n_steps) {
		wait = arp->step_ms[a->step] - elapsed;
	} else if (arp->refresh_ms > 0) {
		uint64_t spread = (uint64_t)arp->refresh_ms * 2 * REFRESH_JITTER / 100 + 1;

		wait = arp->refresh_ms - arp->refresh_ms * REFRESH_JITTER / 100 +
		       (svip_ms)(crypto_random64() % spread);
	}
	if (a->due != SVIP_NEVER && a->due - now < wait)
		wait = a->due - now;
	if (wait != SVIP_NEVER)
		clock_alarm(an.loop, &a->timer, wait);
}

static void
on_send_announcements(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct announcement *a = w->data;
	int instance = (int)(a - an.inst);

	if (!an.may(instance)) {
		announcer_stop(instance);
		return;
	}
	if (ev_is_active(w)) /* may() has started a new burst, which has sent its own frames */
		return;
	send_all(a, true);
	for (int i = 0; a->due != SVIP_NEVER && i < a->n_addr; i++)
		an.defended[i][instance] = clock_ms();
	a->due = SVIP_NEVER;
	if (a->again && a->step >= ASK_AGAIN && a->step < an.arp.n_steps) {
		a->again = false;
		ask_neighbours(a, 4);
	}
	if (a->step < an.arp.n_steps)
		a->step++;
	arm(a);
}

/* ---- balance-alb ---- */

/*
 * The steps after a slave has changed its state. The first waits briefly, because the kernel
 * notifies before the bond has switched. The bond corrects the neighbours of the host's other
 * addresses 2 s after the last ARP request that it has sent (RLB_UPDATE_DELAY in bond_alb.c). So
 * only the first step has ARP requests, and the repeats are replies. The questions come after those
 * 2 s, also because each one replaces what the bond knows about that neighbour.
 */
static const svip_ms repair_ms[] = { 20, 250, 1250, 2500 };

/*
 * The Sentinels' replies come to the host's own address, and the bond's 2 s are longer than a
 * lease. This must be a request: the bond would rewrite a reply, and so move all neighbours to one
 * slave without noting that.
 */
static void
announce_own_address(struct announcement *a)
{
	const struct rtnl_address *own = ifcache_own(a->link.ifindex);
	uint8_t frame[ARP_ND_LEN_MAX];

	if (own != NULL)
		send_frame(a, frame, arp_nd_ask(a->link.mac, &own->addr, &own->addr, NULL, frame));
}

static void
send_arp_replies(struct announcement *a)
{
	uint8_t frame[ARP_ND_LEN_MAX];

	for (int i = 0; i < a->n_addr; i++) {
		if (a->addr[i].family == 4)
			send_frame(a, frame, arp_nd_arp_reply(a->link.mac, &a->addr[i], frame));
	}
}

static void
on_repair_caches(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct announcement *a = w->data;
	int step = a->repair_step++;

	if (!an.may((int)(a - an.inst)))
		return;
	if (step == 0) {
		send_all(a, true);
		announce_own_address(a);
	} else {
		send_arp_replies(a);
	}
	if (step + 1 < (int)(sizeof(repair_ms) / sizeof(repair_ms[0])))
		clock_alarm(loop, w, repair_ms[step + 1] - repair_ms[step]);
	else
		ask_neighbours(a, 4);
}

void
announcer_repair_caches(int instance)
{
	struct announcement *a = &an.inst[instance];

	if (!a->running)
		return;
	a->repair_step = 0;
	clock_alarm(an.loop, &a->repair_timer, repair_ms[0]);
}

/* ---- setup, and bursts ---- */

int
announcer_init(struct ev_loop *loop, const struct set_arp *arp, bool (*may)(int))
{
	int bytes = SEND_BUFFER;

	assert(an.loop == NULL);
	/* With protocol 0 the socket receives nothing. */
	an.fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (an.fd == -1)
		return -errno;
	if (setsockopt(an.fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes)) == -1 &&
	    setsockopt(an.fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes)) == -1)
		log_warning("announcements: send buffer: %s", strerror(errno));
	an.loop = loop;
	an.arp = *arp;
	an.may = may;
	ev_init(&an.ask_timer, on_ask_neighbours);
	return 0;
}

void
announcer_schedule(const struct set_arp *arp)
{
	an.arp = *arp;
}

void
announcer_add(int instance, const char *name)
{
	struct announcement *a = &an.inst[instance];

	*a = (struct announcement){ .name = name, .due = SVIP_NEVER };
	ev_timer_init(&a->timer, on_send_announcements, 0, 0);
	ev_timer_init(&a->repair_timer, on_repair_caches, 0, 0);
	a->timer.data = a->repair_timer.data = a;
	for (int i = 0; i < SVIP_ADDRESSES_MAX; i++) {
		if (an.defended[i][instance] != 0) /* left by an earlier instance with this index */
			an.defended[i][instance] = 0;
	}
}

void
announcer_start(int instance, const struct rtnl_link *link)
{
	struct announcement *a = &an.inst[instance];

	assert(a->name != NULL && an.loop != NULL);
	announcer_stop(instance);
	if (!link->ethernet) {
		if (!a->said)
			log_notice("%s: no announcements are sent: the interface is not Ethernet",
			    a->name);
		a->said = true;
		return;
	}
	a->addr = vip_addresses(instance, &a->n_addr);
	a->link = *link;
	a->running = true;
	a->started = clock_ms();
	a->step = 0;
	a->late = !vip_ready(instance);
	send_all(a, true);
	arm(a);
	a->again = true;
	ask_neighbours(a, 4);
}

void
announcer_ready(int instance)
{
	struct announcement *a = &an.inst[instance];

	/* Check `late` again, as may() can end the burst. */
	if (!a->late || !an.may(instance) || !a->late)
		return;
	a->late = false;
	send_all(a, false);
	if (a->ask.family == 0) /* a running IPv4 round goes on to IPv6 by itself */
		ask_neighbours(a, 6);
}

void
announcer_defend(int instance, const struct svip_addr *addr)
{
	struct announcement *a = &an.inst[instance];
	svip_ms now = clock_ms();
	int i = svip_addr_find(addr, a->addr, a->n_addr);

	if (i == -1 || a->due != SVIP_NEVER)
		return;
	if (an.defended[i][instance] == 0 || now - an.defended[i][instance] >= DEFEND_MS) {
		an.defended[i][instance] = now;
		send_announcement(a, addr);
		return;
	}
	a->due = an.defended[i][instance] + DEFEND_MS;
	ev_timer_stop(an.loop, &a->timer);
	arm(a);
}

void
announcer_stop(int instance)
{
	struct announcement *a = &an.inst[instance];

	a->ask.family = 0;
	a->late = false;
	a->due = SVIP_NEVER;
	a->running = false;
	if (a->name != NULL) {
		ev_timer_stop(an.loop, &a->timer);
		ev_timer_stop(an.loop, &a->repair_timer);
	}
}

void
announcer_count(int instance, uint64_t *sent, uint64_t *errors)
{
	*sent = an.inst[instance].frames;
	*errors = an.inst[instance].errors;
}
