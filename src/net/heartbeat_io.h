/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Heartbeats on the network: UDP over IPv4 or IPv6, as the nodes have it. Sends what it is given to
 * the group and to every other node; hands on what is authentic, well-formed and from a node.
 * Whether that is fresh, and what it means, is the core's to say.
 *
 * Checks of a datagram, the cheap ones first: whole? TTL? magic, version, cluster? tag? each field?
 * one of our nodes? Each refusal is counted, and logged at a limited rate. At most
 * HEARTBEAT_IO_BUDGET datagrams are read before the loop goes on, so a flood can't keep it from
 * anything else.
 */
#ifndef NET_HEARTBEAT_IO_H
#define NET_HEARTBEAT_IO_H

#include <svip/heartbeat.h>
#include <svip/settings.h>

struct ev_loop;

enum { HEARTBEAT_IO_BUDGET = 256 };

enum heartbeat_io_refusal {
	HEARTBEAT_IO_TRUNCATED, /* longer than any heartbeat */
	HEARTBEAT_IO_LOW_TTL,   /* below ttl_min: not from this link */
	HEARTBEAT_IO_BAD_VERSION,
	HEARTBEAT_IO_OTHER_CLUSTER,
	HEARTBEAT_IO_BAD_TAG, /* another key, or forged */
	HEARTBEAT_IO_MALFORMED,
	HEARTBEAT_IO_NOT_A_NODE, /* authentic, but from nobody in `nodes` */
	HEARTBEAT_IO_OWN,        /* this node's own, thrown back by the network */
	HEARTBEAT_IO_REFUSALS,
	HEARTBEAT_IO_ACCEPTED = HEARTBEAT_IO_REFUSALS,
};

struct heartbeat_io_counters {
	uint64_t sent, send_errors; /* datagrams: each destination counts */
	uint64_t received;          /* all that came */
	uint64_t accepted;
	uint64_t refused[HEARTBEAT_IO_REFUSALS];
	/* Of each node, by its index: why its last refused datagram was refused; when it was last
	 * heard by multicast, 0: never. */
	enum heartbeat_io_refusal last_refused[SVIP_NODES_MAX];
	svip_ms group_heard[SVIP_NODES_MAX];
	struct heartbeat_io_window {
		uint64_t incarnation, sequence; /* of the node's latest datagram */
		uint64_t missing;               /* bit n: the nth before it has not arrived */
	} window[SVIP_NODES_MAX];
};

/* The node's latest datagrams have several gaps. A cut or a firewall leaves only one. */
static inline bool
heartbeat_io_lossy(const struct heartbeat_io_counters *c, int node)
{
	uint64_t missing = c->window[node].missing;

	return __builtin_popcountll(missing & ~(missing << 1)) >= 3;
}

/*
 * heard(node, hb): authentic, of this cluster, from nodes[node], another node; hb isn't kept.
 * True: it was news, and no copy or recording.
 * unknown(node): a datagram from the address of nodes[node] was refused; at most a few times a
 * second. Neither may call init, nodes or fini here. The settings must stay until
 * heartbeat_io_nodes() gives others; crypto_init() comes before. 0, or -errno when a socket can't
 * be had. That the group can't be joined yet is no error.
 */
int heartbeat_io_init(struct ev_loop *, const struct settings *,
    bool (*heard)(int node, const struct heartbeat *), void (*unknown)(int node));
void heartbeat_io_fini(void);

/* New settings. Of those used here only the nodes can change. */
void heartbeat_io_nodes(const struct settings *);

/* This node's own address is on this interface now (0: on none), which is up or not. If either has
 * changed, the group is joined there anew. To be called after heartbeat_io_init(), too. */
void heartbeat_io_rejoin(int ifindex, bool up);

/* Encodes, seals, and sends to the group and to each other node. There is nothing to be done about
 * a copy that can't leave: it is counted and logged, and the next beat comes. */
void heartbeat_io_send(const struct heartbeat *);

const struct heartbeat_io_counters *heartbeat_io_counters(void);
const char *heartbeat_io_refusal_word(enum heartbeat_io_refusal); /* "low-ttl", …: for metrics */

#endif
