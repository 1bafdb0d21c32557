/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * Finds the master that most Sentinels report. The result is displayed, and also selects the master
 * that svipd surveys and, after a handover, the target of REPLICAOF. It must not decide who holds
 * the VIP: only the core does that.
 */
#ifndef IPC_TALLY_H
#define IPC_TALLY_H

#include <svip/core.h>
#include <svip/settings.h>

/* One master at one epoch, as reported by fresh views (see core_fresh()). */
struct tally {
	int count; /* Sentinels that report it; if 0, the other fields are meaningless */
	int up;    /* those among them that don't see it down: they confirm it */
	bool me;   /* it is this node */
	uint64_t epoch;
	const struct svip_host *master; /* points into the core */
};

/* Finds the master and epoch that most Sentinels report. A tie goes to the greater epoch. */
void tally_most(const struct core *, int instance, svip_ms now, struct tally *);

/* Returns the index of the node whose address in `nodes` is this host, or -1. */
int tally_node(const struct settings *, const struct svip_host *);

#endif
