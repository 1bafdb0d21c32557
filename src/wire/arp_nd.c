/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds and reads frames of ARP and neighbour discovery, reads SYNs and builds ICMP errors about
 * them, and builds probes of TCP connections. Must not send, nor trust what it reads.
 */
#include "arp_nd.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <string.h>

#include "ct_msg.h"
#include "cursor.h"
#include "util/text.h"

enum {
	IP_LEN = 4,
	IP6_LEN = 16,
	ND_HOPS = 255,         /* RFC 4861 section 7.1: anything less came through a router */
	ND_OVERRIDE = 1 << 29, /* the Override flag of a neighbour advertisement */
	ND_LEN = 24,
	ND_TELLS_LEN = 32, /* ND_LEN plus the 8-byte option that carries a MAC */
	ICMP_LEN = 8,
	ICMP_CHECKSUM = 2, /* offset in the ICMP header */
	IPV4_LEN = 20,     /* without options */
	IPV4_CHECKSUM = 10,
	CONTROL = 0xc0, /* the TOS of ICMP errors: RFC 1812 section 4.3.2.5 */
	HOPS = 64,
	ECHO_ID = 0x7376, /* tells the replies to arp_nd_echo() from those to ping */
	ECHO_LEN = ICMP_LEN + ARP_ND_MAC_LEN,
	TCP_LEN = 20,
	TCP_CHECKSUM = 16,
	/*
	 * An ICMP error must quote this many bytes of the TCP header: the ports and the sequence
	 * number (RFC 792).
	 */
	TCP_PORTS = 8,
};

static const uint8_t broadcast[ARP_ND_MAC_LEN] = { 0xff, 0xff, 0xff, 0xff, 0xff, 0xff };
static const uint8_t nobody[ARP_ND_MAC_LEN];
static const uint8_t unspecified[IP6_LEN];
/* How an ARP packet about IPv4 on Ethernet begins. */
static const uint8_t arp_kind[] = { 0, 1, ETH_P_IP >> 8, 0, ARP_ND_MAC_LEN, IP_LEN };

/* ---- building ---- */

static void
put_ether(struct cursor *c, const uint8_t *to, const uint8_t *from, uint16_t type)
{
	cursor_put(c, to, ARP_ND_MAC_LEN);
	cursor_put(c, from, ARP_ND_MAC_LEN);
	cursor_put16(c, type);
}

static size_t
done(const struct cursor *c)
{
	assert(!c->bad);
	return c->at;
}

static size_t
arp(const uint8_t *to, int op, const uint8_t *mac, const uint8_t *spa, const uint8_t *tpa,
    uint8_t *out)
{
	struct cursor c;

	cursor_write(&c, out, ARP_ND_LEN_MAX);
	put_ether(&c, to, mac, ETH_P_ARP);
	cursor_put(&c, arp_kind, sizeof(arp_kind));
	cursor_put16(&c, (uint16_t)op);
	cursor_put(&c, mac, ARP_ND_MAC_LEN);
	cursor_put(&c, spa, IP_LEN);
	cursor_put(&c, op == ARPOP_REPLY ? mac : nobody, ARP_ND_MAC_LEN);
	cursor_put(&c, tpa, IP_LEN);
	return done(&c);
}

size_t
arp_nd_arp_reply(
    const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *a, uint8_t out[ARP_ND_LEN_MAX])
{
	assert(a->family == 4);
	return arp(broadcast, ARPOP_REPLY, mac, a->bytes, a->bytes, out);
}

/*
 * Writes an IP header without options (RFC 791 section 3.1, RFC 8200 section 3), leaving IPv4's
 * checksum 0. An ICMPv4 error gets the TOS for network control, and the DF flag (RFC 6864 section
 * 4.1).
 */
static void
put_ip(struct cursor *c, uint8_t proto, uint8_t hops, size_t len, const struct svip_addr *from,
    const struct svip_addr *to)
{
	const bool icmp = proto == IPPROTO_ICMP;

	if (from->family == 4) {
		cursor_put8(c, 4 << 4 | IPV4_LEN / 4);
		cursor_put8(c, icmp ? CONTROL : 0);
		cursor_put16(c, (uint16_t)(IPV4_LEN + len));
		cursor_put16(c, 0);
		cursor_put16(c, icmp ? IP_DF : 0);
		cursor_put8(c, hops);
		cursor_put8(c, proto);
		cursor_put16(c, 0);
	} else {
		cursor_put32(c, 6u << 28);
		cursor_put16(c, (uint16_t)len);
		cursor_put8(c, proto);
		cursor_put8(c, hops);
	}
	cursor_put(c, from->bytes, svip_addr_len(from));
	cursor_put(c, to->bytes, svip_addr_len(from));
}

