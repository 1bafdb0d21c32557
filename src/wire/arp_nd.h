/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Builds and parses Ethernet frames: ARP (RFC 826, RFC 5227), neighbour discovery (RFC 4861), and
 * ICMP errors that report an address as unreachable. Pure functions; they send nothing.
 *
 *            Ethernet 14 | ARP 28
 *   request  to all, from MAC | op 1, sha MAC, spa VIP, tha 0,   tpa VIP   RFC 5227 section 3
 *   reply    to all, from MAC | op 2, sha MAC, spa VIP, tha MAC, tpa VIP   if requests are ignored
 *   probe    to all, from MAC | op 1, sha MAC, spa 0,   tha 0,   tpa VIP   RFC 5227 section 2.1.1
 *   ask      to him, from MAC | op 1, sha MAC, spa VIP, tha 0,   tpa his   see arp_nd_ask()
 *
 *            Ethernet 14 | IPv6 40 | ICMPv6
 *   NA 32    33:33:00:00:00:01 | VIP to ff02::1, hops 255  | type 136, O, target VIP, option 2: MAC
 *   NS 24    33:33:ff:xx:xx:xx | :: to ff02::1:ffxx:xxxx, 255 | type 135, target VIP, no option
 *   ask 32   to his MAC           | VIP to him, 255           | type 135, target his, option 1: MAC
 */
#ifndef WIRE_ARP_ND_H
#define WIRE_ARP_ND_H

#include <svip/types.h>

enum {
	ARP_ND_MAC_LEN = 6,
	ARP_ND_LEN_MAX = 86, /* the longest frame: neighbour discovery with an option */
	/*
	 * How many bytes of a SYN frame are parsed: the Ethernet, IP and TCP headers, with all
	 * options.
	 */
	ARP_ND_SYN_READ = 14 + 60 + 60,
	/*
	 * The longest ICMP error frame: Ethernet, IPv6 and ICMPv6 headers, and the quoted IPv6 and
	 * TCP headers of the SYN.
	 */
	ARP_ND_UNREACHABLE_MAX = 14 + 40 + 8 + 40 + 60,
	ARP_ND_TCP_PROBE_MAX = 40 + 22,
};

/*
 * Each of these writes one frame from `mac` about the address, and returns its length in bytes. The
 * address must be IPv4 for an ARP reply, and IPv6 for a neighbour advertisement (NA). The driver
 * pads frames that are below Ethernet's minimum length.
 */
typedef size_t arp_nd_about(
    const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *, uint8_t out[ARP_ND_LEN_MAX]);
arp_nd_about arp_nd_arp_reply, arp_nd_na, arp_nd_probe;

/*
 * Builds an ARP request or neighbour solicitation for `whom`, from the virtual address at `mac`.
 * The neighbour updates its entry for the virtual address before it replies, even if it ignores
 * announcements (RFC 826, "merge flag"; RFC 4861 section 7.2.3; arp_process() in net/ipv4/arp.c,
 * ndisc_recv_ns() in net/ipv6/ndisc.c). The frame goes to whom_mac or, if that is NULL, to the
 * broadcast address or the solicited-node group. If `whom` is the address itself, the result is an
 * ARP announcement. Returns the length.
 */
size_t arp_nd_ask(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *,
    const struct svip_addr *whom, const uint8_t *whom_mac, uint8_t out[ARP_ND_LEN_MAX]);

/*
 * Builds an ICMP or ICMPv6 echo request to the address `whom`, at whom_mac. Its TTL is 1, so only a
 * host that has this address answers it. Its data is whom_mac. Returns the length.
 */
size_t arp_nd_echo(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *from,
    const struct svip_addr *whom, const uint8_t whom_mac[ARP_ND_MAC_LEN],
    uint8_t out[ARP_ND_LEN_MAX]);

/* Returns a MAC address as text, such as 02:00:00:00:00:01 (text_of()). */
const char *arp_nd_format_mac(const uint8_t mac[ARP_ND_MAC_LEN]);

