/* SPDX-License-Identifier: BSD-2-Clause */
/* The latest INFO of the local Redis. All who need one ask here, and share the queries. */
#ifndef CLUSTER_SAMPLE_H
#define CLUSTER_SAMPLE_H

#include "dataset.h"
#include "redis/redis_server.h"

/* What the last valid reply on the present connection has shown. All zero: there was none. */
struct sample {
	svip_ms asked;     /* when the INFO was sent */
	uint64_t upstream; /* svip_host_id() of a replica's master; 0 for a master */
	struct dataset data;
};

enum {
	/* After a restart of Redis, Sentinel reports the old run id until its next INFO. */
	RUN_IDS_MAX = 4,
	READERS_MAX = 12, /* the number of different callbacks */
};

struct sampler {
	struct sample last;
	uint64_t run_id[RUN_IDS_MAX]; /* the newest first */
	/* The queries on a connection are numbered, and answered in that order. */
	uint64_t sent, answered;
	svip_ms sent_at;
	svip_ms save_denied_until;
	/* Each reader gets the replies to the queries from `first` to `last`. */
	struct sample_reader {
		redis_server_told *told;
		uint64_t first, last;
	} reader[READERS_MAX];
};

const struct sample *sample_of(int instance);

/*
 * Has told() called from the event loop with the reply to an INFO that was sent later than `after`.
 * With the present time, that INFO follows every command that has been sent so far, such as a
 * pause. sample_of() is up to date during the call. Returns 0, -ENOTCONN or -ENOBUFS.
 */
int sample_request(int instance, svip_ms after, redis_server_told *told);
/* Does the same for the present time, with the uptime, the expired keys and the save points. */
int sample_request_full(int instance, redis_server_told *told);

/*
 * Has the next sample update the record's save points, if they matter. A survey reads them only
 * every 10 s, and a master may be restarted sooner after CONFIG SET.
 */
void sample_add_save_points(int instance, svip_ms now);

/* Returns true if the local Redis has this run id, or had it before one of its last restarts. */
bool sample_had_run_id(int instance, uint64_t run_id);

void sample_connection(int instance); /* a connection was made, lost or refused */

#endif
