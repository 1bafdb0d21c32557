/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Frames of ARP, neighbour discovery, ICMP echo and TCP. A claim that was read, told by the frames
 * of this program, is the same claim; probes claim nothing. Who connects is answered with what he
 * sent, from the own address, by a whole ICMP message.
 */
#include <string.h>

#include "fuzz.h"
#include "wire/arp_nd.h"

static bool
reads_as(const uint8_t *frame, size_t len, const struct arp_nd_claim *claim)
{
	struct arp_nd_claim again;

	return arp_nd_claim_read(frame, len, &again) && svip_addr_same(&again.addr, &claim->addr) &&
	       memcmp(again.mac, claim->mac, ARP_ND_MAC_LEN) == 0;
}

static void
check_claim(const struct arp_nd_claim *c)
{
	uint8_t frame[ARP_ND_LEN_MAX];
	struct arp_nd_claim none;
	char text[SVIP_TEXT_MAX];
	struct svip_addr back;

	MUST(c->addr.family == 4 || c->addr.family == 6);
	MUST(c->addr.prefix == (c->addr.family == 4 ? 32 : 128));
	MUST(svip_addr_parse(svip_addr_text(&c->addr, false, text), &back));
	MUST(svip_addr_same(&back, &c->addr));
	if (c->addr.family == 6) {
		MUST(reads_as(frame, arp_nd_na(c->mac, &c->addr, frame), c));
	} else {
		MUST(reads_as(frame, arp_nd_ask(c->mac, &c->addr, &c->addr, NULL, frame), c));
		MUST(reads_as(frame, arp_nd_arp_reply(c->mac, &c->addr, frame), c));
	}
	MUST(!arp_nd_claim_read(frame, arp_nd_probe(c->mac, &c->addr, frame), &none));
}

/* A reply names its sender, and the MAC in its data. A part of it, or a request, is no reply. */
static void
check_echo_reply(const uint8_t *in, size_t len, const struct arp_nd_claim *c)
{
	const bool six = c->addr.family == 6;
	const size_t sender = 14 + (six ? 8 : 12), icmp = 14 + (six ? 40 : 20), data = icmp + 8;
	uint8_t frame[ARP_ND_LEN_MAX];
	struct arp_nd_claim none;

	MUST(len >= data + ARP_ND_MAC_LEN && in[icmp] == (six ? 129 : 0));
	MUST(memcmp(c->addr.bytes, in + sender, six ? 16 : 4) == 0);
	MUST(memcmp(c->mac, in + data, ARP_ND_MAC_LEN) == 0);
	for (size_t some = 0; some < data + ARP_ND_MAC_LEN; some++)
		MUST(!arp_nd_echo_read(in, some, &none));
	MUST(!arp_nd_claim_read(in, len, &none));
	MUST(!arp_nd_echo_read(
	    frame, arp_nd_echo(c->mac, &c->addr, &c->addr, c->mac, frame), &none));
}

/* RFC 1071; 0: the checksum within is right. */
static uint16_t
checksum(const uint8_t *p, size_t len, uint32_t sum)
{
	for (size_t i = 0; i < len; i++)
		sum += i % 2 == 0 ? (uint32_t)p[i] << 8 : p[i];
	while (sum > 0xffff)
		sum = (sum & 0xffff) + (sum >> 16);
	return (uint16_t)~sum;
}