/*
 * Computes the checksum of RFC 1071 over an even number of bytes. `sum` is the sum of any other
 * data that it covers. The result is 0 if the bytes already contain a correct checksum.
 */
static uint16_t
checksum(const uint8_t *bytes, size_t len, uint32_t sum)
{
	for (size_t i = 0; i < len; i += 2)
		sum += (uint32_t)(bytes[i] << 8 | bytes[i + 1]);
	while (sum > 0xffff)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)~sum;
}

/* Writes the message's checksum into its field at this offset, which must be 0 before. */
static void
put_checksum(uint8_t *message, size_t len, size_t at, uint32_t besides)
{
	uint16_t sum = htons(checksum(message, len, besides));

	memcpy(&message[at], &sum, sizeof(sum));
}

/*
 * Fills in the checksum of the TCP or ICMPv6 message in the packet's last len bytes, and returns
 * the packet's length. The checksum also covers the message's length and protocol, and both IP
 * addresses, which are the `addresses` bytes just before the message (RFC 8200 section 8.1, RFC
 * 9293 section 3.1).
 */
static size_t
finish(struct cursor *c, size_t len, uint8_t proto, size_t addresses)
{
	uint8_t *message = &c->out[c->at - len];
	uint16_t sum = (uint16_t)~checksum(message - addresses, addresses, 0);

	put_checksum(message, len, proto == IPPROTO_TCP ? TCP_CHECKSUM : ICMP_CHECKSUM,
	    sum + (uint32_t)len + proto);
	return done(c);
}

/*
 * Builds a neighbour advertisement or solicitation, to the MAC `ether` or, if NULL, that of the
 * group `to`.
 */
static size_t
nd(uint8_t type, const uint8_t *mac, const struct svip_addr *from, const struct svip_addr *to,
    const struct svip_addr *target, const uint8_t *ether, uint8_t *out)
{
	const bool advert = type == ND_NEIGHBOR_ADVERT;
	/*
	 * A solicitation from the unspecified address must not include a MAC: RFC 4861 section 4.3.
	 */
	const bool tells = memcmp(from->bytes, unspecified, IP6_LEN) != 0;
	const size_t len = tells ? ND_TELLS_LEN : ND_LEN;
	/* The multicast MAC is 33:33 and the last four bytes of the group (RFC 2464 section 7). */
	uint8_t group[ARP_ND_MAC_LEN] = { 0x33, 0x33 };
	struct cursor c;

	memcpy(&group[2], &to->bytes[12], 4);
	cursor_write(&c, out, ARP_ND_LEN_MAX);
	put_ether(&c, ether != NULL ? ether : group, mac, ETH_P_IPV6);
	put_ip(&c, IPPROTO_ICMPV6, ND_HOPS, len, from, to);
	cursor_put32(&c, (uint32_t)type << 24); /* code and checksum: 0 */
	cursor_put32(&c, advert ? ND_OVERRIDE : 0);
	cursor_put(&c, target->bytes, IP6_LEN);
	if (tells) {
		cursor_put8(&c, advert ? ND_OPT_TARGET_LINKADDR : ND_OPT_SOURCE_LINKADDR);
		cursor_put8(&c, 1);
		cursor_put(&c, mac, ARP_ND_MAC_LEN);
	}
	return finish(&c, len, IPPROTO_ICMPV6, 2 * IP6_LEN);
}

size_t
arp_nd_na(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *a, uint8_t out[ARP_ND_LEN_MAX])
{
	static const struct svip_addr all_nodes = { 6, 128, { 0xff, 0x02, [15] = 0x01 } };

	assert(a->family == 6);
	return nd(ND_NEIGHBOR_ADVERT, mac, a, &all_nodes, a, NULL, out);
}

size_t
arp_nd_ask(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *a,
    const struct svip_addr *whom, const uint8_t *whom_mac, uint8_t out[ARP_ND_LEN_MAX])
{
	/*
	 * The solicited-node group ends with the last three bytes of `whom` (RFC 4291 section
	 * 2.7.1).
	 */
	struct svip_addr group = { 6, 128, { 0xff, 0x02, [11] = 0x01, [12] = 0xff } };

	memcpy(&group.bytes[13], &whom->bytes[13], 3);
	assert(a->family == whom->family);
	if (a->family == 4)
		return arp(whom_mac != NULL ? whom_mac : broadcast, ARPOP_REQUEST, mac, a->bytes,
		    whom->bytes, out);
	return nd(
	    ND_NEIGHBOR_SOLICIT, mac, a, whom_mac != NULL ? whom : &group, whom, whom_mac, out);
}

