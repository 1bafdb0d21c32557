/* SPDX-License-Identifier: BSD-2-Clause */
/* What diagnoses and status are built from: one snapshot of the main process, and the time. */
#ifndef DIAGNOSIS_REPORT_H
#define DIAGNOSIS_REPORT_H

#include "ipc/ipc.h"

struct channel_listen_counters;
struct json_t;

/* What the history of moves says about an instance. An address has family 0 if there is none. */
struct report_past {
	struct svip_addr holder; /* the last node that has held the VIP */
	uint64_t epoch;          /* at which it did */
	/* The former master, if the last change of master has lost writes. */
	struct svip_addr lost_on;
	struct svip_addr unsure_on; /* or if it is unknown whether it has */
	bool harmless; /* there was a change of master, and it has lost no known write */
};

/* The input of every diagnosis and status reply. */
struct report {
	const struct snapshot *snapshot; /* the main process's state */
	const struct core *core;
	const struct settings *set;
	const struct slot *slot; /* indexed like core->inst */
	const struct history *history;
	const struct sentinel_status *sentinel;         /* set->n_sentinels elements */
	const struct channel_listen_counters *listener; /* counters of inbound peer connections */
	struct report_past (*past)(const char *name);   /* may be NULL */
	/* Adds the closed ports that have connections (control/closed_ports.h); may be NULL. */
	void (*find_closed_ports)(const struct report *, int instance, struct svip_ports *);
	int held[SVIP_NODES_MAX]; /* the number of VIPs that each node holds */
	svip_ms now;
	int64_t wall_ms;  /* the wall clock at `now`, in ms since 1970 */
	const char *name; /* report only on this instance; NULL: on all */
};

bool report_auto_failover_paused(const struct report *);

static inline struct master_view
report_master(const struct report *r, int instance)
{
	return master_view_read(
	    r->core, r->set, instance, &r->slot[instance].names, r->slot[instance].ping, r->now);
}

/*
 * Returns true if some node holds the VIP only by the consent of all other nodes, without the
 * confirmation of a majority of the Sentinels.
 */
bool report_held_by_consent(const struct report *, int instance);

/*
 * Returns true if the host name of a Redis identifies no node here. After a failover to that Redis,
 * its node has to wait at least until the Sentinels report the run id, which takes up to 10 s.
 */
bool report_name_unusable(const struct report *, int instance);

/*
 * Returns for how long this Sentinel will at least stay idle for the instance, because its clock
 * was set back; or 0. It sends its next INFO, PING or hello only when the clock has passed the time
 * of the last one (sentinelSendPeriodicCommands()), which can be long after the end of TILT.
 */
svip_ms report_sentinel_idle_ms(const struct report *, int instance, int sentinel);

/* These return the node on which a server runs, also if it is known by a host name; or -1. */
int report_sentinel_node(const struct report *, int sentinel);
int report_redis_node(const struct report *, int instance, const struct svip_host *);

#endif