static void
check_unreachable(const uint8_t *in, size_t len, const struct arp_nd_syn *syn)
{
	static const uint8_t mac[ARP_ND_MAC_LEN] = { 2, 0, 0, 0, 0, 9 };
	bool six = syn->to.family == 6;
	size_t ip = six ? 40 : 20, addr = six ? 16 : 4, from = 14 + (six ? 8 : 12), said;
	struct svip_addr own = { .family = syn->to.family, .prefix = syn->to.prefix };
	uint8_t out[ARP_ND_UNREACHABLE_MAX];

	own.bytes[0] = 10;
	own.bytes[addr - 1] = syn->to.bytes[addr - 1] == 1 ? 2 : 1;
	MUST(syn->packet == in + 14 && syn->quote <= len - 14);
	said = arp_nd_unreachable(mac, &own, syn, out);
	MUST(said == 14 + ip + 8 + syn->quote && said <= sizeof(out));
	MUST(memcmp(out, syn->mac, 6) == 0 && memcmp(out + 6, mac, 6) == 0);
	MUST(memcmp(out + 12, in + 12, 2) == 0); /* the same family */
	MUST(memcmp(out + from, own.bytes, addr) == 0);
	MUST(memcmp(out + from + addr, syn->from.bytes, addr) == 0);
	MUST(memcmp(out + 14 + ip + 8, in + 14, syn->quote) == 0);
	if (six) {
		uint32_t pseudo = 58 + (uint32_t)(8 + syn->quote);

		for (size_t i = 0; i < 2 * addr; i += 2)
			pseudo += (uint32_t)out[from + i] << 8 | out[from + i + 1];
		MUST(out[14 + 4] == 0 && out[14 + 5] == 8 + syn->quote);
		MUST(out[14 + 6] == 58 && out[54] == 1 && out[55] == 3);
		MUST(checksum(out + 54, 8 + syn->quote, pseudo) == 0);
	} else {
		MUST(out[14 + 2] == 0 && out[14 + 3] == said - 14);
		MUST(out[14 + 9] == 1 && out[34] == 3 && out[35] == 1);
		MUST(checksum(out + 14, 20, 0) == 0);
		MUST(checksum(out + 34, 8 + syn->quote, 0) == 0);
	}
}

static void
check_host(const struct svip_addr *a)
{
	struct svip_addr back;
	char text[SVIP_TEXT_MAX];

	MUST(svip_addr_parse(svip_addr_text(a, false, text), &back) && svip_addr_same(&back, a));
	MUST(strcmp(text, "0.0.0.0") != 0 && strcmp(text, "::") != 0 && strcmp(text, "::1") != 0);
	MUST(a->bytes[0] != (a->family == 4 ? 127 : 255));
	MUST(a->family == 6 || a->bytes[0] < 224);
}

static void
check_syn(const uint8_t *in, size_t len)
{
	struct arp_nd_syn syn, cut;

	if (!arp_nd_syn_read(in, len, &syn))
		return;
	check_host(&syn.from);
	MUST(syn.from.family == syn.to.family && !svip_addr_same(&syn.from, &syn.to));
	MUST((syn.mac[0] & 1) == 0);
	check_unreachable(in, len, &syn);
	MUST(arp_nd_syn_read(in, len < ARP_ND_SYN_READ ? len : ARP_ND_SYN_READ, &cut));
	MUST(cut.quote == syn.quote && svip_addr_same(&cut.from, &syn.from));
	for (size_t some = 0; some < 14 + syn.quote; some++)
		MUST(!arp_nd_syn_read(in, some, &cut));
}

/* The same with the right checksum in its IPv4 header, which chance doesn't find. */
static void
check_whole_syn(const uint8_t *in, size_t len)
{
	size_t ip = len > 14 ? (size_t)(in[14] & 15) * 4 : 0;
	uint8_t *copy;
	uint16_t sum;

	if (ip < 20 || len < 14 + ip)
		return;
	copy = malloc(len);
	MUST(copy != NULL);
	memcpy(copy, in, len);
	copy[24] = copy[25] = 0;
	sum = checksum(copy + 14, ip, 0);
	copy[24] = (uint8_t)(sum >> 8);
	copy[25] = (uint8_t)sum;
	check_syn(copy, len);
	free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *in, size_t len)
{
	struct arp_nd_claim claim;

	check_syn(in, len);
	check_whole_syn(in, len);
	if (arp_nd_claim_read(in, len, &claim))
		check_claim(&claim);
	if (arp_nd_echo_read(in, len, &claim))
		check_echo_reply(in, len, &claim);
	return 0;
}
