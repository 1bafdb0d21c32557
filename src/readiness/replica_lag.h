/* SPDX-License-Identifier: BSD-2-Clause */
/* Measures how far the local Redis is behind the master that a majority of the Sentinels names. For
 * HTTP health checks; the core never uses it. */
#ifndef READINESS_REPLICA_LAG_H
#define READINESS_REPLICA_LAG_H

#include "ipc/endpoint.h"
#include "redis/probe.h"
#include "wire/replication_reply.h"

struct replica_lag {
	int instance;
	struct probe master;
	uint64_t master_id; /* svip_host_id() of the master */
	bool answered;      /* that master has reported its offset */
	svip_ms reached;    /* the time of its latest sample that the replica has reached */
	bool asking;        /* the local Redis has not answered yet */
	enum endpoint_role role;
	struct endpoint_lag lag;
};

/* Begins the next measurement. changed() is called from the loop when there is a result. */
void replica_lag_measure(int instance, void (*changed)(int instance));

/* Fills in role and lag. */
void replica_lag_get(int instance, struct endpoint *);

/* Closes the instance's connections, and forgets what was measured. */
void replica_lag_close(int instance);

#endif
