/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What a node tells its peers about its Redis, and about what keeps it from holding the VIP. A
 * report may start a probe, but is never the evidence for a failover.
 */
#ifndef STATUS_NODE_REPORT_H
#define STATUS_NODE_REPORT_H

#include "slot.h"

/* The numbers of both enums are sent in heartbeats (PROTOCOL.md). */
enum node_redis {
	NODE_REDIS_UNKNOWN,
	NODE_REDIS_MASTER,
	NODE_REDIS_REPLICA,
	NODE_REDIS_STOPPED, /* connections are refused */
	NODE_REDIS_SILENT,  /* no usable reply */
	NODE_REDIS_LOADING,
	NODE_REDIS_WORDS,
};

enum node_obstacle {
	/* Nothing is known to keep the node from holding the VIP. */
	NODE_FREE,
	NODE_LINK_DOWN,
	NODE_ADDRESS_REFUSED,
	NODE_IPV6_DISABLED,
	NODE_NO_QUORUM,
	NODE_CONFLICT,
	NODE_OBSTACLES,
};

struct node_report {
	enum node_redis redis;
	enum node_obstacle obstacle;
};

/*
 * Returns the report of `node`: this node's own, or a live peer's recent one. Otherwise returns all
 * zeros.
 */
struct node_report node_report_of(
    const struct core *, const struct slot *, int instance, int node, svip_ms now);

/* Returns true if one of the instance's virtual addresses is an IPv6 address. */
bool node_needs_ipv6(const struct set_instance *);

#endif
