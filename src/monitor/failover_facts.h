/* SPDX-License-Identifier: BSD-2-Clause */
/* What the core and the connections know about a handover's master, its successor and the
 * Sentinels. The survey has the rest. */
#ifndef MONITOR_FAILOVER_FACTS_H
#define MONITOR_FAILOVER_FACTS_H

#include "failover/handover.h"
#include "failover/trigger.h"

/* The master that a handover replaces. */
struct failover_subject {
	struct trigger cause; /* of an automatic failover; else its kind is TRIGGER_NONE */
	struct svip_host
	    host;    /* as Sentinel names it; port 0: the local Redis, if it is confirmed */
	bool remote; /* it is not the local Redis */
};

/* Returns the master that an operator or a stop replaces. That is the local Redis, unless the
 * handover is forced and the master is down: then it may run on any node. */
struct failover_subject failover_facts_subject(int instance, bool force);

/* All facts but the survey, and what the connection to a remote master knows. */
void failover_facts(int instance, const struct failover_subject *, const struct handover *,
    struct handover_facts *);

/* This node holds, or a majority confirms its Redis: there is something to hand over. */
bool failover_facts_is_master(int instance);
/* The Sentinel is connected, and has named the local Redis at this epoch within a lease. */
bool failover_facts_names_me(int instance, int sentinel, uint64_t epoch, svip_ms now);

#endif