size_t
arp_nd_echo(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *from,
    const struct svip_addr *whom, const uint8_t whom_mac[ARP_ND_MAC_LEN],
    uint8_t out[ARP_ND_LEN_MAX])
{
	const bool v4 = whom->family == 4;
	uint8_t *packet = &out[ETH_HLEN];
	struct cursor c;

	assert(from->family == whom->family);
	cursor_write(&c, out, ARP_ND_LEN_MAX);
	put_ether(&c, whom_mac, mac, v4 ? ETH_P_IP : ETH_P_IPV6);
	put_ip(&c, v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6, 1, ECHO_LEN, from, whom);
	cursor_put8(&c, v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST);
	cursor_skip(&c, 3); /* the code and the checksum */
	cursor_put16(&c, ECHO_ID);
	cursor_put16(&c, 0);
	cursor_put(&c, whom_mac, ARP_ND_MAC_LEN);
	if (!v4)
		return finish(&c, ECHO_LEN, IPPROTO_ICMPV6, 2 * IP6_LEN);
	put_checksum(packet, IPV4_LEN, IPV4_CHECKSUM, 0);
	put_checksum(&packet[IPV4_LEN], ECHO_LEN, ICMP_CHECKSUM, 0);
	return done(&c);
}

/* A probe is a request from the unspecified address. */
size_t
arp_nd_probe(
    const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *a, uint8_t out[ARP_ND_LEN_MAX])
{
	const struct svip_addr none = { .family = a->family };

	return arp_nd_ask(mac, &none, a, NULL, out);
}

size_t
arp_nd_unreachable(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *own,
    const struct arp_nd_syn *syn, uint8_t out[ARP_ND_UNREACHABLE_MAX])
{
	const bool v4 = own->family == 4;
	size_t len = ICMP_LEN + syn->quote;
	uint8_t *packet = &out[ETH_HLEN];
	struct cursor c;

	assert(own->family == syn->to.family && !svip_addr_same(own, &syn->to));
	cursor_write(&c, out, ARP_ND_UNREACHABLE_MAX);
	put_ether(&c, syn->mac, mac, v4 ? ETH_P_IP : ETH_P_IPV6);
	put_ip(&c, v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6, HOPS, len, own, &syn->from);
	cursor_put8(&c, v4 ? ICMP_DEST_UNREACH : ICMP6_DST_UNREACH);
	cursor_put8(&c, v4 ? ICMP_HOST_UNREACH : ICMP6_DST_UNREACH_ADDR);
	cursor_skip(&c, ICMP_LEN - 2);
	cursor_put(&c, syn->packet, syn->quote);
	if (!v4)
		return finish(&c, len, IPPROTO_ICMPV6, 2 * IP6_LEN);
	put_checksum(packet, IPV4_LEN, IPV4_CHECKSUM, 0);
	put_checksum(&packet[IPV4_LEN], len, ICMP_CHECKSUM, 0);
	return done(&c);
}

/*
 * Builds an IP packet with an ACK segment of len bytes, TCP header included. Its data and window
 * are zero.
 */
static size_t
tcp_ack(const struct ct_end *from, const struct ct_end *to, uint32_t number, uint32_t ack,
    size_t len, uint8_t *out)
{
	struct cursor c;

	assert(from->addr.family == to->addr.family);
	cursor_write(&c, out, ARP_ND_TCP_PROBE_MAX);
	put_ip(&c, IPPROTO_TCP, HOPS, len, &from->addr, &to->addr);
	cursor_put16(&c, from->port);
	cursor_put16(&c, to->port);
	cursor_put32(&c, number);
	cursor_put32(&c, ack);
	cursor_put8(&c, TCP_LEN / 4 << 4);
	cursor_put8(&c, TH_ACK);
	cursor_skip(&c, len - 14);
	return finish(&c, len, IPPROTO_TCP, 2 * svip_addr_len(&from->addr));
}

size_t
arp_nd_tcp_probe(const struct ct_end *from, const struct ct_end *to, uint32_t number,
    uint8_t out[ARP_ND_TCP_PROBE_MAX])
{
	return tcp_ack(from, to, number, 0, TCP_LEN + 2, out);
}