/* A received frame's statement that an address is at this MAC. */
struct arp_nd_claim {
	struct svip_addr addr;
	uint8_t mac[ARP_ND_MAC_LEN];
};

/*
 * Parses a received frame; about ARP_ND_LEN_MAX bytes are enough. Returns true if it claims an
 * address: it is an ARP packet with a sender address, or a neighbour advertisement. Checksums are
 * not verified.
 */
bool arp_nd_claim_read(const uint8_t *frame, size_t len, struct arp_nd_claim *);

/*
 * Returns true if a frame is a reply to arp_nd_echo(). The claim then has its sender, and the MAC
 * to which the request was sent. A host with a virtual MAC may answer from another one.
 */
bool arp_nd_echo_read(const uint8_t *frame, size_t len, struct arp_nd_claim *);

/* A received TCP segment that opens a connection (SYN without ACK). */
struct arp_nd_syn {
	struct svip_addr from, to;
	uint8_t mac[ARP_ND_MAC_LEN]; /* the source MAC: the client's or a router's */
	const uint8_t *packet;       /* the IP packet, within the frame */
	size_t quote;                /* how many of its bytes an ICMP error quotes */
};

/*
 * Parses a received frame without a VLAN tag; its first ARP_ND_SYN_READ bytes are enough. Returns
 * true for a SYN that may be answered with an ICMP error. RFC 1122 section 3.2.2, RFC 1812 section
 * 4.3.2.7 and RFC 4443 section 2.4 (e) forbid that for a fragment other than the first, and for a
 * source that is not a single host (multicast, broadcast, zero, loopback). The result points into
 * the frame.
 */
bool arp_nd_syn_read(const uint8_t *frame, size_t len, struct arp_nd_syn *);

/*
 * Builds the ICMP error with which a router would reject the SYN, and returns its length. It is
 * sent from `mac` and this host's address `own`, which must be of the same family and not the SYN's
 * target. For IPv4 it is type 3, code 1 (host unreachable) and quotes the IP header and 8 bytes
 * (RFC 792). For IPv6 it is type 1, code 3 (address unreachable) and quotes the headers (RFC 4443
 * section 3.1). A Linux client's connect() then fails at once with EHOSTUNREACH (tcp_v4_err() in
 * net/ipv4/tcp_ipv4.c, tcp_v6_err() in net/ipv6/tcp_ipv6.c).
 */
size_t arp_nd_unreachable(const uint8_t mac[ARP_ND_MAC_LEN], const struct svip_addr *own,
    const struct arp_nd_syn *, uint8_t out[ARP_ND_UNREACHABLE_MAX]);

/*
 * Builds an IP packet to one end of a TCP connection, as if from the other, with two bytes at this
 * sequence number. If they are outside the receiver's window, it discards them and at once sends an
 * ACK with the right numbers (RFC 9293 section 3.10.7.4). Linux would answer an empty segment only
 * once in half a second (tcp_oow_rate_limited() in net/ipv4/tcp_input.c). Returns the length.
 */
struct ct_end;
size_t arp_nd_tcp_probe(const struct ct_end *from, const struct ct_end *to, uint32_t number,
    uint8_t out[ARP_ND_TCP_PROBE_MAX]);

/*
 * arp_nd_tickle() builds a tickle ACK: a segment without data, at arbitrary numbers. Since Linux
 * 6.1, connection tracking on the way passes such a segment if both its sequence and its ACK number
 * are behind the connection's, and calls it invalid if one is ahead (tcp_in_window() in
 * net/netfilter/nf_conntrack_proto_tcp.c). The variants' numbers are half of the sequence space
 * apart, so one variant has both behind.
 */
enum { ARP_ND_TICKLE_VARIANTS = 4 };
size_t arp_nd_tickle(const struct ct_end *from, const struct ct_end *to, unsigned variant,
    uint8_t out[ARP_ND_TCP_PROBE_MAX]);

#endif
