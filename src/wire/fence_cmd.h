/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Updates svipd's nftables fence (nft_fence.h) by sending a packet to 127.0.0.1. Rules that match
 * the packet change an address's timeout in the set alive4 or alive6. An nftables transaction could
 * do that, too, but may have to wait for other programs.
 *
 * The packet is UDP and passes two tables. The inet table sees it first, when it leaves its socket;
 * the netdev table sees it when it enters the loopback interface, and drops it there. So it never
 * arrives, and sendto(2) itself says what became of it:
 *
 *   -ENOBUFS (asked for by IP_RECVERR)   both have done it
 *   -EPERM                               the inet table has refused it: the token has run out
 *   0                                    neither has stopped it: the rules aren't there, or the
 *                                        token ran out between the two
 *
 *         0        8        12       16             20                  36
 *         +--------+--------+--------+--------------+-------------------+
 *         | table  | token  | what   | replace      | address           |
 *         +--------+--------+--------+--------------+-------------------+
 */
#ifndef WIRE_FENCE_CMD_H
#define WIRE_FENCE_CMD_H

#include <svip/types.h>

#include "nft_msg.h"

enum {
	FENCE_CMD_LEN = 36,
	/*
	 * The firewall mark of update packets, which only CAP_NET_ADMIN or CAP_NET_RAW can set.
	 * Other programs change marks in transit. So this value has none of Calico's bits (the
	 * upper half) or kube-proxy's (0xc000), and has Cilium's (0xf00) as Cilium would set them.
	 */
	FENCE_CMD_MARK = 0x3c56,
	/*
	 * How long an update's token stays valid: two FENCE_TICK_MS. The rules refuse an update
	 * that is delayed for longer.
	 */
	FENCE_TOKEN_MS = 20,
	/*
	 * One jiffy at the lowest HZ, and the shortest timeout used. Before Linux 6.12, an element
	 * with a shorter timeout never expires.
	 */
	FENCE_TICK_MS = 10,
	FENCE_STEPS = 19,
};

/*
 * Values of fence_cmd_packet.ms that are not timeouts. FENCE_DATE makes the packet's token valid,
 * and FENCE_SHUT blocks the address.
 */
enum { FENCE_DATE = 0, FENCE_SHUT = 1 };

struct fence_cmd_packet {
	uint64_t table; /* crypto_id64() of the name of the table to update */
	/*
	 * An update is executed only while its token is valid, which is for FENCE_TOKEN_MS after a
	 * FENCE_DATE packet with that token. FENCE_SHUT needs no token.
	 */
	uint32_t token;
	uint32_t ms; /* a timeout from fence_cmd_steps(), FENCE_DATE or FENCE_SHUT */
	const struct svip_addr *addr; /* NULL for FENCE_DATE */
	/* Deletes the address' element just before it is added again. An update changes only an
	 * element's expiry, not its timeout, and nft can't load a saved ruleset in which `expires`
	 * exceeds `timeout`. */
	bool replace;
};

void fence_cmd_write(const struct fence_cmd_packet *, uint8_t out[FENCE_CMD_LEN]);

/*
 * Computes the timeouts that an update can request, up to most_ms, longest first. Each needs its
 * own rule, so there are few. They are at most a sixteenth of most_ms apart, and closer near
 * most_ms, which is what a fresh renewal needs.
 */
void fence_cmd_steps(svip_ms most_ms, uint32_t step[FENCE_STEPS]);

/* Returns the longest step that does not exceed span_ms, or 0. */
uint32_t fence_cmd_step(const uint32_t step[FENCE_STEPS], svip_ms span_ms);

/*
 * Adds the rules that execute updates, to NFT_INET or NFT_NETDEV (Linux 5.16). Call it after
 * nft_put_sets(), and nft_put() with NFT_MSG_DELRULE.
 */
void fence_cmd_rules(struct nft_batch *, uint64_t table, const uint32_t step[FENCE_STEPS]);

#endif