size_t
arp_nd_tickle(const struct ct_end *from, const struct ct_end *to, unsigned variant,
    uint8_t out[ARP_ND_TCP_PROBE_MAX])
{
	static const uint32_t numbers[] = { 0x40000000, 0xc0000000 };

	return tcp_ack(from, to, numbers[variant & 1], numbers[variant >> 1 & 1], TCP_LEN, out);
}

/* ---- reading ---- */

const char *
arp_nd_format_mac(const uint8_t mac[ARP_ND_MAC_LEN])
{
	return text_of(
	    "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
}

static bool
read_arp(struct cursor *c, struct arp_nd_claim *claim)
{
	struct ether_arp arp;
	uint16_t op;

	cursor_get(c, &arp, sizeof(arp));
	op = ntohs(arp.ea_hdr.ar_op);
	claim->addr = svip_addr_make(4, arp.arp_spa);
	memcpy(claim->mac, arp.arp_sha, ARP_ND_MAC_LEN);
	return !c->bad && memcmp(&arp, arp_kind, sizeof(arp_kind)) == 0 &&
	       (op == ARPOP_REQUEST || op == ARPOP_REPLY) &&
	       memcmp(arp.arp_spa, unspecified, IP_LEN) != 0; /* a probe claims nothing */
}

/*
 * Copies the target's MAC from the neighbour discovery options to `mac`, which stays unchanged if
 * there is none. Returns false if an option is malformed.
 */
static bool
read_options(struct cursor *c, size_t len, uint8_t mac[ARP_ND_MAC_LEN])
{
	while (len >= 8 && cursor_left(c) >= 8) {
		uint8_t type = cursor_get8(c);
		size_t option = cursor_get8(c) * (size_t)8;

		if (option == 0 || option > len)
			return false;
		if (type == ND_OPT_TARGET_LINKADDR && option == 8) {
			cursor_get(c, mac, ARP_ND_MAC_LEN);
			return true;
		}
		cursor_skip(c, option - 2);
		len -= option;
	}
	return true;
}

static bool
read_na(struct cursor *c, struct arp_nd_claim *claim)
{
	struct nd_neighbor_advert na;
	struct ip6_hdr ip;
	uint16_t len;

	cursor_get(c, &ip, sizeof(ip));
	cursor_get(c, &na, sizeof(na));
	len = ntohs(ip.ip6_plen);
	claim->addr = svip_addr_make(6, &na.nd_na_target);
	return !c->bad && ip.ip6_vfc >> 4 == 6 && ip.ip6_nxt == IPPROTO_ICMPV6 &&
	       na.nd_na_type == ND_NEIGHBOR_ADVERT && na.nd_na_code == 0 &&
	       ip.ip6_hlim == ND_HOPS && len >= sizeof(na) &&
	       read_options(c, len - sizeof(na), claim->mac);
}

/*
 * Starts the cursor on a frame, and reads the Ethernet header. Stores the source MAC in `from`, and
 * returns the EtherType.
 */
static uint16_t
read_ether(struct cursor *c, const uint8_t *frame, size_t len, uint8_t from[ARP_ND_MAC_LEN])
{
	cursor_read(c, frame, len);
	cursor_skip(c, ARP_ND_MAC_LEN);
	cursor_get(c, from, ARP_ND_MAC_LEN);
	return cursor_get16(c);
}

bool
arp_nd_claim_read(const uint8_t *frame, size_t len, struct arp_nd_claim *claim)
{
	struct cursor c;
	uint16_t type = read_ether(&c, frame, len, claim->mac);

	return type == ETH_P_ARP ? read_arp(&c, claim) : type == ETH_P_IPV6 && read_na(&c, claim);
}

/* Reads an IP header without options. Returns true if ICMP or ICMPv6 follows it. */
static bool
read_icmp_sender(struct cursor *c, uint16_t type, struct svip_addr *sender)
{
	struct ip6_hdr ip6;
	struct iphdr ip;

	if (type == ETH_P_IPV6) {
		cursor_get(c, &ip6, sizeof(ip6));
		*sender = svip_addr_make(6, &ip6.ip6_src);
		return ip6.ip6_nxt == IPPROTO_ICMPV6;
	}
	cursor_get(c, &ip, sizeof(ip));
	*sender = svip_addr_make(4, &ip.saddr);
	return type == ETH_P_IP && ip.ihl == IPV4_LEN / 4 && ip.protocol == IPPROTO_ICMP;
}

bool
arp_nd_echo_read(const uint8_t *frame, size_t len, struct arp_nd_claim *claim)
{
	struct cursor c;
	uint16_t type = read_ether(&c, frame, len, claim->mac);
	bool is_icmp = read_icmp_sender(&c, type, &claim->addr);
	struct icmphdr echo; /* ICMPv6 has the same layout */

	cursor_get(&c, &echo, sizeof(echo));
	cursor_get(&c, claim->mac, ARP_ND_MAC_LEN);
	return !c.bad && is_icmp && ntohs(echo.un.echo.id) == ECHO_ID &&
	       echo.type == (type == ETH_P_IP ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY);
}

/*
 * Returns true for the address of a single host, to which an ICMP error may be sent: RFC 1122
 * section 3.2.1.3, RFC 4443 section 2.4 (e.6). Directed broadcast addresses pass, too, because
 * their subnet is unknown.
 */
static bool
is_host(const struct svip_addr *a)
{
	if (svip_addr_loopback(a))
		return false;
	if (a->family == 4)
		return a->bytes[0] != 0 && a->bytes[0] < 224;
	return a->bytes[0] != 0xff && memcmp(a->bytes, unspecified, IP6_LEN) != 0;
}

/*
 * Reads an IPv4 header, and sets *header to its length. Returns the length that it gives for the
 * TCP segment, or 0 if no TCP segment starts there.
 */
static size_t
read_ipv4(struct cursor *c, struct arp_nd_syn *syn, size_t *header)
{
	struct iphdr ip;
	uint16_t total;

	cursor_get(c, &ip, sizeof(ip));
	*header = ip.ihl * 4u;
	total = ntohs(ip.tot_len);
	syn->from = svip_addr_make(4, &ip.saddr);
	syn->to = svip_addr_make(4, &ip.daddr);
	if (ip.version != 4 || *header < sizeof(ip) || total < *header)
		return 0;
	cursor_skip(c, *header - sizeof(ip));
	if (c->bad || checksum(syn->packet, *header, 0) != 0 || ip.protocol != IPPROTO_TCP ||
	    (ntohs(ip.frag_off) & IP_OFFMASK) != 0)
		return 0;
	return total - *header;
}

/*
 * Like read_ipv4(), for IPv6. It does not skip extension headers, because a client's SYN has none.
 */
static size_t
read_ipv6(struct cursor *c, struct arp_nd_syn *syn, size_t *header)
{
	struct ip6_hdr ip;

	cursor_get(c, &ip, sizeof(ip));
	*header = sizeof(ip);
	syn->from = svip_addr_make(6, &ip.ip6_src);
	syn->to = svip_addr_make(6, &ip.ip6_dst);
	return ip.ip6_vfc >> 4 == 6 && ip.ip6_nxt == IPPROTO_TCP ? ntohs(ip.ip6_plen) : 0;
}

/* Returns the length of the TCP header, or 0 if it is incomplete or not a plain SYN. */
static size_t
read_tcp(struct cursor *c, size_t segment)
{
	struct tcphdr tcp;
	size_t len;

	cursor_get(c, &tcp, sizeof(tcp));
	len = tcp.th_off * 4u;
	if (len < sizeof(tcp) || len > segment ||
	    (tcp.th_flags & (TH_FIN | TH_SYN | TH_RST | TH_ACK)) != TH_SYN)
		return 0;
	cursor_skip(c, len - sizeof(tcp));
	return c->bad ? 0 : len;
}

bool
arp_nd_syn_read(const uint8_t *frame, size_t len, struct arp_nd_syn *syn)
{
	size_t header, segment, tcp;
	struct cursor c;
	uint16_t type = read_ether(&c, frame, len, syn->mac);

	if (type != ETH_P_IP && type != ETH_P_IPV6)
		return false;
	syn->packet = &frame[ETH_HLEN];
	segment = type == ETH_P_IP ? read_ipv4(&c, syn, &header) : read_ipv6(&c, syn, &header);
	tcp = segment != 0 ? read_tcp(&c, segment) : 0;
	syn->quote = header + (type == ETH_P_IP ? TCP_PORTS : tcp);
	return tcp != 0 && is_host(&syn->from) && !svip_addr_same(&syn->from, &syn->to) &&
	       (syn->mac[0] & 1) == 0 && memcmp(syn->mac, nobody, sizeof(nobody)) != 0;
}
