/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Listens and probes for other hosts that use our addresses. Must not answer them, or claim an
 * address in a probe. A socket filter makes sure that only claims of watched addresses wake svipd.
 */
#include "conflict.h"

#include <linux/if_ether.h>
#include <netinet/icmp6.h>
#include <string.h>

#include "net/ifcache.h"
#include "net/packet_socket.h"
#include "os/clock.h"
#include "os/log.h"
#include "vip.h"
#include "wire/arp_nd.h"

enum {
	/*
	 * The most instructions in a socket filter. Each uses up to 16 bytes of optmem_max, which
	 * is 20 KB before Linux 6.8. While a filter is replaced, the old and the new one both
	 * count.
	 */
	FILTER_MAX = 512,
	SETTLE_MS = 10,
	TELL_MS = 1000,
	LOG_EVERY_MS = 10000,

	AT_SPA = 28, /* offset of the ARP sender's IPv4 address in the frame */
	AT_NEXT_HEADER = 20,
	AT_ICMP6_TYPE = 54,
	AT_ND_TARGET_END = 74, /* offset of the last four bytes of the ND target */
};

struct watch {
	int ifindex; /* 0: not watching */
	uint8_t mac[6];
	int probe; /* next address to probe */
	svip_ms told;
	unsigned untold; /* claims seen since `told`, the last call of found() */
};

static struct {
	struct ev_loop *loop;
	void (*found)(int, const struct svip_addr *, const uint8_t *, unsigned);
	struct watch watch[SVIP_INSTANCES_MAX];
	int turn;                    /* the instance whose probes come next */
	struct packet_socket tap[2]; /* for IPv4 and IPv6 */
	ev_timer timer, settle;
	struct log_limit limit;
} cf;

/* ---- the filter ---- */

/*
 * The first instructions of the ARP and ND socket filters. They load the last four bytes of the
 * address that a frame claims. The ND filter first rejects all IPv6 frames but neighbour
 * advertisements, as the others claim nothing.
 */
static const struct sock_filter arp[] = {
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, AT_SPA),
};
static const struct sock_filter nd[] = {
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_NEXT_HEADER),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_ICMPV6, 0, 2),
	BPF_STMT(BPF_LD | BPF_B | BPF_ABS, AT_ICMP6_TYPE),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ND_NEIGHBOR_ADVERT, 1, 0),
	BPF_STMT(BPF_RET | BPF_K, 0),
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, AT_ND_TARGET_END),
};

/*
 * Builds a socket filter that accepts ARP or ND frames that claim a watched address. If there are
 * too many addresses it accepts all claims; hear() checks them again. Returns the filter's length,
 * or 0 if nothing is watched.
 */
static size_t
build_filter(int family, struct sock_filter code[FILTER_MAX])
{
	const struct sock_filter yes = BPF_STMT(BPF_RET | BPF_K, PACKET_SOCKET_READ),
	                         no = BPF_STMT(BPF_RET | BPF_K, 0);
	const size_t begin = (family == 4 ? sizeof(arp) : sizeof(nd)) / sizeof(yes);
	size_t n = begin;
	uint32_t end;
	int n_addr;

	memcpy(code, family == 4 ? arp : nd, begin * sizeof(yes));
	for (int i = 0; i < SVIP_INSTANCES_MAX; i++) {
		const struct svip_addr *a = vip_addresses(i, &n_addr);

		for (int k = 0; cf.watch[i].ifindex != 0 && k < n_addr; k++) {
			if (a[k].family != family)
				continue;
			if (n + 3 > FILTER_MAX) {
				code[begin] = yes;
				return begin + 1;
			}
			memcpy(&end, &a[k].bytes[svip_addr_len(&a[k]) - sizeof(end)], sizeof(end));
			code[n++] = (struct sock_filter)BPF_JUMP(
			    BPF_JMP | BPF_JEQ | BPF_K, ntohl(end), 0, 1);
			code[n++] = yes;
		}
	}
	code[n] = no;
	return n > begin ? n + 1 : 0;
}

static void
on_rebuild_filters(struct ev_loop *loop, ev_timer *timer, int revents)
{
	static struct sock_filter code[FILTER_MAX];

	for (int i = 0; i < 2; i++) {
		size_t n = build_filter(i == 0 ? 4 : 6, code);
		int rc = n > 0 ? packet_socket_hear(&cf.tap[i], code, n) : 0;

		if (n == 0)
			packet_socket_shut(&cf.tap[i]);
		if (rc != 0)
			log_seldom(&cf.limit, LOG_EVERY_MS, "conflict watch: packet socket: %s",
			    strerror(-rc));
	}
}

