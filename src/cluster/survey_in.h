/* SPDX-License-Identifier: BSD-2-Clause */
/* A survey's answers: survey.c collects them, and survey_read.c turns them into facts. */
#ifndef CLUSTER_SURVEY_IN_H
#define CLUSTER_SURVEY_IN_H

#include "redis/probe.h"
#include "survey.h"

enum {
	INFO_EVERY_MS = 200,
	/*
	 * A replica is in sync only if it has acknowledged something written within this time.
	 * Otherwise a frozen replica of an idle master would count as in sync. Even an idle master
	 * replicates Sentinel's hello messages every 2 s.
	 */
	WINDOW_MS = 4000,
};

enum question { ASK_MASTER, ASK_REPLICAS, ASK_SENTINELS, ASK_CKQUORUM, ASK_HIDDEN, QUESTIONS };

/* A query that is repeated. All zero: never sent. */
struct query {
	svip_ms sent;     /* when it was last sent */
	svip_ms finished; /* the value of `sent` for the last query that was answered or failed */
	bool good;        /* that reply could be read */
};

struct surveyor {
	int instance;
	struct {
		svip_ms since; /* when this user began; 0 if it is inactive */
		void (*changed)(int);
	} user[SURVEY_USERS];
	bool news;
	svip_ms thorough; /* the beginning of the last user that was thorough; 0: none was */

	struct svip_host master;
	struct probe probe; /* connection to the master */
	struct query asked;
	char error[REPLY_TEXT_MAX];
	struct replication_info info;

	int n_replicas;
	struct surveyed_replica {
		struct surveyor *of;
		struct probe probe;
		struct query asked;
		struct replica answer;
		svip_ms priority_since, offset_since;
	} replica[REPLICATION_MAX];

	/* This array comes last because it is large: only the pages in use cost memory. */
	struct surveyed_sentinel {
		struct query asked[QUESTIONS];
		int listed; /* number of replicas, including dead and unreadable entries */
		struct readiness_voters voters;
		struct survey_sentinel facts;
	} sentinel[SVIP_SENTINELS_MAX];
};

/* A Sentinel's reply to INFO sentinel. The reply covers all instances, so they share one copy. */
struct surveyed_state {
	struct query asked;
	svip_ms denied; /* the ACL denies INFO: do not ask again before this time */
	struct replication_sentinel info;
	bool has_foreign;
	struct replication_master foreign; /* as in struct survey_sentinel */
};

/* Returns NULL if no query has been sent to that replica yet. */
struct surveyed_replica *survey_find_replica(struct surveyor *, const struct svip_host *);
const struct surveyed_state *survey_state(int sentinel);

static inline bool
survey_is_urgent(enum survey_user user)
{
	return user >= SURVEY_FAILOVER;
}

#endif
