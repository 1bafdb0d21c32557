/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the master that most Sentinels report. The result is displayed, and also selects the master
 * whose replicas svipd inspects and, after a handover, the target of REPLICAOF. It must not decide
 * who holds the VIP: only the core does that.
 */
#ifndef IPC_TALLY_H
#define IPC_TALLY_H

#include <svip/core.h>
#include <svip/settings.h>

/* One master at one epoch, as the Sentinels have recently reported it (see core_fresh()). */
struct tally {
	int count; /* Sentinels that report it; if 0, the other fields are meaningless */
	/* How many of those Sentinels do not see the master down, and so confirm it. */
	int up;
	/* The master runs on this node. */
	bool me;
	uint64_t epoch;
	const struct svip_host *master; /* points into the core */
};

/* Finds the master and epoch that most Sentinels report. A tie goes to the greater epoch. */
void tally_most(const struct core *, int instance, svip_ms now, struct tally *);

/* Returns the index of the node whose address in `nodes` is this host, or -1. */
int tally_node(const struct settings *, const struct svip_host *);

/* Returns the node of the master that most Sentinels report, or -1. */
int tally_master_node(const struct core *, const struct settings *, int instance, svip_ms now);

#endif
