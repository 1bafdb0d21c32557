/* SPDX-License-Identifier: BSD-2-Clause */
/* Measures how far the local Redis is behind the master that a majority of the Sentinels names. For
 * HTTP health checks; the core never uses it. */
#ifndef READINESS_REPLICA_LAG_H
#define READINESS_REPLICA_LAG_H

#include "ipc/endpoint.h"
#include "redis/probe.h"
#include "wire/replication_reply.h"

enum { LAG_SAMPLES_MAX = 32 };

struct replica_lag {
	int instance;
	struct probe master;
	uint64_t master_id;          /* svip_host_id() of the master */
	char id[REPLICATION_ID_MAX]; /* the master's replication id; empty: not known */
	/* the master's offsets that the replica has not reached yet, the oldest first */
	struct lag_sample {
		svip_ms asked;
		uint64_t offset;
	} sample[LAG_SAMPLES_MAX];
	int n_samples;
	bool asking; /* the local Redis has not answered yet */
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