/* Schedules a rebuild of the filters. The delay lets one rebuild cover many changed instances. */
static void
settle(void)
{
	clock_alarm_unless_set(cf.loop, &cf.settle, SETTLE_MS);
}

/* ---- listening and probing ---- */

static void
hear(int ifindex, const uint8_t *frame, size_t len)
{
	struct arp_nd_claim claim;
	int instance = arp_nd_claim_read(frame, len, &claim) ? ifcache_owner(&claim.addr) : -1;
	struct watch *w = instance != -1 ? &cf.watch[instance] : NULL;
	svip_ms now = clock_ms();
	unsigned n;

	if (w == NULL || w->ifindex != ifindex || ifcache_mac(claim.mac))
		return;
	n = ++w->untold;
	if (now - w->told < TELL_MS)
		return;
	w->told = now;
	w->untold = 0;
	cf.found(instance, &claim.addr, claim.mac, n);
}

static void
probe(const struct watch *w, const struct svip_addr *a)
{
	const struct packet_socket *t = &cf.tap[a->family == 6];
	uint16_t protocol = t->protocol;
	uint8_t frame[ARP_ND_LEN_MAX];
	int rc;

	if (!t->hears) {
		settle(); /* try again to open the socket */
		return;
	}
	/*
	 * Each ARP request that a balance-alb bond sends postpones all its corrections of the
	 * neighbours' caches by 2 s, so a probe each second would stop them. The bond does not look
	 * into a frame that is handed over as plain Ethernet (bond_xmit_alb_slave_get()). Nor does
	 * the fence, but a probe claims nothing.
	 */
	if (a->family == 4 && ifcache_hash_alb_slaves(w->mac) != 0)
		protocol = ETH_P_802_3;
	rc = packet_socket_send(t, w->ifindex, protocol, frame, arp_nd_probe(w->mac, a, frame));
	if (rc != 0)
		log_seldom(&cf.limit, LOG_EVERY_MS, "conflict watch: probe on interface %d: %s",
		    w->ifindex, strerror(-rc));
}

static void
on_send_probes(struct ev_loop *loop, ev_timer *timer, int revents)
{
	int left = CONFLICT_PROBES_MAX;

	for (int seen = 0; seen < SVIP_INSTANCES_MAX; seen++) {
		struct watch *w = &cf.watch[cf.turn];
		int n;
		const struct svip_addr *a = vip_addresses(cf.turn, &n);

		for (; w->ifindex != 0 && w->probe < n; w->probe++) {
			if (left-- == 0)
				return;
			probe(w, &a[w->probe]);
		}
		w->probe = 0;
		cf.turn = (cf.turn + 1) % SVIP_INSTANCES_MAX;
	}
	if (left == CONFLICT_PROBES_MAX) /* no instance is watched */
		ev_timer_stop(loop, timer);
}

/* ---- setup ---- */

void
conflict_init(
    struct ev_loop *loop, void (*found)(int, const struct svip_addr *, const uint8_t *, unsigned))
{
	cf.loop = loop;
	cf.found = found;
	packet_socket_init(&cf.tap[0], loop, ETH_P_ARP, hear);
	packet_socket_init(&cf.tap[1], loop, ETH_P_IPV6, hear);
	ev_init(&cf.timer, on_send_probes);
	cf.timer.repeat = CONFLICT_PROBE_MS / 1000.0;
	ev_init(&cf.settle, on_rebuild_filters);
}

void
conflict_start(int instance, const struct rtnl_link *link)
{
	struct watch *w = &cf.watch[instance];

	if (!link->ethernet) {
		conflict_stop(instance);
		return;
	}
	memcpy(w->mac, link->mac, sizeof(w->mac));
	if (w->ifindex == link->ifindex)
		return;
	w->ifindex = link->ifindex;
	w->probe = 0;
	settle();
	if (!ev_is_active(&cf.timer))
		ev_timer_again(cf.loop, &cf.timer);
}

void
conflict_stop(int instance)
{
	if (cf.watch[instance].ifindex == 0)
		return;
	cf.watch[instance].ifindex = 0;
	settle();
}
