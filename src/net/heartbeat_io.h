/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Sends and receives heartbeats by UDP, over IPv4 or IPv6. It sends each to the multicast group and
 * to every peer, and passes on those that are authentic, well-formed and from a node. The core
 * decides whether they are fresh, and what they mean.
 *
 * A datagram is checked in this order, cheapest first: size; TTL; magic, version and cluster; tag;
 * fields; sender. Each refusal is counted, and logged with a rate limit. At most
 * HEARTBEAT_IO_BUDGET datagrams are read per loop iteration, so a flood cannot starve other work.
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
	HEARTBEAT_IO_NOT_A_NODE, /* authentic, but the sender is not in `nodes` */
	HEARTBEAT_IO_OWN,        /* this node's own, looped back by the network */
	HEARTBEAT_IO_REFUSALS,
	HEARTBEAT_IO_ACCEPTED = HEARTBEAT_IO_REFUSALS,
};

struct heartbeat_io_counters {
	uint64_t sent, send_errors; /* datagrams, counted once per destination */
	uint64_t received;          /* all datagrams, accepted or not */
	uint64_t accepted;
	uint64_t refused[HEARTBEAT_IO_REFUSALS];
	/*
	 * Per node: why its last refused datagram was refused, and when its last multicast
	 * heartbeat arrived (0: never).
	 */
	enum heartbeat_io_refusal last_refused[SVIP_NODES_MAX];
	svip_ms group_heard[SVIP_NODES_MAX];
	struct heartbeat_io_window {
		uint64_t incarnation, sequence; /* of the node's latest datagram */
		uint64_t missing;               /* bit n: datagram `sequence` - n has not arrived */
	} window[SVIP_NODES_MAX];
};

/*
 * Returns true if the node's last 64 sequence numbers have three or more gaps, which indicates
 * packet loss. An outage leaves only one gap.
 */
static inline bool
heartbeat_io_lossy(const struct heartbeat_io_counters *c, int node)
{
	uint64_t missing = c->window[node].missing;

	return __builtin_popcountll(missing & ~(missing << 1)) >= 3;
}

/*
 * Opens the socket. Needs crypto_init(). The settings must stay valid until heartbeat_io_nodes()
 * replaces them. Returns 0 or -errno; failing to join the group is no error.
 *
 * heard() gets each authentic heartbeat from a peer, and must not keep hb. It returns true if the
 * heartbeat was new, not a duplicate or a replay. unknown() is called, at most a few times a
 * second, when a datagram from a node's address is refused. Neither may call this module's init,
 * nodes or fini.
 */
int heartbeat_io_init(struct ev_loop *, const struct settings *,
    bool (*heard)(int node, const struct heartbeat *), void (*unknown)(int node));
void heartbeat_io_fini(void);

/*
 * Switches to new settings. Of the settings that this module uses, only `nodes` may have changed.
 */
void heartbeat_io_nodes(const struct settings *);

/*
 * Reports which interface has this node's own address (0 for none), and whether it is up. If either
 * has changed, the group is joined again. Also call it once after heartbeat_io_init().
 */
void heartbeat_io_rejoin(int ifindex, bool up);

/*
 * Encodes and authenticates a heartbeat, and sends it to the group and to each peer. A failed send
 * is counted and logged, but not retried.
 */
void heartbeat_io_send(const struct heartbeat *);

const struct heartbeat_io_counters *heartbeat_io_counters(void);
/* Returns the refusal's name in the metrics, such as "low-ttl". */
const char *heartbeat_io_refusal_word(enum heartbeat_io_refusal);

#endif
