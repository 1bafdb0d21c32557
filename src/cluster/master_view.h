/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Who the master is, on which node it runs, and whether it is alive, as the Sentinels report that
 * at one moment. Pure. It must not decide who holds the VIP: only the core does that.
 */
#ifndef CLUSTER_MASTER_VIEW_H
#define CLUSTER_MASTER_VIEW_H

#include "svip/core.h"
#include "svip/settings.h"
#include "wire/sentinel_reply.h"

/* Why a host name that Sentinel reports does not identify the local Redis. */
enum name_fault {
	NAME_FINE,
	NAME_VIRTUAL,     /* it resolves to a virtual address */
	NAME_LOOPBACK,    /* it resolves only to loopback addresses */
	NAME_SHARED,      /* it resolves to this host and to another one */
	NAME_OTHER_REDIS, /* it resolves to this host, but Sentinel reports another run id */
};

/*
 * The names and addresses by which Sentinel knows the nodes' Redis (cluster/address.c,
 * cluster/named_master.c, cluster/target_share.c).
 */
struct slot_names {
	/* What is wrong with the host name in errors.name. */
	enum name_fault fault;
	/* The fault expires at this time, unless it is found again. */
	svip_ms fault_until;
	uint64_t master; /* svip_host_id() of a master whose name resolves to a node; or 0 */
	/* The node to which the name of `master` resolves. */
	struct svip_addr node;
	/* What each node has told of its Redis, from master_view_pack_address(); 0: nothing. */
	uint64_t told[SVIP_NODES_MAX];
	/*
	 * A bit for each node that has sent no report, if all others have told an address, and
	 * Sentinel knows the local Redis by another one than `nodes` has. Otherwise 0.
	 */
	uint32_t unheard;
};

/* Only recent replies count (core_fresh()). */
struct master_view {
	const struct core *core;
	int instance;
	const struct instance *in;
	const struct sentinel_ping *ping; /* for each Sentinel */
	svip_ms now;
	uint32_t failing; /* a bit for each Sentinel that is failing over, or trying to */
	bool overtaken;   /* some Sentinel reports a later epoch */

	/* The master and epoch that most Sentinels report. A tie goes to the greater epoch. */
	int count; /* Sentinels that report it; if 0, `master` is NULL */
	int up;    /* those of them that do not see it down, and so confirm it */
	bool majority;
	int sentinel; /* one of them */
	uint64_t epoch;
	const struct svip_host *master; /* points into the core */
	uint64_t id;                    /* its svip_host_id() */
	bool me;                        /* it is the local Redis */
	int node;                       /* where it runs; -1 if unknown */

	/* How it answers the Sentinels. */
	bool well;       /* a majority is waiting for no reply from it */
	bool lost;       /* most have had no good reply to PING for a moment */
	bool errors;     /* and they get errors instead */
	bool rejected;   /* and INFO fails, too */
	bool silent;     /* a majority has had no reply of any kind for a moment */
	bool seen_down;  /* a majority sees it down */
	bool down;       /* a quorum has waited for so long that svipd may act on it */
	svip_ms alive;   /* when it last answered any of them */
	svip_ms left_ms; /* until all of them see it down; may be negative */
	int quorum;      /* the largest of their quorum settings */
	/*
	 * Some Sentinel would not choose a replica whose link has been down for longer; 0: unknown.
	 */
	svip_ms link_limit_ms;
};

struct master_view master_view_read(const struct core *, const struct settings *, int instance,
    const struct slot_names *, const struct sentinel_ping *ping, svip_ms now);

/* Returns the index of the node whose address in `nodes` is this host, or -1. */
int master_view_node(const struct settings *, const struct svip_host *);

/*
 * Returns the node that runs the Redis which Sentinel knows as this host, or -1 if that is unknown.
 * The Redis may then be outside the cluster, or on a node that has not told its address.
 */
int master_view_redis_node(
    const struct settings *, const struct slot_names *, const struct svip_host *);

/* Returns what a node tells of its Redis. Sentinel may report a host name or its address. */
uint64_t master_view_pack_address(const struct svip_host *given, const struct svip_host *resolved);
bool master_view_has_told(const struct slot_names *, int node, const struct svip_host *);

#endif
