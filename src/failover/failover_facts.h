/* SPDX-License-Identifier: BSD-2-Clause */
/*
 * What the core and the connections know about a handover's master, the new master and the
 * Sentinels. Facts that need extra queries come from survey.h.
 */
#ifndef FAILOVER_FAILOVER_FACTS_H
#define FAILOVER_FAILOVER_FACTS_H

#include "handover.h"
#include "trigger.h"

/* The master that a handover replaces. */
struct failover_subject {
	/* Why an automatic failover began. For any other, its kind is TRIGGER_NONE. */
	struct trigger cause;
	uint32_t hung;         /* tracker_hung() at that time */
	struct svip_host host; /* as Sentinel reports it */
	bool remote;           /* it is not the local Redis */
	bool orphan; /* an operator moves a living master that has no svipd (status/orphan.h) */
};

/*
 * Returns the master to replace in a handover by an operator, or when svipd stops. That is the
 * local Redis, unless the master has no svipd, or is down and the handover is forced.
 */
struct failover_subject failover_facts_subject(int instance, bool force);

/* Fills in all facts except the survey and those that remote_master_facts() supplies. */
void failover_facts(int instance, const struct failover_subject *, const struct handover *,
    struct handover_facts *);

/*
 * Returns true if this node has a master to hand over: the node holds the VIP, or a majority of the
 * Sentinels confirms its Redis.
 */
bool failover_facts_is_master(int instance);
/*
 * Returns true if the Sentinel can be asked to fail over, and has reported the local Redis as
 * master at this epoch within the last lease.
 */
bool failover_facts_names_me(int instance, int sentinel, uint64_t epoch, svip_ms now);

#endif
